//! The functions on maps and objects.

use super::{AS_IT_IS, Call, Collection, MOVED, Parameter, STRING, Table, Unknowns};
use crate::convert::convert;
use crate::error::{Error, Result};
use crate::expression::access;
use crate::types::{self, list, map};
use crate::value::{Entries, Value};
use pravo_model::Type::{self, Dynamic};
use std::collections::BTreeMap;

pub(super) fn define(table: &mut Table) {
    let lists_by_key = map(list(Type::String));
    let mapping = || MOVED.collection(Collection::Mapping);

    table.add("keys", &[MOVED.unknowns(Unknowns::Any)], Dynamic, keys);
    table
        .add("values", &[mapping()], Dynamic, values)
        .inferred(values_type);
    table
        .add(
            "lookup",
            &[
                MOVED.unknowns(Unknowns::Any),
                STRING.unknowns(Unknowns::Any),
            ],
            Dynamic,
            lookup,
        )
        .optional(AS_IT_IS, 1);
    table
        .add("merge", &[], Dynamic, merge)
        .variadic(mapping().nullable())
        .inferred(shared_type);
    table.add(
        "transpose",
        &[Parameter::of(lists_by_key.clone())],
        lists_by_key,
        transpose,
    );
    table
        .add(
            "zipmap",
            &[
                Parameter::list(Type::String),
                MOVED.collection(Collection::Ordered),
            ],
            Dynamic,
            zip,
        )
        .inferred(|call| call[1].element_type().cloned().map(map));
}

fn keys(call: &Call<'_>) -> Result<Value> {
    let mapping = call[0].opened();
    let element = mapping.element_type().map(|_| &Type::String);
    match mapping.entries() {
        Some(entries) => Ok(Value::list_or_tuple(
            element,
            entries.keys().cloned().map(Value::from),
        )),
        None if mapping.is_mapping() => Ok(Value::unknown(list(Type::String))),
        None if mapping.is_untyped() => Ok(mapping),
        None => Err(call.wrong(0, "a map")),
    }
}

fn values(call: &Call<'_>) -> Result<Value> {
    Ok(Value::list_or_tuple(
        call[0].element_type(),
        call.entries(0)?.values().cloned(),
    ))
}

fn values_type(call: &Call<'_>) -> Option<Type> {
    match call[0].kind() {
        Type::Map(element) => Some(Type::List(element)),
        Type::Object(attributes, _) => Some(Type::Tuple(attributes.into_values().collect())),
        _ => None,
    }
}

fn lookup(call: &Call<'_>) -> Result<Value> {
    if !call[0].is_mapping() && !call[0].is_untyped() {
        return Err(call.wrong(0, "a map"));
    }

    let found = access::index(&call[0], &call[1]);
    let Some(default) = call.arguments.get(2) else {
        return found.map_err(|error| error.in_argument(1));
    };
    let default = convert(default, call[0].element_type().unwrap_or(&Dynamic))
        .map_err(|error| error.in_argument(2))?;
    Ok(found.unwrap_or(default))
}

/// Returns the type of the arguments, if it is the same for all.
fn shared_type(call: &Call<'_>) -> Option<Type> {
    let first = call.arguments.first()?.declared()?;
    call.arguments
        .iter()
        .all(|it| it.declared() == Some(first))
        .then(|| first.clone())
}

fn merge(call: &Call<'_>) -> Result<Value> {
    let mut merged = Entries::new();
    for (at, argument) in call.arguments.iter().enumerate() {
        let is_absent = argument.is_null() && (argument.is_untyped() || argument.is_mapping());
        if !is_absent {
            merged.extend(call.entries(at)?.clone());
        }
    }
    Ok(Value::map_or_object(
        shared_type(call).as_ref().and_then(types::element),
        merged,
    ))
}

fn transpose(call: &Call<'_>) -> Result<Value> {
    let has_null = || Error::argument(0, "an element is null");

    let mut keys_by_item = BTreeMap::<String, Vec<Value>>::new();
    for (key, items) in call.entries(0)? {
        let key = Value::from(key.as_str());
        for item in items.items().ok_or_else(has_null)? {
            let item = item.as_str().ok_or_else(has_null)?;
            keys_by_item
                .entry(item.to_owned())
                .or_default()
                .push(key.clone());
        }
    }

    let entries = keys_by_item
        .into_iter()
        .map(|(item, keys)| (item, Value::list(Type::String, keys)));
    Ok(Value::map(list(Type::String), entries))
}

fn zip(call: &Call<'_>) -> Result<Value> {
    let keys = call.strings(0)?;
    let values = call.ordered(1)?;
    if keys.len() != values.len() {
        return Err(Error::argument(
            1,
            "there have to be as many values as keys",
        ));
    }

    let entries = keys
        .into_iter()
        .map(str::to_owned)
        .zip(values.iter().cloned());
    Ok(Value::map_or_object(call[1].element_type(), entries))
}
