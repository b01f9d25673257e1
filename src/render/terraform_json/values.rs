//! Values in Terraform's JSON, and the marks that say which parts are unknown or sensitive.

use pravo_model::{AttributePath, Data, PathStep, Type};
use serde::Serialize;
use serde_json::{Value, json};

/// An object before or after a change.
#[derive(Default)]
pub(super) struct Side<'a> {
    data: Option<&'a Data>,
    /// The type of the object, if its schema is at hand.
    kind: Option<Type>,
    sensitive: Vec<AttributePath>,
    redact: bool,
}

impl<'a> Side<'a> {
    pub(super) fn new(data: Option<&'a Data>, sensitive: Vec<AttributePath>, redact: bool) -> Self {
        Self {
            data,
            kind: None,
            sensitive,
            redact,
        }
    }

    /// Returns an object of a change, with the marks of the change and of its schema.
    pub(super) fn of_change(
        change: &pravo_plan::Change,
        data: Option<&'a Data>,
        redact: bool,
    ) -> Self {
        let mut paths = data
            .map(|data| pravo_model::sensitive(&change.schema, data))
            .unwrap_or_default();
        paths.extend_from_slice(&change.extras.sensitive);
        paths.extend_from_slice(&change.extras.sensitive_before);

        // Terraform also marks a sensitive attribute that is not set.
        let declared = change.schema.attributes.iter().filter(|it| it.sensitive);
        paths.extend(declared.map(|it| AttributePath::attribute(&it.name)));
        Self::new(data, paths, redact).of_type(data.map(|_| change.schema.implied_type()))
    }

    /// Has the sets of the object listed in OpenTofu's order.
    pub(super) fn of_type(self, kind: Option<Type>) -> Self {
        Self { kind, ..self }
    }

    fn in_order(&self, mut json: Value) -> Value {
        if let Some((data, kind)) = self.data.zip(self.kind.as_ref()) {
            super::sets::reorder(&mut json, data, kind);
        }
        json
    }

    /// Returns true if any part of an attribute or nested block is sensitive.
    pub(super) fn has_secret_in(&self, name: &str) -> bool {
        self.sensitive.iter().any(|path| is_in(path, name))
    }

    pub(super) fn exists(&self) -> bool {
        self.data.is_some()
    }

    /// Returns the known parts.
    pub(super) fn value(&self) -> Value {
        let hidden = self.hidden();
        self.in_order(self.data.map_or(Value::Null, |data| known(data, &hidden)))
    }

    /// Returns the steps of a path up to the part that is left out, whose keys may be secrets.
    pub(super) fn shown_steps<'p>(&self, path: &'p [PathStep]) -> &'p [PathStep] {
        let hidden = self.hidden();
        let mut marks = &hidden;
        for (at, step) in path.iter().enumerate() {
            marks = match step {
                _ if *marks == true => return &path[..at],
                PathStep::Attribute(name) | PathStep::Key(name) => &marks[name],
                PathStep::Index(index) => &marks[index],
            };
        }
        path
    }

    /// Returns the marks of the parts that are left out.
    fn hidden(&self) -> Value {
        if self.redact {
            self.sensitive_as_stored()
        } else {
            Value::Null
        }
    }

    /// Returns the marks of the sensitive parts.
    pub(super) fn sensitive(&self) -> Value {
        self.in_order(self.sensitive_as_stored())
    }

    fn sensitive_as_stored(&self) -> Value {
        let mut marks = self
            .data
            .map_or(false.into(), |data| marks(data, &|_| false));
        for path in self.sensitive.iter().filter(|_| self.exists()) {
            mark(&mut marks, &path.0);
        }
        marks
    }
}

/// The `change` of a resource or an output.
#[derive(Serialize)]
pub(super) struct Change {
    actions: Vec<&'static str>,
    pub(super) before: Value,
    after: Value,
    pub(super) after_unknown: Value,
    pub(super) before_sensitive: Value,
    pub(super) after_sensitive: Value,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) replace_paths: Vec<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) importing: Option<Value>,
}

impl Change {
    pub(super) fn new(actions: &[&'static str], before: &Side<'_>, after: &Side<'_>) -> Self {
        let after_unknown = match after.data {
            Some(data) if !data.is_wholly_known() => {
                after.in_order(unknown_marks(data, &after.hidden()))
            }
            _ => json!({}),
        };
        Self {
            actions: actions.to_vec(),
            before: before.value(),
            after: after.value(),
            after_unknown,
            before_sensitive: before.sensitive(),
            after_sensitive: after.sensitive(),
            replace_paths: Vec::new(),
            importing: None,
        }
    }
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
            let entries = entries.iter().filter(|(_, inner)| !is_unknown(inner));
            entries
                .map(|(name, inner)| (name, known(inner, &hidden[name])))
                .collect()
        }
        scalar => pravo_plan::document::value(scalar),
    }
}

fn is_unknown(data: &Data) -> bool {
    match data {
        Data::Dynamic(_, inner) => is_unknown(inner),
        other => *other == Data::Unknown,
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

/// Returns the marks of the unknown parts. A hidden part has one mark, which tells none of its
/// keys.
fn unknown_marks(data: &Data, hidden: &Value) -> Value {
    match data {
        _ if *hidden == true => (!data.is_wholly_known()).into(),
        _ if hidden.is_null() => marks(data, &is_unknown),
        Data::Dynamic(_, inner) => unknown_marks(inner, hidden),
        Data::List(items) => {
            let items = items.iter().enumerate();
            items
                .map(|(at, it)| unknown_marks(it, &hidden[at]))
                .collect()
        }
        Data::Map(entries) => {
            let entries = entries
                .iter()
                .map(|(name, inner)| (name, unknown_marks(inner, &hidden[name])));
            entries.filter(|(_, marks)| *marks != false).collect()
        }
        other => is_unknown(other).into(),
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

/// Returns true if a path is that of a whole object, or leads into its attribute of this name.
pub(super) fn is_in(path: &AttributePath, name: &str) -> bool {
    match path.0.first() {
        Some(PathStep::Attribute(first) | PathStep::Key(first)) => first == name,
        _ => true,
    }
}
