//! Converts a value to a type. Variables, arguments, operands and conditionals all use this.

use crate::codes;
use crate::error::{Error, Result};
use crate::number::Number;
use crate::types;
use crate::value::{Data, Entries, Value};
use pravo_model::Type;
use std::collections::BTreeMap;

/// Converts a value to a constraint, and keeps its marks.
pub(crate) fn convert(value: &Value, to: &Type) -> Result<Value> {
    if *to == Type::Dynamic || value.declared() == Some(to) {
        return Ok(value.clone());
    }

    match convert_once(value, to) {
        Ok(converted) => Ok(converted.marked(value.marks())),
        // The error may name an attribute, and the keys of a secret are secret too.
        Err(error) if !value.marks().is_empty() && value.size().elements > 0 => Err(error.hidden(
            &format!("a sensitive value does not convert to {}", types::noun(to)),
        )),
        Err(error) => Err(error),
    }
}

/// Converts a large value only once, however many instances it is given to.
fn convert_once(value: &Value, to: &Type) -> Result<Value> {
    let Some(kept) = value.conversion() else {
        return convert_data(value, to);
    };
    if let Some((kind, converted)) = kept.get().map(Box::as_ref)
        && kind == to
    {
        return Ok(converted.clone());
    }

    let converted = convert_data(value, to)?;
    kept.get_or_init(|| Box::new((to.clone(), converted.clone())));
    Ok(converted)
}

fn convert_data(value: &Value, to: &Type) -> Result<Value> {
    let converted = match (value.data(), to) {
        (Data::Null(_), _) => Value::null(converted_type(value, to)?),
        (Data::Unknown(_), _) => value.clone().retyped(converted_type(value, to)?),

        (Data::Bool(_), Type::Bool)
        | (Data::Number(_), Type::Number)
        | (Data::String(_), Type::String) => value.clone(),
        (Data::Bool(flag), Type::String) => flag.to_string().into(),
        (Data::Number(number), Type::String) => number.to_string().into(),
        (Data::String(text), Type::Number) => Number::parse(text)?.into(),
        (Data::String(text), Type::Bool) => match &**text {
            "true" | "1" => true.into(),
            "false" | "0" => false.into(),
            _ => {
                return Err(Error::invalid(
                    "want a bool, found a string other than \"true\" and \"false\"",
                ));
            }
        },

        (Data::Sequence(_), Type::List(_)) if value.has_unknown_shape() => {
            Value::unknown(converted_type(value, to)?).not_null()
        }
        (Data::Sequence(sequence), Type::List(_) | Type::Set(_)) => {
            let (element, items) = to_elements(value, sequence.elements.iter(), to)?;
            match to {
                Type::Set(_) => Value::set(element, items),
                _ => Value::list(element, items),
            }
        }
        (Data::Mapping(mapping), Type::Map(_)) => {
            let (element, items) = to_elements(value, mapping.elements.values(), to)?;
            Value::map(element, mapping.elements.keys().cloned().zip(items))
        }
        (Data::Sequence(tuple), Type::Tuple(wanted)) if value.declared().is_none() => {
            to_tuple(&tuple.elements, wanted)?
        }
        (Data::Mapping(mapping), Type::Object(wanted, optional)) => {
            to_object(&mapping.elements, wanted, optional)?
        }

        _ => return Err(value.instead_of(types::noun(to))),
    };
    Ok(converted)
}

/// Like [`convert`], but refuses null.
pub(crate) fn require(value: &Value, to: &Type) -> Result<Value> {
    if value.is_null() {
        return Err(value.instead_of(types::noun(to)));
    }
    convert(value, to)
}

/// Returns the type that all of these values convert to.
pub(crate) fn common_type(values: &[Value]) -> Result<Type> {
    types::unify(&Vec::from_iter(values.iter().map(Value::kind))).ok_or_else(mixed)
}

fn converted_type(value: &Value, to: &Type) -> Result<Type> {
    let from = value.kind();
    types::converted(&from, to).ok_or_else(|| match types::element(to) {
        Some(Type::Dynamic) if !value.is_unknown() && !value.is_null() => mixed(),
        _ => Error::new(
            codes::WRONG_TYPE,
            format!(
                "want {}, found {} that does not convert",
                types::noun(to),
                types::noun(&from)
            ),
        ),
    })
}

/// Converts the elements of a collection, and returns them with the one type that they then have.
fn to_elements<'a>(
    whole: &Value,
    items: impl Iterator<Item = &'a Value>,
    to: &Type,
) -> Result<(Type, Vec<Value>)> {
    let element_of = |kind: &Type| types::element(kind).cloned().unwrap_or(Type::Dynamic);
    let mut items = convert_each(items, &element_of(to))?;
    if !to.has_dynamic() {
        return Ok((types::plain(&element_of(to)), items));
    }

    // An unknown without a type has a say in the type of all the others.
    if items
        .iter()
        .any(|it| it.has_unknown() && it.kind().has_dynamic())
    {
        items = items.iter().map(Value::untraced).collect();
    }

    // Where the constraint says `any`, the elements may still differ.
    let common = element_of(&converted_type(whole, to)?);
    let items = convert_each(items.iter(), &common)?;

    // That type may have open parts too, which only some of the elements have filled.
    let typed = items.iter().filter(|it| !it.is_untyped());
    let element = types::unify(&Vec::from_iter(typed.map(Value::kind))).unwrap_or(common);
    let items = convert_each(items.iter(), &element)?;

    if items.iter().any(|item| item.kind() != element) {
        return Err(mixed());
    }
    Ok((element, items))
}

fn convert_each<'a>(items: impl Iterator<Item = &'a Value>, to: &Type) -> Result<Vec<Value>> {
    items
        .enumerate()
        .map(|(at, item)| convert_element(at, item, to))
        .collect()
}

fn convert_element(index: usize, item: &Value, to: &Type) -> Result<Value> {
    convert(item, to).map_err(|error| error.about(&format!("element {index}")))
}

fn to_tuple(items: &[Value], wanted: &[Type]) -> Result<Value> {
    if items.len() != wanted.len() {
        let message = format!(
            "want a tuple of {}, found one of {}",
            wanted.len(),
            items.len()
        );
        return Err(Error::new(codes::WRONG_TYPE, message));
    }
    let items = (0..items.len()).map(|at| convert_element(at, &items[at], &wanted[at]));
    Ok(Value::tuple(items.collect::<Result<Vec<_>>>()?))
}

/// Converts to an object, and drops the attributes that it does not have.
fn to_object(
    entries: &Entries,
    wanted: &BTreeMap<String, Type>,
    optional: &[String],
) -> Result<Value> {
    let mut attributes = Vec::with_capacity(wanted.len());
    for (name, kind) in wanted {
        let value = match entries.get(name) {
            Some(value) => convert(value, kind).map_err(|error| error.about(name))?,
            None if optional.contains(name) => Value::null(types::plain(kind)),
            None => {
                return Err(Error::new(
                    codes::WRONG_TYPE,
                    format!("the attribute {name} is required"),
                ));
            }
        };
        attributes.push((name.clone(), value));
    }
    Ok(Value::object(attributes))
}

fn mixed() -> Error {
    Error::new(codes::WRONG_TYPE, "the values have no type in common")
}
