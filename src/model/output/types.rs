//! Compares the types of outputs with their values, and with each other.

use crate::Type;
use crate::json::{MAX_DEPTH, is_deeper, type_to_json};
use serde_json::Value;

pub(super) fn is_worth_recording(kind: &Type) -> bool {
    let is_primitive = matches!(
        kind,
        Type::Bool | Type::Number | Type::String | Type::Dynamic
    );
    !is_primitive && !is_deeper(type_to_json(kind).to_string().as_bytes(), MAX_DEPTH)
}

pub(super) fn conforms(value: &Value, kind: &Type) -> bool {
    match (value, kind) {
        (Value::Null, _)
        | (Value::Bool(_), Type::Bool)
        | (Value::Number(_), Type::Number)
        | (Value::String(_), Type::String) => true,
        (Value::Array(items), Type::List(element) | Type::Set(element)) => {
            items.iter().all(|it| conforms(it, element))
        }
        (Value::Array(items), Type::Tuple(kinds)) => {
            items.len() == kinds.len()
                && items.iter().zip(kinds).all(|(it, kind)| conforms(it, kind))
        }
        (Value::Object(entries), Type::Map(element)) => {
            entries.values().all(|it| conforms(it, element))
        }
        (Value::Object(entries), Type::Object(kinds, _)) => {
            entries.len() == kinds.len()
                && entries
                    .iter()
                    .all(|(name, it)| kinds.get(name).is_some_and(|kind| conforms(it, kind)))
        }
        _ => false,
    }
}

/// Returns true if two types differ only where one of them is dynamic, as that of a null may be.
pub(super) fn agree(one: &Type, other: &Type) -> bool {
    match (one, other) {
        (Type::Dynamic, _) | (_, Type::Dynamic) => true,
        (Type::List(one), Type::List(other))
        | (Type::Set(one), Type::Set(other))
        | (Type::Map(one), Type::Map(other)) => agree(one, other),
        (Type::Tuple(one), Type::Tuple(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(a, b)| agree(a, b))
        }
        (Type::Object(one, _), Type::Object(other, _)) => {
            one.keys().eq(other.keys())
                && one.values().zip(other.values()).all(|(a, b)| agree(a, b))
        }
        _ => one == other,
    }
}

pub(super) fn has_array(value: &Value) -> bool {
    match value {
        Value::Array(_) => true,
        Value::Object(entries) => entries.values().any(has_array),
        _ => false,
    }
}
