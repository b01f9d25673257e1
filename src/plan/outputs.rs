//! Plans the changes to outputs.

pub mod parts;

use parts::{OutputPart, WrittenPart};
use pravo_model::{Address, Data, Output, Type};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The action on one output.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OutputAction {
    /// It was not recorded.
    Create,
    /// Its value, its type or its sensitivity changes.
    Update,
    /// It is recorded and no longer declared.
    Delete,
}

impl OutputAction {
    /// Returns its name in documents.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Create => "create",
            Self::Update => "update",
            Self::Delete => "delete",
        }
    }
}

/// The value of an output, and its sensitivity.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OutputValue {
    /// The value; unknown parts only in a plan.
    pub value: Data,
    /// True if it is sensitive.
    pub sensitive: bool,
    /// Its type, unless the value shows it or it was not recorded.
    pub kind: Option<Type>,
}

impl OutputValue {
    /// Returns true if a reader gets the same from both. A type that is missing may be any.
    pub fn has_value_of(&self, other: &Self) -> bool {
        self.value == other.value && Output::have_same_type(self.kind.as_ref(), other.kind.as_ref())
    }
}

/// The change of one output.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OutputChange {
    /// The action.
    pub action: OutputAction,
    /// The recorded value.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::saved::forms::present")]
    pub before: Option<Data>,
    /// The value after the apply, with unknown parts.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(deserialize_with = "crate::saved::forms::present")]
    pub after: Option<Data>,
    /// True if the old or the new value is sensitive.
    pub sensitive: bool,
}

/// All that a plan does to the outputs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct OutputChanges {
    /// The outputs that change, by name.
    #[serde(rename = "outputs")]
    pub changed: BTreeMap<String, OutputChange>,
    /// The outputs that keep their values, and are only hidden or shown because they seem to repeat
    /// a secret or no longer do.
    #[serde(
        rename = "marked_outputs",
        default,
        skip_serializing_if = "Vec::is_empty"
    )]
    pub marked: Vec<String>,
    /// The outputs that keep their values, and only get their types recorded.
    #[serde(
        rename = "typed_outputs",
        default,
        skip_serializing_if = "Vec::is_empty"
    )]
    pub typed: Vec<String>,
    /// For the changed outputs that branches share, the only parts that the apply writes.
    #[serde(
        rename = "output_parts",
        default,
        skip_serializing_if = "BTreeMap::is_empty"
    )]
    pub parts: BTreeMap<String, Vec<WrittenPart>>,
    /// More about the outputs, for the roots that read them.
    #[serde(skip)]
    pub facts: OutputFacts,
}

impl OutputChanges {
    /// Returns the outputs that an apply writes: the changed ones, and those that it only updates.
    pub fn to_write(&self) -> impl Iterator<Item = &String> {
        self.changed.keys().chain(&self.marked).chain(&self.typed)
    }

    /// Returns the parts that the log names as written. A value that only follows the records is no
    /// edit, so it stays the work of whoever has edited it last.
    pub fn edited_parts(&self) -> Vec<OutputPart> {
        let mut all = Vec::new();
        for name in self.changed.keys() {
            let Some(parts) = self.parts.get(name) else {
                all.push(OutputPart::new(name, &[]));
                continue;
            };
            let edited = parts.iter().filter(|it| it.is_edit);
            all.extend(edited.map(|it| OutputPart::new(name, &it.keys)));
        }
        all
    }
}

/// The facts about the outputs of a new plan that only other roots need.
#[derive(Clone, Debug, Default)]
pub struct OutputFacts {
    /// True if the state has recorded its outputs before, even an empty set.
    pub are_recorded: bool,
    /// True if the state has at least one output.
    pub has_recorded_value: bool,
    /// The outputs that are left for the next plan, each with true if it is sensitive.
    pub held: BTreeMap<String, bool>,
    /// The nodes that each changed or held output reads.
    pub dependencies: BTreeMap<String, Vec<Address>>,
    /// The planned types of the outputs.
    pub types: BTreeMap<String, Type>,
}

/// Returns the outputs that differ, by name.
pub fn output_changes(
    recorded: &BTreeMap<String, OutputValue>,
    wanted: &BTreeMap<String, OutputValue>,
) -> BTreeMap<String, OutputChange> {
    let mut changes = BTreeMap::new();
    for (name, now) in wanted {
        let was = recorded.get(name);
        let is_same = |was: &OutputValue| was.has_value_of(now) && was.sensitive == now.sensitive;
        if was.is_some_and(is_same) && now.value.is_wholly_known() {
            continue;
        }
        let change = OutputChange {
            action: if was.is_some() {
                OutputAction::Update
            } else {
                OutputAction::Create
            },
            before: was.map(|o| o.value.clone()),
            after: Some(now.value.clone()),
            sensitive: now.sensitive || was.is_some_and(|o| o.sensitive),
        };
        changes.insert(name.clone(), change);
    }
    for (name, was) in recorded {
        if !wanted.contains_key(name) {
            let change = OutputChange {
                action: OutputAction::Delete,
                before: Some(was.value.clone()),
                after: None,
                sensitive: was.sensitive,
            };
            changes.insert(name.clone(), change);
        }
    }
    changes
}
