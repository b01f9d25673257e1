//! Reads the literals of a template, which are written as in Go.

use super::cursor::Cursor;
use super::value::{Value, Width};
use crate::builtin::float_format::parse_float;
use crate::builtin::quote_go;

/// Reads a string, a character or a number, if one begins here.
pub(super) fn read(cursor: &mut Cursor<'_>) -> Result<Option<Value>, String> {
    let start = cursor.at;
    let value = match cursor.rest().as_bytes() {
        [b'"' | b'`', ..] => Some(Value::Str(string(cursor.quoted()?)?.into())),
        [b'\'', ..] => character(cursor.quoted()?),
        [b'+' | b'-' | b'0'..=b'9', ..] | [b'.', b'0'..=b'9', ..] => number(cursor.bare_word()),
        _ => return Ok(None),
    };

    let text = &cursor.source[start..cursor.at];
    value
        .map(Some)
        .ok_or_else(|| format!("{} is no number", quote_go(text)))
}

fn number(text: &str) -> Option<Value> {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    let sign = &text[..text.len() - unsigned.len()];
    let digits = unsigned.replace('_', "").to_ascii_lowercase();

    let (base, digits) = match digits.split_at_checked(2) {
        Some(("0x", rest)) => (16, rest),
        Some(("0o", rest)) => (8, rest),
        Some(("0b", rest)) => (2, rest),
        _ if digits.starts_with('0') => (8, &*digits),
        _ => (10, &*digits),
    };
    if digits.starts_with(['+', '-']) {
        return None;
    }
    match i64::from_str_radix(&format!("{sign}{digits}"), base) {
        Ok(value) => Some(Value::Int(value, Width::Word)),
        Err(_) => parse_float(text, 64).map(Value::Float),
    }
}

fn character(literal: &str) -> Option<Value> {
    let bytes = unescape(literal)?;
    let code = match bytes[..] {
        [byte] => byte.into(),
        _ => u32::from(str::from_utf8(&bytes).ok()?.parse::<char>().ok()?),
    };
    Some(Value::Int(code.into(), Width::Word))
}

fn string(literal: &str) -> Result<String, String> {
    if literal.starts_with('`') {
        return Ok(literal.replace(['`', '\r'], ""));
    }
    let bytes = unescape(literal).ok_or("invalid syntax")?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}

/// Returns the bytes between the quotes.
fn unescape(literal: &str) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    let mut rest = &literal[1..literal.len() - 1];
    while let Some((before, escape)) = rest.split_once('\\') {
        bytes.extend(before.bytes());

        let letter = escape.chars().next()?;
        let length = match letter {
            'x' | '0'..='7' => 3,
            'u' => 5,
            'U' => 9,
            _ => 1,
        };
        let code = escape.get(..length)?;
        match letter {
            '0'..='7' => bytes.push(u8::from_str_radix(code, 8).ok()?),
            'x' => bytes.push(u8::from_str_radix(&code[1..], 16).ok()?),
            'u' | 'U' => bytes.extend(
                char::from_u32(u32::from_str_radix(&code[1..], 16).ok()?)?
                    .to_string()
                    .bytes(),
            ),
            _ => bytes.push(b"\x07\x08\x0c\n\r\t\x0b\\\"'"["abfnrtv\\\"'".find(letter)?]),
        }
        rest = &escape[length..];
    }

    bytes.extend(rest.bytes());
    Some(bytes)
}
