//! Takes values apart, and extends paths.

use pravo_model::{AttributePath, Data, PathStep};

static NULL: Data = Data::Null;

/// Returns true if a value is null, of whatever type.
pub(super) fn is_null(value: &Data) -> bool {
    value.untyped().is_null()
}

/// Returns the attribute of an object; null where the object is null.
pub(super) fn part<'a>(object: &'a Data, name: &str) -> &'a Data {
    object.get(name).unwrap_or(&NULL)
}

/// Returns the element of a list; null where there is none.
pub(super) fn element(list: &Data, index: usize) -> &Data {
    list.elements().get(index).unwrap_or(&NULL)
}

/// Returns the keys of a map; none where it is null.
pub(super) fn keys(map: &Data) -> Vec<&str> {
    match map {
        Data::Map(entries) => entries.keys().collect(),
        Data::Dynamic(_, inner) => keys(inner),
        _ => Vec::new(),
    }
}

/// Appends an attribute to a path.
pub(super) fn at(path: &AttributePath, name: &str) -> AttributePath {
    path.then(PathStep::Attribute(name.to_owned()))
}

/// Appends an index to a path.
pub(super) fn at_index(path: &AttributePath, index: usize) -> AttributePath {
    path.then(PathStep::Index(index))
}

/// Appends a key to a path.
pub(super) fn at_key(path: &AttributePath, key: &str) -> AttributePath {
    path.then(PathStep::Key(key.to_owned()))
}
