//! What the plugin was asked: one JSON object a line in the file that `TEST_LOG` names.

use crate::script::shown;
use pravo_model::Type;
use pravo_proto::tfplugin6::DynamicValue;
use pravo_proto::value;
use serde_json::{Value, json};
use std::fs::OpenOptions;
use std::io::Write;
use std::path::Path;

/// Notes a call with what it said.
pub(crate) fn note(call: &str, mut said: Value) {
    let Some(path) = std::env::var_os("TEST_LOG") else {
        return;
    };
    said["call"] = call.into();
    said["pid"] = std::process::id().into();
    append(Path::new(&path), &said);
}

/// Adds a line to a log.
pub(crate) fn append(path: &Path, said: &Value) {
    let log = OpenOptions::new().create(true).append(true).open(path);
    // One write, so that the lines of several processes do not mix.
    let line = format!("{said}\n");
    log.and_then(|mut log| log.write_all(line.as_bytes()))
        .expect("the test has a place for the log");
}

/// A value as it was sent, with its sets in their order. That there was none differs from null.
pub(crate) fn sent(sent: Option<&DynamicValue>, kind: &Type) -> Value {
    match sent {
        None => json!({"$absent": true}),
        Some(sent) if sent.msgpack.is_empty() => json!({"$no_msgpack": true}),
        Some(sent) => value::from_wire(Some(sent), &without_sets(kind)).map_or_else(
            |error| json!({"$error": error.to_string()}),
            |value| shown(&value),
        ),
    }
}

/// Returns a type with lists in place of sets. They have the same bytes, and are not sorted anew.
fn without_sets(kind: &Type) -> Type {
    match kind {
        Type::List(inner) | Type::Set(inner) => Type::List(without_sets(inner).into()),
        Type::Map(inner) => Type::Map(without_sets(inner).into()),
        Type::Object(fields, optional) => {
            let fields = fields
                .iter()
                .map(|(name, it)| (name.clone(), without_sets(it)));
            Type::Object(fields.collect(), optional.clone())
        }
        other => other.clone(),
    }
}

/// The `provider_meta` of a request.
pub(crate) fn meta(meta: Option<&DynamicValue>) -> Value {
    sent(meta, &crate::kinds::provider().block.implied_type())
}

/// Notes that a call was given up by the host before its answer.
pub(crate) struct Watch(Option<Value>);

impl Watch {
    pub(crate) fn new(call: &str, name: &str) -> Self {
        Self(Some(json!({"of": call, "name": name})))
    }

    /// The answer is there.
    pub(crate) fn end(mut self) {
        self.0 = None;
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        if let Some(said) = self.0.take() {
            note("cancelled", said);
        }
    }
}
