//! The functions on sets.

use super::{Call, Collection, MOVED, Parameter, Table, Unknowns};
use crate::convert::{common_type, convert};
use crate::error::Result;
use crate::limits::{check_bytes, check_elements};
use crate::types::{self, list, set};
use crate::value::{Value, identity};
use pravo_model::Type::{self, Dynamic};
use std::collections::HashSet;

pub(super) fn define(table: &mut Table) {
    let known = || Parameter::of(set(Dynamic));
    let any = || known().unknowns(Unknowns::Any);
    let set_type = |call: &Call<'_>| element_type(call).ok().map(set);

    table
        .add("setunion", &[any()], Dynamic, union)
        .variadic(any());
    table
        .add("setintersection", &[known()], Dynamic, |call| {
            filtered(call, true)
        })
        .variadic(known())
        .inferred(set_type);
    table
        .add("setsubtract", &[known(), known()], Dynamic, |call| {
            filtered(call, false)
        })
        .inferred(set_type);
    let factor = || MOVED.collection(Collection::Sequence);
    table
        .add("setproduct", &[factor(), factor()], Dynamic, product)
        .variadic(factor())
        .inferred(|call| product_type(call).ok());
}

/// Returns the type that the elements of all arguments convert to.
fn element_type(call: &Call<'_>) -> Result<Type> {
    let mut typed = call.arguments.clone();
    typed.retain(|it| it.element_type() != Some(&Dynamic));
    if typed.is_empty() {
        return Ok(Dynamic);
    }
    Ok(types::element(&common_type(&typed)?)
        .cloned()
        .unwrap_or(Dynamic))
}

fn elements(call: &Call<'_>, at: usize, kind: &Type) -> Result<Vec<Value>> {
    call.items(at)?
        .iter()
        .map(|item| convert(item, kind))
        .collect()
}

fn union(call: &Call<'_>) -> Result<Value> {
    let kind = element_type(call)?;
    if call.arguments.iter().any(Value::is_unknown) {
        return Ok(Value::unknown(set(kind)));
    }

    let mut items = Vec::new();
    for at in 0..call.arguments.len() {
        items.extend(elements(call, at, &kind)?);
    }
    Ok(Value::set(kind, items))
}

/// Returns the elements of the first set that are in all the others, or in none.
fn filtered(call: &Call<'_>, is_in_others: bool) -> Result<Value> {
    let kind = element_type(call)?;
    let mut items = elements(call, 0, &kind)?;
    for at in 1..call.arguments.len() {
        let others = HashSet::<_>::from_iter(elements(call, at, &kind)?.iter().map(identity));
        items.retain(|item| others.contains(&identity(item)) == is_in_others);
    }
    Ok(Value::set(kind, items))
}

fn factors(call: &Call<'_>) -> Result<Vec<Value>> {
    let as_list = |at| convert(&call[at], &list(Dynamic)).map_err(|error| error.in_argument(at));
    (0..call.arguments.len()).map(as_list).collect()
}

fn row_type(factors: &[Value]) -> Type {
    Type::Tuple(
        factors
            .iter()
            .filter_map(Value::element_type)
            .cloned()
            .collect(),
    )
}

fn product_type(call: &Call<'_>) -> Result<Type> {
    let row = row_type(&factors(call)?);
    if call.arguments.iter().any(Value::is_untyped) {
        return Ok(Dynamic);
    }
    Ok(if call.arguments.iter().any(Value::is_set) {
        set(row)
    } else {
        list(row)
    })
}

fn product(call: &Call<'_>) -> Result<Value> {
    let factors = factors(call)?;
    let columns = Vec::from_iter(factors.iter().filter_map(Value::items));
    let count = columns
        .iter()
        .map(|it| it.len())
        .fold(1, usize::saturating_mul);
    check_elements(count.saturating_mul(columns.len() + 1))?;

    // The last column changes fastest.
    let rows = (0..count).map(|number| {
        let mut period = count;
        Value::tuple(columns.iter().map(|column| {
            period /= column.len();
            column[number / period % column.len()].clone()
        }))
    });
    let rows = Vec::from_iter(rows);
    check_bytes(rows.iter().map(|row| row.size().bytes).sum())?;

    let row = row_type(&factors);
    Ok(if call.arguments.iter().any(Value::is_set) {
        Value::set(row, rows)
    } else {
        Value::list(row, rows)
    })
}
