//! Double-quoted texts inside messages, with the escapes of Go's `%q`.

use crate::syntax::chars::CONTROL_ESCAPES;
use std::fmt::Write;

use super::unicode;

/// Which characters a quoted text keeps.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// All printable ones.
    Printable,
    /// Printable ASCII only.
    Ascii,
    /// Printable ones and spaces.
    Graphic,
}

/// Returns the text in double quotes, non-printable characters escaped.
pub fn quote_go(text: &str) -> String {
    quote_with(text, '"', Keep::Printable)
}

/// Returns the text between `quote` characters.
pub(crate) fn quote_with(text: &str, quote: char, keep: Keep) -> String {
    let mut out = String::with_capacity(text.len() + 2);
    out.push(quote);
    for c in text.chars() {
        push_escaped(&mut out, c, quote, keep);
    }
    out.push(quote);
    out
}

/// Bytes in double quotes; what is not UTF-8 as `\xNN`.
pub(crate) fn quote_bytes_go(bytes: &[u8]) -> String {
    let mut out = String::from('"');
    for chunk in bytes.utf8_chunks() {
        for c in chunk.valid().chars() {
            push_escaped(&mut out, c, '"', Keep::Printable);
        }
        for byte in chunk.invalid() {
            let _ = write!(out, "\\x{byte:02x}");
        }
    }
    out.push('"');
    out
}

fn push_escaped(out: &mut String, c: char, quote: char, keep: Keep) {
    let is_kept = match keep {
        Keep::Printable => unicode::is_print(c),
        Keep::Ascii => (' '..='~').contains(&c),
        Keep::Graphic => unicode::is_graphic(c),
    };
    let mut letters = CONTROL_ESCAPES
        .into_iter()
        .chain([(quote, quote), ('\\', '\\')]);

    let _ = match (letters.find(|it| it.0 == c), u32::from(c)) {
        (Some((_, letter)), _) => write!(out, "\\{letter}"),
        _ if is_kept => out.write_char(c),
        (_, code @ ..0x80) => write!(out, "\\x{code:02x}"),
        (_, code @ ..0x1_0000) => write!(out, "\\u{code:04x}"),
        (_, code) => write!(out, "\\U{code:08x}"),
    };
}

/// Returns a character as messages name it: `U+007A 'z'`, without the glyph where it is not
/// printable.
pub(crate) fn rune_with_number(c: char) -> String {
    let code = u32::from(c);
    if unicode::is_print(c) {
        format!("U+{code:04X} '{c}'")
    } else {
        format!("U+{code:04X}")
    }
}

/// Returns the length of the quoted text at the start, with its quotes, if it ends on its line.
pub(crate) fn quoted_length(text: &str) -> Option<usize> {
    let mut bytes = text.bytes().enumerate();
    let (_, quote) = bytes.next()?;
    loop {
        match bytes.next()? {
            (at, byte) if byte == quote => return Some(at + 1),
            (_, b'\n') => return None,
            (_, b'\\') => _ = bytes.next(),
            _ => {}
        }
    }
}
