//! The `assume` functions, with which a module promises something about an unknown value.
//!
//! A plan relies on the promise. The apply calls the function again with the real value, and fails
//! if the promise was false. No error shows a value, since it may be a secret.

use super::{ANY, AS_IT_IS, Call, Marking, NUMBER, Parameter, STRING, Table, Unknowns};
use crate::convert::convert;
use crate::error::{Error, Result};
use crate::limits::MAX_ELEMENTS;
use crate::types;
use crate::value::{Range, Value, equals};
use pravo_model::Type;

pub(super) fn define(table: &mut Table) {
    let any = AS_IT_IS.marks(Marking::All);
    table.add("assumenotnull", &[any], Type::Dynamic, not_null);
    table.add("assumeequal", &[AS_IT_IS, AS_IT_IS], Type::Dynamic, equal);

    let text = STRING.nullable().unknowns(Unknowns::Any);
    table
        .add(
            "assumestringprefix",
            &[text, STRING],
            Type::String,
            with_prefix,
        )
        .nullable();

    for (noun, kind) in [
        ("list", types::list(Type::Dynamic)),
        ("set", types::set(Type::Dynamic)),
        ("map", types::map(Type::Dynamic)),
    ] {
        let name = format!("assume{noun}length");
        let collection = Parameter {
            kind,
            ..ANY.unknowns(Unknowns::Any)
        };
        let parameters = [collection, NUMBER, NUMBER];

        table.add(&name, &parameters, Type::Dynamic, |call| {
            with_length(&call[0], call.count(1)?, call.count(2)?)
        });
        table.add(
            &format!("{name}min"),
            &parameters[..2],
            Type::Dynamic,
            |call| with_length(&call[0], call.count(1)?, MAX_ELEMENTS),
        );
        table.add(
            &format!("{name}max"),
            &parameters[..2],
            Type::Dynamic,
            |call| with_length(&call[0], 0, call.count(1)?),
        );
    }
}

fn broken(fact: &str) -> Error {
    Error::argument(0, format!("the assumption is false: the value {fact}"))
}

fn not_null(call: &Call<'_>) -> Result<Value> {
    if call[0].is_null() {
        return Err(broken("is null"));
    }

    // A list with equal bounds gets its elements now.
    let value = call[0].clone().not_null();
    Ok(match value.bounds().filter(|_| value.is_unknown()) {
        Some((least, most)) => value
            .within(Range::Between(least, most))
            .marked(call[0].marks()),
        None => value,
    })
}

fn equal(call: &Call<'_>) -> Result<Value> {
    let expected = &call[1];
    let actual = convert(&call[0], &expected.kind()).map_err(|_| broken("has another type"))?;
    if equals(&actual, expected) == Some(false) {
        return Err(broken("is not the expected one"));
    }

    // Edges are found by following unknowns, and a reader has to wait until this check can be made.
    if call.scope.trace().is_some() && actual.has_unknown() {
        return Ok(Value::unknown(expected.kind()).marked(expected.all_marks()));
    }
    Ok(expected.clone())
}

fn with_prefix(call: &Call<'_>) -> Result<Value> {
    let (value, wanted) = (&call[0], call.string(1)?);
    let known = value.as_str().unwrap_or(value.prefix());
    if value.is_null() || known.starts_with(wanted) {
        return Ok(value.clone());
    }
    if !value.is_unknown() || !wanted.starts_with(known) {
        return Err(broken("does not begin with this prefix"));
    }
    Ok(value.clone().within(Range::Prefix(wanted.to_owned())))
}

fn with_length(value: &Value, least: usize, most: usize) -> Result<Value> {
    let known = value.bounds().unwrap_or((0, MAX_ELEMENTS as i64));
    let (least, most) = (known.0.max(least as i64), known.1.min(most as i64));
    if least > most {
        return Err(broken("has another length"));
    }
    if !value.is_unknown() {
        return Ok(value.clone());
    }
    Ok(value.clone().within(Range::Between(least, most)))
}
