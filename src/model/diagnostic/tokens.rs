//! Splits source text into rough tokens, for underlining it and for giving advice on it.
//!
//! The text around an error is often half CUE and half HCL, so the lexer of neither language will
//! do. This one knows the strings and comments of both, and never fails.

/// The maximum number of strings inside each other that are followed.
const MAX_DEPTH: usize = 16;

/// The same for interpolations of Terraform. One that does not end is read once more as text.
const MAX_TEMPLATES: usize = 2;

/// The maximum length of such an interpolation, in bytes.
const LONGEST_TEMPLATE: usize = 400;

/// The signs of more than one character.
const LONG_SIGNS: [&str; 11] = [
    "...", "_|_", "==", "!=", "<=", ">=", "=~", "!~", "&&", "||", "=>",
];

/// The kind of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A name or a keyword.
    Word,
    /// A number.
    Number,
    /// A string with its quotes and interpolations, or a heredoc.
    String,
    /// A comment.
    Comment,
    /// An attribute such as `@tag(env)`.
    Attribute,
    /// The end of a line.
    LineEnd,
    /// An operator, a bracket or any other character.
    Sign,
}

/// A piece of source text.
#[derive(Clone, Copy, Debug)]
pub struct Token<'a> {
    /// Its kind.
    pub kind: Kind,
    /// Its text.
    pub text: &'a str,
    /// The offset of its first byte.
    pub start: usize,
}

impl Token<'_> {
    /// Returns the offset after its last byte.
    pub fn end(&self) -> usize {
        self.start + self.text.len()
    }
}

/// Returns the tokens of a text.
pub fn tokens(text: &str) -> impl Iterator<Item = Token<'_>> {
    let mut rest = text;
    std::iter::from_fn(move || {
        rest = rest.trim_start_matches([' ', '\t', '\r']);
        let (kind, length) = first_token(rest)?;
        let token = Token {
            kind,
            text: &rest[..length],
            start: text.len() - rest.len(),
        };
        rest = &rest[length..];
        Some(token)
    })
}

/// Returns the length of what a label at the start of a text underlines: a token up to the end of
/// its line, or a whole reference such as `a.b.c`.
pub fn span_length(text: &str) -> usize {
    match first_token(text) {
        Some((Kind::Word, _)) => {
            let length = length_while(text, |c| is_in_word(c) || c == '.');
            text[..length].trim_end_matches('.').len()
        }
        Some((_, length)) => line_length(&text[..length]),
        None => 0,
    }
}

fn first_token(text: &str) -> Option<(Kind, usize)> {
    let first = text.chars().next()?;
    if let Some(length) = string_length(text, 0).or_else(|| heredoc_length(text)) {
        return Some((Kind::String, length));
    }
    if let Some(length) = comment_length(text) {
        return Some((Kind::Comment, length));
    }
    if let Some(sign) = LONG_SIGNS.iter().find(|sign| text.starts_with(**sign)) {
        return Some((Kind::Sign, sign.len()));
    }

    Some(match first {
        '\n' => (Kind::LineEnd, 1),
        '@' => {
            let name = 1 + length_while(&text[1..], is_in_word);
            (Kind::Attribute, name + bracket_length(&text[name..], 0))
        }
        '0'..='9' => (
            Kind::Number,
            length_while(text, |c| is_in_word(c) || c == '.'),
        ),
        _ if is_in_word(first) => (Kind::Word, length_while(text, is_in_word)),
        _ => (Kind::Sign, first.len_utf8()),
    })
}

fn is_in_word(character: char) -> bool {
    character.is_alphanumeric() || matches!(character, '_' | '$' | '#')
}

fn length_while(text: &str, belongs: impl Fn(char) -> bool) -> usize {
    text.find(|c| !belongs(c)).unwrap_or(text.len())
}

fn line_length(text: &str) -> usize {
    length_while(text, |c| c != '\n' && c != '\r')
}

fn comment_length(text: &str) -> Option<usize> {
    if let Some(inner) = text.strip_prefix("/*") {
        return Some(inner.find("*/").map_or(text.len(), |at| at + 4));
    }
    // In CUE, `#` begins the name of a definition, and is a name by itself.
    let is_hash_comment = text.strip_prefix('#').is_some_and(|rest| {
        rest.starts_with([' ', '\t', '#', '-', '=', '!'])
            && !rest.trim_start().starts_with([':', '&', '|'])
    });
    (is_hash_comment || text.starts_with("//")).then(|| line_length(text))
}

fn heredoc_length(text: &str) -> Option<usize> {
    let opening = text.strip_prefix("<<")?;
    let opening = opening.strip_prefix('-').unwrap_or(opening);
    let marker = &opening[..length_while(opening, is_in_word)];
    if marker.is_empty() {
        return None;
    }

    let mut length = 0;
    for line in text.split_inclusive('\n') {
        if line.trim() == marker {
            return Some(length + line.trim_end().len());
        }
        length += line.len();
    }
    Some(length)
}

/// Returns the length of the string that begins a text. One that is not closed ends with its line.
fn string_length(text: &str, depth: usize) -> Option<usize> {
    let hashes = &text[..length_while(text, |c| c == '#')];
    let mut quotes = ["\"\"\"", "'''", "\"", "'"].into_iter();
    let quote = quotes.find(|quote| text[hashes.len()..].starts_with(quote))?;
    let closing = format!("{quote}{hashes}");
    let escape = format!("\\{hashes}");

    let mut rest = &text[closing.len()..];
    while let Some(next) = rest.chars().next() {
        if rest.starts_with(&closing) {
            rest = &rest[closing.len()..];
            break;
        }
        if next == '\n' && quote.len() == 1 {
            break;
        }
        rest = match rest.strip_prefix(&escape) {
            Some(code) if code.starts_with('(') => &code[bracket_length(code, depth + 1)..],
            Some(escaped) => escaped.strip_prefix(|c| c != '\n').unwrap_or(escaped),
            None => &rest[template_length(rest, depth + 1).unwrap_or(next.len_utf8())..],
        };
    }
    Some(text.len() - rest.len())
}

/// Returns the length of the `${…}` or `%{…}` that begins a text, if that ends on its line.
pub fn interpolation_length(text: &str) -> Option<usize> {
    template_length(text, 0)
}

fn template_length(text: &str, depth: usize) -> Option<usize> {
    let mut rest = text
        .strip_prefix(['$', '%'])?
        .strip_prefix('{')
        .filter(|_| depth <= MAX_TEMPLATES)?;
    let mut open = 1_usize;
    while open > 0 {
        let next = rest
            .chars()
            .next()
            .filter(|it| *it != '\n' && text.len() - rest.len() < LONGEST_TEMPLATE)?;
        let mut length = next.len_utf8();
        match next {
            '{' => open += 1,
            '}' => open -= 1,
            '"' => length = string_length(rest, depth)?,
            _ => {}
        }
        rest = &rest[length..];
    }
    Some(text.len() - rest.len())
}

/// Returns the length of the parentheses that begin a text, with all that is in them.
fn bracket_length(text: &str, depth: usize) -> usize {
    if depth > MAX_DEPTH || !text.starts_with('(') {
        return 0;
    }
    let mut open = 1_usize;
    let mut length = 1;
    while let Some(next) = text[length..].chars().next().filter(|_| open > 0) {
        match next {
            '(' => open += 1,
            ')' => open -= 1,
            _ => {}
        }
        let rest = &text[length..];
        let other = length_while(rest, |c| c == '#').max(next.len_utf8());
        length += string_length(rest, depth).unwrap_or(other);
    }
    length
}
