//! The equality of values, and the order of sets.

use super::{Data, Value};
use crate::number::Number;
use crate::types;
use pravo_model::set_order::{self, Element, Numeral, Shape};
use std::cmp::Ordering;
use std::collections::HashSet;
use std::sync::Arc;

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

/// A key that two known values of one type share only if they are equal.
#[derive(Clone, PartialEq, Eq, Hash)]
pub(crate) enum Identity {
    Null,
    Unknown,
    Bool(bool),
    Number(String),
    String(Arc<str>),
    Sequence(Vec<Self>),
    Mapping(Vec<(String, Self)>),
}

pub(crate) fn identity(value: &Value) -> Identity {
    match value.data() {
        Data::Null(_) => Identity::Null,
        Data::Unknown(_) => Identity::Unknown,
        Data::Bool(flag) => Identity::Bool(*flag),
        Data::Number(number) => Identity::Number(match number.to_integer() {
            Some(integer) => integer.to_string(),
            None => number.to_string(),
        }),
        Data::String(text) => Identity::String(Arc::clone(text)),
        Data::Sequence(all) => Identity::Sequence(all.elements.iter().map(identity).collect()),
        Data::Mapping(all) => {
            let entries = all.elements.iter();
            Identity::Mapping(
                entries
                    .map(|(key, it)| (key.clone(), identity(it)))
                    .collect(),
            )
        }
    }
}

/// Removes duplicates, and sorts as OpenTofu does. That order decides indexes, so it must be exact.
pub(super) fn in_set_order(items: impl Iterator<Item = Value>) -> Vec<Value> {
    let mut seen = HashSet::new();
    let items = Vec::from_iter(items.filter(|it| it.has_unknown() || seen.insert(identity(it))));

    let order = set_order::indexes(&items).into_iter();
    order.map(|index| items[index].clone()).collect()
}

impl<'a> Element<'a> for &'a Value {
    type Number = Number;

    fn shape(self) -> Shape<'a, Self> {
        match self.data() {
            Data::Null(_) => Shape::Null,
            Data::Unknown(_) => Shape::Unknown,
            Data::Bool(flag) => Shape::Bool(*flag),
            Data::Number(number) => Shape::Number(number),
            Data::String(text) => Shape::String(text),
            Data::Sequence(list) if list.declared.is_some() => {
                Shape::List(list.elements.iter().collect())
            }
            Data::Mapping(map) if map.declared.is_some() => {
                Shape::Map(map.elements.iter().map(|(key, it)| (&**key, it)).collect())
            }
            Data::Sequence(tuple) => Shape::Fields(tuple.elements.iter().collect()),
            Data::Mapping(object) => Shape::Fields(object.elements.values().collect()),
        }
    }
}

impl Numeral for Number {
    fn compare(&self, other: &Self) -> Ordering {
        Self::compare(self, other)
    }

    fn ten_digits(&self) -> String {
        self.general(Some(10))
    }
}
