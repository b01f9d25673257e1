//! Says where the two results of a condition differ, if they have no type in common.

use crate::types::{self, has_same_shape, noun, unify};
use pravo_model::Type;
use std::collections::HashSet;

/// The number of different types of elements among which a pair that does not fit is sought.
const MAX_COMPARED: usize = 32;

/// One of the results, or something inside it.
#[derive(Clone)]
struct Part<'a> {
    result: &'static str,
    path: String,
    kind: &'a Type,
}

/// Returns the difference of two types. It names their attributes, which must not be secret.
pub(super) fn describe(then: &Type, otherwise: &Type) -> String {
    let [then, otherwise] = [("first", then), ("second", otherwise)].map(|(result, kind)| Part {
        result,
        path: String::new(),
        kind,
    });

    // Objects with other attributes would still fit as maps, and tuples of other lengths as lists.
    let (left, right) = innermost(then, otherwise);
    let outer = difference(&left, &right);
    let may_be_collections = left.is_mapping() == right.is_mapping();
    let elements = left.parts().into_iter().chain(right.parts());
    match unfitting_pair(elements).filter(|_| may_be_collections) {
        Some((left, right)) => {
            let (left, right) = innermost(left, right);
            let inner = difference(&left, &right);
            format!("{outer}, so all their elements need one type; but {inner}")
        }
        None => outer,
    }
}

/// Descends into two types that do not fit, as long as they have the same shape.
fn innermost<'a>(left: Part<'a>, right: Part<'a>) -> (Part<'a>, Part<'a>) {
    let mut pairs = left.parts().into_iter().zip(right.parts());
    let inner = pairs.find(|(left, right)| !left.fits(right));
    match inner.filter(|_| has_same_shape(left.kind, right.kind)) {
        Some((left, right)) => innermost(left, right),
        None => (left, right),
    }
}

fn unfitting_pair<'a>(parts: impl Iterator<Item = Part<'a>>) -> Option<(Part<'a>, Part<'a>)> {
    let mut seen = HashSet::new();
    let distinct = Vec::from_iter(parts.filter(|it| seen.insert(it.kind)).take(MAX_COMPARED));

    distinct.iter().enumerate().find_map(|(index, right)| {
        let left = distinct[..index].iter().find(|it| !it.fits(right))?;
        Some((left.clone(), right.clone()))
    })
}

fn difference(left: &Part<'_>, right: &Part<'_>) -> String {
    for (one, other) in [(left, right), (right, left)] {
        if let (Type::Object(own, _), Type::Object(others, _)) = (one.kind, other.kind)
            && let Some(name) = own.keys().find(|it| !others.contains_key(*it))
        {
            return format!("{one} has the attribute {name:?} and {other} does not");
        }
    }

    match (left.kind, right.kind) {
        (Type::Tuple(own), Type::Tuple(others)) if own.len() != others.len() => {
            format!(
                "{left} has the length {} and {right} {}",
                own.len(),
                others.len()
            )
        }
        _ => format!(
            "{left} is {} and {right} is {}",
            noun(left.kind),
            noun(right.kind)
        ),
    }
}

impl<'a> Part<'a> {
    fn parts(&self) -> Vec<Self> {
        let part = |step: String, kind| Self {
            result: self.result,
            path: format!("{}{step}", self.path),
            kind,
        };
        match self.kind {
            Type::Object(attributes, _) => {
                let attributes = attributes.iter();
                attributes
                    .map(|(name, kind)| part(format!("[{name:?}]"), kind))
                    .collect()
            }
            Type::Tuple(items) => {
                let items = items.iter().enumerate();
                items
                    .map(|(index, kind)| part(format!("[{index}]"), kind))
                    .collect()
            }
            other => Vec::from_iter(types::element(other).map(|it| part("[*]".to_owned(), it))),
        }
    }

    fn fits(&self, other: &Self) -> bool {
        unify([self.kind, other.kind]).is_some()
    }

    /// Returns `None` for a type without parts.
    fn is_mapping(&self) -> Option<bool> {
        match self.kind {
            Type::Object(..) | Type::Map(_) => Some(true),
            Type::Tuple(_) | Type::List(_) | Type::Set(_) => Some(false),
            _ => None,
        }
    }
}

impl std::fmt::Display for Part<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.path.as_str() {
            "" => write!(f, "the {}", self.result),
            path => write!(f, "{path} of the {}", self.result),
        }
    }
}
