//! The closed schema of the plan document, as `docs/reference/plan-document.md` describes it.

use std::hash::{Hash, Hasher};

/// The type of a value in the document.
#[derive(Debug)]
pub(super) enum Type {
    /// A value of a provider or of an output.
    Any,
    Bool,
    Number,
    String,
    /// One of these strings.
    Word(&'static [&'static str]),
    List(&'static Type),
    /// A struct with any labels.
    Map(&'static Type),
    /// A struct with no other fields than these.
    Struct(&'static [(&'static str, Type)]),
}

const STRINGS: Type = Type::List(&Type::String);

const PLAN: Type = Type::Struct(&[
    ("format", Type::Number),
    ("created", Type::String),
    ("command", Type::String),
    ("actor", Type::String),
    ("reason", Type::String),
    ("commit", Type::String),
    ("dirty", Type::Bool),
    ("lineage", Type::String),
    ("tags", Type::Struct(&[("t", STRINGS), ("T", Type::Bool)])),
    ("mode", Type::Word(&["apply", "destroy"])),
    ("refresh", Type::Word(&["age", "expired", "all", "false"])),
    ("partial", Type::Bool),
    ("providers", Type::List(&PROVIDER)),
    ("changes", Type::List(&CHANGE)),
    ("outputs", Type::Map(&OUTPUT)),
    ("policies", POLICIES),
    ("summary", SUMMARY),
    ("warnings", STRINGS),
    ("approvals", APPROVALS),
]);

const PROVIDER: Type = Type::Struct(&[
    ("key", Type::String),
    ("source", Type::String),
    ("version", Type::String),
]);

const ACTION: Type = Type::Word(&[
    "create", "update", "replace", "delete", "forget", "read", "no-op", "open", "call",
]);

const CHANGE: Type = Type::Struct(&[
    ("addr", Type::String),
    (
        "mode",
        Type::Word(&["managed", "data", "ephemeral", "call"]),
    ),
    ("type", Type::String),
    ("name", Type::String),
    ("action", ACTION),
    ("provider", Type::String),
    ("reasons", STRINGS),
    ("caused_by", Type::List(&CAUSE)),
    ("requires_replace", STRINGS),
    ("before", Type::Any),
    ("after", Type::Any),
    ("deferred", Type::Bool),
    ("skipped", Type::Bool),
    ("refreshed", Type::Bool),
    ("drifted", Type::Bool),
    ("applied", Type::String),
    ("dependencies", STRINGS),
    ("dependents", STRINGS),
    ("moved_from", Type::String),
    ("imported_id", Type::String),
    ("order", Type::Word(&["create_first", "leave_old"])),
    ("deposed", Type::List(&Type::String)),
    ("lifecycle", LIFECYCLE),
    ("created", CREATED),
    ("commands", Type::List(&COMMAND)),
    ("warnings", STRINGS),
]);

const CAUSE: Type = Type::Struct(&[
    ("addr", Type::String),
    ("through", Type::Word(&["value", "reference", "depends_on"])),
    ("attributes", STRINGS),
]);

const COMMAND: Type = Type::Struct(&[
    ("when", Type::Word(&["create", "destroy"])),
    ("text", Type::String),
    ("known", Type::Bool),
]);

const LIFECYCLE: Type = Type::Struct(&[
    ("prevent_destroy", Type::Bool),
    ("destroy", Type::Bool),
    ("create_before_destroy", Type::Bool),
    ("replace_triggered_by", Type::Bool),
]);

const CREATED: Type = Type::Struct(&[
    ("txn", Type::String),
    ("by", Type::String),
    ("at", Type::String),
    ("commit", Type::String),
    ("dirty", Type::Bool),
    ("adopted", Type::Bool),
]);

const OUTPUT: Type = Type::Struct(&[
    ("action", Type::Word(&["create", "update", "delete"])),
    ("before", Type::Any),
    ("after", Type::Any),
    ("sensitive", Type::Bool),
]);

const POLICIES: Type = Type::Struct(&[
    ("added", STRINGS),
    ("changed", STRINGS),
    ("removed", STRINGS),
]);

const SUMMARY: Type = Type::Struct(&[
    ("add", Type::Number),
    ("change", Type::Number),
    ("destroy", Type::Number),
    ("blast_radius", Type::Number),
    ("replace", Type::Number),
    ("read", Type::Number),
    ("forget", Type::Number),
    ("moved", Type::Number),
    ("imported", Type::Number),
    ("planned", Type::Number),
    ("total", Type::Number),
    ("skipped", Type::Number),
    ("refreshed", Type::Number),
    ("drifted", Type::Number),
    ("within_refresh_age", Type::Number),
    ("not_read", Type::Number),
    ("oldest_unread_seconds", Type::Number),
    ("ephemeral", Type::Number),
    ("calls", Type::Number),
]);

/// The one field that no plan has and a rule may add.
const APPROVALS: Type = Type::Struct(&[
    ("min", Type::Number),
    ("role", Type::Word(&["writer", "admin"])),
    ("self", Type::Bool),
]);

/// Returns true if an entry of `changes` can have a field of this name.
pub(super) fn is_field_of_change(name: &str) -> bool {
    matches!(CHANGE, Type::Struct(fields) if fields.iter().any(|(it, _)| *it == name))
}

impl Type {
    /// Names the type in a message.
    pub(super) fn words(&self) -> &'static str {
        match self {
            Self::Any => "any value",
            Self::Bool => "a bool",
            Self::Number => "a number",
            Self::String | Self::Word(_) => "a string",
            Self::List(_) => "a list",
            Self::Map(_) | Self::Struct(_) => "a struct",
        }
    }
}

/// A path in the document, such as `changes[].action`.
#[derive(Clone, Debug)]
pub(super) struct DocumentPath {
    pub(super) text: String,
    pub(super) kind: &'static Type,
}

impl PartialEq for DocumentPath {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for DocumentPath {}

impl Hash for DocumentPath {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.text.hash(state);
    }
}

impl DocumentPath {
    /// The whole document.
    pub(super) fn plan() -> Self {
        Self {
            text: String::new(),
            kind: &PLAN,
        }
    }

    /// Returns the names of its fields, if it is a closed struct.
    pub(super) fn names(&self) -> Option<Vec<&'static str>> {
        match self.kind {
            Type::Struct(fields) => Some(fields.iter().map(|(name, _)| *name).collect()),
            _ => None,
        }
    }

    /// Returns the path that a field of it has or would have.
    pub(super) fn path_of(&self, name: &str) -> String {
        let path = format!("{}.{name}", self.text);
        path.trim_start_matches('.').to_owned()
    }

    /// Returns the field of that name, if the schema describes it.
    pub(super) fn field(&self, name: &str) -> Option<Self> {
        match self.kind {
            Type::Map(_) => self.element(),
            Type::Struct(fields) => {
                let (_, kind) = fields.iter().find(|(known, _)| *known == name)?;
                let text = self.path_of(name);
                Some(Self { text, kind })
            }
            _ => None,
        }
    }

    /// Any element of a list or a map.
    pub(super) fn element(&self) -> Option<Self> {
        let (Type::List(kind) | Type::Map(kind)) = self.kind else {
            return None;
        };
        let text = format!("{}[]", self.text);
        Some(Self { text, kind })
    }

    /// Returns true for `approvals` and its fields.
    pub(super) fn is_demand(&self) -> bool {
        self.text.starts_with("approvals")
    }
}
