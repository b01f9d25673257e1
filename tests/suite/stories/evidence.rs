//! Reads what the judge may see: the provider's cloud, the state, and what a command has printed.

use super::root::{Root, Slot};
use super::script::{Command, Route};
use serde::Deserialize;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// An object of the cloud, or the attributes of a record.
#[derive(Clone, Debug, Deserialize)]
pub(super) struct Object {
    pub(super) id: String,
    pub(super) name: String,
    pub(super) names: Vec<String>,
    pub(super) note: String,
    pub(super) secret: Option<String>,
}

#[derive(Clone, Copy, Debug, Deserialize, PartialEq)]
#[serde(rename_all = "snake_case")]
pub(super) enum Verb {
    Create,
    Update,
    Delete,
}

/// The start of a change, or its successful end.
#[derive(Debug, Deserialize)]
pub(super) struct Call {
    pub(super) verb: Verb,
    pub(super) has_ended: bool,
    pub(super) object: Object,
}

#[derive(Deserialize)]
pub(super) struct Record {
    pub(super) addr: String,
    pub(super) attributes: Object,
    #[serde(default)]
    pub(super) deposed: Vec<Deposed>,
    #[serde(default)]
    pub(super) tainted: bool,
    #[serde(default)]
    pub(super) gone: bool,
}

#[derive(Deserialize)]
pub(super) struct Deposed {
    pub(super) attributes: Object,
}

/// The cloud and the state at one moment.
pub(super) struct Snapshot {
    pub(super) objects: BTreeMap<String, Object>,
    /// The records of resources, or `None` if pravo has no state of its own.
    pub(super) records: Option<Vec<Record>>,
    /// The JSON of each output, by its name.
    pub(super) outputs: BTreeMap<String, String>,
    /// The `id`s in Terraform's file, if there is one.
    pub(super) published: Option<BTreeSet<String>>,
}

/// The part that a command plays in its step.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Role {
    /// It makes a plan or checks for drift, and so may change no object.
    Look,
    /// It applies a part of a saved plan.
    Part,
    Apply,
    /// It repeats an apply that has succeeded.
    Retry,
    /// It plans again what has just been applied.
    Recheck,
}

/// What the story knows beyond its text.
#[derive(Default)]
pub(super) struct History {
    /// The `id`s of objects that a kill or a hand may have parted from their records.
    pub(super) parted: BTreeSet<String>,
    /// The blocks that may be made anew under their old names, until a whole apply succeeds.
    pub(super) relabelled: BTreeSet<usize>,
    /// The `id`s of the objects that an open branch has made or changed.
    pub(super) unmerged: BTreeSet<String>,
    pub(super) has_open_branch: bool,
    /// True if the last step on `main` has applied all of it.
    pub(super) is_main_applied: bool,
    pub(super) has_had_protection: bool,
    pub(super) has_had_kill: bool,
    /// True if a plan was saved, and somebody else has changed an object since.
    pub(super) is_overtaken: bool,
}

/// All that is known of one command.
pub(super) struct Evidence<'a> {
    pub(super) root: &'a Root,
    pub(super) history: &'a History,
    pub(super) command: Command,
    pub(super) route: Route,
    pub(super) role: Role,
    /// The exit code, or `None` after a kill.
    pub(super) code: Option<i32>,
    pub(super) printed: &'a str,
    /// The text of the saved plan that it was given.
    pub(super) given_plan: &'a str,
    pub(super) calls: &'a [Call],
    pub(super) before: &'a Snapshot,
    pub(super) after: &'a Snapshot,
}

impl Object {
    pub(super) fn slot(&self) -> Slot {
        let mut parts = self.name.split('/');
        Slot {
            number: parts.next().unwrap()[1..].parse().unwrap(),
            key: parts.next().unwrap().to_owned(),
        }
    }

    /// Returns true if an argument holds the `id` of another object.
    pub(super) fn holds(&self, other: &Self) -> bool {
        let mut texts = self.names.iter().chain([&self.name]);
        texts.any(|it| it.contains(&other.id))
    }
}

impl Snapshot {
    pub(super) fn take(dir: &Path) -> Self {
        let objects = documents_in(&dir.join("cloud/objects")).unwrap();
        let objects = objects
            .into_iter()
            .map(|it| Object::deserialize(it).unwrap());

        let records = documents_in(&dir.join("pravo.state/resources")).map(|all| {
            let managed = all.into_iter().filter(|it| it["mode"] == "managed");
            managed.map(|it| Record::deserialize(it).unwrap()).collect()
        });

        let outputs = document(&dir.join("pravo.state/outputs.json")).unwrap_or_default();
        let outputs = outputs.as_object().into_iter().flatten();

        let published = document(&dir.join("terraform.tfstate")).map(|file| {
            let resources = file["resources"].as_array().into_iter().flatten();
            let instances = resources.flat_map(|it| it["instances"].as_array().unwrap());
            let ids = instances.filter_map(|it| it["attributes"]["id"].as_str());
            ids.map(str::to_owned).collect()
        });

        Self {
            objects: objects.map(|it| (it.id.clone(), it)).collect(),
            records,
            outputs: outputs.map(|(k, v)| (k.clone(), v.to_string())).collect(),
            published,
        }
    }

    pub(super) fn each_record(&self) -> impl Iterator<Item = &Record> {
        self.records.iter().flatten()
    }

    /// Returns the `id` of each recorded object, as often as it is recorded.
    pub(super) fn recorded_ids(&self) -> Vec<&String> {
        let deposed = self.each_record().flat_map(|it| &it.deposed);
        let current = self.each_record().map(|it| &it.attributes.id);
        current.chain(deposed.map(|it| &it.attributes.id)).collect()
    }

    pub(super) fn is_current(&self, id: &str) -> bool {
        self.each_record().any(|it| it.attributes.id == id)
    }
}

impl Evidence<'_> {
    pub(super) fn has_succeeded(&self) -> bool {
        self.code == Some(0)
    }

    /// Returns the objects of the calls of one kind, also if those have failed.
    pub(super) fn tried(&self, verb: Verb) -> impl Iterator<Item = &Object> {
        let started = self.calls.iter().filter(|it| !it.has_ended);
        started
            .filter(move |it| it.verb == verb)
            .map(|it| &it.object)
    }

    pub(super) fn says(&self, text: &str) -> bool {
        self.printed.contains(text)
    }
}

/// Returns the calls since the last time.
pub(super) fn take_calls(dir: &Path) -> Vec<Call> {
    let path = dir.join("cloud/journal");
    let journal = fs::read_to_string(&path).unwrap();
    fs::write(path, "").unwrap();
    let lines = journal.lines();
    lines.map(|it| serde_json::from_str(it).unwrap()).collect()
}

/// Returns `None` for a file that is missing or empty.
fn document(path: &Path) -> Option<Value> {
    let bytes = fs::read(path).ok().filter(|it| !it.is_empty())?;
    Some(serde_json::from_slice(&bytes).unwrap())
}

/// Leaves out the temporary files of a killed command, whose names begin with a dot.
fn documents_in(dir: &Path) -> Option<Vec<Value>> {
    let entries = fs::read_dir(dir).ok()?.map(Result::unwrap);
    let entries = entries.filter(|it| !it.file_name().as_encoded_bytes().starts_with(b"."));
    Some(entries.filter_map(|it| document(&it.path())).collect())
}
