//! Reads values that plugins get or give as JSON. `pravo_model::json` knows that form; this module
//! adds the canonical form of the wire.

use crate::{ValueError, normal, value};
use pravo_model::{Data, Type};
use serde_json::Value;
use std::borrow::Cow;

/// Reads the JSON text of a value.
///
/// # Errors
/// Fails if the text is not JSON, or does not fit the type.
pub fn from_bytes(bytes: &[u8], kind: &Type) -> Result<Data, ValueError> {
    let json = pravo_model::json::from_slice(bytes)
        .map_err(|error| ValueError::new(format!("the value is not valid JSON: {error}")))?;
    from_json(json, kind)
}

/// Converts JSON to a value. Like plugins, it converts between strings, numbers and bools, and
/// treats a missing attribute as null.
///
/// # Errors
/// Fails if the JSON does not fit the type.
pub fn from_json(json: Value, kind: &Type) -> Result<Data, ValueError> {
    let data = pravo_model::json::from_json(&in_nfc(json), kind)?;
    Ok(match value::canonical(&data, kind)? {
        Cow::Borrowed(_) => data,
        Cow::Owned(canonical) => canonical,
    })
}

/// Normalises all strings and keys, so that a name matches its attribute however it is composed.
pub(crate) fn in_nfc(json: Value) -> Value {
    let normalised = |text: String| match normal::text(&text) {
        Cow::Borrowed(_) => text,
        Cow::Owned(composed) => composed,
    };
    match json {
        Value::String(text) => Value::String(normalised(text)),
        Value::Array(items) => items.into_iter().map(in_nfc).collect(),
        Value::Object(entries) => {
            let entries = entries.into_iter();
            entries
                .map(|(key, value)| (normalised(key), in_nfc(value)))
                .collect()
        }
        other => other,
    }
}

/// Removes what a type does not have from the JSON of a value: attributes of objects, in lists,
/// sets and maps too, but not inside values of any type.
pub fn strip(json: &mut Value, kind: &Type) {
    match (json, kind) {
        (Value::Array(items), Type::List(inner) | Type::Set(inner)) => {
            items.iter_mut().for_each(|item| strip(item, inner));
        }
        (Value::Array(items), Type::Tuple(kinds)) => {
            let pairs = items.iter_mut().zip(kinds);
            pairs.for_each(|(item, kind)| strip(item, kind));
        }
        (Value::Object(entries), Type::Map(inner)) => {
            entries.values_mut().for_each(|value| strip(value, inner));
        }
        (Value::Object(entries), Type::Object(attributes, _)) => {
            entries.retain(|name, _| attributes.contains_key(normal::text(name).as_ref()));
            for (name, value) in entries {
                strip(value, &attributes[normal::text(name).as_ref()]);
            }
        }
        _ => {}
    }
}
