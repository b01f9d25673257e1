//! The functions on numbers.

use super::{ANY, Call, NUMBER, Table};
use crate::convert::require;
use crate::error::{Error, Result};
use crate::limits::MAX_EXPONENT;
use crate::number::{Number, out_of_range};
use crate::types;
use crate::value::Value;
use num_bigint::{BigInt, Sign};
use pravo_model::Type;
use std::cmp::Ordering;

/// The maximum number of numbers that `range` makes.
const MAX_RANGE: usize = 1024;

pub(super) fn define(table: &mut Table) {
    table.add("abs", &[NUMBER], Type::Number, |call| {
        Ok(call.number(0)?.with_sign(false).into())
    });
    table.add("ceil", &[NUMBER], Type::Number, |call| {
        Ok(call.number(0)?.ceil()?.into())
    });
    table.add("floor", &[NUMBER], Type::Number, |call| {
        Ok(call.number(0)?.floor()?.into())
    });
    table.add("signum", &[NUMBER], Type::Number, |call| {
        Ok(Number::from(call.integer(0)?.signum()).into())
    });
    table.add("log", &[NUMBER, NUMBER], Type::Number, |call| {
        on_floats(call, |x, base| libm::log(x) / libm::log(base))
    });
    table.add("pow", &[NUMBER, NUMBER], Type::Number, |call| {
        on_floats(call, power)
    });
    table
        .add("max", &[NUMBER], Type::Number, |call| {
            extreme(call, Ordering::Greater)
        })
        .variadic(NUMBER);
    table
        .add("min", &[NUMBER], Type::Number, |call| {
            extreme(call, Ordering::Less)
        })
        .variadic(NUMBER);
    table.add("parseint", &[ANY, NUMBER], Type::Number, parse_integer);
    table.add("sum", &[ANY], Type::Number, sum);
    table
        .add("range", &[NUMBER], types::list(Type::Number), range)
        .optional(NUMBER, 2);
}

fn on_floats(call: &Call<'_>, compute: fn(f64, f64) -> f64) -> Result<Value> {
    let result = compute(call.number(0)?.to_float(), call.number(1)?.to_float());
    Ok(Number::from_float(result)?.into())
}

/// Raises by repeated squaring. That is less exact than `libm`, but it is what OpenTofu does.
fn power(base: f64, exponent: f64) -> f64 {
    let exact = libm::pow(base, exponent);
    if !exact.is_normal() || !base.is_normal() || exponent.abs() >= u64::MAX as f64 {
        return exact;
    }

    let mut whole = (exponent.abs() - 0.5).ceil() as u64;
    let fraction = exponent.abs() - whole as f64;
    let mut result = match (whole, fraction) {
        (_, 0.0) => 1.0,
        (0, 0.5) => base.sqrt(),
        _ => libm::exp(fraction * libm::log(base)),
    };

    let mut square = base;
    while whole > 0 {
        if whole % 2 == 1 {
            result *= square;
        }
        square *= square;
        whole /= 2;
    }
    if exponent < 0.0 {
        result.recip()
    } else {
        result
    }
}

fn extreme(call: &Call<'_>, direction: Ordering) -> Result<Value> {
    let mut best = call.number(0)?;
    for at in 1..call.arguments.len() {
        if call.number(at)?.compare(best) == direction {
            best = call.number(at)?;
        }
    }
    Ok(best.clone().into())
}

fn parse_integer(call: &Call<'_>) -> Result<Value> {
    let text = call.string(0)?;
    let base = match call.integer(1)? {
        base @ 2..=62 => base as u32,
        _ => return Err(Error::argument(1, "want a base from 2 to 62")),
    };
    if text.len() as u64 > 4 * MAX_EXPONENT {
        return Err(out_of_range());
    }

    // Past base 36, the capital letters are further digits.
    let digit = |character: char| {
        let offset = if base > 36 && character.is_ascii_uppercase() {
            26
        } else {
            0
        };
        u8::try_from(character.to_digit(36)? + offset).ok()
    };
    let sign = if text.starts_with('-') {
        Sign::Minus
    } else {
        Sign::Plus
    };
    let digits: Option<Vec<u8>> = text
        .strip_prefix(['+', '-'])
        .unwrap_or(text)
        .chars()
        .map(digit)
        .collect();

    let integer = digits
        .filter(|it| !it.is_empty())
        .and_then(|it| BigInt::from_radix_be(sign, &it, base));
    let integer =
        integer.ok_or_else(|| Error::argument(0, "this is no whole number in that base"))?;
    Ok(Number::from_integer(integer)?.into())
}

fn sum(call: &Call<'_>) -> Result<Value> {
    let number = |item: &Value| {
        let converted = require(item, &Type::Number)?;
        converted
            .as_number()
            .cloned()
            .ok_or_else(|| item.instead_of("a number"))
    };
    let [first, rest @ ..] = call.items(0)? else {
        return Err(Error::argument(0, "the list is empty"));
    };
    let total = rest
        .iter()
        .try_fold(number(first)?, |total, item| total.add(&number(item)?))?;
    Ok(total.into())
}

fn range(call: &Call<'_>) -> Result<Value> {
    let (mut next, end) = match call.arguments.len() {
        1 => (Number::from(0), call.number(0)?),
        _ => (call.number(0)?.clone(), call.number(1)?),
    };
    let step = match call.arguments.len() {
        3 => call.number(2)?.clone(),
        _ => Number::from(1).with_sign(end.compare(&next).is_lt()),
    };
    let direction = if step.is_negative() {
        Ordering::Less
    } else {
        Ordering::Greater
    };
    if end.compare(&next) == direction.reverse() {
        return Err(Error::argument(2, "the step leads away from the end"));
    }

    let mut items = Vec::new();
    while end.compare(&next) == direction {
        if items.len() == MAX_RANGE {
            return Err(Error::invalid(format!(
                "a range may have at most {MAX_RANGE} numbers"
            )));
        }
        items.push(next.clone().into());
        next = next.add(&step)?;
    }
    Ok(Value::list(Type::Number, items))
}
