//! Compares and prints recorded answers, which are JSON.

use serde_json::{Map, Value};
use std::collections::BTreeSet;

/// The fields that are recorded only for the reader. pravo words its errors in its own way.
const COMMENTARY: [&str; 2] = ["error", "errors"];

/// Returns an object without its empty fields, which a recording leaves out.
pub(crate) fn without_empty(mut answer: Value) -> Value {
    let is_empty = |value: &Value| {
        value.is_null()
            || value.as_array().is_some_and(Vec::is_empty)
            || value.as_object().is_some_and(Map::is_empty)
    };
    let fields = answer.as_object_mut().unwrap();
    fields.retain(|_, value| !is_empty(value));
    answer
}

/// Fails with each difference between two answers.
#[track_caller]
pub(crate) fn assert_same(stage: &str, actual: &Value, recorded: &Value) {
    let mut found = Vec::new();
    for key in keys(actual, recorded) {
        if !COMMENTARY.contains(&key) {
            differences(key, actual.get(key), recorded.get(key), &mut found);
        }
    }
    assert!(found.is_empty(), "{stage}:\n{}", found.join("\n"));
}

fn keys<'a>(one: &'a Value, other: &'a Value) -> BTreeSet<&'a str> {
    let objects = [one, other].map(|it| it.as_object().unwrap());
    let keys = objects.into_iter().flat_map(Map::keys);
    keys.map(String::as_str).collect()
}

fn differences(
    path: &str,
    actual: Option<&Value>,
    recorded: Option<&Value>,
    found: &mut Vec<String>,
) {
    match actual.zip(recorded) {
        Some((one @ Value::Object(_), other @ Value::Object(_))) => {
            for key in keys(one, other) {
                differences(
                    &format!("{path} {key}"),
                    one.get(key),
                    other.get(key),
                    found,
                );
            }
        }
        _ if actual == recorded => {}
        _ => {
            let [actual, recorded] =
                [actual, recorded].map(|it| it.map_or("absent".to_owned(), Value::to_string));
            found.push(format!(
                "{path} is {actual}, but the recording has {recorded}"
            ));
        }
    }
}

/// Prints JSON with a line for each item of the outer `levels`.
pub(crate) fn layout(value: &Value, levels: usize) -> String {
    let (open, items, close): (_, Vec<String>, _) = match value {
        Value::Object(fields) if levels > 0 && !fields.is_empty() => {
            let field = |(name, value): (&String, _)| {
                format!(
                    "{}: {}",
                    Value::from(name.as_str()),
                    layout(value, levels - 1)
                )
            };
            ('{', fields.iter().map(field).collect(), '}')
        }
        Value::Array(items) if levels > 0 && items.iter().any(Value::is_object) => (
            '[',
            items.iter().map(|it| layout(it, levels - 1)).collect(),
            ']',
        ),
        _ => return value.to_string(),
    };
    format!(
        "{open}\n {}\n{close}",
        items.join(",\n").replace('\n', "\n ")
    )
}
