//! Gives a configuration the attributes that another version of its provider has.
//!
//! The schema of that version is not at hand, but an object that it has recorded shows them.

use crate::{Attribute, AttributeKind, Block, NestedBlock, Nesting};
use serde_json::Value;

/// Removes the unset attributes that a recorded object lacks, and adds those that only it has.
pub(super) fn reshape(value: &mut Value, block: &Block, recorded: &Value) {
    reshape_object(value, &block.attributes, &block.blocks, recorded);
}

fn reshape_object(
    value: &mut Value,
    attributes: &[Attribute],
    blocks: &[NestedBlock],
    recorded: &Value,
) {
    let (Value::Object(entries), Value::Object(recorded)) = (value, recorded) else {
        return;
    };

    let is_empty_list = |value: &Value| value.as_array().is_some_and(Vec::is_empty);
    entries.retain(|name, it| recorded.contains_key(name) || !(it.is_null() || is_empty_list(it)));

    for (name, old) in recorded {
        // A block that does not occur is an empty list.
        let unset = || {
            if is_empty_list(old) {
                old.clone()
            } else {
                Value::Null
            }
        };
        let inner = entries.entry(name).or_insert_with(unset);

        let attribute = attributes.iter().find(|it| it.name == *name);
        if let Some(AttributeKind::Nested(nesting, inside)) = attribute.map(|it| &it.kind) {
            reshape_each(inner, *nesting, inside, &[], old);
        } else if let Some(nested) = blocks.iter().find(|it| it.name == *name) {
            let block = &nested.block;
            reshape_each(inner, nested.nesting, &block.attributes, &block.blocks, old);
        }
    }
}

/// Reshapes a single object, or each of a collection. All that were recorded have one shape.
fn reshape_each(
    value: &mut Value,
    nesting: Nesting,
    attributes: &[Attribute],
    blocks: &[NestedBlock],
    recorded: &Value,
) {
    let pairs: Vec<(&mut Value, &Value)> = match (nesting, value, recorded) {
        (Nesting::Single | Nesting::Group, value, _) => vec![(value, recorded)],
        (_, Value::Array(items), Value::Array(old)) => {
            items.iter_mut().zip(old.iter().cycle()).collect()
        }
        (_, Value::Object(items), Value::Object(old)) => {
            items.values_mut().zip(old.values().cycle()).collect()
        }
        _ => Vec::new(),
    };
    for (item, old) in pairs {
        reshape_object(item, attributes, blocks, old);
    }
}
