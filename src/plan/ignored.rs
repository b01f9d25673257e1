//! Implements `$lifecycle: ignore_changes`.

use crate::decide::value_at;
use crate::normal::{canonical, change, many};
use crate::propose::inside;
use crate::{Path, PathStep};
use pravo_model::schema::{Attribute, AttributeKind, Block, NestedBlock};
use pravo_model::{Data, Type};

/// Says how ignored values enter a configuration. The languages differ in two details.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum IgnoreRule {
    /// Attributes that only the provider sets are left out. A map without other keys than ignored
    /// ones is null if the object's is, so it never causes an update.
    #[default]
    Cue,
    /// An ignored value is copied whole, unless everything is ignored. A map that ends up empty is
    /// null if the configured one is.
    Terraform,
}

impl IgnoreRule {
    /// Returns the configuration with the ignored attributes copied from the prior object, so that
    /// the provider sees no difference in them. Without a prior object it is unchanged.
    pub fn keep(self, block: &Block, prior: &Data, config: &Data, ignored: &[Path]) -> Data {
        let mut kept = if ignored.is_empty() || prior.is_null() {
            config.clone()
        } else if self == Self::Cue || covers_everything(block, ignored) {
            self.put_back(block, &configured(block, prior), config, ignored)
        } else {
            self.put_back(block, prior, config, ignored)
        };

        if self == Self::Terraform {
            crate::gzip::keep_recorded(prior, &mut kept);
        }
        kept
    }

    /// Returns `into` with the ignored parts copied from `from`.
    pub fn put_back(self, block: &Block, from: &Data, into: &Data, ignored: &[Path]) -> Data {
        let mut object = into.clone();
        for path in ignored {
            put(&mut object, from, &path.0, self);
        }
        canonical(block, object)
    }
}

fn covers_everything(block: &Block, ignored: &[Path]) -> bool {
    block.configurable().iter().all(|it| ignored.contains(it))
}

/// Returns the object as its dependents see it while ignored parts of its configuration are
/// unknown. Dependents read the configured values, so they have to wait even though the object does
/// not.
pub fn waiting(object: &Data, config: &Data, ignored: &[Path]) -> Data {
    let mut seen = object.clone();
    for path in ignored {
        if value_at(config, path).is_some_and(|part| !part.is_wholly_known()) {
            put(&mut seen, config, &path.0, IgnoreRule::Cue);
        }
    }
    seen
}

/// Returns the configuration with null for its ignored parts that are unknown, so that it has a
/// hash.
pub fn without_unknown(config: &Data, ignored: &[Path]) -> Data {
    let mut known = config.clone();
    for path in ignored {
        if value_at(config, path).is_some_and(|part| !part.is_wholly_known()) {
            clear(&mut known, &path.0);
        }
    }
    known
}

/// Returns the configuration with null for all its ignored parts.
pub fn without(mut config: Data, ignored: &[Path]) -> Data {
    for path in ignored {
        clear(&mut config, &path.0);
    }
    config
}

fn clear(data: &mut Data, path: &[PathStep]) {
    let Some((step, rest)) = path.split_first() else {
        *data = Data::Null;
        return;
    };
    let part = match (step, data) {
        (_, Data::Dynamic(_, inner)) => return clear(inner, path),
        (PathStep::Index(index), Data::List(items)) => items.get_mut(*index),
        (PathStep::Attribute(name) | PathStep::Key(name), Data::Map(entries)) => {
            entries.get_mut(name)
        }
        _ => None,
    };
    if let Some(part) = part {
        clear(part, rest);
    }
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

/// Returns `into` with the ignored parts copied from `from`, in order to compare the rest.
pub fn put_back(block: &Block, from: &Data, into: &Data, ignored: &[Path]) -> Data {
    IgnoreRule::Cue.put_back(block, from, into, ignored)
}

/// Returns true if a read differs from the record only in ignored attributes and in values that the
/// provider computes. The configuration, if available, helps to tell which those are.
pub fn differs_only_there(
    block: &Block,
    recorded: &Data,
    read: &Data,
    config: Option<&Data>,
    ignored: &[Path],
) -> bool {
    if ignored.is_empty() {
        return false;
    }
    if covers_everything(block, ignored) {
        return true;
    }
    let plain = |object: &Data| without_left_out(block, configured(block, object), config);
    let (recorded, read) = (plain(recorded), plain(read));
    !recorded.means(&read) && put_back(block, &recorded, &read, ignored).means(&recorded)
}

/// Copies the value at a path. A map entry that `from` lacks is removed.
fn put(into: &mut Data, from: &Data, path: &[PathStep], rule: IgnoreRule) {
    let Some((step, rest)) = path.split_first() else {
        *into = from.clone();
        return;
    };
    let (other_kind, from) = match from {
        Data::Dynamic(kind, inner) => (Some(kind), &**inner),
        other => (None, other),
    };
    match (step, into) {
        (_, Data::Dynamic(kind, inner)) => {
            let before = inner.clone();
            let is_whole = rule == IgnoreRule::Terraform && ends_in_key_of_object(kind, path);
            put(
                inner,
                from,
                &path[..path.len() - usize::from(is_whole)],
                rule,
            );

            // The copied part may have another type than the one that it replaces.
            if let Some(other) = other_kind.filter(|it| *it != kind && before != *inner) {
                **kind = match pravo_model::json::infer_type(inner) {
                    Ok(mixed) if **inner != *from => mixed,
                    _ => (**other).clone(),
                };
            }
        }
        (PathStep::Index(index), Data::List(items)) => {
            if let (Some(item), Data::List(others)) = (items.get_mut(*index), from)
                && let Some(other) = others.get(*index)
            {
                put(item, other, rest, rule);
            }
        }
        (PathStep::Attribute(name), Data::Map(entries)) => {
            // An object that is only now added has no earlier values to keep.
            if let Some(inner) = entries.get_mut(name).filter(|_| !from.is_null()) {
                put(inner, inside(from, name), rest, rule);
            }
        }
        (PathStep::Key(key), into @ (Data::Map(_) | Data::Null)) if rest.is_empty() => {
            put_entry(into, from, key, rule);
        }
        (PathStep::Key(key), Data::Map(entries)) => {
            if let Some((entry, other)) = entries.get_mut(key).zip(from.get(key)) {
                put(entry, other, rest, rule);
            }
        }
        _ => {}
    }
}

/// Returns true if the last step of a path, and no other, is a quoted key of an object. OpenTofu
/// then ignores that whole object.
fn ends_in_key_of_object(kind: &Type, path: &[PathStep]) -> bool {
    let inner = match (kind, path) {
        (Type::Object(..), [PathStep::Key(_)]) => return true,
        (Type::Object(kinds, _), [PathStep::Attribute(name), ..]) => kinds.get(name),
        (Type::Tuple(kinds), [PathStep::Index(index), ..]) => kinds.get(*index),
        (Type::List(element) | Type::Map(element), [_, ..]) => Some(&**element),
        _ => None,
    };
    inner.is_some_and(|it| ends_in_key_of_object(it, &path[1..]))
}

/// Copies one entry of a map, which may be null on either side.
fn put_entry(into: &mut Data, from: &Data, key: &str, rule: IgnoreRule) {
    let is_null_if_empty = match rule {
        IgnoreRule::Cue => from.is_null(),
        IgnoreRule::Terraform => into.is_null(),
    };

    let mut entries = match std::mem::take(into) {
        Data::Map(entries) => entries,
        _ => Default::default(),
    };
    match from.get(key) {
        Some(value) => entries.insert(key.to_owned(), value.clone()),
        None => entries.remove(key),
    };
    if !entries.is_empty() || !is_null_if_empty {
        *into = Data::Map(entries);
    }
}

/// Returns an object without the attributes that only its provider sets.
pub(crate) fn configured(block: &Block, object: &Data) -> Data {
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

/// Returns an object without the optional attributes that its provider filled in.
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
