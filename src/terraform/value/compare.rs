//! The equality of values, and the order of sets.

use super::{Data, Value};
use crate::number::Number;
use crate::types;
use pravo_cue::builtin::quote_go;
use std::collections::HashSet;

/// Returns the result of `==`, or `None` if that is not known yet. Nothing is converted.
pub(crate) fn equals(left: &Value, right: &Value) -> Option<bool> {
    match (left.data(), right.data()) {
        (Data::Null(_), Data::Null(_)) => return Some(true),
        _ if left.excludes(right) || right.excludes(left) => return Some(false),
        // An unknown of any type may turn out to be null.
        (Data::Null(_) | Data::Unknown(_), Data::Null(_) | Data::Unknown(_)) => return None,
        (Data::Null(_), _) | (_, Data::Null(_)) => return Some(false),
        _ => {}
    }

    let left_type = left.kind();
    let right_type = right.kind();
    if left_type != right_type {
        let is_open = left.has_unknown() || right.has_unknown();
        let may_agree = is_open && types::may_become_equal(&left_type, &right_type);
        return if may_agree { None } else { Some(false) };
    }
    equal_contents(left, right)
}

/// Compares two values of one type.
fn equal_contents(left: &Value, right: &Value) -> Option<bool> {
    if left.has_unknown_shape() || right.has_unknown_shape() {
        return None;
    }
    match (left.data(), right.data()) {
        (Data::Null(_), Data::Null(_)) => Some(true),
        (Data::Bool(left), Data::Bool(right)) => Some(left == right),
        (Data::Number(left), Data::Number(right)) => Some(left.equals(right)),
        (Data::String(left), Data::String(right)) => Some(left == right),
        (Data::Sequence(left), Data::Sequence(right))
            if left.elements.len() == right.elements.len() =>
        {
            all_equal(left.elements.iter().zip(&right.elements))
        }
        (Data::Mapping(left), Data::Mapping(right))
            if left.elements.keys().eq(right.elements.keys()) =>
        {
            all_equal(left.elements.values().zip(right.elements.values()))
        }
        _ => Some(false),
    }
}

fn all_equal<'a>(pairs: impl Iterator<Item = (&'a Value, &'a Value)>) -> Option<bool> {
    for (left, right) in pairs {
        if !equal_contents(left, right)? {
            return Some(false);
        }
    }
    Some(true)
}

/// Returns a text that two known values of one type share only if they are equal.
pub(crate) fn identity(value: &Value) -> String {
    let digits = |number: &Number| {
        number
            .to_integer()
            .map_or_else(|| number.to_string(), |it| it.to_string())
    };
    outline(value, digits)
}

/// Removes duplicates, and sorts as OpenTofu does. That order decides indexes, so it must be exact.
pub(super) fn in_set_order(items: impl Iterator<Item = Value>) -> Vec<Value> {
    let mut seen = HashSet::new();
    let mut items =
        Vec::from_iter(items.filter(|it| it.has_unknown() || seen.insert(identity(it))));

    items.sort_by_cached_key(|item| {
        let text = match item.data() {
            Data::String(text) => text.to_string(),
            Data::Number(_) => String::new(),
            _ => outline(item, |number| number.general(Some(10))),
        };
        (item.is_null(), item.is_unknown(), text)
    });

    let count = items.partition_point(|item| item.as_number().is_some());
    items[..count].sort_by(
        |left, right| match left.as_number().zip(right.as_number()) {
            Some((left, right)) => left.compare(right),
            None => std::cmp::Ordering::Equal,
        },
    );
    items
}

/// Returns the text by which a set sorts an element that is a collection.
fn outline(value: &Value, digits: fn(&Number) -> String) -> String {
    let element = |value: &Value| outline(value, digits) + ";";
    let is_uniform = value.element_type().is_some();
    match value.data() {
        Data::Null(_) => "~".to_owned(),
        Data::Unknown(_) => "?".to_owned(),
        Data::Bool(true) => "T".to_owned(),
        Data::Bool(false) => "F".to_owned(),
        Data::Number(number) => digits(number),
        Data::String(text) => quote_go(text),
        Data::Sequence(sequence) => {
            let inner = String::from_iter(sequence.elements.iter().map(element));
            if is_uniform {
                format!("[{inner}]")
            } else {
                format!("<{inner}>")
            }
        }
        Data::Mapping(map) if is_uniform => {
            let entries = map
                .elements
                .iter()
                .map(|(key, value)| format!("{}:{}", quote_go(key), element(value)));
            format!("{{{}}}", String::from_iter(entries))
        }
        Data::Mapping(object) => format!(
            "<{}>",
            String::from_iter(object.elements.values().map(element))
        ),
    }
}
