//! Leaves alone what may change on its own: `$lifecycle: ignore_changes`.

use crate::decide::value_at;
use crate::normal::{canonical, change, many};
use crate::propose::inside;
use crate::{Path, PathStep};
use pravo_state::Data;
use pravo_state::schema::{Attribute, AttributeKind, Block, NestedBlock};

/// The configuration with the ignored parts as the object has them, so that its provider sees no
/// difference there. Without an object it stays as it is.
pub fn keep_ignored(block: &Block, prior: &Data, config: &Data, ignored: &[Path]) -> Data {
    match ignored.is_empty() || prior.is_null() {
        true => config.clone(),
        false => put_back(block, &configured(block, prior), config, ignored),
    }
}

/// An object as its readers see it while ignored parts of its configuration are not known. They
/// read what the specification sets there, so they have to wait although the object does not.
pub fn waiting(object: &Data, config: &Data, ignored: &[Path]) -> Data {
    let mut seen = object.clone();
    for path in ignored {
        if value_at(config, path).is_some_and(|part| !part.is_wholly_known()) {
            put(&mut seen, config, &path.0);
        }
    }
    seen
}

/// Returns the ignored paths that lead into a map, sorted. An ignored key and an absent one give
/// the same configuration hash, so a record has to name them.
pub fn map_keys(ignored: &[Path]) -> Vec<String> {
    let has_key = |path: &&Path| path.0.iter().any(|step| matches!(step, PathStep::Key(_)));
    let mut keys: Vec<String> = ignored
        .iter()
        .filter(has_key)
        .map(Path::to_string)
        .collect();
    keys.sort();
    keys.dedup();
    keys
}

/// An object with the ignored parts of another.
pub fn put_back(block: &Block, from: &Data, into: &Data, ignored: &[Path]) -> Data {
    let mut object = into.clone();
    for path in ignored {
        put(&mut object, from, &path.0);
    }
    canonical(block, object)
}

/// Whether an object that was read differs from its record in nothing but ignored parts, and what
/// follows from them: values that the provider computes. Which these are is also a matter of the
/// configuration, where it is at hand.
pub fn differs_only_there(
    block: &Block,
    (recorded, read): (&Data, &Data),
    config: Option<&Data>,
    ignored: &[Path],
) -> bool {
    if ignored.is_empty() {
        return false;
    }
    if block
        .configurable()
        .iter()
        .all(|path| ignored.contains(path))
    {
        return true;
    }
    let plain = |object: &Data| without_left_out(block, configured(block, object), config);
    let (recorded, read) = (plain(recorded), plain(read));
    !recorded.means(&read) && put_back(block, &recorded, &read, ignored).means(&recorded)
}

/// Puts a part of an object in its place. What the object does not have there goes from maps.
fn put(into: &mut Data, from: &Data, path: &[PathStep]) {
    let Some((step, rest)) = path.split_first() else {
        *into = from.clone();
        return;
    };
    let from = match from {
        Data::Dynamic(_, inner) => inner,
        other => other,
    };
    match (step, into) {
        (_, Data::Dynamic(_, inner)) => put(inner, from, path),
        (PathStep::Index(index), Data::List(items)) => {
            if let (Some(item), Data::List(others)) = (items.get_mut(*index), from)
                && let Some(other) = others.get(*index)
            {
                put(item, other, rest);
            }
        }
        (PathStep::Attribute(name), Data::Map(entries)) => {
            if let Some(inner) = entries.get_mut(name) {
                put(inner, inside(from, name), rest);
            }
        }
        (PathStep::Key(key), into @ (Data::Map(_) | Data::Null)) => {
            put_entry(into, from, (key, rest));
        }
        _ => {}
    }
}

/// Puts the entry of a map in its place. A map that is made for it, or empty without it, is null
/// where the object has none.
fn put_entry(into: &mut Data, from: &Data, (key, rest): (&str, &[PathStep])) {
    let mut entries = match std::mem::take(into) {
        Data::Map(entries) => entries,
        _ => Default::default(),
    };
    match (from.get(key), entries.get_mut(key)) {
        (Some(value), Some(entry)) => put(entry, value, rest),
        (Some(value), None) if rest.is_empty() => {
            entries.insert(key.to_owned(), value.clone());
        }
        (None, Some(_)) if rest.is_empty() => {
            entries.remove(key);
        }
        _ => {}
    }
    if !entries.is_empty() || !from.is_null() {
        *into = Data::Map(entries);
    }
}

/// An object without what only its provider sets.
fn configured(block: &Block, object: &Data) -> Data {
    without_computed(&block.attributes, &block.blocks, object.clone())
}

fn without_computed(attributes: &[Attribute], blocks: &[NestedBlock], object: Data) -> Data {
    let Data::Map(mut entries) = object else {
        return object;
    };
    for attribute in attributes {
        change(&mut entries, &attribute.name, |value| {
            match &attribute.kind {
                _ if attribute.is_only_computed() => Data::Null,
                AttributeKind::Nested(nesting, inner) => many(*nesting, value, &|object| {
                    without_computed(inner, &[], object)
                }),
                AttributeKind::Value(_) => value,
            }
        });
    }
    for nested in blocks {
        change(&mut entries, &nested.name, |value| {
            let inner = &nested.block;
            many(nested.nesting, value, &|object| {
                without_computed(&inner.attributes, &inner.blocks, object)
            })
        });
    }
    Data::Map(entries)
}

/// An object without what its provider sets because the configuration does not.
fn without_left_out(block: &Block, object: Data, config: Option<&Data>) -> Data {
    let (Data::Map(mut entries), Some(config)) = (object.clone(), config) else {
        return object;
    };
    for attribute in block.attributes.iter().filter(|a| a.computed) {
        if inside(config, &attribute.name).is_null() {
            entries.insert(attribute.name.clone(), Data::Null);
        }
    }
    Data::Map(entries)
}

#[cfg(test)]
mod tests;
