//! Takes the literals that may be secrets out of source text before it is quoted.
//!
//! A text with an error may have no values yet, so nothing says which literal is sensitive. A
//! string is shown only if it is a label, if the message quotes it anyway, or if it is short and
//! nothing around it suggests a secret.

use pravo_model::Diagnostic;
use pravo_model::diagnostic::tokens::{Kind, Token, interpolation_length, tokens};
use std::ops::Range;

/// The maximum number of bytes of a string that is shown without a reason, not counting its
/// references.
const MAX_SHOWN: usize = 11;

/// The number of digits from which a number may be a secret.
const MIN_DIGITS: usize = 4;

/// The parts of names that suggest a secret.
const SUSPECT: [&str; 9] = [
    "auth",
    "credential",
    "key",
    "pass",
    "private",
    "pw",
    "secret",
    "sensitive",
    "token",
];

/// The words after which the strings of a statement are names.
const DECLARATIONS: [&str; 8] = [
    "import", "resource", "data", "variable", "output", "module", "provider", "dynamic",
];

/// Returns true for a file of values, in which even a bare word may be a secret.
pub(super) fn holds_only_values(file: &str) -> bool {
    let name = file.rsplit('/').next().unwrap_or(file);
    let is_code = [
        ".cue",
        ".tf",
        ".tofu",
        ".tftest.hcl",
        ".tofutest.hcl",
        "pravo.hcl",
    ]
    .iter()
    .any(|end| name.ends_with(end));
    !is_code || name == "secrets.cue"
}

/// A source text without its possible secrets. It has the same lines.
pub(super) struct Blanked {
    pub(super) text: String,
    /// The range of each replaced token in the source, and in `text`.
    replaced: Vec<(Range<usize>, Range<usize>)>,
}

impl Blanked {
    pub(super) fn new(file: &str, source: &str, mistake: &Diagnostic) -> Self {
        let mut text = String::with_capacity(source.len());
        let mut replaced = Vec::new();
        let mut copied = 0;

        let has_templates = !file.ends_with(".cue");
        let hidden = hidden_tokens(source, mistake);
        for (range, placeholder) in hidden
            .iter()
            .flat_map(|it| literal_parts(it, has_templates))
        {
            text.push_str(&source[copied..range.start]);
            let start = text.len();
            text.push_str(placeholder);
            text.push_str(&"\n…".repeat(source[range.clone()].matches('\n').count()));

            copied = range.end;
            replaced.push((range, start..text.len()));
        }
        text.push_str(&source[copied..]);
        Self { text, replaced }
    }

    /// Converts a range of the source. One that reaches into a replaced token covers all of it.
    pub(super) fn range(&self, range: Range<usize>) -> Range<usize> {
        self.around(range.start).start..self.around(range.end).end
    }

    fn around(&self, offset: usize) -> Range<usize> {
        let moved = match self.replaced.iter().rfind(|(old, _)| old.start < offset) {
            Some((old, new)) if offset < old.end => return new.clone(),
            Some((old, new)) => new.end + (offset - old.end),
            None => offset,
        };
        moved..moved
    }
}

/// Returns the ranges of a hidden token to replace, each with its placeholder. The code in an
/// interpolation stays, without its own strings and numbers.
fn literal_parts(token: &Token<'_>, has_templates: bool) -> Vec<(Range<usize>, &'static str)> {
    let Token { text, start, .. } = *token;
    let opening = opening_length(token);
    let is_quoted = token.kind == Kind::String && opening == 0;
    let mut parts = Vec::new();
    let mut from = opening + usize::from(is_quoted);

    for (at, _) in text
        .match_indices(['$', '%'])
        .filter(|_| has_templates && token.kind == Kind::String)
    {
        let is_code = at >= from && !text[..at].ends_with(['$', '%']);
        let Some(length) = interpolation_length(&text[at..]).filter(|_| is_code) else {
            continue;
        };

        parts.push((from..at, if from == opening { "" } else { "…" }));
        for inner in tokens(&text[at..at + length]) {
            match inner.kind {
                Kind::String => parts.push((at + inner.start..at + inner.end(), "\"…\"")),
                Kind::Number | Kind::Comment if inner.text.len() >= MIN_DIGITS => {
                    parts.push((at + inner.start..at + inner.end(), "…"))
                }
                _ => {}
            }
        }
        from = at + length;
    }

    parts.push(match token.kind {
        _ if !parts.is_empty() => (
            from..text.len() - usize::from(is_quoted && text.ends_with('"')),
            "…",
        ),
        Kind::String if is_quoted => (0..text.len(), "\"…\""),
        Kind::String => (opening..text.len(), ""),
        _ => (opening..text.len(), "…"),
    });
    parts.retain(|(range, _)| !range.is_empty());
    parts
        .into_iter()
        .map(|(it, placeholder)| (start + it.start..start + it.end, placeholder))
        .collect()
}

/// Describes the statement that contains a token.
#[derive(Clone, Copy)]
struct Statement {
    is_suspect: bool,
    is_declaration: bool,
}

fn hidden_tokens<'a>(source: &'a str, mistake: &Diagnostic) -> Vec<Token<'a>> {
    let said = format!("{}\n{}", mistake.summary, mistake.detail);
    let top = Statement {
        is_suspect: said.contains("(sensitive")
            || mistake.path().iter().any(|label| is_suspect(label)),
        is_declaration: false,
    };

    let mut hidden = Vec::new();
    let mut enclosing = Vec::new();
    let mut statement = top;
    let all = Vec::from_iter(tokens(source));
    for line in all.split(|token| token.kind == Kind::LineEnd) {
        statement.is_suspect |= line
            .iter()
            .any(|token| token.kind != Kind::Comment && is_suspect(token.text));
        if let [first, second, ..] = line {
            statement.is_declaration |= DECLARATIONS.contains(&first.text)
                && (second.kind != Kind::Sign || second.text == "(");
        }

        for (at, token) in line.iter().enumerate() {
            match token.text {
                "{" | "[" | "(" => {
                    statement.is_declaration &= token.text == "(";
                    enclosing.push(statement);
                }
                "}" | "]" | ")" => drop(enclosing.pop()),
                _ if !is_label(line, at)
                    && !is_local_source(&line[..=at])
                    && may_be_secret(token, statement)
                    && !said.contains(token.text) =>
                {
                    hidden.push(*token)
                }
                _ => {}
            }
        }

        if !line
            .last()
            .is_some_and(|last| [":", "+", "|", "&"].contains(&last.text))
        {
            statement = enclosing.last().copied().unwrap_or(top);
        }
    }
    hidden
}

fn is_label(line: &[Token<'_>], at: usize) -> bool {
    let begins_field = line[..at]
        .last()
        .is_none_or(|it| ["{", ",", ":"].contains(&it.text));
    begins_field && line.get(at + 1).is_some_and(|next| next.text == ":")
}

/// Returns true if some tokens end in the path of a local module.
fn is_local_source(tokens: &[Token<'_>]) -> bool {
    let [.., name, _, value] = tokens else {
        return false;
    };
    name.text == "source" && (value.text.starts_with("\"./") || value.text.starts_with("\"../"))
}

fn may_be_secret(token: &Token<'_>, statement: Statement) -> bool {
    match token.kind {
        Kind::String if statement.is_declaration => false,
        Kind::String if statement.is_suspect => literal_length(token.text) > 0,
        Kind::String => literal_length(token.text) > MAX_SHOWN,
        Kind::Number => statement.is_suspect && token.text.len() >= MIN_DIGITS,
        Kind::Comment => statement.is_suspect || is_suspect(token.text),
        Kind::Word | Kind::Attribute | Kind::LineEnd | Kind::Sign => false,
    }
}

fn is_suspect(text: &str) -> bool {
    let text = text.to_ascii_lowercase();
    SUSPECT.iter().any(|part| text.contains(part))
}

/// Returns the bytes of a string without its quotes and the references that it interpolates.
fn literal_length(string: &str) -> usize {
    let is_in_reference = |c: char| c.is_alphanumeric() || "._$#[]".contains(c);
    let mut references = 0;
    for (opening, closing) in [("\\(", ')'), ("${", '}')] {
        for rest in string.split(opening).skip(1) {
            if let Some(after) = rest
                .trim_start_matches(is_in_reference)
                .strip_prefix(closing)
            {
                references += opening.len() + rest.len() - after.len();
            }
        }
    }
    string
        .trim_matches(['"', '\'', '#'])
        .len()
        .saturating_sub(references)
}

/// Returns the length of the mark that opens a comment or a string of several lines, which stays.
fn opening_length(token: &Token<'_>) -> usize {
    let first = token
        .text
        .split(char::is_whitespace)
        .next()
        .unwrap_or_default();
    let is_mark = ["\"\"\"", "#", "//", "/*"].contains(&first) || first.starts_with("<<");
    if is_mark { first.len() } else { 0 }
}
