//! Splits source into tokens, and inserts the commas that newlines stand for.

mod number;
mod strings;

use strings::OpenString;

use super::chars::{is_digit, is_letter, is_print};
use super::error::Problem;
use super::source::Rel;
use super::token::{Tok, keyword};

/// The deepest nesting of attributes.
const MAX_NESTING: u32 = 1000;

/// A token and its position in the text.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Token {
    pub(crate) tok: Tok,
    pub(crate) start: usize,
    pub(crate) end: usize,
    pub(crate) rel: Rel,
}

/// Reads the tokens of a source on demand.
pub(crate) struct Lexer<'a> {
    text: &'a str,
    bytes: &'a [u8],
    at: usize,
    /// True if a newline, a comment or the end of the file stands for a comma here.
    comma: bool,
    /// The end of the previous token, from which white space is measured.
    last_end: usize,
    /// Strings whose interpolation is being read.
    strings: Vec<OpenString<'a>>,
    /// The number of open attributes.
    nesting: u32,
    pub(crate) problems: Vec<Problem>,
}

impl<'a> Lexer<'a> {
    pub(crate) fn new(text: &'a str) -> Lexer<'a> {
        Lexer {
            text,
            bytes: text.as_bytes(),
            at: 0,
            comma: false,
            last_end: 0,
            strings: Vec::new(),
            nesting: 0,
            problems: Vec::new(),
        }
    }

    fn byte(&self, offset: usize) -> u8 {
        self.bytes.get(offset).copied().unwrap_or(0)
    }

    fn ended(&self) -> bool {
        self.at >= self.bytes.len()
    }

    fn problem(&mut self, at: usize, text: impl Into<String>) {
        self.problems.push(Problem {
            at,
            text: text.into(),
        });
    }

    /// Returns the kinds of the coming tokens, without reading them. Comments are left out.
    pub(crate) fn upcoming(&self) -> impl Iterator<Item = Tok> {
        let mut ahead = Lexer {
            at: self.at,
            comma: self.comma,
            last_end: self.last_end,
            ..Lexer::new(self.text)
        };
        std::iter::repeat_with(move || ahead.next().tok).filter(|it| *it != Tok::Comment)
    }

    /// Reads on for further problems. After a mistake in an interpolation, those would be false
    /// ones.
    pub(crate) fn skip_rest(&mut self) {
        while self.strings.is_empty() && self.next().tok != Tok::Eof {}
    }

    /// Skips white space; stops at a newline that stands for a comma.
    fn skip_space(&mut self) {
        let stop_at_newline = self.comma;
        while let Some(b) = self.bytes.get(self.at) {
            match b {
                b' ' | b'\t' | b'\r' => self.at += 1,
                b'\n' if !stop_at_newline => self.at += 1,
                _ => break,
            }
        }
    }

    /// Returns the white space between the previous token and an offset.
    fn rel(&self, start: usize) -> Rel {
        let gap = &self.bytes[self.last_end.min(start)..start];
        match gap {
            [] => Rel::NoSpace,
            [b' '] => Rel::Blank,
            _ => match gap.iter().filter(|b| **b == b'\n').count() {
                0 => Rel::Blank,
                1 => Rel::Newline,
                _ => Rel::NewSection,
            },
        }
    }

    /// Returns the next token.
    pub(crate) fn next(&mut self) -> Token {
        self.skip_space();
        let start = self.at;
        if self.ended() {
            return self.at_end(start);
        }
        let b = self.bytes[start];
        if b == b'\n' {
            return self.newline(start);
        }
        if b == b'/' && self.byte(start + 1) == b'/' && self.comma {
            self.comma = false;
            return Token {
                tok: Tok::Comma,
                start,
                end: start,
                rel: Rel::Elided,
            };
        }
        let rel = self.rel(start);
        let tok = self.scan(b);
        self.last_end = self.at;
        Token {
            tok,
            start,
            end: self.at,
            rel,
        }
    }

    fn at_end(&mut self, start: usize) -> Token {
        if std::mem::take(&mut self.comma) {
            return Token {
                tok: Tok::Comma,
                start,
                end: start,
                rel: Rel::Elided,
            };
        }
        Token {
            tok: Tok::Eof,
            start,
            end: start,
            rel: self.rel(start),
        }
    }

    /// Reads a newline that stands for a comma, unless the next line starts with `,` or `:`.
    fn newline(&mut self, start: usize) -> Token {
        self.comma = false;
        self.skip_space();
        if matches!(self.byte(self.at), b',' | b':') && !self.ended() {
            return self.next();
        }
        Token {
            tok: Tok::Comma,
            start,
            end: start,
            rel: Rel::Elided,
        }
    }

    fn scan(&mut self, b: u8) -> Tok {
        let tok = match b {
            b'a'..=b'z' | b'A'..=b'Z' | b'$' | b'_' => self.identifier(),
            b'#' => self.hash(),
            b'0'..=b'9' => self.number(),
            b'"' | b'\'' => self.string_start(0),
            b'(' | b')' => self.parenthesis(b),
            b'@' => self.nested(Self::attribute).unwrap_or(Tok::Attribute),
            b'/' if self.byte(self.at + 1) == b'/' => self.comment(),
            b'.' if self.byte(self.at + 1).is_ascii_digit() => self.number(),
            0x80.. => self.unicode(),
            _ => self.symbol(b),
        };
        self.comma = match tok {
            Tok::Comment => self.comma,
            Tok::Ident
            | Tok::Int
            | Tok::Float
            | Tok::Str
            | Tok::StrTail
            | Tok::Bottom
            | Tok::RParen
            | Tok::RBrack
            | Tok::RBrace
            | Tok::Option
            | Tok::Ellipsis
            | Tok::Semicolon
            | Tok::Attribute => true,
            _ => tok.keyword().is_some(),
        };
        tok
    }

    fn unicode(&mut self) -> Tok {
        let c = self.char_at(self.at).unwrap_or('\u{fffd}');
        if is_letter(c) {
            return self.identifier();
        }
        if is_digit(c) {
            return self.foreign_digits();
        }
        self.illegal(c)
    }

    fn char_at(&self, offset: usize) -> Option<char> {
        self.text.get(offset..).and_then(|t| t.chars().next())
    }

    fn illegal(&mut self, c: char) -> Tok {
        let at = self.at;
        self.at += c.len_utf8();
        if c == '\u{feff}' {
            self.problem(at, "illegal byte order mark");
        } else {
            self.problem(at, format!("illegal character {}", code_point(c)));
        }
        Tok::Illegal
    }

    /// Skips letters, digits, `_` and `$`.
    fn skip_word(&mut self) {
        loop {
            match self.byte(self.at) {
                b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'_' | b'$' => self.at += 1,
                0x80.. => match self.char_at(self.at) {
                    Some(c) if is_letter(c) || is_digit(c) => self.at += c.len_utf8(),
                    _ => return,
                },
                _ => return,
            }
        }
    }

    fn identifier(&mut self) -> Tok {
        let start = self.at;
        if self.bytes[start] == b'_' {
            if self.bytes[start..].starts_with(b"_|_") {
                self.at += 3;
                return Tok::Bottom;
            }
            self.at += 1;
            if self.byte(self.at) == b'#' {
                self.at += 1;
                if self.byte(self.at).is_ascii_digit() {
                    return Tok::Ident;
                }
            }
        }
        self.skip_word();
        let word = &self.bytes[start..self.at];
        if word.starts_with(b"__") && self.byte(self.at) == b'#' {
            self.at += 1;
            self.skip_word();
            let text = &self.text[start..self.at];
            self.problem(start, format!("illegal token {text:?}"));
            return Tok::Illegal;
        }
        if word.len() <= 9 && word.len() > 1 {
            keyword(word)
        } else {
            Tok::Ident
        }
    }

    /// Reads a token that starts with `#`: a definition or a raw string.
    fn hash(&mut self) -> Tok {
        let hashes = self.bytes[self.at..]
            .iter()
            .take_while(|b| **b == b'#')
            .count();
        if matches!(self.byte(self.at + hashes), b'"' | b'\'') {
            self.at += hashes;
            return self.string_start(hashes);
        }
        if hashes > 1 {
            self.at += hashes;
            return Tok::Illegal;
        }
        self.at += 1;
        if !self.byte(self.at).is_ascii_digit() {
            self.skip_word();
        }
        Tok::Ident
    }

    fn comment(&mut self) -> Tok {
        let rest = &self.bytes[self.at..];
        let len = rest.iter().position(|b| *b == b'\n').unwrap_or(rest.len());
        let start = self.at;
        self.at += len;
        self.check_text(start, self.at);
        Tok::Comment
    }

    /// Reports NUL and byte order marks inside strings and comments.
    fn check_text(&mut self, start: usize, end: usize) {
        let text = &self.bytes[start..end];
        if !text.iter().any(|b| *b == 0 || *b == 0xef) {
            return;
        }
        for i in start..end {
            if self.bytes[i] == 0 {
                self.problem(i, "illegal character NUL");
            } else if self.bytes[i..].starts_with(b"\xef\xbb\xbf") {
                self.problem(i, "illegal byte order mark");
            }
        }
    }

    fn symbol(&mut self, b: u8) -> Tok {
        let second = self.byte(self.at + 1);
        let (tok, len) = match (b, second) {
            (b':', _) => (Tok::Colon, 1),
            (b',', _) => (Tok::Comma, 1),
            (b'{', _) => (Tok::LBrace, 1),
            (b'}', _) => (Tok::RBrace, 1),
            (b'[', _) => (Tok::LBrack, 1),
            (b']', _) => (Tok::RBrack, 1),
            (b'.', b'.') => return self.dots(),
            (b'.', _) => (Tok::Period, 1),
            (b'=', b'=') => (Tok::Equal, 2),
            (b'=', b'~') => (Tok::Match, 2),
            (b'=', _) => (Tok::Bind, 1),
            (b'!', b'=') => (Tok::NotEqual, 2),
            (b'!', b'~') => (Tok::NotMatch, 2),
            (b'!', _) => (Tok::Not, 1),
            (b'<', b'=') => (Tok::LessEqual, 2),
            (b'<', b'-') => (Tok::Arrow, 2),
            (b'<', _) => (Tok::Less, 1),
            (b'>', b'=') => (Tok::GreaterEqual, 2),
            (b'>', _) => (Tok::Greater, 1),
            (b'&', b'&') => (Tok::LogicAnd, 2),
            (b'&', _) => (Tok::And, 1),
            (b'|', b'|') => (Tok::LogicOr, 2),
            (b'|', _) => (Tok::Or, 1),
            (b'?', _) => (Tok::Option, 1),
            (b'~', _) => (Tok::Tilde, 1),
            (b'+', _) => (Tok::Add, 1),
            (b'-', _) => (Tok::Sub, 1),
            (b'*', _) => (Tok::Mul, 1),
            (b'/', _) => (Tok::Div, 1),
            (b';', _) => (Tok::Semicolon, 1),
            (0, _) => {
                self.problem(self.at, "illegal character NUL");
                return self.illegal('\0');
            }
            _ => return self.illegal(b as char),
        };
        self.at += len;
        tok
    }

    fn dots(&mut self) -> Tok {
        if self.byte(self.at + 2) == b'.' {
            self.at += 3;
            return Tok::Ellipsis;
        }
        self.problem(self.at, "illegal token '..'; expected '.'");
        self.at += 2;
        Tok::Illegal
    }

    /// Reads a construct that can nest. Returns `None` if it nests too deeply.
    fn nested<T>(&mut self, read: impl FnOnce(&mut Self) -> T) -> Option<T> {
        if self.nesting == MAX_NESTING {
            let text = format!("attribute exceeds maximum nesting depth of {MAX_NESTING}");
            self.problem(self.at, text);
            self.at = self.bytes.len();
            return None;
        }
        self.nesting += 1;
        let read = read(self);
        self.nesting -= 1;
        Some(read)
    }

    /// Reads `@name(` and the balanced tokens up to `)`.
    fn attribute(&mut self) -> Tok {
        const OPENING: [Tok; 3] = [Tok::LParen, Tok::LBrack, Tok::LBrace];
        const CLOSING: [Tok; 3] = [Tok::RParen, Tok::RBrack, Tok::RBrace];

        self.at += 1;
        self.at += usize::from(self.byte(self.at) == b'#');
        self.skip_word();

        let mut expected = Vec::new();
        let problem = loop {
            let tok = self.next().tok;
            if expected.is_empty() && tok != Tok::LParen {
                break "want ( after the name of an attribute";
            }
            expected.extend(
                OPENING
                    .iter()
                    .position(|it| *it == tok)
                    .map(|it| CLOSING[it]),
            );

            if tok == Tok::StrHead {
                self.problem(self.at - 1, "an attribute can't have an interpolation");
            } else if tok == Tok::Eof || CLOSING.contains(&tok) && expected.pop() != Some(tok) {
                break "the brackets of this attribute are not balanced";
            } else if expected.is_empty() {
                return Tok::Attribute;
            }
        };
        self.problem(self.at, problem);
        Tok::Attribute
    }
}

/// Formats a character as `U+0025 '%'`, without the glyph if it is not printable.
pub(crate) fn code_point(c: char) -> String {
    if is_print(c) {
        format!("U+{:04X} '{c}'", c as u32)
    } else {
        format!("U+{:04X}", c as u32)
    }
}
