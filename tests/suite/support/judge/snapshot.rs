//! Reads a state in a directory as plain files, without any code of pravo.

use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The attributes of a `test_thing`. A text that is null or unknown is empty here.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Object {
    pub(crate) id: String,
    pub(crate) name: String,
    pub(crate) names: Vec<String>,
    pub(crate) note: String,
    pub(crate) mode: String,
    /// The tag of that name.
    pub(crate) login: String,
    pub(crate) secret: String,
}

/// The record of a `test_thing`.
pub(crate) struct Record {
    pub(crate) addr: String,
    /// The addresses from which only a plan in CUE has moved it, the oldest first.
    pub(super) moved_from: Vec<String>,
    pub(crate) attributes: Object,
    pub(crate) deposed: Vec<Object>,
    pub(crate) is_tainted: bool,
    pub(crate) is_gone: bool,
    /// True if a plan in CUE has imported the object, and no apply has confirmed that.
    pub(crate) is_planned_import: bool,
}

/// A root at one moment. A state in a bucket, or a sealed one, looks empty.
#[derive(Default)]
pub(crate) struct Snapshot {
    /// The objects by their `id`s, if the provider keeps them in the directory `cloud`.
    pub(crate) objects: BTreeMap<String, Object>,
    pub(crate) records: Vec<Record>,
    /// The recorded dependencies of each address, of any type.
    pub(super) edges: BTreeMap<String, Vec<String>>,
    /// The JSON of each output, by its name.
    pub(crate) outputs: BTreeMap<String, String>,
    /// The `id`s in Terraform's file, if the state publishes one here.
    pub(crate) published: Option<BTreeSet<String>>,
    /// The files of the log.
    log: BTreeSet<PathBuf>,
}

impl Object {
    pub(super) fn of(attributes: &Value) -> Self {
        Self {
            id: text(&attributes["id"]),
            name: text(&attributes["name"]),
            names: items(&attributes["names"]).map(text).collect(),
            note: text(&attributes["note"]),
            mode: text(&attributes["mode"]),
            login: text(&attributes["tags"]["login"]),
            secret: text(&attributes["secret"]),
        }
    }
}

impl Record {
    fn of(record: &Value) -> Self {
        let deposed = items(&record["deposed"]).map(|it| Object::of(&it["attributes"]));
        Self {
            addr: text(&record["addr"]),
            moved_from: items(&record["moved_from"]).map(text).collect(),
            attributes: Object::of(&record["attributes"]),
            deposed: deposed.collect(),
            is_tainted: record["tainted"] == true,
            is_gone: record["gone"] == true,
            is_planned_import: record["planned_import"] == true,
        }
    }

    /// Returns the address at which an apply has left it.
    pub(crate) fn confirmed_address(&self) -> &str {
        self.moved_from.first().unwrap_or(&self.addr)
    }

    /// Returns the `id`s of the current object and of the deposed ones.
    pub(crate) fn ids(&self) -> impl Iterator<Item = &String> {
        let current = (!self.is_gone).then_some(&self.attributes);
        current.into_iter().chain(&self.deposed).map(|it| &it.id)
    }
}

impl Snapshot {
    pub(crate) fn take(root: &Path) -> Self {
        let state = root.join("pravo.state");
        let meta = document(&state.join("meta.json"));
        if meta["sealed"] == true {
            return Self::default();
        }

        let objects = documents_in(&root.join("cloud/objects"));
        let records = documents_in(&state.join("resources"));
        let edges = records.iter().map(|record| {
            let dependencies = items(&record["dependencies"]).map(text);
            (text(&record["addr"]), dependencies.collect())
        });
        let outputs = document(&state.join("outputs.json"));
        let outputs = outputs.as_object().into_iter().flatten();

        let file = document(&root.join("terraform.tfstate"));
        let is_published = meta["terraform"]["publishes"] == true && file["resources"].is_array();
        let things = items(&file["resources"]).filter(is_thing);
        let instances = things.flat_map(|it| items(&it["instances"]));
        let published = instances.map(|it| text(&it["attributes"]["id"]));

        Self {
            objects: (objects.iter().map(|it| (text(&it["id"]), Object::of(it)))).collect(),
            records: records.iter().filter(is_thing).map(Record::of).collect(),
            edges: edges.collect(),
            outputs: outputs.map(|(k, v)| (k.clone(), v.to_string())).collect(),
            published: is_published.then(|| published.collect()),
            log: files_in(&state.join("txn")).collect(),
        }
    }

    /// Returns the addresses that each new transaction has changed.
    pub(super) fn transactions_since(&self, earlier: &Self) -> Vec<BTreeSet<String>> {
        let changed = |path: &PathBuf| {
            let transaction = document(path);
            items(&transaction["changes"])
                .map(|it| text(&it["addr"]))
                .collect()
        };
        self.log.difference(&earlier.log).map(changed).collect()
    }

    /// Returns the `id` of each recorded object, as often as it is recorded.
    pub(crate) fn recorded_ids(&self) -> Vec<&String> {
        self.records.iter().flat_map(Record::ids).collect()
    }

    /// Returns the record whose current object has an `id`.
    pub(crate) fn current(&self, id: &str) -> Option<&Record> {
        self.records.iter().find(|it| it.attributes.id == id)
    }
}

fn is_thing(resource: &&Value) -> bool {
    resource["mode"] == "managed" && resource["type"] == "test_thing"
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// Returns null for a file that is missing or damaged.
fn document(path: &Path) -> Value {
    serde_json::from_slice(&read_file(path).unwrap_or_default()).unwrap_or_default()
}

/// Returns `None` also for a pipe, which a test may have put there.
pub(super) fn read_file(path: &Path) -> Option<Vec<u8>> {
    path.is_file().then(|| fs::read(path).ok())?
}

fn documents_in(dir: &Path) -> Vec<Value> {
    files_in(dir).map(|it| document(&it)).collect()
}

/// Leaves out the temporary files of a killed command, whose names begin with a dot.
fn files_in(dir: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let entries = entries.filter(|it| !it.file_name().as_encoded_bytes().starts_with(b"."));
    entries.map(|it| it.path())
}
