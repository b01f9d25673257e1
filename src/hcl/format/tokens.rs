//! Cuts a file into tokens, with its comments and line ends. The parser has accepted the text, so
//! nothing here can fail.

use crate::scanner::leading_name;

/// The signs of more than one character.
const LONG_SIGNS: [&str; 9] = ["...", "::", "==", "!=", "<=", ">=", "&&", "||", "=>"];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Name,
    Number,
    /// An operator, a bracket or a separator.
    Sign,
    LineEnd,
    /// A comment. One that begins with `#` or `//` includes its line end.
    Comment,
    OpenQuote,
    CloseQuote,
    /// `<<EOT`, with its line end.
    OpenHeredoc,
    /// The line with the marker, without its end.
    CloseHeredoc,
    /// The plain text of a template.
    Text,
    /// `${` or `%{`, with any `~`.
    OpenSequence,
    /// The `}` that ends such a sequence, with any `~`.
    CloseSequence,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Token<'a> {
    pub(super) kind: Kind,
    pub(super) text: &'a str,
    /// Its offset in the file, unless the formatter has added it.
    pub(super) offset: usize,
}

impl<'a> Token<'a> {
    pub(super) fn new(kind: Kind, text: &'a str) -> Self {
        Self {
            kind,
            text,
            offset: 0,
        }
    }

    /// Returns true if it is one of these signs.
    pub(super) fn is(&self, signs: &[&str]) -> bool {
        self.kind == Kind::Sign && signs.contains(&self.text)
    }

    pub(super) fn is_line_comment(&self) -> bool {
        self.kind == Kind::Comment && !self.text.starts_with("/*")
    }

    pub(super) fn ends_line(&self) -> bool {
        self.kind == Kind::LineEnd || self.is_line_comment() && self.text.ends_with('\n')
    }

    /// Returns 1 if it opens a bracket, and -1 if it closes one.
    pub(super) fn nesting(&self) -> isize {
        match self.kind {
            Kind::OpenSequence => 1,
            Kind::CloseSequence => -1,
            _ if self.is(&["(", "[", "{"]) => 1,
            _ if self.is(&[")", "]", "}"]) => -1,
            _ => 0,
        }
    }
}

/// Something that has begun, and decides how the text after it is cut.
#[derive(Clone, Copy)]
enum Open<'a> {
    Brace,
    Sequence,
    Quote,
    Heredoc { marker: &'a str },
}

/// Returns the tokens of a text.
pub(super) fn of(text: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let mut open = Vec::new();
    let mut offset = 0;

    while offset < text.len() {
        let rest = &text[offset..];
        let (kind, length) = match open.last() {
            Some(Open::Quote) => in_quotes(rest),
            Some(Open::Heredoc { marker }) => {
                in_heredoc(rest, marker, text[..offset].ends_with('\n'))
            }
            _ if rest.starts_with([' ', '\t', '\r']) && !rest.starts_with("\r\n") => {
                offset += 1;
                continue;
            }
            inner => in_code(rest, matches!(inner, Some(Open::Sequence))),
        };
        let token = Token {
            kind,
            text: &rest[..length],
            offset,
        };

        match kind {
            Kind::OpenQuote => open.push(Open::Quote),
            Kind::OpenSequence => open.push(Open::Sequence),
            Kind::OpenHeredoc => open.push(Open::Heredoc {
                marker: leading_name(token.text.trim_start_matches(['<', '-'])),
            }),
            Kind::Sign if token.text == "{" => open.push(Open::Brace),
            Kind::Sign if token.text == "}" => drop(open.pop()),
            Kind::CloseQuote | Kind::CloseHeredoc | Kind::CloseSequence => drop(open.pop()),
            _ => {}
        }
        tokens.push(token);
        offset += length;
    }
    tokens
}

/// Returns the kind and the length of the token that a text outside of a template begins with.
fn in_code(rest: &str, is_in_sequence: bool) -> (Kind, usize) {
    let up_to = |end: &str, from: usize| {
        let found = rest[from..].find(end);
        found.map_or(rest.len(), |at| from + at + end.len())
    };

    match rest.as_bytes() {
        [b'\n', ..] => (Kind::LineEnd, 1),
        [b'\r', ..] => (Kind::LineEnd, 2),
        [b'#', ..] | [b'/', b'/', ..] => (Kind::Comment, up_to("\n", 0)),
        [b'/', b'*', ..] => (Kind::Comment, up_to("*/", 2)),
        [b'"', ..] => (Kind::OpenQuote, 1),
        [b'<', b'<', ..] => (Kind::OpenHeredoc, up_to("\n", 0)),
        [b'}', ..] if is_in_sequence => (Kind::CloseSequence, 1),
        [b'~', b'}', ..] => (Kind::CloseSequence, 2),
        [b'0'..=b'9', ..] => (Kind::Number, number_length(rest)),
        _ => match leading_name(rest) {
            "" => {
                let long = LONG_SIGNS.iter().find(|it| rest.starts_with(**it));
                (Kind::Sign, long.map_or(first_length(rest), |it| it.len()))
            }
            name => (Kind::Name, name.len()),
        },
    }
}

fn number_length(rest: &str) -> usize {
    let digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).count();

    let mut length = digits(rest);
    for marks in [&["."][..], &["e", "E", "e+", "E+", "e-", "E-"]] {
        let with_digits = marks.iter().find_map(|mark| {
            let count = digits(rest[length..].strip_prefix(mark)?);
            (count > 0).then_some(mark.len() + count)
        });
        length += with_digits.unwrap_or(0);
    }
    length
}

fn in_quotes(rest: &str) -> (Kind, usize) {
    if rest.starts_with('"') {
        return (Kind::CloseQuote, 1);
    }
    in_template(rest, true)
}

fn in_heredoc(rest: &str, marker: &str, is_line_start: bool) -> (Kind, usize) {
    if is_line_start {
        let line = rest.split('\n').next().unwrap_or_default();
        if line.trim() == marker {
            return (Kind::CloseHeredoc, line.trim_end_matches('\r').len());
        }
    }
    in_template(rest, false)
}

/// Takes the start of a sequence, or plain text up to the next one or to the end of the line or the
/// string.
fn in_template(rest: &str, is_quoted: bool) -> (Kind, usize) {
    let mut length = 0;
    while length < rest.len() {
        length += match &rest.as_bytes()[length..] {
            [b'$', b'$', b'{', ..] | [b'%', b'%', b'{', ..] => 3,
            [b'$' | b'%', b'{', b'~', ..] if length == 0 => return (Kind::OpenSequence, 3),
            [b'$' | b'%', b'{', ..] if length == 0 => return (Kind::OpenSequence, 2),
            [b'$' | b'%', b'{', ..] => break,
            [b'"', ..] if is_quoted => break,
            [b'\\', b'"' | b'\\', ..] if is_quoted => 2,
            [b'\n', ..] => return (Kind::Text, length + 1),
            _ => first_length(&rest[length..]),
        };
    }
    (Kind::Text, length)
}

fn first_length(text: &str) -> usize {
    text.chars().next().map_or(0, char::len_utf8)
}
