//! The functions on strings. A character is what a reader takes for one: a grapheme cluster.

use super::{Call, NUMBER, Parameter, STRING, Table};
use crate::error::Result;
use crate::limits::{check_bytes, check_elements};
use crate::types;
use crate::value::Value;
use pravo_model::Type;
use unicode_segmentation::UnicodeSegmentation;

pub(super) fn define(table: &mut Table) {
    let mut of_one = |name, change: fn(&str) -> String| {
        table.add(name, &[STRING], Type::String, move |call| {
            Ok(change(call.string(0)?).into())
        });
    };
    of_one("chomp", |text| text.trim_end_matches(['\r', '\n']).into());
    of_one("lower", |text| text.chars().map(lower).collect());
    of_one("upper", |text| text.chars().map(upper).collect());
    of_one("title", title);
    of_one("strrev", |text| text.graphemes(true).rev().collect());
    of_one("trimspace", |text| text.trim().into());

    let mut of_two = |name, result, compute: fn(&str, &str) -> Value| {
        table.add(name, &[STRING, STRING], result, move |call| {
            Ok(compute(call.string(0)?, call.string(1)?))
        });
    };

    of_two("endswith", Type::Bool, |text, part| {
        text.ends_with(part).into()
    });
    of_two("strcontains", Type::Bool, |text, part| {
        text.contains(part).into()
    });
    of_two("trim", Type::String, |text, cut| {
        text.trim_matches(|c| cut.contains(c)).into()
    });
    of_two("trimprefix", Type::String, |text, part| {
        text.strip_prefix(part).unwrap_or(text).into()
    });
    of_two("trimsuffix", Type::String, |text, part| {
        text.strip_suffix(part).unwrap_or(text).into()
    });

    table
        .add("startswith", &[STRING, STRING], Type::Bool, |call| {
            Ok(call.string(0)?.starts_with(call.string(1)?).into())
        })
        .refined(|call| {
            let known = call[0].prefix();
            let wanted = call[1].as_str()?;
            (known.len() >= wanted.len()).then(|| known.starts_with(wanted).into())
        });

    let strings = Parameter::list(Type::String);
    table.add("indent", &[NUMBER, STRING], Type::String, indent);
    table
        .add("join", &[STRING, strings.clone()], Type::String, join)
        .variadic(strings);
    table.add("split", &[STRING, STRING], types::list(Type::String), split);
    table.add("substr", &[STRING, NUMBER, NUMBER], Type::String, substring);
}

fn lower(character: char) -> char {
    character.to_lowercase().next().unwrap_or(character)
}

/// Maps one character to one, so `ß` stays.
fn upper(character: char) -> char {
    let mut capitals = character.to_uppercase();
    match (capitals.next(), capitals.next()) {
        (Some(only), None) => only,
        _ => character,
    }
}

fn title(text: &str) -> String {
    let ends_word = |c: char| c.is_whitespace() || c.is_ascii() && !c.is_alphanumeric() && c != '_';
    let befores = std::iter::once(' ').chain(text.chars());
    befores
        .zip(text.chars())
        .map(|(before, own)| if ends_word(before) { upper(own) } else { own })
        .collect()
}

fn indent(call: &Call<'_>) -> Result<Value> {
    let width = call.count(0)?;
    let text = call.string(1)?;
    check_bytes(width.saturating_mul(text.split('\n').count()))?;
    Ok(text
        .replace('\n', &format!("\n{}", " ".repeat(width)))
        .into())
}

fn join(call: &Call<'_>) -> Result<Value> {
    let separator = call.string(0)?;
    let mut parts = Vec::new();
    for at in 1..call.arguments.len() {
        parts.extend(call.strings(at)?);
    }
    check_bytes(parts.iter().map(|part| part.len() + separator.len()).sum())?;
    Ok(parts.join(separator).into())
}

fn split(call: &Call<'_>) -> Result<Value> {
    let separator = call.string(0)?;
    let parts = call
        .string(1)?
        .split(separator)
        .filter(|part| !separator.is_empty() || !part.is_empty());
    check_elements(parts.clone().count())?;
    Ok(Value::list(Type::String, parts.map(Value::from)))
}

/// A negative offset counts from the end, and a negative length means all the rest.
fn substring(call: &Call<'_>) -> Result<Value> {
    let characters = call.string(0)?.graphemes(true);
    let offset = call.integer(1)?;
    let length = match call.integer(2)? {
        // OpenTofu takes all the rest here too.
        0 if offset < 0 => usize::MAX,
        length => usize::try_from(length).unwrap_or(usize::MAX),
    };

    let from_end = |_| {
        characters
            .clone()
            .count()
            .saturating_sub(offset.unsigned_abs() as usize)
    };
    let start = usize::try_from(offset).unwrap_or_else(from_end);
    Ok(String::from_iter(characters.skip(start).take(length)).into())
}
