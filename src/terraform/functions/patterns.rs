//! The functions with regular expressions, in Go's syntax.

use super::{Call, STRING, Table};
use crate::error::{Error, Result};
use crate::limits::{MAX_ELEMENTS, check_bytes, check_elements};
use crate::types;
use crate::value::Value;
use pravo_cue::regexp::Regexp;
use pravo_model::Type;

/// The range of each group of a match, the whole match first.
type Groups = [Option<(usize, usize)>];

pub(super) fn define(table: &mut Table) {
    table
        .add("regex", &[STRING, STRING], Type::Dynamic, first_match)
        .inferred(|call| match_type(call).ok());
    table
        .add(
            "regexall",
            &[STRING, STRING],
            types::list(Type::Dynamic),
            all_matches,
        )
        .inferred(|call| match_type(call).ok().map(types::list));
    table.add("replace", &[STRING, STRING, STRING], Type::String, replace);
}

pub(super) fn compile(pattern: &str, argument: usize) -> Result<Regexp> {
    Regexp::new(pattern).map_err(|error| {
        Error::argument(
            argument,
            format!("the pattern is not valid: {}", error.what),
        )
    })
}

fn match_type(call: &Call<'_>) -> Result<Type> {
    Ok(match_value(&compile(call.string(0)?, 0)?, "", &[])?.kind())
}

/// Returns a match as a string, as a tuple of its groups, or as an object of its named groups.
fn match_value(pattern: &Regexp, text: &str, groups: &Groups) -> Result<Value> {
    let value =
        |at: usize| group(text, groups, at).map_or_else(|| Value::null(Type::String), Value::from);
    let names = &pattern.names()[1..];
    let values = (1..=names.len()).map(value);

    match names.iter().filter(|name| !name.is_empty()).count() {
        _ if names.is_empty() => Ok(value(0)),
        0 => Ok(Value::tuple(values)),
        named if named == names.len() => Ok(Value::object(names.iter().cloned().zip(values))),
        _ => Err(Error::argument(0, "either all groups have names, or none")),
    }
}

fn group<'a>(text: &'a str, groups: &Groups, at: usize) -> Option<&'a str> {
    let (start, end) = (*groups.get(at)?)?;
    text.get(start..end)
}

fn first_match(call: &Call<'_>) -> Result<Value> {
    let pattern = compile(call.string(0)?, 0)?;
    let text = call.string(1)?;
    match pattern.matches(text, 1).first() {
        Some(groups) => match_value(&pattern, text, groups),
        None => Err(Error::argument(1, "the pattern does not match this string")),
    }
}

fn all_matches(call: &Call<'_>) -> Result<Value> {
    let pattern = compile(call.string(0)?, 0)?;
    let text = call.string(1)?;
    let found = pattern.matches(text, MAX_ELEMENTS + 1);

    let element = match_value(&pattern, "", &[])?.kind();
    let items: Vec<Value> = found
        .iter()
        .map(|groups| match_value(&pattern, text, groups))
        .collect::<Result<_>>()?;
    Ok(Value::list(element, items))
}

/// Replaces plain text, or the matches of a pattern between slashes.
fn replace(call: &Call<'_>) -> Result<Value> {
    let text = call.string(0)?;
    let old = call.string(1)?;
    let new = call.string(2)?;
    let Some(pattern) = old
        .strip_prefix('/')
        .and_then(|rest| rest.strip_suffix('/'))
    else {
        check_bytes(text.matches(old).count().saturating_mul(new.len()))?;
        return Ok(text.replace(old, new).into());
    };

    let pattern = compile(pattern, 1)?;
    let found = pattern.matches(text, MAX_ELEMENTS + 1);
    check_elements(found.len())?;

    let mut out = String::new();
    let mut copied = 0;
    for groups in &found {
        let (start, end) = groups[0].unwrap_or((copied, copied));
        out.push_str(&text[copied..start]);
        for piece in pattern.expand(new, text, groups) {
            out.push_str(piece);
            check_bytes(out.len())?;
        }
        copied = end;
    }
    Ok((out + &text[copied..]).into())
}
