//! Simple case maps of Unicode 15.0.0, and what Go counts as graphic.

#[path = "unicode_tables.rs"]
mod tables;

pub(crate) use crate::syntax::chars::is_print;

fn mapped(table: &[(u32, u32, u32, i32)], c: char) -> char {
    let code = u32::from(c);
    let at = table.partition_point(|&(_, last, _, _)| last < code);
    match table.get(at) {
        Some(&(first, _, step, offset)) if first <= code && (code - first).is_multiple_of(step) => {
            code.checked_add_signed(offset)
                .and_then(char::from_u32)
                .unwrap_or(c)
        }
        _ => c,
    }
}

/// Returns true if the character is printable or a space of the category Zs.
pub(crate) fn is_graphic(c: char) -> bool {
    is_print(c)
        || matches!(
            c,
            '\u{a0}' | '\u{1680}' | '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{205f}' | '\u{3000}'
        )
}

/// Returns the simple upper-case mapping: one character to one.
pub(crate) fn to_upper(c: char) -> char {
    if c.is_ascii() {
        c.to_ascii_uppercase()
    } else {
        mapped(tables::UPPER, c)
    }
}

/// Returns the simple lower-case mapping: one character to one.
pub(crate) fn to_lower(c: char) -> char {
    if c.is_ascii() {
        c.to_ascii_lowercase()
    } else {
        mapped(tables::LOWER, c)
    }
}

/// Returns the simple title-case mapping: one character to one.
pub(crate) fn to_title(c: char) -> char {
    if c.is_ascii() {
        c.to_ascii_uppercase()
    } else {
        mapped(tables::TITLE, c)
    }
}
