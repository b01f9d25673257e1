//! Values in Terraform's JSON, and the marks that say which parts are unknown or sensitive.

use pravo_state::{AttributePath, Data, PathStep};
use serde_json::{Value, json};

/// An object before or after a change.
#[derive(Default)]
pub(super) struct Side<'a> {
    data: Option<&'a Data>,
    sensitive: Vec<AttributePath>,
    redact: bool,
}

impl<'a> Side<'a> {
    pub(super) fn new(data: Option<&'a Data>, sensitive: Vec<AttributePath>, redact: bool) -> Self {
        Self {
            data,
            sensitive,
            redact,
        }
    }

    pub(super) fn exists(&self) -> bool {
        self.data.is_some()
    }

    /// Returns the known parts.
    pub(super) fn value(&self) -> Value {
        let hidden = if self.redact {
            self.sensitive()
        } else {
            Value::Null
        };
        self.data.map_or(Value::Null, |data| known(data, &hidden))
    }

    /// Returns the marks of the sensitive parts.
    pub(super) fn sensitive(&self) -> Value {
        let mut marks = self
            .data
            .map_or(false.into(), |data| marks(data, &|_| false));
        for path in self.sensitive.iter().filter(|_| self.exists()) {
            mark(&mut marks, &path.0);
        }
        marks
    }
}

/// Returns the `change` of a resource or an output.
pub(super) fn change(actions: &[&str], before: &Side<'_>, after: &Side<'_>) -> Value {
    let unknown = after
        .data
        .map(|data| marks(data, &|data| *data == Data::Unknown));
    json!({
        "actions": actions,
        "before": before.value(),
        "after": after.value(),
        "after_unknown": unknown.filter(|_| actions != ["no-op"]).unwrap_or(json!({})),
        "before_sensitive": before.sensitive(),
        "after_sensitive": after.sensitive(),
    })
}

/// Returns a value without its unknown fields. Unknown elements and hidden parts are null.
fn known(data: &Data, hidden: &Value) -> Value {
    match data {
        _ if *hidden == true => Value::Null,
        Data::Unknown => Value::Null,
        Data::Dynamic(_, inner) => known(inner, hidden),
        Data::List(items) => items
            .iter()
            .enumerate()
            .map(|(at, it)| known(it, &hidden[at]))
            .collect(),
        Data::Map(entries) => {
            let entries = entries.iter().filter(|(_, inner)| **inner != Data::Unknown);
            entries
                .map(|(name, inner)| (name, known(inner, &hidden[name])))
                .collect()
        }
        scalar => pravo_plan::document::value(scalar),
    }
}

/// Returns a tree in the shape of a value, with `true` for its marked parts. Objects leave out
/// their fields that are `false`.
fn marks(data: &Data, is_marked: &dyn Fn(&Data) -> bool) -> Value {
    match data {
        Data::Dynamic(_, inner) => marks(inner, is_marked),
        Data::List(items) => items.iter().map(|item| marks(item, is_marked)).collect(),
        Data::Map(entries) => {
            let entries = entries
                .iter()
                .map(|(name, inner)| (name, marks(inner, is_marked)));
            entries.filter(|(_, marks)| *marks != false).collect()
        }
        other => is_marked(other).into(),
    }
}

/// Marks the part at a path. A list on the way is marked whole, as its elements may have moved.
fn mark(marks: &mut Value, path: &[PathStep]) {
    match (marks, path) {
        (Value::Object(fields), [PathStep::Attribute(name) | PathStep::Key(name), rest @ ..]) => {
            mark(fields.entry(name).or_insert(false.into()), rest);
        }
        (marks, _) => *marks = true.into(),
    }
}

/// Adds references to the expressions of a configuration. A list of objects is taken for a block.
pub(super) fn add_references(expressions: &mut Value, path: &[PathStep], texts: Vec<String>) {
    let [PathStep::Attribute(name) | PathStep::Key(name), rest @ ..] = path else {
        return;
    };
    // Fields such as `$depends_on` are no part of the configuration.
    if name.starts_with('$') {
        return;
    }
    match (&mut expressions[name], rest) {
        (slot @ (Value::Null | Value::Array(_)), [PathStep::Index(at), inner @ ..])
            if matches!(inner, [PathStep::Attribute(_) | PathStep::Key(_), ..]) =>
        {
            let mut blocks = slot.as_array_mut().map(std::mem::take).unwrap_or_default();
            blocks.resize(blocks.len().max(at + 1), json!({}));
            add_references(&mut blocks[*at], inner, texts);
            *slot = blocks.into();
        }
        (Value::Array(_), _) => {}
        (slot, _) => {
            let slot = &mut slot["references"];
            let mut all = slot.as_array_mut().map(std::mem::take).unwrap_or_default();
            all.extend(texts.into_iter().map(Value::from));
            *slot = all.into();
        }
    }
}
