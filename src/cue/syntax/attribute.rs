//! The arguments of an attribute: `@name(first, key=value, "a, b")`.

use super::lexer::Lexer;
use super::literal::{Content, unquote};
use super::token::Tok;

/// One argument of an attribute.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Argument<'a> {
    /// The part before `=`. It is empty if there is none.
    pub key: &'a str,
    /// The part after `=`, as written.
    pub raw: &'a str,
    /// The whole argument, as written.
    pub text: &'a str,
}

impl Argument<'_> {
    /// Returns the part after `=`, unquoted if it is a string literal.
    pub fn value(&self) -> String {
        match unquote(self.raw) {
            Ok(Content::String(text)) => text,
            Ok(Content::Bytes(bytes)) => String::from_utf8_lossy(&bytes).into_owned(),
            _ => self.raw.to_owned(),
        }
    }

    /// Returns the value of an argument that takes no key. If it has `=`, that is the whole
    /// argument.
    pub fn positional(&self) -> String {
        match self.key {
            "" => self.value(),
            _ => self.text.to_owned(),
        }
    }
}

/// Splits the body of an attribute into arguments, at commas outside quotes and brackets. There is
/// always at least one, which may be empty.
pub fn arguments(body: &str) -> Vec<Argument<'_>> {
    let mut lexer = Lexer::new(body);
    let mut out = Vec::new();
    let (mut start, mut equal, mut depth) = (0, None, 0usize);
    loop {
        let token = lexer.next();
        let end = match token.tok {
            Tok::Eof => body.len(),
            // A newline does not count as a comma here.
            Tok::Comma if depth == 0 && token.end > token.start => token.start,
            Tok::Bind if depth == 0 && equal.is_none() => {
                equal = Some(token.start);
                continue;
            }
            Tok::LParen | Tok::LBrack | Tok::LBrace => {
                depth += 1;
                continue;
            }
            Tok::RParen | Tok::RBrack | Tok::RBrace => {
                depth = depth.saturating_sub(1);
                continue;
            }
            _ => continue,
        };
        let (key, from) = match equal.take() {
            Some(at) => (&body[start..at], at + 1),
            None => ("", start),
        };
        out.push(Argument {
            key: key.trim(),
            raw: body[from..end].trim(),
            text: &body[start..end],
        });
        if token.tok == Tok::Eof {
            return out;
        }
        start = token.end;
    }
}
