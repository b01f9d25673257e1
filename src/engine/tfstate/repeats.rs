//! Marks the parts of a state file that repeat a secret, which Terraform leaves unmarked.
//!
//! No schema is at hand during a take-over, so the search goes by text. The first apply marks each
//! record again, by the flow of values.

use pravo_model::secret_search::{MIN_EQUAL_BYTES, MIN_INFIX_BYTES, SecretSearch};
use pravo_model::{AttributePath, PathSet, PathStep, Record};
use serde_json::Value;
use std::collections::BTreeSet;

/// Adds the marks of another record of the same object. A state file lacks those of a result that
/// repeats a secret.
pub(crate) fn keep_marks(record: &mut Record, other: &Record) {
    let marks = other
        .extras
        .sensitive
        .iter()
        .chain(&record.extras.sensitive);
    record.extras.sensitive = BTreeSet::from_iter(marks.cloned()).into_iter().collect();
}

/// Returns the strings in the parts that a record marks as sensitive.
pub(super) fn secrets_of(record: &Record) -> BTreeSet<String> {
    let mut secrets = BTreeSet::new();
    if record.extras.sensitive.is_empty() {
        return secrets;
    }

    let attributes = record.attributes.value();
    for path in record
        .extras
        .sensitive
        .iter()
        .filter_map(|it| AttributePath::parse(it))
    {
        let part = path.0.iter().fold(&attributes, |value, step| match step {
            PathStep::Attribute(name) | PathStep::Key(name) => &untyped(value)[name],
            PathStep::Index(index) => &untyped(value)[index],
        });
        add_strings(part, &mut secrets);
    }
    secrets
}

/// Returns true if a secret is long enough to be looked for in other records.
pub(super) fn is_distinct(secret: &str) -> bool {
    secret.len() >= MIN_INFIX_BYTES
}

/// Marks the parts of a record that hold one of these secrets.
pub(super) fn mark(record: &mut Record, secrets: &[&SecretSearch]) {
    let mut found = Vec::new();
    find(
        &record.attributes.value(),
        &AttributePath::default(),
        secrets,
        &mut found,
    );

    let marked = PathSet::from_iter(
        record
            .extras
            .sensitive
            .iter()
            .filter_map(|it| AttributePath::parse(it)),
    );
    found.retain(|path| !marked.covers(path));
    record
        .extras
        .sensitive
        .extend(found.iter().map(ToString::to_string));
}

/// Returns true if a value holds one of these secrets, in a string or in a key.
pub(super) fn is_in(value: &Value, secrets: &[&SecretSearch]) -> bool {
    match untyped(value) {
        Value::String(text) => secrets.iter().any(|it| it.is_in(text)),
        Value::Array(items) => items.iter().any(|it| is_in(it, secrets)),
        Value::Object(fields) => fields
            .iter()
            .any(|(key, it)| is_in_key(key, secrets) || is_in(it, secrets)),
        _ => false,
    }
}

/// A path ends at a list, which may be a set, and at a map with a secret in a key.
fn find(
    value: &Value,
    at: &AttributePath,
    secrets: &[&SecretSearch],
    found: &mut Vec<AttributePath>,
) {
    match untyped(value) {
        Value::Object(fields)
            if at.0.is_empty() || !fields.keys().any(|it| is_in_key(it, secrets)) =>
        {
            for (name, field) in fields {
                find(
                    field,
                    &at.then(PathStep::Attribute(name.clone())),
                    secrets,
                    found,
                );
            }
        }
        other if is_in(other, secrets) => found.push(at.clone()),
        _ => {}
    }
}

fn is_in_key(key: &str, secrets: &[&SecretSearch]) -> bool {
    secrets.iter().any(|it| it.is_in_key(key))
}

fn add_strings(value: &Value, found: &mut BTreeSet<String>) {
    match untyped(value) {
        Value::String(text) if text.len() >= MIN_EQUAL_BYTES => drop(found.insert(text.clone())),
        Value::Array(items) => items.iter().for_each(|it| add_strings(it, found)),
        Value::Object(fields) => fields.values().for_each(|it| add_strings(it, found)),
        _ => {}
    }
}

/// Returns the value of an attribute of a dynamic type, which the file writes beside its type.
fn untyped(value: &Value) -> &Value {
    match value.as_object() {
        Some(fields) if fields.len() == 2 && is_type(&value["type"]) => {
            fields.get("value").unwrap_or(value)
        }
        _ => value,
    }
}

fn is_type(value: &Value) -> bool {
    let name = value.as_str().or(value[0].as_str()).unwrap_or_default();
    match value {
        Value::Array(_) => matches!(name, "list" | "set" | "map" | "object" | "tuple"),
        _ => matches!(name, "string" | "number" | "bool"),
    }
}
