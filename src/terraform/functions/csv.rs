//! `csvdecode`. It refuses a stray quote as Go does, which the `csv` crate would accept.

use super::{Call, STRING, Table};
use crate::error::{Error, Result};
use crate::limits::Size;
use crate::value::Value;
use pravo_model::Type;

pub(super) fn define(table: &mut Table) {
    table.add("csvdecode", &[STRING], Type::Dynamic, decode);
}

fn decode(call: &Call<'_>) -> Result<Value> {
    let text = call.string(0)?.replace("\r\n", "\n");
    let mut rest = text.strip_suffix('\r').unwrap_or(&text);
    let header =
        take_record(&mut rest)?.ok_or_else(|| Error::argument(0, "the header line is missing"))?;
    let to_object = |fields: Vec<String>| {
        Value::object(
            header
                .iter()
                .cloned()
                .zip(fields.into_iter().map(Value::from)),
        )
    };

    let sample = to_object(header.clone());
    if sample.size().elements < header.len() {
        return Err(Error::argument(0, "two columns have the same name"));
    }

    let mut rows = Vec::new();
    let mut size = Size::default();
    while let Some(fields) = take_record(&mut rest)? {
        if fields.len() != header.len() {
            let message = format!(
                "row {} has another number of fields than the header",
                rows.len() + 1
            );
            return Err(Error::argument(0, message));
        }
        let row = to_object(fields);
        size.add(row.size());
        size.check()?;
        rows.push(row);
    }
    Ok(Value::list(sample.kind(), rows))
}

fn take_record(rest: &mut &str) -> Result<Option<Vec<String>>> {
    *rest = rest.trim_start_matches('\n');
    if rest.is_empty() {
        return Ok(None);
    }

    let stray = || Error::argument(0, "a quote is missing or misplaced");
    let mut fields = Vec::new();
    loop {
        fields.push(take_field(rest).ok_or_else(stray)?);
        match rest.chars().next() {
            Some(',') => *rest = &rest[1..],
            Some('\n') | None => return Ok(Some(fields)),
            Some(_) => return Err(stray()),
        }
    }
}

fn take_field(rest: &mut &str) -> Option<String> {
    // Two quotes in a row end one quoted part and begin the next.
    let mut parts = Vec::new();
    while let Some(inner) = rest.strip_prefix('"') {
        let (part, after) = inner.split_once('"')?;
        parts.push(part);
        *rest = after;
    }

    if parts.is_empty() {
        let (plain, after) = rest.split_at(rest.find([',', '\n', '"']).unwrap_or(rest.len()));
        parts.push(plain);
        *rest = after;
    }
    Some(parts.join("\""))
}
