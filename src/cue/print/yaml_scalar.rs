//! Decides how a string is written in YAML: plain, quoted or as a block.

use crate::decode::yaml::{is_word, reads_as_string};
use crate::number::parse_literal;

/// The forms of a scalar.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Style {
    Plain,
    Single,
    Double,
    Literal,
}

/// Returns true for a line break of YAML.
pub(super) fn is_break(c: char) -> bool {
    matches!(c, '\n' | '\r' | '\u{85}' | '\u{2028}' | '\u{2029}')
}

/// Returns true for a character that needs no escape. Those beyond the basic plane do.
pub(super) fn is_printable(c: char) -> bool {
    matches!(c, '\n' | ' '..='~' | '\u{a0}'..='\u{d7ff}')
        || matches!(c, '\u{e000}'..='\u{fefe}' | '\u{ff00}'..='\u{fffd}')
}

/// Returns the simplest style that reads back as the same string.
pub(super) fn style_of(text: &str) -> Style {
    match text {
        _ if text.contains('\n') && fits_block(text) => Style::Literal,
        _ if text.contains('\n') || is_legacy(text) || !reads_as_string(text) => Style::Double,
        _ if !fits_single_quotes(text) => Style::Double,
        _ if fits_plain(text) => Style::Plain,
        _ => Style::Single,
    }
}

/// A block keeps everything but white space at the end of a line, which editors remove.
fn fits_block(text: &str) -> bool {
    text.chars().all(|c| is_printable(c) || c == '\t')
        && !text.split(is_break).any(|line| line.ends_with(' '))
}

/// Single quotes have no escapes, and lose the spaces around a line break.
fn fits_single_quotes(text: &str) -> bool {
    let mut pairs = text.chars().zip(text.chars().skip(1));
    text.chars().all(is_printable)
        && !pairs.any(|(a, b)| a == ' ' && is_break(b) || is_break(a) && b == ' ')
}

/// A plain scalar must not look like any other part of the syntax.
fn fits_plain(text: &str) -> bool {
    let spaced = format!("{text} ");
    let looks_like_syntax = text.starts_with(|c| " !\"#%&'*,>@[]`{|}".contains(c))
        || ["- ", "? ", "---", "..."]
            .iter()
            .any(|it| spaced.starts_with(it))
        || [": ", " #"].iter().any(|it| spaced.contains(it));
    !looks_like_syntax && !text.ends_with(' ') && !text.contains(is_break)
}

/// Returns true for a word or pattern that has a meaning in YAML 1.1.
fn is_legacy(text: &str) -> bool {
    const TRUE: &[&str] = &["on", "t", "y", "yes"];
    const FALSE: &[&str] = &["f", "n", "no", "off"];

    // No version of YAML knows `.Nan`, but `cue` quotes it.
    is_word(text, TRUE)
        || is_word(text, FALSE)
        || text == ".Nan"
        || is_date_or_base60(text)
        || is_hexadecimal(text)
}

fn is_hexadecimal(text: &str) -> bool {
    let digits = text.strip_prefix("0x").unwrap_or("");
    !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_hexdigit())
}

/// Returns true for signs, digits, colons, points and spaces with a `-`, `:`, `t` or `T` between
/// them, and maybe `z` at the end.
fn is_date_or_base60(text: &str) -> bool {
    let body = text.strip_suffix(['z', 'Z']).unwrap_or(text);
    let member = |b: u8| matches!(b, b'-' | b'+' | b'0'..=b'9' | b':' | b'.' | b' ' | b'\t');
    let bytes = body.as_bytes();
    let others = bytes.iter().filter(|b| !member(**b)).count();
    let Some(inner) = bytes.len().checked_sub(1).filter(|last| *last >= 2) else {
        return false;
    };
    match others {
        0 => bytes[1..inner].iter().any(|b| matches!(b, b'-' | b':')),
        1 => bytes[1..inner].iter().any(|b| matches!(b, b't' | b'T')),
        _ => false,
    }
}

/// Returns the text of a number token: as it is if YAML reads it as a number of its kind, else its
/// value.
pub(super) fn number_text(token: &str, int: bool) -> String {
    let kept = if int {
        is_go_int(token)
    } else {
        is_go_float(token)
    };
    if kept {
        return token.to_owned();
    }
    match parse_literal(token) {
        Ok(number) if token.contains(['K', 'M', 'G', 'T', 'P']) => number.text(),
        Ok(_) => token.replace('_', "").replace('E', "e"),
        Err(_) => token.to_owned(),
    }
}

fn is_go_int(token: &str) -> bool {
    let body = token.strip_prefix('-').unwrap_or(token);
    let digits = |t: &str, base| !t.is_empty() && t.chars().all(|c| c == '_' || c.is_digit(base));
    let prefixed = [("0x", 16), ("0X", 16), ("0b", 2), ("0o", 8)];
    match prefixed
        .iter()
        .find_map(|(p, base)| body.strip_prefix(p).map(|d| (d, *base)))
    {
        Some((rest, base)) => digits(rest, base),
        None => digits(body, 10),
    }
}

fn is_go_float(token: &str) -> bool {
    let body = token.strip_prefix('-').unwrap_or(token);
    !body.is_empty()
        && body
            .bytes()
            .all(|b| matches!(b, b'0'..=b'9' | b'.' | b'e' | b'E' | b'+' | b'-'))
        || body.starts_with("NaN")
        || body.starts_with("Infinity")
}
