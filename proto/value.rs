//! A value as the protocol's `DynamicValue`.

use crate::tfplugin6::{DynamicValue, RawState};
use crate::{ValueError, json, msgpack};
use pravo_state::{Data, Type};
use std::borrow::Cow;

/// A value in msgpack, the form every plugin reads.
///
/// # Errors
/// When the value does not fit the type.
pub fn to_wire(value: &Data, kind: &Type) -> Result<DynamicValue, ValueError> {
    Ok(DynamicValue {
        msgpack: msgpack::encode(value, kind)?,
        json: Vec::new(),
    })
}

/// Reads a value in either form; an absent or empty one is null.
///
/// # Errors
/// When the bytes are no value of the type.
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

/// The one form of a value under a type: as it comes back from the wire. Equal values have equal
/// forms: attributes that an object lacks are null, values of any type carry their type, text is
/// composed, sets are sorted.
///
/// # Errors
/// When the value does not fit the type.
pub fn canonical<'a>(value: &'a Data, kind: &Type) -> Result<Cow<'a, Data>, ValueError> {
    if is_plain(value, kind, PLAIN_DEPTH) {
        return Ok(Cow::Borrowed(value));
    }
    msgpack::decode(&msgpack::encode(value, kind)?, kind).map(Cow::Owned)
}

/// How deep [`is_plain`] looks.
const PLAIN_DEPTH: usize = 16;

/// Whether a value is so simple that it is known to come back from the wire as it is.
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
