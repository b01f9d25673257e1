//! `jsonencode` and `jsondecode`. The text has OpenTofu's bytes, since another one can replace a
//! server.

use super::{ANY, STRING, Table};
use crate::error::{Error, Result};
use crate::limits::check_elements;
use crate::number::Number;
use crate::value::{Data, Value};
use pravo_model::Type;
use serde_json::Value as Json;
use serde_json::value::RawValue;

pub(super) fn define(table: &mut Table) {
    table
        .add("jsonencode", &[ANY.nullable()], Type::String, |call| {
            Ok(encode(&call[0])?.into())
        })
        .refined(|call| opening(&call[0]).map(Value::starting_with));
    table.add("jsondecode", &[STRING], Type::Dynamic, |call| {
        decode(call.string(0)?)
    });
}

pub(super) fn encode(value: &Value) -> Result<String> {
    Ok(match value.data() {
        Data::Null(_) => "null".to_owned(),
        Data::Bool(flag) => flag.to_string(),
        Data::Number(number) if !number.is_infinite() => number.to_string(),
        Data::String(text) => quote(text),
        Data::Sequence(sequence) => {
            let items: Vec<String> = sequence
                .elements
                .iter()
                .map(encode)
                .collect::<Result<_>>()?;
            format!("[{}]", items.join(","))
        }
        Data::Mapping(mapping) => {
            let entries = mapping
                .elements
                .iter()
                .map(|(key, it)| Ok(format!("{}:{}", quote(key), encode(it)?)));
            format!("{{{}}}", entries.collect::<Result<Vec<_>>>()?.join(","))
        }
        Data::Number(_) | Data::Unknown(_) => {
            return Err(Error::invalid("JSON has no infinite or unknown value"));
        }
    })
}

/// Quotes a string, and escapes what HTML and JavaScript would misread, as Go does.
pub(super) fn quote(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + 2);
    for character in Json::from(text).to_string().chars() {
        match character {
            '<' | '>' | '&' | '\u{2028}' | '\u{2029}' => {
                out.push_str(&format!("\\u{:04x}", u32::from(character)))
            }
            _ => out.push(character),
        }
    }
    out
}

/// Returns the character that the JSON of a value with unknown parts is sure to begin with.
fn opening(value: &Value) -> Option<&'static str> {
    match value.declared() {
        _ if value.may_be_null() => None,
        _ if value.is_mapping() => Some("{"),
        _ if value.is_sequence() => Some("["),
        Some(Type::String) => Some("\""),
        _ => None,
    }
}

/// OpenTofu stops reading at a closing bracket after the value. An error there would let `try` take
/// its fallback for a file that has always worked.
pub(crate) fn decode(text: &str) -> Result<Value> {
    let mut values = serde_json::Deserializer::from_str(text).into_iter();
    let first: serde_json::Result<&RawValue> = match values.next() {
        Some(Ok(first)) if ends_document(&text[values.byte_offset()..]) => Ok(first),
        _ => serde_json::from_str(text),
    };
    let invalid = |error| Error::invalid(format!("this is not valid JSON: {error}"));

    let document = first.map_err(invalid)?.get();
    check_elements(pravo_model::json::elements(document))?;
    from_json(serde_json::from_str(document).map_err(invalid)?)
}

fn ends_document(rest: &str) -> bool {
    let rest = rest.trim_start_matches([' ', '\t', '\r', '\n']);
    rest.is_empty() || rest.starts_with(['}', ']'])
}

fn from_json(json: Json) -> Result<Value> {
    Ok(match json {
        Json::Null => Value::null(Type::Dynamic),
        Json::Bool(flag) => flag.into(),
        Json::Number(number) => Number::parse(number.as_str())?.into(),
        Json::String(text) => text.into(),
        Json::Array(items) => Value::tuple(
            items
                .into_iter()
                .map(from_json)
                .collect::<Result<Vec<_>>>()?,
        ),
        Json::Object(fields) => {
            let entries = fields
                .into_iter()
                .map(|(key, it)| Ok((key, from_json(it)?)));
            Value::object(entries.collect::<Result<Vec<_>>>()?)
        }
    })
}
