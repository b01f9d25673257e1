//! Converts between the values of the language and the plain data of providers and records.

use crate::convert::convert;
use crate::error::{Error, Result};
use crate::number::Number;
use crate::types;
use crate::value::{Data as Inner, Marks, Value};
use pravo_model::{AttributePath, Data, PathStep, Type};
use std::collections::BTreeMap;

/// Converts a value that conforms to a type. Where that says `any`, the data carries its own.
pub(crate) fn to_data(value: &Value, kind: &Type) -> Result<Data> {
    encode(value, Some(kind))
}

/// Converts a value to data that carries no types.
pub(crate) fn to_plain(value: &Value) -> Result<Data> {
    encode(value, None)
}

fn encode(value: &Value, kind: Option<&Type>) -> Result<Data> {
    if kind == Some(&Type::Dynamic) && !value.is_untyped() {
        return Ok(Data::Dynamic(value.kind().into(), to_plain(value)?.into()));
    }

    Ok(match value.data() {
        Inner::Null(_) => Data::Null,
        Inner::Unknown(_) => Data::Unknown,
        Inner::Bool(flag) => Data::Bool(*flag),
        Inner::String(text) => Data::String(text.to_string()),
        Inner::Number(number) => {
            let number = pravo_model::Number::parse(&number.to_string());
            Data::Number(
                number.ok_or_else(|| Error::invalid("an infinite number can't be stored"))?,
            )
        }
        Inner::Sequence(sequence) => {
            let items = sequence.elements.iter().enumerate();
            let items = items.map(|(at, item)| encode(item, kind.map(|it| item_type(it, at))));
            Data::List(items.collect::<Result<_>>()?)
        }
        Inner::Mapping(mapping) => {
            let entries = mapping.elements.iter().map(|(name, entry)| {
                Ok((
                    name.as_str(),
                    encode(entry, kind.map(|it| entry_type(it, name)))?,
                ))
            });
            Data::Map(entries.collect::<Result<_>>()?)
        }
    })
}

/// Converts data of a type. Where none is known, lists are tuples and maps are objects.
pub(crate) fn from_data(data: &Data, kind: &Type) -> Result<Value> {
    // The elements of a `list(any)` show its type, so it is converted afterwards.
    let element = types::element(kind).filter(|it| !it.has_dynamic());
    let value = match data {
        Data::Dynamic(own, inner) => return from_data(inner, own),
        Data::Null => return Ok(Value::null(kind.clone())),
        Data::Unknown => return Ok(Value::unknown(kind.clone())),
        Data::Bool(flag) => (*flag).into(),
        Data::Number(number) => Number::parse(number.as_str())?.into(),
        Data::String(text) => text.as_str().into(),
        Data::List(items) => {
            let items = items
                .iter()
                .enumerate()
                .map(|(at, it)| from_data(it, item_type(kind, at)));
            let items: Vec<Value> = items.collect::<Result<_>>()?;
            match (kind, element) {
                (Type::Set(_), Some(element)) => Value::set(element.clone(), items),
                _ => Value::list_or_tuple(element, items),
            }
        }
        Data::Map(entries) => {
            let entries = entries.iter().map(|(name, entry)| {
                Ok((name.to_owned(), from_data(entry, entry_type(kind, name))?))
            });
            Value::map_or_object(element, entries.collect::<Result<Vec<_>>>()?)
        }
    };

    if element.is_none() && types::element(kind).is_some() {
        return Ok(convert(&value, kind).unwrap_or(value));
    }
    Ok(value)
}

fn item_type(kind: &Type, index: usize) -> &Type {
    let found = match kind {
        Type::Tuple(items) => items.get(index),
        _ => types::element(kind),
    };
    found.unwrap_or(&Type::Dynamic)
}

fn entry_type<'a>(kind: &'a Type, name: &str) -> &'a Type {
    let found = match kind {
        Type::Object(attributes, _) => attributes.get(name),
        _ => types::element(kind),
    };
    found.unwrap_or(&Type::Dynamic)
}

/// Adds the parts of a value that have marks of their own to a list, each with its path.
pub(crate) fn marked_parts(
    value: &Value,
    path: &AttributePath,
    found: &mut Vec<(AttributePath, Value)>,
) {
    if value.all_marks().is_empty() {
        return;
    }
    if !value.marks().is_empty() {
        found.push((path.clone(), value.clone()));
    }

    for (at, item) in value.items().into_iter().flatten().enumerate() {
        marked_parts(item, &path.then(PathStep::Index(at)), found);
    }
    for (name, entry) in value.entries().into_iter().flatten() {
        let step = if value.declared().is_some() {
            PathStep::Key
        } else {
            PathStep::Attribute
        };
        marked_parts(entry, &path.then(step(name.clone())), found);
    }
}

/// Gives the parts of a value at these paths the same marks.
pub(crate) fn mark_all(value: &Value, paths: &[AttributePath], marks: Marks) -> Value {
    mark_each(value, paths.iter().map(|path| (&*path.0, marks)).collect())
}

/// Marks the parts of a value at these paths, in one pass. A path into a set marks the whole set.
pub(crate) fn mark_each(value: &Value, paths: Vec<(&[PathStep], Marks)>) -> Value {
    let mut own = value.marks();
    let mut by_index = BTreeMap::<usize, Vec<_>>::new();
    let mut by_name = BTreeMap::<&str, Vec<_>>::new();
    for (path, marks) in paths {
        match path.split_first().filter(|_| !value.is_set()) {
            None => own = own.union(marks),
            Some((PathStep::Index(at), rest)) => {
                by_index.entry(*at).or_default().push((rest, marks))
            }
            Some((PathStep::Attribute(name) | PathStep::Key(name), rest)) => {
                by_name.entry(name).or_default().push((rest, marks));
            }
        }
    }

    let marked = |part: &Value, paths: Option<_>| match paths {
        Some(paths) => mark_each(part, paths),
        None => part.clone(),
    };
    let changed = match value.data() {
        Inner::Sequence(sequence) if !by_index.is_empty() => {
            let items = sequence.elements.iter().enumerate();
            let items = items.map(|(at, item)| marked(item, by_index.remove(&at)));
            Value::list_or_tuple(value.element_type(), items)
        }
        Inner::Mapping(mapping) if !by_name.is_empty() => {
            let entries = mapping.elements.iter();
            let entries =
                entries.map(|(name, it)| (name.clone(), marked(it, by_name.remove(&**name))));
            Value::map_or_object(value.element_type(), entries)
        }
        _ => value.clone(),
    };
    changed.marked(own)
}
