//! Reads strings and bytes. `"a\(x)b\(y)c"` becomes a head, `x`, a middle, `y` and a tail.

use super::Lexer;
use crate::syntax::literal::Escape;
use crate::syntax::token::Tok;

/// A string whose end has not been read.
pub(super) struct OpenString<'a> {
    start: usize,
    /// One quote, or the three of a string with several lines.
    quotes: &'a [u8],
    /// The signs before the quotes, which also follow the last quotes and each real backslash.
    hashes: &'a [u8],
    /// The offsets of its lines that are not empty.
    lines: Vec<usize>,
    /// The number of open parentheses in its current interpolation.
    parentheses: usize,
}

impl<'a> Lexer<'a> {
    /// Reads a string from its opening quote, which follows `hashes` hash signs.
    pub(super) fn string_start(&mut self, hashes: usize) -> Tok {
        let start = self.at - hashes;
        let (hashes, rest) = self.bytes[start..].split_at(hashes);

        let count = match rest.strip_prefix(&[rest[0]; 3]) {
            Some([b'\n', ..] | [b'\r', b'\n', ..]) => 3,
            // `#"""#` holds one quote.
            Some(after) if hashes.is_empty() || !after.starts_with(hashes) => {
                self.at += 3;
                let marks = &self.text[start..self.at];
                self.problem(
                    start,
                    format!("expected newline after multiline quote {marks}"),
                );
                return Tok::Str;
            }
            _ => 1,
        };
        self.at += count;

        let string = OpenString {
            start,
            quotes: &rest[..count],
            hashes,
            lines: Vec::new(),
            parentheses: 0,
        };
        if self.piece(string, start) {
            Tok::StrHead
        } else {
            Tok::Str
        }
    }

    /// Reads a parenthesis. If it ends an interpolation, the string goes on in the same token.
    pub(super) fn parenthesis(&mut self, sign: u8) -> Tok {
        let start = self.at;
        self.at += 1;

        if let Some(string) = self
            .strings
            .pop_if(|it| sign == b')' && it.parentheses == 0)
        {
            return if self.piece(string, start) {
                Tok::StrMiddle
            } else {
                Tok::StrTail
            };
        }

        let (tok, change) = match sign {
            b'(' => (Tok::LParen, 1),
            _ => (Tok::RParen, -1),
        };
        if let Some(string) = self.strings.last_mut() {
            string.parentheses = string.parentheses.saturating_add_signed(change);
        }
        tok
    }

    /// Reads on in a string. Returns true if it stops at an interpolation, and not at the end.
    fn piece(&mut self, mut string: OpenString<'a>, start: usize) -> bool {
        let quote = string.quotes[0];
        let has_lines = string.quotes.len() > 1;

        let is_interrupted = loop {
            let rest = &self.bytes[self.at..];
            self.at += memchr::memchr3(quote, b'\\', b'\n', rest).unwrap_or(rest.len());

            let sign = self.byte(self.at);
            if self.ended() || sign == b'\n' && !has_lines {
                self.problem(start, "string literal not terminated");
                break false;
            }

            self.at += 1;
            match sign {
                b'\\' if self.skip(string.hashes) && self.escape(quote) => break true,
                b'\n' if self.line_start(&mut string) => break false,
                _ if sign == quote && !has_lines && self.skip(string.hashes) => break false,
                _ => {}
            }
        };

        self.check_text(start, self.at);
        self.strings.extend(is_interrupted.then_some(string));
        is_interrupted
    }

    fn skip(&mut self, signs: &[u8]) -> bool {
        let is_there = self.bytes[self.at..].starts_with(signs);
        if is_there {
            self.at += signs.len();
        }
        is_there
    }

    /// Reads the indentation of a line. Returns true if the string ends there.
    fn line_start(&mut self, string: &mut OpenString<'a>) -> bool {
        let line = self.at;
        while matches!(self.byte(self.at), b' ' | b'\t') {
            self.at += 1;
        }
        let margin = &self.bytes[line..self.at];

        if !(self.skip(string.quotes) && self.skip(string.hashes)) {
            string
                .lines
                .extend((self.byte(line) != b'\n').then_some(line));
            return false;
        }

        // The indentation of the closing quotes is removed from each line, so each must have it.
        if !string
            .lines
            .iter()
            .all(|it| self.bytes[*it..].starts_with(margin))
        {
            self.problem(
                string.start,
                "non-matching whitespace for multiline strings",
            );
        }
        true
    }

    /// Reads what follows a backslash. Returns true if it begins an interpolation.
    fn escape(&mut self, quote: u8) -> bool {
        if self.skip(b"(") {
            return true;
        }

        // The reference allows no escaped line break in a source file.
        match Escape::read(&self.bytes[self.at..], quote, false) {
            Ok((_, length)) => self.at += length,
            Err(problem) => self.problem(self.at, problem),
        }
        false
    }
}
