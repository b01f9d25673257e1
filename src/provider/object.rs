//! Fills in the values of absent blocks and attributes.

use pravo_model::schema::ObjectSchema;
use pravo_model::{AttributeKind, Block, Data, Entries, NestedBlock, Nesting};

/// Returns the value of an absent block: null attributes, and empty lists of blocks.
pub fn empty(block: &Block) -> Data {
    complete(block, Data::Map(Entries::new()))
}

/// Completes a configuration with null attributes and empty blocks. A value that is null or unknown
/// as a whole is unchanged.
pub fn complete(block: &Block, config: Data) -> Data {
    let Data::Map(mut entries) = config else {
        return config;
    };
    for attribute in &block.attributes {
        entries.entry(&attribute.name);
    }
    for nested in &block.blocks {
        let value = entries.remove(&nested.name).unwrap_or_default();
        entries.insert(nested.name.clone(), fill(nested, value));
    }
    Data::Map(entries)
}

/// Fills in an absent nested block, and completes its objects.
fn fill(nested: &NestedBlock, value: Data) -> Data {
    let block = &nested.block;
    match (nested.nesting, value) {
        (Nesting::Group, Data::Null) => complete(block, Data::Map(Entries::new())),
        (Nesting::List | Nesting::Set, Data::Null) => Data::List(Vec::new()),
        (Nesting::Map, Data::Null) => Data::Map(Entries::new()),
        (Nesting::Single | Nesting::Group, value) => complete(block, value),
        (Nesting::List | Nesting::Set, Data::List(items)) => Data::List(
            items
                .into_iter()
                .map(|item| complete(block, item))
                .collect(),
        ),
        (Nesting::Map, Data::Map(entries)) => {
            let entries = entries.into_iter();
            Data::Map(
                entries
                    .map(|(key, item)| (key, complete(block, item)))
                    .collect(),
            )
        }
        (_, value) => value,
    }
}

/// Rewrites the null and unknown blocks that the legacy SDK returns into the forms that a
/// configuration has. That SDK has no maps of blocks and no dynamic types, so those stay.
pub fn normalise(block: &Block, mut value: Data) -> Data {
    let mut pending = vec![(block, &mut value)];
    while let Some((block, object)) = pending.pop() {
        let Data::Map(entries) = object else { continue };

        for (name, value) in entries.iter_mut() {
            let Some(nested) = block.nested(name).filter(|it| fits_legacy_sdk(it)) else {
                continue;
            };
            if let Some(meaning) = meaning_of(nested, value) {
                *value = meaning;
            }

            match value {
                Data::List(items) => pending.extend(items.iter_mut().map(|it| (&nested.block, it))),
                single => pending.push((&nested.block, single)),
            }
        }
    }
    value
}

fn fits_legacy_sdk(nested: &NestedBlock) -> bool {
    nested.nesting != Nesting::Map && !has_dynamic(nested.block.object_schema())
}

fn has_dynamic(object_schema: ObjectSchema<'_>) -> bool {
    let mut kinds = object_schema.attributes.iter().map(|it| &it.kind);
    kinds.any(|it| matches!(it, AttributeKind::Value(kind) if kind.has_dynamic()))
        || object_schema
            .nested()
            .any(|(_, _, inner)| has_dynamic(inner))
}

/// Returns what a null or unknown value of a nested block stands for.
fn meaning_of(nested: &NestedBlock, value: &Data) -> Option<Data> {
    match value {
        Data::Null => Some(fill(nested, Data::Null)),
        Data::Unknown => {
            let attributes = nested.block.attributes.iter();
            let unknown = attributes.map(|it| (it.name.clone(), Data::Unknown));
            let object = complete(&nested.block, Data::Map(unknown.collect()));

            let is_repeated = matches!(nested.nesting, Nesting::List | Nesting::Set);
            Some(if is_repeated {
                Data::List(vec![object])
            } else {
                object
            })
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests;
