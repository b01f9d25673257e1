//! SHA-256 digests of bytes and of configurations.

mod other_version;

use crate::json::{self, Error};
use crate::{Attribute, AttributeKind, AttributePath, Block, Data, NestedBlock, Nesting, PathStep};
use serde_json::{Map, Value};
use sha2::{Digest, Sha256};

/// Returns the SHA-256 of some bytes, as 64 lower-case hexadecimal digits.
pub fn sha256_hex(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes))
}

/// Formats bytes as lower-case hexadecimal digits.
pub fn hex(bytes: &[u8]) -> String {
    hex::encode(bytes)
}

/// Returns the digest of a fully known configuration: SHA-256 of its compact JSON with sorted keys,
/// under the schema of its type. Nulls and empty blocks count, numbers are canonical, sets are
/// sorted, dynamic values include their type, write-only attributes are null. `ignored` paths are
/// left out (`$lifecycle.ignore_changes`).
///
/// # Errors
/// Fails if a value is unknown or does not match the schema.
pub fn config_hash(
    config: &Data,
    block: &Block,
    ignored: &[AttributePath],
) -> Result<String, Error> {
    config_hash_like(config, block, ignored, None)
}

/// Like [`config_hash`], but with the attributes that a `recorded` object of another version of the
/// provider has. So an argument that is not set changes nothing, although only one version has it.
///
/// # Errors
/// Fails if a value is unknown or does not match the schema.
pub fn config_hash_like(
    config: &Data,
    block: &Block,
    ignored: &[AttributePath],
    recorded: Option<&Value>,
) -> Result<String, Error> {
    let mut value = block_value(config, block)?;
    if let Some(recorded) = recorded {
        other_version::reshape(&mut value, block, recorded);
    }
    for path in ignored {
        remove(&mut value, &path.0);
    }
    Ok(digest(value))
}

/// Returns the digest of a provider's configuration, or `None` if there is nothing to hash. It
/// works like [`config_hash`], but skips unknown, null and sensitive attributes and empty blocks.
/// Values that come from secrets or ephemeral resources must be null in `config`.
///
/// # Errors
/// Fails if a value does not match the schema.
pub fn provider_config(config: &Data, block: &Block) -> Result<Option<String>, Error> {
    let left = visible_block(config, block)?;
    Ok((!left.is_empty()).then(|| digest(Value::Object(left))))
}

/// The placeholder for the digest of a provider configuration that has only secret or sensitive
/// values.
pub const HIDDEN_CONFIG: &str = "hidden";

/// Returns [`HIDDEN_CONFIG`] if a configuration without a digest sets anything.
pub fn hidden_config(config: &Data) -> Option<String> {
    fn is_set(data: &Data) -> bool {
        match data {
            Data::Null => false,
            Data::List(items) => items.iter().any(is_set),
            Data::Map(entries) => entries.iter().any(|(_, value)| is_set(value)),
            Data::Dynamic(_, inner) => is_set(inner),
            _ => true,
        }
    }
    is_set(config).then(|| HIDDEN_CONFIG.to_owned())
}

fn digest(value: Value) -> String {
    sha256_hex(json::compact(value).as_bytes())
}

fn block_value(data: &Data, block: &Block) -> Result<Value, Error> {
    let mut object = Map::with_capacity(block.attributes.len() + block.blocks.len());
    for attribute in &block.attributes {
        let value = data.get(&attribute.name).unwrap_or(&Data::Null);
        let value = attribute_value(value, attribute).map_err(|e| e.below(&attribute.name))?;
        object.insert(attribute.name.clone(), value);
    }
    for nested in &block.blocks {
        let value = data.get(&nested.name).unwrap_or(&Data::Null);
        let value = nested_value(value, nested).map_err(|e| e.below(&nested.name))?;
        object.insert(nested.name.clone(), value);
    }
    Ok(Value::Object(object))
}

fn attribute_value(data: &Data, attribute: &Attribute) -> Result<Value, Error> {
    if attribute.write_only {
        return Ok(Value::Null);
    }
    match &attribute.kind {
        AttributeKind::Value(kind) => json::to_json(data, kind),
        AttributeKind::Nested(_, _) if data.is_null() => Ok(Value::Null),
        AttributeKind::Nested(nesting, attributes) => each(data, *nesting, &|element| {
            let mut object = Map::new();
            for inner in attributes {
                let value = element.get(&inner.name).unwrap_or(&Data::Null);
                let value = attribute_value(value, inner).map_err(|e| e.below(&inner.name))?;
                object.insert(inner.name.clone(), value);
            }
            Ok(Value::Object(object))
        }),
    }
}

fn nested_value(data: &Data, nested: &NestedBlock) -> Result<Value, Error> {
    match (nested.nesting, data) {
        (Nesting::Single, Data::Null) => Ok(Value::Null),
        (Nesting::Map, Data::Null) => Ok(Value::Object(Map::new())),
        (Nesting::List | Nesting::Set, Data::Null) => Ok(Value::Array(Vec::new())),
        (nesting, _) => each(data, nesting, &|element| {
            block_value(element, &nested.block)
        }),
    }
}

/// Converts a single object, or each object of a collection, to JSON.
fn each(
    data: &Data,
    nesting: Nesting,
    object: &dyn Fn(&Data) -> Result<Value, Error>,
) -> Result<Value, Error> {
    let data = match data {
        Data::Dynamic(_, value) => value,
        other => other,
    };
    match (nesting, data) {
        (_, Data::Unknown) => Err(Error::new("is not known")),
        (Nesting::Single | Nesting::Group, _) => object(data),
        (Nesting::List, Data::List(items)) => {
            let items: Result<Vec<_>, _> = items.iter().map(object).collect();
            Ok(Value::Array(items?))
        }
        (Nesting::Set, Data::List(items)) => {
            let items: Result<Vec<_>, _> = items.iter().map(object).collect();
            let mut items: Vec<Value> = items?.into_iter().map(json::canonical).collect();
            items.sort_by_cached_key(Value::to_string);
            items.dedup();
            Ok(Value::Array(items))
        }
        (Nesting::Map, Data::Map(entries)) => {
            let entries = entries.iter();
            let entries: Result<Map<_, _>, Error> = entries
                .map(|(key, item)| Ok((key.to_owned(), object(item).map_err(|e| e.below(key))?)))
                .collect();
            Ok(Value::Object(entries?))
        }
        _ => Err(Error::new("does not fit the nesting of its schema")),
    }
}

fn visible_block(data: &Data, block: &Block) -> Result<Map<String, Value>, Error> {
    let mut object = visible(data, &block.attributes)?;
    for nested in &block.blocks {
        let Some(value) = data.get(&nested.name).filter(|v| v.is_wholly_known()) else {
            continue;
        };
        if value.is_null() {
            continue;
        }
        let value = each(value, nested.nesting, &|element| {
            Ok(Value::Object(visible_block(element, &nested.block)?))
        });
        let value = value.map_err(|e| e.below(&nested.name))?;
        if !is_hollow(&value) {
            object.insert(nested.name.clone(), value);
        }
    }
    Ok(object)
}

fn visible(data: &Data, attributes: &[Attribute]) -> Result<Map<String, Value>, Error> {
    let mut object = Map::new();
    for attribute in attributes {
        let hidden = attribute.sensitive || attribute.write_only;
        let value = data.get(&attribute.name).filter(|v| v.is_wholly_known());
        let Some(value) = value.filter(|v| !hidden && !v.is_null()) else {
            continue;
        };
        let value = match &attribute.kind {
            AttributeKind::Value(kind) => json::to_json(value, kind),
            AttributeKind::Nested(nesting, inner) => each(value, *nesting, &|element| {
                Ok(Value::Object(visible(element, inner)?))
            }),
        };
        let value = value.map_err(|e| e.below(&attribute.name))?;
        object.insert(attribute.name.clone(), value);
    }
    Ok(object)
}

/// Returns true if a block is empty, or contains only empty blocks.
fn is_hollow(value: &Value) -> bool {
    match value {
        Value::Object(entries) => entries.values().all(is_hollow),
        Value::Array(items) => items.iter().all(is_hollow),
        _ => false,
    }
}

fn remove(value: &mut Value, path: &[PathStep]) {
    use PathStep::{Attribute, Index, Key};
    match (path, value) {
        ([Attribute(name) | Key(name)], Value::Object(entries)) => {
            entries.shift_remove(name);
        }
        ([Index(index)], Value::Array(items)) => {
            if let Some(item) = items.get_mut(*index) {
                *item = Value::Null;
            }
        }
        ([Attribute(name) | Key(name), rest @ ..], Value::Object(entries)) => {
            if let Some(inner) = entries.get_mut(name) {
                remove(inner, rest);
            }
        }
        ([Index(index), rest @ ..], Value::Array(items)) => {
            if let Some(inner) = items.get_mut(*index) {
                remove(inner, rest);
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests;
