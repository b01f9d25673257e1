//! The escapes of URLs, such as `%20`.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

use super::quote::quote_bytes_go;

/// All but letters, digits and `-._~`.
const RESERVED: AsciiSet = NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'.')
    .remove(b'_')
    .remove(b'~');

/// Returns a string as one segment of the path of a URL.
pub(crate) fn path_escape(text: &str) -> String {
    const ESCAPED: &AsciiSet = &RESERVED
        .remove(b'$')
        .remove(b'&')
        .remove(b'+')
        .remove(b':')
        .remove(b'=')
        .remove(b'@');
    utf8_percent_encode(text, ESCAPED).to_string()
}

/// Returns a string as part of the query of a URL, where a space is `+`.
pub fn query_escape(text: &str) -> String {
    const ESCAPED: &AsciiSet = &RESERVED.remove(b' ');
    let escaped = utf8_percent_encode(text, ESCAPED).to_string();
    escaped.replace(' ', "+")
}

/// Replaces each escape by its byte.
pub(crate) fn decode(text: &str) -> Result<Vec<u8>, String> {
    let mut out = Vec::new();
    let mut rest = text;
    while let Some(at) = rest.find('%') {
        out.extend(rest[..at].bytes());
        out.push(first_byte(&rest[at..], |_| true)?);
        rest = &rest[at + 3..];
    }
    out.extend(rest.bytes());
    Ok(out)
}

/// Returns the byte of the escape that a text begins with, if that byte is allowed.
pub(crate) fn first_byte(text: &str, is_allowed: impl Fn(u8) -> bool) -> Result<u8, String> {
    let digits = text.get(1..3).filter(|it| !it.starts_with('+'));
    let byte = digits.and_then(|it| u8::from_str_radix(it, 16).ok());
    let escape = &text.as_bytes()[..text.len().min(3)];
    byte.filter(|it| is_allowed(*it))
        .ok_or_else(|| format!("invalid URL escape {}", quote_bytes_go(escape)))
}
