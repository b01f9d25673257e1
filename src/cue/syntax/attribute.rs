//! The arguments of an attribute: `@name(first, key=value, "a, b")`.

use std::fmt;

use super::lexer::Lexer;
use super::literal::{Content, unquote};
use super::token::Tok;

/// One argument of an attribute.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Argument<'a> {
    /// A value alone. A string literal is unquoted.
    Plain(String),
    /// A key, and the value after its `=`.
    Named(&'a str, String),
}

impl fmt::Display for Argument<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Plain(value) => f.write_str(value),
            Self::Named(key, value) => write!(f, "{key}={value}"),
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
        out.push(match equal.take() {
            Some(at) => Argument::Named(body[start..at].trim(), value(&body[at + 1..end])),
            None => Argument::Plain(value(&body[start..end])),
        });
        if token.tok == Tok::Eof {
            return out;
        }
        start = token.end;
    }
}

fn value(written: &str) -> String {
    let written = written.trim();
    match unquote(written) {
        Ok(Content::String(text)) => text,
        Ok(Content::Bytes(bytes)) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(_) => written.to_owned(),
    }
}
