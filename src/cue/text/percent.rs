//! The escapes of URLs, such as `%20`.

use super::quote::quote_bytes_go;

/// Escapes all but letters, digits, `-._~` and the characters to keep.
pub(crate) fn encode(text: &str, keep: &[u8]) -> String {
    let mut out = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) || keep.contains(&byte) {
            out.push(byte.into());
        } else {
            out += &format!("%{byte:02X}");
        }
    }
    out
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
