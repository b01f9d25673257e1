//! The canonical form of a JSON text.

use crate::Number;
use serde::Serialize;
use serde_json::Value;

/// Returns the value with all object keys sorted by bytes, and all numbers written without an
/// exponent.
pub fn canonical(value: Value) -> Value {
    match value {
        Value::Number(number) => Value::Number(canonical_number(number)),
        Value::Array(items) => Value::Array(items.into_iter().map(canonical).collect()),
        Value::Object(mut entries) => {
            entries.sort_keys();
            entries
                .values_mut()
                .for_each(|inner| *inner = canonical(inner.take()));
            Value::Object(entries)
        }
        other => other,
    }
}

/// Normalises a number. One whose exponent is too large to write out is left unchanged.
fn canonical_number(number: serde_json::Number) -> serde_json::Number {
    match Number::parse(number.as_str()) {
        Some(exact) => super::typed::json_number(&exact),
        None => number,
    }
}

/// Formats a value for storing or printing: keys in their given order, two spaces of indentation,
/// minimal escapes and a final newline.
pub fn pretty(value: &impl Serialize) -> String {
    // This is enough for most records.
    let mut text = Vec::with_capacity(1024);
    serde_json::to_writer_pretty(&mut text, value).expect("JSON values with text keys have a text");
    text.push(b'\n');
    String::from_utf8(text).expect("JSON is UTF-8")
}

/// Returns the canonical text of a value, on one line.
pub(crate) fn compact(value: Value) -> String {
    serde_json::to_string(&canonical(value)).expect("JSON values have a text")
}

/// Returns the nesting depth of a JSON text, which must be well-formed.
pub fn depth(text: &[u8]) -> usize {
    let (mut now, mut most) = (0_usize, 0);
    for byte in outside_strings(text) {
        match byte {
            b'{' | b'[' => {
                now += 1;
                most = most.max(now);
            }
            b'}' | b']' => now = now.saturating_sub(1),
            _ => {}
        }
    }
    most
}

/// Returns the number of elements in all arrays and objects of a JSON text, without parsing it.
pub fn elements(text: &str) -> usize {
    let (mut count, mut last) = (0, b' ');
    for byte in outside_strings(text.as_bytes()).filter(|it| !it.is_ascii_whitespace()) {
        let is_first = matches!(last, b'{' | b'[') && !matches!(byte, b'}' | b']');
        count += usize::from(is_first || byte == b',');
        last = byte;
    }
    count
}

/// Returns the bytes of a JSON text, with only the opening quote for each string.
fn outside_strings(text: &[u8]) -> impl Iterator<Item = u8> {
    let (mut is_quoted, mut is_escaped) = (false, false);
    text.iter().copied().filter(move |byte| {
        let was_quoted = is_quoted;
        match byte {
            _ if is_escaped => is_escaped = false,
            b'\\' => is_escaped = is_quoted,
            b'"' => is_quoted = !is_quoted,
            _ => {}
        }
        !was_quoted
    })
}
