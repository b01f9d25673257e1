//! Finds the values that a response may not have: write-only and unknown ones.

use super::Report;
use super::parts::{at, at_index, at_key, is_null};
use pravo_model::{Attribute, AttributeKind, AttributePath, Block, Data, Nesting, Type};

/// Returns the paths of the write-only attributes that are set. A plugin's response must have none.
pub fn write_only(block: &Block, value: &Data) -> Vec<AttributePath> {
    let mut found = Vec::new();
    if !block.has_write_only() {
        return found;
    }
    let mut value = value.clone();
    visit_block(
        &AttributePath::default(),
        block,
        &mut value,
        &mut |path, value| {
            if !is_null(value) {
                found.push(path.clone());
            }
        },
    );
    found
}

/// Makes write-only attributes null, as they are everywhere but in a configuration.
pub fn clear_write_only(block: &Block, value: &mut Data) {
    if block.has_write_only() {
        let root = AttributePath::default();
        visit_block(&root, block, value, &mut |_, value| *value = Data::Null);
    }
}

pub(super) fn report_write_only(report: &mut Report, block: &Block, value: &Data) {
    for path in write_only(block, value) {
        report.add(&path, "has a value, although it is write-only");
    }
}

type Visitor<'a> = dyn FnMut(&AttributePath, &mut Data) + 'a;

/// Visits the values of write-only attributes.
fn visit_block(path: &AttributePath, block: &Block, value: &mut Data, visitor: &mut Visitor<'_>) {
    visit_attributes(path, &block.attributes, value, visitor);
    let Data::Map(entries) = value else { return };
    for nested in &block.blocks {
        if let Some(value) = entries.get_mut(&nested.name) {
            let path = at(path, &nested.name);
            visit_each(&path, nested.nesting, value, &mut |path, value| {
                visit_block(path, &nested.block, value, visitor);
            });
        }
    }
}

fn visit_attributes(
    path: &AttributePath,
    attributes: &[Attribute],
    value: &mut Data,
    visitor: &mut Visitor<'_>,
) {
    let Data::Map(entries) = value else { return };
    for attribute in attributes {
        let Some(value) = entries.get_mut(&attribute.name) else {
            continue;
        };
        let path = at(path, &attribute.name);
        if attribute.write_only {
            visitor(&path, value);
        } else if let AttributeKind::Nested(nesting, inner) = &attribute.kind {
            visit_each(&path, *nesting, value, &mut |path, value| {
                visit_attributes(path, inner, value, visitor);
            });
        }
    }
}

/// Visits the objects of a nested block or attribute. Those of a set all have the set's path.
fn visit_each(path: &AttributePath, nesting: Nesting, value: &mut Data, one: &mut Visitor<'_>) {
    match (nesting, value) {
        (Nesting::Single | Nesting::Group, value) => one(path, value),
        (Nesting::Set, Data::List(items)) => items.iter_mut().for_each(|item| one(path, item)),
        (Nesting::List, Data::List(items)) => {
            for (index, item) in items.iter_mut().enumerate() {
                one(&at_index(path, index), item);
            }
        }
        (Nesting::Map, Data::Map(entries)) => {
            for (key, item) in entries.iter_mut() {
                one(&at_key(path, key), item);
            }
        }
        _ => {}
    }
}

/// Returns the paths of the unknown parts of a value. Those inside a set have the set's path.
pub fn unknowns(value: &Data, of: &Type) -> Vec<AttributePath> {
    let mut found = Vec::new();
    find_unknowns(&AttributePath::default(), value, of, &mut found);
    found
}

fn find_unknowns(path: &AttributePath, value: &Data, of: &Type, found: &mut Vec<AttributePath>) {
    match (value, of) {
        (Data::Unknown, _) => found.push(path.clone()),
        (Data::Dynamic(own, inner), _) => find_unknowns(path, inner, own, found),
        (Data::List(items), Type::Set(_)) if !items.iter().all(Data::is_wholly_known) => {
            found.push(path.clone());
        }
        (Data::List(items), of) => {
            for (index, item) in items.iter().enumerate() {
                let of = match of {
                    Type::List(inner) => inner,
                    Type::Tuple(kinds) => kinds.get(index).unwrap_or(&Type::Dynamic),
                    _ => &Type::Dynamic,
                };
                find_unknowns(&at_index(path, index), item, of, found);
            }
        }
        (Data::Map(entries), Type::Object(attributes, _)) => {
            for (name, item) in entries {
                let of = attributes.get(name).unwrap_or(&Type::Dynamic);
                find_unknowns(&at(path, name), item, of, found);
            }
        }
        (Data::Map(entries), of) => {
            let of = match of {
                Type::Map(inner) => inner,
                _ => &Type::Dynamic,
            };
            for (key, item) in entries {
                find_unknowns(&at_key(path, key), item, of, found);
            }
        }
        _ => {}
    }
}
