//! Takes the words that may be secrets out of a line that does not parse.
//!
//! The quotes of such a line can't be trusted, so nothing says where a string ends. A word stays
//! only if it is known to be code: a name before `=` or `:`, the head of a block, a reference, a
//! function, a keyword or a short number.

/// The words that begin a block, whose labels are names.
const BLOCKS: [&str; 9] = [
    "backend",
    "data",
    "dynamic",
    "ephemeral",
    "module",
    "output",
    "provider",
    "resource",
    "variable",
];

const KEYWORDS: [&str; 8] = ["else", "endif", "false", "for", "if", "in", "null", "true"];

const REFERENCES: [&str; 7] = [
    "count.", "data.", "each.", "local.", "module.", "path.", "var.",
];

/// The number of digits from which a number may be a secret.
const MIN_DIGITS: usize = 4;

/// Returns a line with `…` in place of each word that may be a secret.
pub(super) fn of(line: &str) -> String {
    let line = line.trim();
    let (head, mut rest) = line.split_at(head_length(line));

    let mut shown = head.to_owned();
    while let Some(start) = rest.find(is_in_word) {
        let length = rest[start..].find(|it| !is_in_word(it));
        let (word, after) = rest[start..].split_at(length.unwrap_or(rest.len() - start));
        shown += &rest[..start];
        shown += if is_code(word, after) { word } else { "…" };
        rest = after;
    }
    shown + rest
}

/// Returns the length of the name or the head of a block with which a line begins.
fn head_length(line: &str) -> usize {
    let length = line.find(|it| !is_in_word(it)).unwrap_or(line.len());
    let (word, after) = line.split_at(length);

    if BLOCKS.contains(&word) && after.starts_with(' ') {
        return line.find(['{', '=', '#', '/']).unwrap_or(line.len());
    }
    // A line of Base64 may end in `=`, but has no space beside it.
    let is_name = [" =", "= ", ": ", " {"].iter().any(|it| {
        let padded = after.trim_start_matches(' ');
        after.starts_with(it) || after.starts_with(' ') && padded.starts_with(it.trim())
    });
    if is_name { length } else { 0 }
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || "_-.".contains(character)
}

fn is_code(word: &str, after: &str) -> bool {
    let is_short_number = word.len() < MIN_DIGITS && word.chars().all(|it| !it.is_alphabetic());
    let is_function = after.starts_with('(') && word.chars().all(|it| it.is_ascii_lowercase());
    is_short_number
        || is_function
        || KEYWORDS.contains(&word)
        || REFERENCES.iter().any(|it| word.starts_with(it))
}

#[cfg(test)]
mod tests {
    #[test]
    fn only_code_stays() {
        for (line, expected) in [
            (r#"conn = "{"user":"hush"}""#, r#"conn = "{"…":"…"}""#),
            ("password = “hush”", "password = “…”"),
            (r#"default   = "hush","#, r#"default   = "…","#),
            ("aHVzaA==", "…=="),
            ("count = max(var.n, 1) +", "count = max(var.n, 1) +"),
            (
                r#"resource "a" "b" { c = hush"#,
                r#"resource "a" "b" { … = …"#,
            ),
        ] {
            assert_eq!(super::of(line), expected);
        }
    }
}
