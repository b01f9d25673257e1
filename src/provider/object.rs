//! Fills in the values of absent blocks and attributes.

use pravo_model::{Block, Data, Entries, NestedBlock, Nesting};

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
        entries.insert(nested.name.clone(), fill(nested, value, &complete));
    }
    Data::Map(entries)
}

/// Fills in an absent nested block, and maps its objects with `inner`.
fn fill(nested: &NestedBlock, value: Data, inner: &dyn Fn(&Block, Data) -> Data) -> Data {
    let block = &nested.block;
    match (nested.nesting, value) {
        (Nesting::Group, Data::Null) => inner(block, Data::Map(Entries::new())),
        (Nesting::List | Nesting::Set, Data::Null) => Data::List(Vec::new()),
        (Nesting::Map, Data::Null) => Data::Map(Entries::new()),
        (Nesting::Single | Nesting::Group, value) => inner(block, value),
        (Nesting::List | Nesting::Set, Data::List(items)) => {
            Data::List(items.into_iter().map(|item| inner(block, item)).collect())
        }
        (Nesting::Map, Data::Map(entries)) => {
            let entries = entries.into_iter();
            Data::Map(
                entries
                    .map(|(key, item)| (key, inner(block, item)))
                    .collect(),
            )
        }
        (_, value) => value,
    }
}

/// Normalises an object from a legacy plugin: null blocks become empty, and an unknown list of
/// blocks becomes one block of unknown values. Objects from other plugins are unchanged.
pub fn normalise(block: &Block, value: Data) -> Data {
    let Data::Map(mut entries) = value else {
        return value;
    };
    for nested in &block.blocks {
        if nested.block.implied_type().has_dynamic() {
            continue;
        }
        let value = entries.remove(&nested.name).unwrap_or_default();
        let value = match (nested.nesting, value) {
            (Nesting::Single | Nesting::Group, Data::Unknown) => unknown(&nested.block),
            (Nesting::List | Nesting::Set, Data::Unknown) => {
                Data::List(vec![unknown(&nested.block)])
            }
            (Nesting::Group, Data::Null) => empty(&nested.block),
            (Nesting::Map, value) => value,
            (_, value) => fill(nested, value, &normalise),
        };
        entries.insert(nested.name.clone(), value);
    }
    Data::Map(entries)
}

/// A block whose attributes are unknown.
fn unknown(block: &Block) -> Data {
    let Data::Map(mut entries) = empty(block) else {
        return Data::Unknown;
    };
    for attribute in &block.attributes {
        entries.insert(attribute.name.clone(), Data::Unknown);
    }
    Data::Map(entries)
}

#[cfg(test)]
mod tests;
