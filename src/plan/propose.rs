//! Builds the proposed new state that a provider plans from, by merging the configuration with the
//! prior state. The rules are those of Terraform's own client.
//!
//! Ported to Rust from OpenTofu (MPL-2.0), with changes. See `NOTICE`.
//! This Source Code Form is subject to the terms of the Mozilla Public License, v. 2.0. If a copy
//! of the MPL was not distributed with this file, You can obtain one at
//! https://mozilla.org/MPL/2.0/.

use pravo_state::schema::{Attribute, AttributeKind, Block, NestedBlock, Nesting, Type};
use pravo_state::{Data, Entries};
use std::collections::{HashMap, HashSet};

static NULL: Data = Data::Null;
static UNKNOWN: Data = Data::Unknown;

/// Returns the value of an absent block: null attributes and no nested blocks.
pub fn empty_value(block: &Block) -> Data {
    let attributes = block
        .attributes
        .iter()
        .map(|a| (a.name.clone(), Data::Null));
    let blocks = block.blocks.iter().map(|b| {
        let value = match b.nesting {
            Nesting::Single => Data::Null,
            Nesting::Group => empty_value(&b.block),
            Nesting::List | Nesting::Set => Data::List(Vec::new()),
            Nesting::Map => Data::Map(Entries::new()),
        };
        (b.name.clone(), value)
    });
    Data::Map(attributes.chain(blocks).collect())
}

/// Merges a configuration into a prior object.
///
/// A computed attribute that the configuration leaves null keeps its prior value. Everything else
/// is as configured. If the prior object is unknown, as for a data source that is not read yet,
/// such an attribute is unknown.
pub fn proposed_new(block: &Block, prior: &Data, config: &Data) -> Data {
    if prior.is_null() && config.is_null() {
        return Data::Null;
    }
    if prior.is_null() {
        return merge(block, &empty_value(block), config);
    }
    merge(block, prior, config)
}

fn merge(block: &Block, prior: &Data, config: &Data) -> Data {
    if matches!(config, Data::Null | Data::Unknown) {
        return prior.clone();
    }
    let mut merged = Entries::with_capacity(block.attributes.len() + block.blocks.len());
    for attribute in &block.attributes {
        let (p, c) = (
            inside(prior, &attribute.name),
            inside(config, &attribute.name),
        );
        merged.insert(&attribute.name, merge_attribute(attribute, p, c));
    }
    for nested in &block.blocks {
        let (p, c) = (inside(prior, &nested.name), inside(config, &nested.name));
        merged.insert(&nested.name, merge_block(nested, p, c));
    }
    Data::Map(merged)
}

/// Returns an attribute of an object. It is null if it is missing, and unknown if the object is
/// unknown.
pub(crate) fn inside<'a>(object: &'a Data, name: &str) -> &'a Data {
    match object {
        Data::Unknown => &UNKNOWN,
        other => other.get(name).unwrap_or(&NULL),
    }
}

fn merge_attribute(attribute: &Attribute, prior: &Data, config: &Data) -> Data {
    if attribute.computed && config.is_null() {
        if let AttributeKind::Nested(nesting, inner) = &attribute.kind
            && attribute.optional
            && holds_configured(*nesting, inner, prior)
        {
            return Data::Null;
        }
        return prior.clone();
    }
    match &attribute.kind {
        AttributeKind::Nested(nesting, inner) => merge_nested(*nesting, inner, prior, config),
        AttributeKind::Value(_) => config.clone(),
    }
}

/// Returns true if a nested value contains a non-null attribute that only a configuration can have
/// set.
fn holds_configured(nesting: Nesting, attributes: &[Attribute], value: &Data) -> bool {
    let object_holds = |object: &Data| {
        attributes.iter().any(|a| {
            let inner = inside(object, &a.name);
            match (&a.kind, inner) {
                (_, Data::Null | Data::Unknown) => false,
                (_, _) if !a.computed => true,
                (AttributeKind::Nested(n, deeper), inner) => holds_configured(*n, deeper, inner),
                _ => false,
            }
        })
    };
    match (nesting, value) {
        (Nesting::Single | Nesting::Group, object @ Data::Map(_)) => object_holds(object),
        (Nesting::Map, Data::Map(entries)) => entries.values().any(object_holds),
        (Nesting::List | Nesting::Set, Data::List(items)) => items.iter().any(object_holds),
        _ => false,
    }
}

fn merge_nested(nesting: Nesting, inner: &[Attribute], prior: &Data, config: &Data) -> Data {
    if matches!(config, Data::Null | Data::Unknown) {
        return config.clone();
    }
    let element = Element {
        attributes: inner,
        merge: &|p, c| merge_object(inner, p, c),
        derived: &|p, c| derived_attributes(inner, p, c),
    };
    merge_many(nesting, prior, config, &element)
}

/// Merges an object of nested attributes. A null prior object counts as one whose attributes are
/// null.
fn merge_object(attributes: &[Attribute], prior: &Data, config: &Data) -> Data {
    if matches!(config, Data::Null | Data::Unknown) {
        return config.clone();
    }
    let merged = attributes.iter().map(|a| {
        let value = merge_attribute(a, inside(prior, &a.name), inside(config, &a.name));
        (a.name.clone(), value)
    });
    Data::Map(merged.collect())
}

fn merge_block(nested: &NestedBlock, prior: &Data, config: &Data) -> Data {
    if matches!(config, Data::Unknown | Data::Dynamic(..)) {
        return config.clone();
    }
    if config.is_null() && nested.nesting == Nesting::Single {
        return Data::Null;
    }
    let element = Element {
        attributes: &nested.block.attributes,
        merge: &|p, c| proposed_new(&nested.block, p, c),
        derived: &|p, c| derived_block(&nested.block, p, c),
    };
    merge_many(nested.nesting, prior, config, &element)
}

type Derived<'a> = &'a dyn Fn(&Data, &Data) -> bool;

/// Describes the elements of a nested value, and how to merge one.
struct Element<'a> {
    attributes: &'a [Attribute],
    /// Merges a configured element into a prior one.
    merge: &'a dyn Fn(&Data, &Data) -> Data,
    /// Tests if a prior element can have come from a configured one.
    derived: Derived<'a>,
}

fn merge_many(nesting: Nesting, prior: &Data, config: &Data, element: &Element<'_>) -> Data {
    let object = element.merge;
    match (nesting, config) {
        (Nesting::Single | Nesting::Group, _) => object(prior, config),
        (Nesting::List, Data::List(items)) => {
            let merged = items.iter().enumerate().map(|(at, item)| match prior {
                Data::Unknown => object(prior, item),
                Data::List(priors) => match priors.get(at) {
                    Some(p) => object(p, item),
                    None => item.clone(),
                },
                _ => item.clone(),
            });
            Data::List(merged.collect())
        }
        (Nesting::Map, Data::Map(entries)) => {
            let merged = entries.iter().map(|(key, item)| {
                let value = match prior {
                    Data::Unknown => object(prior, item),
                    Data::Map(priors) => match priors.get(key) {
                        Some(p) => object(p, item),
                        None => item.clone(),
                    },
                    _ => item.clone(),
                };
                (key, value)
            });
            Data::Map(merged.collect())
        }
        (Nesting::Set, Data::List(items)) => merge_set(prior, items, element),
        _ => config.clone(),
    }
}

fn merge_set(prior: &Data, items: &[Data], element: &Element<'_>) -> Data {
    let mut priors = Priors {
        elements: match prior {
            Data::List(priors) => priors,
            _ => &[],
        },
        taken: HashSet::new(),
        indexes: HashMap::new(),
    };
    let merged = items.iter().map(|item| match priors.take(item, element) {
        Some(found) => (element.merge)(found, item),
        None if matches!(prior, Data::Unknown) => (element.merge)(prior, item),
        None => (element.merge)(&Data::Null, item),
    });
    let mut merged: Vec<Data> = merged.collect();
    merged.sort();
    Data::List(merged)
}

/// The elements of a prior set, indexed by their configured values so that matching a large set is
/// not quadratic.
struct Priors<'a> {
    elements: &'a [Data],
    taken: HashSet<usize>,
    /// For each combination of attribute names, the elements by their values in those attributes.
    indexes: HashMap<Vec<&'a str>, HashMap<Vec<&'a Data>, Vec<usize>>>,
}

impl<'a> Priors<'a> {
    /// Removes and returns the first element that can have come from a configured one.
    fn take(&mut self, item: &'a Data, element: &Element<'a>) -> Option<&'a Data> {
        // Only a computed attribute that is left out may have got a value.
        let attributes = element.attributes.iter();
        let set = attributes.filter(|a| !(a.computed && inside(item, &a.name).is_null()));
        let set = set.filter(|a| matches!(a.kind, AttributeKind::Value(_)));
        let names: Vec<&str> = set.map(|a| a.name.as_str()).collect();
        let values = |of: &'a Data| names.iter().map(|name| inside(of, name)).collect();
        let wanted: Vec<&Data> = values(item);
        let elements = self.elements;
        let index = self.indexes.entry(names.clone()).or_insert_with(|| {
            let mut index: HashMap<Vec<&Data>, Vec<usize>> = HashMap::new();
            for (at, element) in elements.iter().enumerate() {
                index.entry(values(element)).or_default().push(at);
            }
            index
        });
        let alike = index.get_mut(&wanted)?;
        let mut free = alike.iter();
        let found = free
            .position(|at| !self.taken.contains(at) && (element.derived)(&elements[*at], item))?;
        let found = alike.remove(found);
        self.taken.insert(found);
        Some(&elements[found])
    }
}

/// Returns true if filling in computed attributes can turn a configured element into a prior one.
/// Blocks that only the configuration has are ignored.
fn derived_block(block: &Block, prior: &Data, config: &Data) -> bool {
    prior == config
        || derived_attributes(&block.attributes, prior, config)
            && block.blocks.iter().all(|nested| {
                let object = |p: &Data, c: &Data| derived_block(&nested.block, p, c);
                derived_part(&nested.name, prior, config, &|p, c| {
                    derived_many(nested.nesting, p, c, &object)
                })
            })
}

fn derived_attributes(attributes: &[Attribute], prior: &Data, config: &Data) -> bool {
    prior == config
        || attributes.iter().all(|attribute| {
            derived_part(&attribute.name, prior, config, &|p, c| {
                derived_attribute(attribute, p, c)
            })
        })
}

/// Compares one attribute or block of two objects, if the prior one has it.
fn derived_part(name: &str, prior: &Data, config: &Data, part: Derived<'_>) -> bool {
    match (prior, config) {
        (Data::Map(_), Data::Map(_) | Data::Unknown) => {
            let (p, c) = (inside(prior, name), inside(config, name));
            p == c || part(p, c)
        }
        (Data::Map(_), _) => false,
        _ => true,
    }
}

fn derived_attribute(attribute: &Attribute, prior: &Data, config: &Data) -> bool {
    match &attribute.kind {
        AttributeKind::Value(Type::Set(_)) => false,
        AttributeKind::Value(_) => attribute.computed && config.is_null(),
        AttributeKind::Nested(nesting, inner) => {
            let object = |p: &Data, c: &Data| derived_attributes(inner, p, c);
            derived_many(*nesting, prior, config, &object)
        }
    }
}

fn derived_many(nesting: Nesting, prior: &Data, config: &Data, object: Derived<'_>) -> bool {
    let same = |p: &Data, c: Option<&Data>| c.is_some_and(|c| p == c || object(p, c));
    match (nesting, prior, config) {
        (Nesting::Set, _, _) => false,
        (Nesting::Single | Nesting::Group, _, _) => object(prior, config),
        (Nesting::List, Data::List(items), _) => {
            let mut items = items.iter().enumerate();
            items.all(|(at, p)| match config {
                Data::Unknown => same(p, Some(config)),
                Data::List(configured) => same(p, configured.get(at)),
                _ => false,
            })
        }
        (Nesting::Map, Data::Map(entries), _) => entries.iter().all(|(key, p)| match config {
            Data::Unknown => same(p, Some(config)),
            _ => same(p, config.get(key)),
        }),
        _ => true,
    }
}

#[cfg(test)]
mod tests;
