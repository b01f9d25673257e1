//! Type constraints as the JSON that schemas and dynamic values hold: `"string"`,
//! `["list","number"]`, `["object",{"a":"bool"}]`.

use crate::ValueError;
use pravo_model::json::{type_from_json, type_to_json};
use pravo_model::{Data, Name, Type};
use serde_json::Value;

/// The compact JSON text of a type.
pub fn to_bytes(kind: &Type) -> Vec<u8> {
    type_to_json(kind).to_string().into_bytes()
}

/// Reads the JSON text of a type.
///
/// # Errors
/// Fails if the text is not JSON, or not a valid type.
pub fn from_bytes(bytes: &[u8]) -> Result<Type, ValueError> {
    let json: Value = pravo_model::json::from_slice(bytes)
        .map_err(|error| ValueError::new(format!("its type is not valid JSON: {error}")))?;
    let json = crate::json::in_nfc(json);
    type_from_json(&json).map_err(|_| ValueError::new(format!("{json} is not a type")))
}

/// Infers the type of a value: a list is a tuple, a map is an object, and null or unknown is
/// dynamic.
///
/// # Errors
/// Fails if the value is nested too deeply.
pub fn of_value(value: &Data) -> Result<Type, ValueError> {
    infer(value, 0)
}

fn infer(value: &Data, depth: usize) -> Result<Type, ValueError> {
    crate::error::check_depth(depth)?;
    Ok(match value {
        Data::Null | Data::Unknown => Type::Dynamic,
        Data::Bool(_) => Type::Bool,
        Data::Number(_) => Type::Number,
        Data::String(_) => Type::String,
        Data::Dynamic(kind, _) => without_optional(kind),
        Data::List(items) => Type::Tuple(
            items
                .iter()
                .map(|item| infer(item, depth + 1))
                .collect::<Result<_, _>>()?,
        ),
        Data::Map(entries) => {
            let attributes = entries
                .iter()
                .map(|(name, value)| Ok((name.to_owned(), infer(value, depth + 1)?)))
                .collect::<Result<_, ValueError>>()?;
            Type::Object(attributes, Vec::new())
        }
    })
}

/// Wraps a value with its type for a dynamic attribute. Dynamic parts of that type are replaced by
/// the actual types, so that equal values have equal types.
pub(crate) fn with_own_type(kind: &Type, value: Data) -> Data {
    match exact(kind, value) {
        (Type::Dynamic, value) => value,
        (kind, value) => Data::Dynamic(Box::new(kind), Box::new(value)),
    }
}

fn exact(kind: &Type, value: Data) -> (Type, Data) {
    match (kind, value) {
        (Type::Dynamic, Data::Dynamic(own, inner)) => (*own, *inner),
        (kind, value) if !kind.has_dynamic() => (without_optional(kind), value),
        (Type::Object(kinds, _), Data::Map(entries)) => {
            let mut found = kinds.clone();
            let entry = |(name, value): (Name, Data)| {
                let (kind, value) = exact(kinds.get(&*name).unwrap_or(&Type::Dynamic), value);
                found.insert(name.to_string(), kind);
                (name, value)
            };
            let entries = entries.into_iter().map(entry).collect();
            (Type::Object(found, Vec::new()), Data::Map(entries))
        }
        (Type::Tuple(kinds), Data::List(items)) if kinds.len() == items.len() => {
            let pairs = kinds.iter().zip(items);
            let (kinds, items) = pairs.map(|(kind, item)| exact(kind, item)).unzip();
            (Type::Tuple(kinds), Data::List(items))
        }
        (Type::List(inner), Data::List(items)) => {
            let (inner, items) = exact_items(inner, items);
            (Type::List(Box::new(inner)), Data::List(items))
        }
        (Type::Set(inner), Data::List(items)) => {
            let (inner, items) = exact_items(inner, items);
            (Type::Set(Box::new(inner)), Data::List(items))
        }
        (Type::Map(inner), Data::Map(entries)) => {
            let (names, items): (Vec<_>, Vec<Data>) = entries.into_iter().unzip();
            let (inner, items) = exact_items(inner, items);
            let entries = names.into_iter().zip(items).collect();
            (Type::Map(Box::new(inner)), Data::Map(entries))
        }
        (kind, value) => (without_optional(kind), value),
    }
}

/// Returns the common type of a collection's elements. If they have none, each is wrapped with its
/// own.
fn exact_items(kind: &Type, items: Vec<Data>) -> (Type, Vec<Data>) {
    let exact = items.iter().map(|item| exact(kind, item.clone()));
    let (kinds, found): (Vec<Type>, Vec<Data>) = exact.unzip();
    let common = kinds
        .iter()
        .try_fold(Type::Dynamic, |one, other| one.unify(other));
    match common {
        Some(common) => (common, found),
        None => (without_optional(kind), items),
    }
}

/// Returns the type of a value: objects in it have no optional attributes.
pub(crate) fn without_optional(kind: &Type) -> Type {
    let strip = |inner: &Type| Box::new(without_optional(inner));
    match kind {
        Type::List(inner) => Type::List(strip(inner)),
        Type::Set(inner) => Type::Set(strip(inner)),
        Type::Map(inner) => Type::Map(strip(inner)),
        Type::Tuple(items) => Type::Tuple(items.iter().map(without_optional).collect()),
        Type::Object(attributes, _) => Type::Object(
            attributes
                .iter()
                .map(|(name, kind)| (name.clone(), without_optional(kind)))
                .collect(),
            Vec::new(),
        ),
        Type::Bool | Type::Number | Type::String | Type::Dynamic => kind.clone(),
    }
}

/// Returns the name of a type, for errors.
pub(crate) fn name(kind: &Type) -> &'static str {
    match kind {
        Type::Bool => "a bool",
        Type::Number => "a number",
        Type::String => "a string",
        Type::Dynamic => "a value of any type",
        Type::List(_) => "a list",
        Type::Set(_) => "a set",
        Type::Map(_) => "a map",
        Type::Object(..) => "an object",
        Type::Tuple(_) => "a tuple",
    }
}

/// Returns the name of a value's type, for errors. It does not show the value.
pub(crate) fn word(value: &Data) -> &'static str {
    match value {
        Data::Null => "null",
        Data::Bool(_) => "a bool",
        Data::Number(_) => "a number",
        Data::String(_) => "a string",
        Data::List(_) => "a list",
        Data::Map(_) => "a struct",
        Data::Dynamic(_, inner) => word(inner),
        Data::Unknown => "an unknown value",
    }
}
