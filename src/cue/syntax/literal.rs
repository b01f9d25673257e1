//! Quotes and unquotes string and bytes literals.

mod quote;

pub(crate) use quote::quote_label;
pub use quote::{Form, is_identifier, push_quoted, quote_bytes, quote_multi, quote_string};

use super::chars::CONTROL_ESCAPES;

/// The reason why a literal is invalid.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LiteralError(pub String);

impl std::fmt::Display for LiteralError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for LiteralError {}

fn fail<T>(text: &str) -> Result<T, LiteralError> {
    Err(LiteralError(text.to_owned()))
}

/// The quoting of a literal. It is read from its text, or from the first and last piece of an
/// interpolation.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Quotes {
    /// `"` or `'`.
    pub mark: u8,
    /// The number of `#` on each side.
    pub hashes: usize,
    /// True if there are three quotes.
    pub multi: bool,
    /// Indentation of the closing quotes, which every line has.
    pub indent: String,
    /// The number of bytes before the content: `#`, quotes and the end of the first line.
    head: usize,
}

impl Quotes {
    /// Returns the quotes of a literal that begins with `first` and ends with `last`; both are the
    /// whole literal if it has no interpolation.
    pub fn of(first: &str, last: &str) -> Result<Quotes, LiteralError> {
        let bytes = first.as_bytes();
        let hashes = bytes.iter().take_while(|b| **b == b'#').count();
        let Some(mark @ (b'"' | b'\'')) = bytes.get(hashes).copied() else {
            return fail("invalid string: unmatched quote");
        };
        let plain = Quotes {
            mark,
            hashes,
            multi: false,
            indent: String::new(),
            head: hashes + 1,
        };
        if !bytes[hashes..].starts_with(&[mark; 3]) {
            return Ok(plain);
        }
        let after = &first[hashes + 3..];
        let line = if after.starts_with('\n') {
            1
        } else if after.starts_with("\r\n") {
            2
        } else if first == last {
            // A raw string of one quote.
            return Ok(plain);
        } else {
            return fail(
                "invalid string: opening quote of multiline string must be followed by newline",
            );
        };
        let body = last.len().saturating_sub(hashes + 3);
        let line_start = last[..body].rfind('\n').map_or(0, |i| i + 1);
        let indent = &last[line_start..body];
        if !indent.bytes().all(|b| matches!(b, b' ' | b'\t')) {
            return fail("invalid string: closing quote of multiline string must follow a newline");
        }
        let head = hashes + 3 + line;
        Ok(Quotes {
            mark,
            hashes,
            multi: true,
            indent: indent.to_owned(),
            head,
        })
    }

    /// Returns true if the content is bytes.
    pub(crate) fn is_bytes(&self) -> bool {
        self.mark == b'\''
    }

    /// Returns the content of a piece: `first` has the opening quotes, `last` the closing ones; a
    /// piece that is not first begins with `)`, one that is not last ends with a backslash, hashes,
    /// `(`.
    pub fn content(&self, piece: &str, first: bool, last: bool) -> Result<Vec<u8>, LiteralError> {
        let start = if first { self.head } else { 1 };
        let tail = match (last, self.multi) {
            (false, _) => self.hashes + 2,
            (true, true) => self.hashes + 3 + self.indent.len(),
            (true, false) => self.hashes + 1,
        };
        let Some(mut end) = piece.len().checked_sub(tail) else {
            return fail("invalid string: unmatched quote");
        };
        if last && self.multi {
            // The newline before the closing quotes is not a content.
            if end > start {
                end -= 1;
                if end > start && piece.as_bytes()[end - 1] == b'\r' {
                    end -= 1;
                }
                if end > start && self.ends_in_escape(&piece[start..end]) {
                    return fail("last newline of multiline string cannot be escaped");
                }
            } else if end < start {
                end = start;
            }
        }
        let Some(body) = piece.get(start..end) else {
            return fail("invalid string: unmatched quote");
        };
        let mut out = Vec::with_capacity(body.len());
        Body {
            quotes: self,
            text: body.as_bytes(),
            at: 0,
            high: None,
        }
        .read(&mut out, first && self.multi)?;
        Ok(out)
    }

    fn ends_in_escape(&self, body: &str) -> bool {
        let text = body.as_bytes();
        let n = text.iter().rev().take_while(|b| **b == b'#').count();
        let slashes = text[..text.len() - n]
            .iter()
            .rev()
            .take_while(|b| **b == b'\\')
            .count();
        n == self.hashes && (slashes % 2 == 1 || (self.hashes > 0 && slashes > 0))
    }
}

/// The meaning of an escape.
pub(super) enum Escape {
    Byte(u8),
    /// A character, or half of a surrogate pair.
    CodePoint(u32),
    LineBreak,
}

impl Escape {
    /// Reads the escape behind a backslash, in a literal with this quote. Also returns its length.
    pub(super) fn read(
        text: &[u8],
        mark: u8,
        allows_line_break: bool,
    ) -> Result<(Self, usize), &'static str> {
        let number = |digits: std::ops::Range<usize>, base| {
            let mut digits = text
                .get(digits)?
                .iter()
                .map(|it| char::from(*it).to_digit(base));
            digits.try_fold(0, |value, digit| Some(value * base + digit?))
        };
        let byte = |value: u32| u8::try_from(value).ok().map(Self::Byte);
        let code_point = |value| (value <= u32::from(char::MAX)).then_some(Self::CodePoint(value));

        let (escape, length) = match text.first().copied().unwrap_or_default() {
            b'x' | b'0'..=b'7' if mark == b'"' => {
                return Err("only bytes in '…' may have escapes such as \\xff and \\377");
            }
            b'x' => (number(1..3, 16).and_then(byte), 3),
            b'0'..=b'7' => (number(0..3, 8).and_then(byte), 3),
            b'u' => (number(1..5, 16).and_then(code_point), 5),
            b'U' => (number(1..9, 16).and_then(code_point), 9),
            b'\n' if allows_line_break => (Some(Self::LineBreak), 1),
            own if [mark, b'\\', b'/'].contains(&own) => (Some(Self::Byte(own)), 1),
            letter => {
                let found = CONTROL_ESCAPES.iter().find(|it| it.1 == char::from(letter));
                (byte(found.ok_or("unknown escape sequence")?.0.into()), 1)
            }
        };
        Ok((
            escape.ok_or("this escape has too few digits, or too high a value")?,
            length,
        ))
    }
}

/// The content of a literal while it is being read.
struct Body<'a> {
    quotes: &'a Quotes,
    text: &'a [u8],
    at: usize,
    /// The first half of a surrogate pair.
    high: Option<u32>,
}

impl Body<'_> {
    fn byte(&self) -> Option<u8> {
        self.text.get(self.at).copied()
    }

    fn read(mut self, out: &mut Vec<u8>, line_start: bool) -> Result<(), LiteralError> {
        if line_start {
            self.skip_indent()?;
        }
        while let Some(b) = self.byte() {
            if b == b'\\' && self.hashes_follow() {
                self.at += 1 + self.quotes.hashes;
                self.escape(out)?;
                continue;
            }
            self.no_half()?;
            self.at += 1;
            match b {
                b'\r' if self.quotes.multi => {}
                b'\n' if self.quotes.multi => {
                    out.push(b);
                    self.skip_indent()?;
                }
                b'\n' => return fail("invalid syntax"),
                _ => out.push(b),
            }
        }
        self.no_half()
    }

    fn hashes_follow(&self) -> bool {
        let rest = &self.text[self.at + 1..];
        rest.iter().take_while(|b| **b == b'#').count() >= self.quotes.hashes
    }

    fn no_half(&self) -> Result<(), LiteralError> {
        if self.high.is_some() {
            fail("unmatched surrogate pair")
        } else {
            Ok(())
        }
    }

    fn skip_indent(&mut self) -> Result<(), LiteralError> {
        let rest = &self.text[self.at..];
        let want = self.quotes.indent.as_bytes();
        if rest.starts_with(want) {
            self.at += want.len();
            return Ok(());
        }
        let line = rest.split(|b| *b == b'\n').next().unwrap_or(rest);
        if line.is_empty() || line == b"\r" {
            return Ok(());
        }
        let have = line
            .iter()
            .take_while(|b| matches!(b, b' ' | b'\t'))
            .count();
        Err(LiteralError(format!(
            "invalid string: non-matching whitespace for multiline string \
             (expected {:?}, got {:?})",
            self.quotes.indent,
            String::from_utf8_lossy(&line[..have.min(want.len())]),
        )))
    }

    fn escape(&mut self, out: &mut Vec<u8>) -> Result<(), LiteralError> {
        let Quotes { mark, multi, .. } = *self.quotes;
        let (escape, length) = Escape::read(&self.text[self.at..], mark, multi).or_else(fail)?;
        self.at += length;

        match escape {
            Escape::CodePoint(code) => self.rune(code, out),
            Escape::Byte(byte) => self.no_half().map(|()| out.push(byte)),
            Escape::LineBreak => self.no_half().and_then(|()| self.skip_indent()),
        }
    }

    fn rune(&mut self, value: u32, out: &mut Vec<u8>) -> Result<(), LiteralError> {
        let code = match (self.high.take(), value) {
            (None, 0xd800..=0xdbff) => {
                self.high = Some(value);
                return Ok(());
            }
            (Some(high), 0xdc00..=0xdfff) => 0x1_0000 + ((high - 0xd800) << 10) + (value - 0xdc00),
            (Some(_), _) | (None, 0xdc00..=0xdfff) => return fail("unmatched surrogate pair"),
            (None, _) => value,
        };
        let Some(c) = char::from_u32(code) else {
            return fail("invalid syntax");
        };
        out.extend_from_slice(c.encode_utf8(&mut [0; 4]).as_bytes());
        Ok(())
    }
}

/// Content of a literal without interpolations.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Content {
    /// A string.
    String(String),
    /// Bytes.
    Bytes(Vec<u8>),
}

/// Returns the content of a string or bytes literal without interpolations.
pub fn unquote(literal: &str) -> Result<Content, LiteralError> {
    let quotes = Quotes::of(literal, literal)?;
    let content = quotes.content(literal, true, true)?;
    if quotes.is_bytes() {
        return Ok(Content::Bytes(content));
    }
    match String::from_utf8(content) {
        Ok(text) => Ok(Content::String(text)),
        Err(_) => fail("invalid UTF-8 encoding"),
    }
}

/// Returns the content of a string literal; fails for bytes.
pub fn unquote_string(literal: &str) -> Result<String, LiteralError> {
    // The common case has no escapes.
    let inner = literal.strip_prefix('"').and_then(|t| t.strip_suffix('"'));
    if let Some(inner) = inner
        && !inner.bytes().any(|b| matches!(b, b'\\' | b'"' | b'\n'))
    {
        return Ok(inner.to_owned());
    }
    match unquote(literal)? {
        Content::String(text) => Ok(text),
        Content::Bytes(_) => fail("invalid syntax"),
    }
}
