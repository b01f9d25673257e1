//! The proposed new object: what a provider plans from. Prior values under the configuration,
//! computed ones kept. Source: plugin protocol, as the reference client merges.

use pravo_state::schema::{Attribute, AttributeKind, Block, NestedBlock, Nesting, Type};
use pravo_state::{Data, Entries};
use std::collections::{HashMap, HashSet};

static NULL: Data = Data::Null;
static UNKNOWN: Data = Data::Unknown;

/// The object of a block that nobody wrote: attributes null, blocks absent.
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

/// Lays a configuration over a prior object.
///
/// A computed attribute that the configuration leaves null keeps its prior value; everything else
/// is as configured. With an unknown prior, as for a data source that is not read yet, such an
/// attribute is unknown.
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

/// The value of that name; null where there is none, unknown inside something unknown.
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

/// Whether a nested value holds a non-null part that only a configuration can have set.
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

/// The object of nested attributes; a null prior counts as one of nulls.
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

/// What the elements of a nested value are, and how one is merged.
struct Element<'a> {
    attributes: &'a [Attribute],
    /// Lays a configured element over a prior one.
    merge: &'a dyn Fn(&Data, &Data) -> Data,
    /// Whether a prior element can come from a configured one.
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

/// The elements of a prior set. Each is found by what a configured one sets, so that a large set is
/// not searched for each of its elements.
struct Priors<'a> {
    elements: &'a [Data],
    taken: HashSet<usize>,
    /// By the names of attributes: which elements have which values in them.
    indexes: HashMap<Vec<&'a str>, HashMap<Vec<&'a Data>, Vec<usize>>>,
}

impl<'a> Priors<'a> {
    /// The first element that can come from a configured one; it is given once.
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

/// Whether a prior element can come from a configured one by filling computed attributes. Only what
/// the prior element holds is looked at: blocks that the configuration has besides do not matter.
fn derived_block(block: &Block, prior: &Data, config: &Data) -> bool {
    prior == config
        || derived_attributes(&block.attributes, prior, config)
            && block.blocks.iter().all(|nested| {
                let object = |p: &Data, c: &Data| derived_block(&nested.block, p, c);
                derived_part(&nested.name, (prior, config), &|p, c| {
                    derived_many(nested.nesting, p, c, &object)
                })
            })
}

fn derived_attributes(attributes: &[Attribute], prior: &Data, config: &Data) -> bool {
    prior == config
        || attributes.iter().all(|attribute| {
            derived_part(&attribute.name, (prior, config), &|p, c| {
                derived_attribute(attribute, p, c)
            })
        })
}

/// Looks at one part of two objects, where the prior one has it.
fn derived_part(name: &str, (prior, config): (&Data, &Data), part: Derived<'_>) -> bool {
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
