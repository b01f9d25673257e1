//! Attributes that are written only: a plan says that they are set, as no object holds them.

use pravo_model::Data;
use pravo_plan::{Path, PathStep};
use std::borrow::Cow;

/// Returns an object with a placeholder for each write-only value.
pub(super) fn with_written<'a>(object: Option<&'a Data>, set: &[Path]) -> Option<Cow<'a, Data>> {
    let object = object?;
    if set.is_empty() {
        return Some(Cow::Borrowed(object));
    }
    let mut object = object.clone();
    for Path(path) in set {
        put(&mut object, path);
    }
    Some(Cow::Owned(object))
}

/// Sets the value at a path to a placeholder, which is never shown.
fn put(object: &mut Data, path: &[PathStep]) {
    let Some((step, rest)) = path.split_first() else {
        *object = Data::Bool(true);
        return;
    };
    let inner = match (step, object) {
        (PathStep::Attribute(name) | PathStep::Key(name), Data::Map(entries)) => {
            entries.get_mut(name)
        }
        (PathStep::Index(index), Data::List(items)) => items.get_mut(*index),
        _ => None,
    };
    if let Some(inner) = inner {
        put(inner, rest);
    }
}
