//! Derives a configuration from an imported object.

mod draft;

pub use draft::{ConfigDraft, distance};

use crate::normal::{change, many};
use pravo_model::schema::{Attribute, AttributeKind, Block, NestedBlock};
use pravo_model::{AttributePath, Data, PathStep, sensitive};

/// Decides if a configuration sets an attribute, given the names on its path and its value.
type Filter<'a> = &'a dyn Fn(&str, &Attribute, &Data) -> bool;

/// The amount of detail in a derived configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Extent {
    /// Required attributes, and those that are not empty.
    Brief,
    /// Every attribute that only a configuration can set.
    Full,
    /// Also the optional attributes that the provider fills in.
    Whole,
}

/// Returns candidate configurations for an object, shortest first. Only the provider can tell which
/// of them leaves the object unchanged.
pub fn configurations(block: &Block, object: &Data) -> [Data; 3] {
    [Extent::Brief, Extent::Full, Extent::Whole].map(|extent| {
        let keeps =
            |_: &str, attribute: &Attribute, value: &Data| is_named(attribute, value, extent);
        only(&block.attributes, &block.blocks, object.clone(), "", &keeps)
    })
}

/// Sets the attributes that `keeps` rejects to null. `prefix` is the path of the object.
fn only(
    attributes: &[Attribute],
    blocks: &[NestedBlock],
    object: Data,
    prefix: &str,
    keeps: Filter<'_>,
) -> Data {
    let Data::Map(mut entries) = object else {
        return object;
    };
    for attribute in attributes {
        let path = format!("{prefix}{}", attribute.name);
        change(&mut entries, &attribute.name, |value| {
            match &attribute.kind {
                _ if !keeps(&path, attribute, &value) => Data::Null,
                AttributeKind::Nested(nesting, inner) => many(*nesting, value, &|object| {
                    only(inner, &[], object, &format!("{path}."), keeps)
                }),
                AttributeKind::Value(_) => value,
            }
        });
    }
    for nested in blocks {
        let (inner, prefix) = (&nested.block, format!("{prefix}{}.", nested.name));
        change(&mut entries, &nested.name, |value| {
            many(nested.nesting, value, &|object| {
                only(&inner.attributes, &inner.blocks, object, &prefix, keeps)
            })
        });
    }
    Data::Map(entries)
}

fn is_named(attribute: &Attribute, value: &Data, extent: Extent) -> bool {
    let only_here = !attribute.computed && !attribute.write_only;
    match extent {
        _ if attribute.required => true,
        Extent::Brief => only_here && !is_blank(value),
        Extent::Full => only_here,
        Extent::Whole => !attribute.is_only_computed() && !attribute.write_only,
    }
}

/// Returns true for the zero value that old plugins store for an unset attribute.
fn is_blank(value: &Data) -> bool {
    match value {
        Data::Null => true,
        Data::Bool(value) => !value,
        Data::String(text) => text.is_empty(),
        Data::Number(number) => number.to_string() == "0",
        Data::List(items) => items.is_empty(),
        Data::Map(entries) => entries.is_empty(),
        Data::Dynamic(_, inner) => is_blank(inner),
        Data::Unknown => false,
    }
}

/// Returns a configuration as a user would write it, without nulls and sensitive values, and the
/// paths of the sensitive values that were left out.
pub fn written(block: &Block, config: &Data) -> (Data, Vec<AttributePath>) {
    let secrets = sensitive(block, config);
    let mut shown = config.clone();
    for path in &secrets {
        clear(&mut shown, &path.0);
    }
    (lean(&block.attributes, &block.blocks, shown), secrets)
}

/// Returns the required attributes that a configuration lacks because the provider did not return
/// them, as paths without indexes.
pub fn missing(block: &Block, config: &Data) -> Vec<String> {
    let found = std::cell::RefCell::new(std::collections::BTreeSet::new());
    let note = |path: &str, attribute: &Attribute, value: &Data| {
        if attribute.required && is_null(value) {
            found.borrow_mut().insert(path.to_owned());
        }
        true
    };
    only(&block.attributes, &block.blocks, config.clone(), "", &note);
    found.into_inner().into_iter().collect()
}

/// Returns true for null, also with a type.
fn is_null(value: &Data) -> bool {
    value.means(&Data::Null)
}

/// Sets the value at a path to null, if there is one.
pub fn clear(value: &mut Data, path: &[PathStep]) {
    let inner = match (path.first(), &mut *value) {
        (None, _) => {
            *value = Data::Null;
            return;
        }
        (Some(PathStep::Attribute(name) | PathStep::Key(name)), Data::Map(entries)) => {
            entries.get_mut(name)
        }
        (Some(PathStep::Index(index)), Data::List(items)) => items.get_mut(*index),
        _ => None,
    };
    if let Some(inner) = inner {
        clear(inner, &path[1..]);
    }
}

fn lean(attributes: &[Attribute], blocks: &[NestedBlock], object: Data) -> Data {
    let Data::Map(mut entries) = object else {
        return object;
    };
    for attribute in attributes {
        if let AttributeKind::Nested(nesting, inner) = &attribute.kind {
            change(&mut entries, &attribute.name, |value| {
                many(*nesting, value, &|object| lean(inner, &[], object))
            });
        }
    }
    for nested in blocks {
        let inner = &nested.block;
        change(&mut entries, &nested.name, |value| {
            many(nested.nesting, value, &|object| {
                lean(&inner.attributes, &inner.blocks, object)
            })
        });
    }
    let is_block = |name: &str| blocks.iter().any(|nested| nested.name == name);
    entries.retain(|name, value| !(is_null(value) || is_block(name) && is_blank(value)));
    Data::Map(entries)
}

#[cfg(test)]
mod tests;
