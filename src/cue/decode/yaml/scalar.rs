//! Resolves the type of an unquoted scalar.

use crate::number::parse_literal;
use crate::syntax::tree::LitKind;
use std::borrow::Cow;

type Test = fn(&str) -> bool;

/// The types of YAML's core schema. The first that fits is taken, so a huge integer is a float.
const TYPES: [(&str, Test); 6] = [
    ("!!null", |it| it.is_empty() || is_word(it, &["null", "~"])),
    ("!!bool", |it| is_word(it, &["true", "false"])),
    ("!!int", |it| integer(&numeral(it))),
    ("!!float", |it| {
        numeral(it).parse().is_ok_and(f64::is_finite)
    }),
    ("!!float", is_infinity),
    ("!!float", |it| matches!(it, ".nan" | ".NaN" | ".NAN")),
];

/// The meaning of a scalar.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) enum Plain {
    Null,
    Bool(bool),
    /// A literal of CUE, perhaps with a sign.
    Number(LitKind, String),
    String,
    Bytes(Vec<u8>),
}

/// Returns the meaning of a scalar, or `None` if it does not fit its tag.
pub(super) fn meaning(text: &str, is_plain: bool, tag: &str) -> Option<Plain> {
    let is_implied = matches!(tag, "" | "!");
    let unsigned = text.trim_start_matches(['+', '-']);
    let looks_octal = unsigned.len() > 1
        && unsigned.starts_with('0')
        && !text.contains(|c: char| c.is_alphabetic() || c == '.');

    Some(match if is_implied { resolve(text) } else { tag } {
        _ if is_implied && !is_plain => Plain::String,
        _ if is_implied && text == "<<" => return None,
        "!!float" if is_implied && looks_octal => Plain::String,
        "!!str" | "!!timestamp" => Plain::String,
        "!!null" => Plain::Null,
        "!!bool" => Plain::Bool(matches!(text, "true" | "True" | "TRUE")),
        "!!binary" => Plain::Bytes(crate::text::base64_text::decode(text).ok()?),
        "!!int" => {
            let literal = with_octal_prefix(text);
            parse_literal(&literal).ok().filter(|it| it.is_int())?;
            Plain::Number(LitKind::Int, literal)
        }
        "!!float" if text.contains(['.', 'e', 'E']) => {
            Plain::Number(LitKind::Float, float_literal(text)?)
        }
        // As in the reference, this text can be printed but not evaluated.
        "!!float" => Plain::Number(LitKind::Float, format!("number & {}", float_literal(text)?)),
        _ => return None,
    })
}

fn with_octal_prefix(text: &str) -> String {
    match text.as_bytes() {
        [b'0', b'0'..=b'9', ..] => text.replacen('0', "0o", 1),
        _ => text.to_owned(),
    }
}

fn float_literal(text: &str) -> Option<String> {
    Some(match (resolve(text), text.to_lowercase().as_str()) {
        ("!!float", ".nan") => "NaN".to_owned(),
        ("!!float", ".inf" | "+.inf") => "+Inf".to_owned(),
        ("!!float", "-.inf") => "-Inf".to_owned(),
        _ => Some(with_octal_prefix(text)).filter(|it| parse_literal(it).is_ok())?,
    })
}

/// Returns the tag of a scalar without one: the rules of YAML 1.1 that the reference keeps.
pub(super) fn resolve(text: &str) -> &'static str {
    let mut types = TYPES.iter();
    types
        .find(|(_, fits)| fits(text))
        .map_or("!!str", |(tag, _)| tag)
}

/// Returns true for the three spellings that YAML gives its words: `null`, `Null` and `NULL`.
pub(crate) fn is_word(text: &str, words: &[&str]) -> bool {
    let mut same = words.iter().filter(|word| word.eq_ignore_ascii_case(text));
    same.any(|word| text[1..] == word[1..] || !text.contains(char::is_lowercase))
}

/// Returns a number without its separators, which may follow a first digit or sign.
fn numeral(text: &str) -> Cow<'_, str> {
    if text.starts_with(|c: char| c.is_ascii_digit() || "+-".contains(c)) {
        text.replace('_', "").into()
    } else {
        text.into()
    }
}

fn is_infinity(text: &str) -> bool {
    let unsigned = text.strip_prefix(['+', '-']).unwrap_or(text);
    unsigned
        .strip_prefix('.')
        .is_some_and(|it| is_word(it, &["inf"]))
}

/// Integers of 64 bits in base 10, and with `0x`, `0o`, `0b` or a leading zero in others.
fn integer(text: &str) -> bool {
    let (negative, signed, body) = match text.as_bytes().first() {
        Some(b'-') => (true, true, &text[1..]),
        Some(b'+') => (false, true, &text[1..]),
        _ => (false, false, text),
    };
    let (digits, base) = match body.get(..2) {
        Some("0x" | "0X") => (&body[2..], 16),
        Some("0b" | "0B") => (&body[2..], 2),
        Some("0o" | "0O") => (&body[2..], 8),
        Some(_) if body.starts_with('0') => (&body[1..], 8),
        _ => (body, 10),
    };
    if digits.is_empty() || !digits.chars().all(|c| c.is_digit(base)) {
        return false;
    }
    match u64::from_str_radix(digits, base) {
        Err(_) => false,
        Ok(n) if negative => n <= 1 << 63,
        Ok(n) => !signed || n < 1 << 63,
    }
}
