//! Reads an attribute or an element of a value.

use crate::codes;
use crate::convert::require;
use crate::error::{Error, Result};
use crate::value::Value;
use pravo_model::Type;

/// Returns `base.name`.
pub(crate) fn attribute(base: &Value, name: &str) -> Result<Value> {
    if base.is_null() || !base.is_mapping() && !base.is_untyped() {
        let error = base.instead_of(&format!("an object with the attribute {name}"));
        if base.items().is_some() {
            return Err(error.with_help(format!(
                "write [0].{name} for one element, or [*].{name} for all"
            )));
        }
        return Err(error);
    }

    match base.entries().and_then(|entries| entries.get(name)) {
        Some(element) => Ok(element.clone().marked(base.marks())),
        None => index(base, &name.into()),
    }
}

/// Returns `base[key]`.
pub(crate) fn index(base: &Value, key: &Value) -> Result<Value> {
    // The type of a resource may be huge, so only the attribute that is read is made.
    if let Some(Type::Object(kinds, _)) = base.declared().filter(|_| base.is_unknown())
        && let Some(kind) = key.as_str().and_then(|name| kinds.get(name))
    {
        return Ok(Value::unknown(kind.clone())
            .marked(base.marks())
            .marked(key.marks()));
    }

    let base = base.opened();
    let key = require(key, &key_type(&base)?)?;

    let element = if base.is_unknown() || key.is_unknown() {
        Value::unknown(base.element_type().cloned().unwrap_or(Type::Dynamic))
    } else {
        let missing = || {
            Error::new(
                codes::UNDEFINED_FIELD,
                format!("there is no element {}", key.quoted()),
            )
        };
        find(&base, &key).ok_or_else(missing)?.clone()
    };
    Ok(element.marked(base.marks()).marked(key.marks()))
}

fn key_type(base: &Value) -> Result<Type> {
    let wrong = || base.instead_of("a list or a map");
    if base.is_null() {
        Err(wrong())
    } else if base.is_set() {
        Err(wrong().with_help("a set has no indexes; convert it with tolist"))
    } else if base.is_sequence() {
        Ok(Type::Number)
    } else if base.is_mapping() {
        Ok(Type::String)
    } else if base.is_untyped() {
        Ok(Type::Dynamic)
    } else {
        Err(wrong())
    }
}

fn find<'a>(base: &'a Value, key: &Value) -> Option<&'a Value> {
    match key.as_number() {
        Some(index) => base.items()?.get(usize::try_from(index.to_i64()?).ok()?),
        None => base.entries()?.get(key.as_str()?),
    }
}
