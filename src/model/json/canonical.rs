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
pub fn depth(text: &str) -> usize {
    let (mut now, mut most) = (0_usize, 0);
    let (mut quoted, mut escaped) = (false, false);
    for byte in text.bytes() {
        if quoted {
            match byte {
                _ if escaped => escaped = false,
                b'\\' => escaped = true,
                b'"' => quoted = false,
                _ => {}
            }
            continue;
        }
        match byte {
            b'"' => quoted = true,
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
