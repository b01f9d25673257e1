//! A value as the protocol's `DynamicValue`.

use crate::tfplugin6::{DynamicValue, RawState};
use crate::{ValueError, json, msgpack};
use pravo_model::{Data, Type};
use std::borrow::Cow;

/// Encodes a value as msgpack, which every plugin reads.
///
/// # Errors
/// Fails if the value does not fit the type.
pub fn to_wire(value: &Data, kind: &Type) -> Result<DynamicValue, ValueError> {
    Ok(DynamicValue {
        msgpack: msgpack::encode(value, kind)?,
        json: Vec::new(),
    })
}

/// Reads a value in either form; an absent or empty one is null.
///
/// # Errors
/// Fails if the bytes do not fit the type.
pub fn from_wire(value: Option<&DynamicValue>, kind: &Type) -> Result<Data, ValueError> {
    match value {
        Some(value) if !value.msgpack.is_empty() => msgpack::decode(&value.msgpack, kind),
        Some(value) if !value.json.is_empty() => json::from_bytes(&value.json, kind),
        _ => Ok(Data::Null),
    }
}

/// A recorded value, in its JSON text, for an upgrade or a move.
pub fn raw_state(json: Vec<u8>) -> RawState {
    RawState {
        json,
        flatmap: Default::default(),
    }
}

/// Returns the canonical form of a value, which is how it comes back from the wire. Missing
/// attributes are null, dynamic values carry their type, strings are in NFC, and sets are sorted.
///
/// # Errors
/// Fails if the value does not fit the type.
pub fn canonical<'a>(value: &'a Data, kind: &Type) -> Result<Cow<'a, Data>, ValueError> {
    if is_plain(value, kind, PLAIN_DEPTH) {
        return Ok(Cow::Borrowed(value));
    }
    msgpack::decode(&msgpack::encode(value, kind)?, kind).map(Cow::Owned)
}

/// The depth to which [`is_plain`] checks.
const PLAIN_DEPTH: usize = 16;

/// Returns true if a value is simple enough to be certain that it is already canonical.
fn is_plain(value: &Data, kind: &Type, levels: usize) -> bool {
    let inside = |value, kind| levels > 0 && is_plain(value, kind, levels - 1);
    match (value, kind) {
        (Data::Null | Data::Unknown, _) | (Data::Bool(_), Type::Bool) => true,
        (Data::String(text), Type::String) => text.is_ascii(),
        (Data::Number(number), Type::Number) => number.as_i64().is_some(),
        (Data::List(items), Type::List(kind)) => items.iter().all(|item| inside(item, kind)),
        (Data::List(items), Type::Set(kind)) => {
            items.len() < 2 && items.iter().all(|item| inside(item, kind))
        }
        (Data::Map(entries), Type::Map(kind)) => {
            let mut entries = entries.iter();
            entries.all(|(key, value)| key.is_ascii() && inside(value, kind))
        }
        (Data::Map(entries), Type::Object(kinds, _)) => {
            let mut pairs = entries.iter().zip(kinds);
            entries.len() == kinds.len()
                && pairs.all(|((key, value), (name, kind))| {
                    key == name && key.is_ascii() && inside(value, kind)
                })
        }
        _ => false,
    }
}
