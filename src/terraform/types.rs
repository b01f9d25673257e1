//! Questions about types: which convert to which, and which one several have in common.
//!
//! [`Type::Dynamic`] is `any` in a constraint. In a value, it is the type of a null or an unknown
//! of which nothing more is known.

use pravo_model::Type;
use std::collections::{BTreeMap, HashSet};
use std::mem::discriminant;

pub(crate) fn list(element: Type) -> Type {
    Type::List(element.into())
}

pub(crate) fn set(element: Type) -> Type {
    Type::Set(element.into())
}

pub(crate) fn map(element: Type) -> Type {
    Type::Map(element.into())
}

pub(crate) fn object(attributes: impl IntoIterator<Item = (String, Type)>) -> Type {
    Type::Object(BTreeMap::from_iter(attributes), Vec::new())
}

/// Returns the type of the elements of a list, a set or a map.
pub(crate) fn element(kind: &Type) -> Option<&Type> {
    match kind {
        Type::List(element) | Type::Set(element) | Type::Map(element) => Some(element),
        _ => None,
    }
}

/// Returns the types directly inside a type.
pub(crate) fn parts(kind: &Type) -> Vec<&Type> {
    match kind {
        Type::Tuple(items) => items.iter().collect(),
        Type::Object(attributes, _) => attributes.values().collect(),
        _ => Vec::from_iter(element(kind)),
    }
}

/// Returns the name of a type for a message. It names no attribute, since a key may be a secret.
pub(crate) fn noun(kind: &Type) -> &'static str {
    match kind {
        Type::Bool => "a bool",
        Type::Number => "a number",
        Type::String => "a string",
        Type::Dynamic => "a value",
        Type::List(_) => "a list",
        Type::Set(_) => "a set",
        Type::Map(_) => "a map",
        Type::Object(..) => "an object",
        Type::Tuple(_) => "a tuple",
    }
}

/// Returns true if two types differ at most in the types inside them.
pub(crate) fn has_same_shape(left: &Type, right: &Type) -> bool {
    match (left, right) {
        (Type::Tuple(left), Type::Tuple(right)) => left.len() == right.len(),
        (Type::Object(left, _), Type::Object(right, _)) => left.keys().eq(right.keys()),
        _ => discriminant(left) == discriminant(right),
    }
}

/// Returns true if two types differ only where one of them is not known.
pub(crate) fn may_become_equal(left: &Type, right: &Type) -> bool {
    if *left == Type::Dynamic || *right == Type::Dynamic {
        return true;
    }
    let mut pairs = parts(left).into_iter().zip(parts(right));
    has_same_shape(left, right) && pairs.all(|(left, right)| may_become_equal(left, right))
}

/// Returns the type that a value of one type has after its conversion to a constraint, or `None` if
/// no such value converts.
pub(crate) fn converted(from: &Type, to: &Type) -> Option<Type> {
    use Type::{Bool, Dynamic, List, Map, Number, Object, Set, String, Tuple};

    Some(match (from, to) {
        (_, Dynamic) => from.clone(),
        (Dynamic | String | Bool, Bool)
        | (Dynamic | String | Number, Number)
        | (Dynamic | String | Bool | Number, String) => to.clone(),

        (Dynamic | List(_) | Set(_) | Tuple(_), List(wanted)) => {
            list(converted_element(from, wanted)?)
        }
        (Dynamic | List(_) | Set(_) | Tuple(_), Set(wanted)) => {
            set(converted_element(from, wanted)?)
        }
        (Dynamic | Map(_) | Object(..), Map(wanted)) => map(converted_element(from, wanted)?),

        (Dynamic, Tuple(wanted)) => Tuple(wanted.iter().map(plain).collect()),
        (Tuple(items), Tuple(wanted)) if items.len() == wanted.len() => {
            let items = items
                .iter()
                .zip(wanted)
                .map(|(from, to)| converted(from, to));
            Tuple(items.collect::<Option<_>>()?)
        }

        (Dynamic | Map(_) | Object(..), Object(wanted, optional)) => {
            let mut attributes = Vec::new();
            for (name, to) in wanted {
                let absent = || optional.contains(name).then(|| plain(to));
                let kind = match from {
                    Object(own, _) => own
                        .get(name)
                        .map_or_else(absent, |from| converted(from, to)),
                    Map(element) => converted(element, to).or_else(absent),
                    _ => Some(plain(to)),
                };
                attributes.push((name.clone(), kind?));
            }
            object(attributes)
        }
        _ => return None,
    })
}

/// Returns the one type that all elements of a collection get.
fn converted_element(from: &Type, wanted: &Type) -> Option<Type> {
    let own = parts(from);
    if own.is_empty() {
        return Some(plain(wanted));
    }

    let each: Vec<Type> = own
        .into_iter()
        .map(|it| converted(it, wanted))
        .collect::<Option<_>>()?;
    let common = unify(&each)?;

    // OpenTofu makes a map of a collection and a null without a type, but no list.
    let is_mixed = common == Type::Dynamic && each.iter().any(|it| *it != Type::Dynamic);
    (!is_mixed || !matches!(from, Type::Tuple(_))).then_some(common)
}

/// Returns a constraint as the type of a value, in which no attribute is optional.
pub(crate) fn plain(constraint: &Type) -> Type {
    converted(&Type::Dynamic, constraint).unwrap_or(Type::Dynamic)
}

/// Returns the type that all of these convert to, as for the two sides of a conditional.
pub(crate) fn unify<'a>(all: impl IntoIterator<Item = &'a Type>) -> Option<Type> {
    let mut seen = HashSet::new();
    let mut all = Vec::from_iter(all.into_iter().filter(|it| seen.insert(*it)));
    all.sort_by_key(|it| rank(it));

    let known = all.strip_suffix(&[&Type::Dynamic]).unwrap_or(&all);
    let [first, ..] = *known else {
        return all.first().copied().cloned();
    };
    if all.len() == 1 {
        return Some(first.clone());
    }

    let takes_all = |common: &Type| all.iter().all(|it| converted(it, common).is_some());
    let is_scalar = matches!(first, Type::Bool | Type::Number | Type::String);
    if !is_scalar && known.iter().all(|it| rank(it) == rank(first)) {
        if known.len() < all.len() {
            return Some(Type::Dynamic);
        }
        return unify_alike(known).filter(takes_all);
    }

    let has = |kind: fn(&Type) -> bool| all.iter().any(|it| kind(it));
    if has(|it| matches!(it, Type::Tuple(_))) && has(|it| matches!(it, Type::Object(..))) {
        return None;
    }
    let merged = match first {
        Type::List(_) | Type::Map(_) if !has(|it| matches!(it, Type::Set(_) | Type::Dynamic)) => {
            as_collection(known)
        }
        _ => None,
    };
    merged
        .into_iter()
        .chain(all.iter().copied().cloned())
        .find(takes_all)
}

/// Orders types by how much one is preferred as the common one.
fn rank(kind: &Type) -> u8 {
    match kind {
        Type::String => 0,
        Type::Number | Type::Bool => 1,
        Type::List(_) => 2,
        Type::Set(_) => 3,
        Type::Tuple(_) => 4,
        Type::Map(_) => 5,
        Type::Object(..) => 6,
        Type::Dynamic => 7,
    }
}

/// Unifies types that are all tuples, all objects, or all collections of one kind.
fn unify_alike(all: &[&Type]) -> Option<Type> {
    let first = all[0];
    if element(first).is_some() || !all.iter().all(|it| has_same_shape(it, first)) {
        return as_collection(all);
    }

    let rows = Vec::from_iter(all.iter().map(|it| parts(it)));
    let columns =
        (0..rows[0].len()).map(|at| unify(Vec::from_iter(rows.iter().map(|row| row[at]))));
    let columns: Vec<Type> = columns.collect::<Option<_>>()?;
    Some(match first {
        Type::Object(attributes, _) => object(attributes.keys().cloned().zip(columns)),
        _ => Type::Tuple(columns),
    })
}

/// Returns the list, set or map that can hold the elements of all these types.
fn as_collection(all: &[&Type]) -> Option<Type> {
    let element = unify(Vec::from_iter(all.iter().flat_map(|it| parts(it))))?;
    Some(match all[0] {
        Type::Set(_) => set(element),
        Type::Map(_) | Type::Object(..) => map(element),
        _ => list(element),
    })
}
