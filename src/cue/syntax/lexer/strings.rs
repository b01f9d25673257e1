//! Reads string and bytes tokens, and the pieces of interpolations.

use super::{Lexer, Token};
use crate::syntax::literal::Escape;
use crate::syntax::source::Rel;
use crate::syntax::token::Tok;

/// The quotes of an open string.
#[derive(Clone, Copy, Debug)]
pub(super) struct Quote {
    mark: u8,
    hashes: usize,
    multi: bool,
    /// The offset at which the string starts.
    start: usize,
    /// The longest indentation that all lines so far share: offset and length.
    indent: Option<(usize, usize)>,
}

impl Lexer<'_> {
    /// Reads a string from its opening quote, which follows `hashes` hash signs.
    pub(super) fn string_start(&mut self, hashes: usize) -> Tok {
        let mark = self.bytes[self.at];
        let start = self.at - hashes;
        let mut quote = Quote {
            mark,
            hashes,
            multi: false,
            start,
            indent: None,
        };
        self.at += 1;
        if self.byte(self.at) != mark {
            return self.string(quote, start);
        }
        if self.byte(self.at + 1) != mark {
            if self.hashes_at(self.at + 1) >= hashes {
                self.at += 1 + hashes;
                return Tok::Str;
            }
            return self.string(quote, start);
        }
        // Three quotes: a multi-line string, or a raw string of one quote.
        self.at += 2;
        let line = match (self.byte(self.at), self.byte(self.at + 1)) {
            (b'\n', _) => 1,
            (b'\r', b'\n') => 2,
            _ => 0,
        };
        if line > 0 {
            quote.multi = true;
            self.at += line;
            if self.ends_on_line(&mut quote) {
                return Tok::Str;
            }
            return self.string(quote, start);
        }
        if hashes > 0 && self.hashes_at(self.at) >= hashes {
            self.at += hashes;
            return Tok::Str;
        }
        let marks = &self.text[start..self.at];
        self.problem(
            start,
            format!("expected newline after multiline quote {marks}"),
        );
        Tok::Str
    }

    fn hashes_at(&self, offset: usize) -> usize {
        self.bytes[offset..]
            .iter()
            .take_while(|b| **b == b'#')
            .count()
    }

    /// Continues the string whose interpolation has just ended with `)`.
    pub(crate) fn resume(&mut self) -> Token {
        let start = self.at.saturating_sub(1);
        let Some(quote) = self.quotes.pop() else {
            return Token {
                tok: Tok::Str,
                start,
                end: self.at,
                rel: Rel::NoSpace,
            };
        };
        let tok = self.string(quote, start);
        self.comma = tok == Tok::Str;
        self.last_end = self.at;
        Token {
            tok,
            start,
            end: self.token_end(tok),
            rel: Rel::NoSpace,
        }
    }

    /// Reads the body of a string. A missing end is reported at `start`.
    fn string(&mut self, mut quote: Quote, start: usize) -> Tok {
        let from = self.at;
        let tok = loop {
            let rest = &self.bytes[self.at..];
            let special = |b: &u8| *b == quote.mark || *b == b'\\' || *b == b'\n';
            let Some(n) = rest.iter().position(special) else {
                self.at = self.bytes.len();
                self.problem(start, "string literal not terminated");
                break Tok::Str;
            };
            self.at += n;
            match self.bytes[self.at] {
                b'\n' if !quote.multi => {
                    self.problem(start, "string literal not terminated");
                    break Tok::Str;
                }
                b'\n' => {
                    self.at += 1;
                    if self.ends_on_line(&mut quote) {
                        break Tok::Str;
                    }
                }
                b'\\' => {
                    self.at += 1;
                    if self.escape(&quote) {
                        self.quotes.push(quote);
                        break Tok::Interpolation;
                    }
                }
                _ => {
                    self.at += 1;
                    if !quote.multi && self.hashes_at(self.at) >= quote.hashes {
                        self.at += quote.hashes;
                        break Tok::Str;
                    }
                }
            }
        };
        self.check_text(from, self.at);
        tok
    }

    /// Reads the indentation of a line of a multi-line string. Returns true if the string ends
    /// there.
    fn ends_on_line(&mut self, quote: &mut Quote) -> bool {
        loop {
            let line = self.at;
            while matches!(self.byte(self.at), b' ' | b'\t') {
                self.at += 1;
            }
            let indent = self.at - line;
            let here = self.byte(self.at);
            let triple = [quote.mark; 3];
            if self.bytes[self.at..].starts_with(&triple)
                && self.hashes_at(self.at + 3) >= quote.hashes
            {
                let closing = &self.bytes[line..self.at];
                self.at += 3 + quote.hashes;
                let shared = quote
                    .indent
                    .map(|(from, len)| &self.bytes[from..from + len]);
                if shared.is_some_and(|s| !s.starts_with(closing)) {
                    self.problem(quote.start, "non-matching whitespace for multiline strings");
                }
                return true;
            }
            if indent == 0 && here == b'\n' {
                self.at += 1;
                continue;
            }
            quote.indent = Some(self.shared_indent(quote.indent, line, indent));
            return false;
        }
    }

    fn shared_indent(
        &self,
        before: Option<(usize, usize)>,
        line: usize,
        len: usize,
    ) -> (usize, usize) {
        let Some((from, old)) = before else {
            return (line, len);
        };
        let (a, b) = (&self.bytes[from..from + old], &self.bytes[line..line + len]);
        (from, a.iter().zip(b).take_while(|(x, y)| x == y).count())
    }

    /// Reads what follows a backslash. Returns true if it begins an interpolation, whose `(` then
    /// ends the token.
    fn escape(&mut self, quote: &Quote) -> bool {
        if self.hashes_at(self.at) < quote.hashes {
            return false;
        }
        self.at += quote.hashes;

        // The reference allows no escaped line break in a source file.
        match Escape::read(&self.bytes[self.at..], quote.mark, false) {
            _ if self.byte(self.at) == b'(' => return true,
            Ok((_, length)) => self.at += length,
            Err(problem) => self.problem(self.at, problem),
        }
        false
    }
}
