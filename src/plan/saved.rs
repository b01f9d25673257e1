//! Saved plans: everything that `show` and `apply` need, including which changes are applied
//! already.

mod edges;
pub(crate) mod forms;
mod overview;
mod part;
mod running;

pub use part::{PlanPart, Selection, SelectionError, closure, reversed};
pub use running::RunningPart;

use crate::{Change, Plan};
use pravo_model::meta::Dialect;
use pravo_model::{
    Address, Block, Data, PublishedOutputs, Record, Revision, Spelling, Time, TransactionId,
};
use serde::{Deserialize, Serialize};

use edges::EdgeTable;
use overview::Overview;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The version of the file format. It is raised if an older reader would misread a file.
const FORMAT: u64 = 5;

/// The formats that have no table of edges, but the edges of each change in that change.
const FORMATS_WITHOUT_TABLE: [u64; 3] = [1, 3, 4];

/// The values that the specification read from the planning machine. The apply reuses them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct PlanInputs {
    /// The system variables of `-T`.
    pub system: Option<Vec<(String, String)>>,
    /// The variables that `#Env` read; `None` for one that was not set.
    pub environment: BTreeMap<String, Option<String>>,
    /// The outputs that `#RemoteOutputs` read, by the full name of their state.
    #[serde(default)]
    pub remote: BTreeMap<String, PublishedOutputs>,
    /// The names that were read there. Without them, all outputs count as read.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub remote_names: BTreeMap<String, pravo_model::OutputNames>,
    /// The SHA-256 of each file of the specification; empty if they were not noted.
    #[serde(default)]
    pub files: BTreeMap<String, String>,
    /// The further inputs of a Terraform folder.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub terraform: Option<TerraformInputs>,
}

/// The inputs of a Terraform folder.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct TerraformInputs {
    /// The values that variables were given, except for ephemeral ones.
    pub variables: BTreeMap<String, Data>,
    /// The name of the workspace.
    pub workspace: String,
    /// The result of `plantimestamp`.
    pub time: Time,
    /// The dialect. A plan that names none has that of OpenTofu.
    #[serde(default)]
    pub dialect: Dialect,
    /// The minor release of that tool, if the state names one that matters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<u32>,
    /// The backend that the folder was initialised for, if the plan says so.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub backend: Option<PlannedBackend>,
}

/// The place of Terraform's state that a plan was made for.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct PlannedBackend {
    /// Its path or URL, for messages.
    pub name: String,
    /// Its digest.
    pub digest: String,
}

impl PlanInputs {
    /// Returns one line for each variable that has a value here, and another in a plan. The values
    /// are left out, because they may be secrets.
    pub fn other_values(&self, planned: &Self) -> Vec<String> {
        let mut names = Vec::new();
        for (name, value) in self.environment.iter().filter(|(_, it)| it.is_some()) {
            if planned.environment.get(name).is_some_and(|it| it != value) {
                names.push(name.clone());
            }
        }
        if let Some((given, planned)) = self.terraform.as_ref().zip(planned.terraform.as_ref()) {
            let variables = given.variables.iter();
            let others =
                variables.filter(|(name, value)| planned.variables.get(*name) != Some(value));
            names.extend(others.map(|(name, _)| format!("var.{name}")));
        }

        let line = |name| format!("{name} has another value than the plan was made with");
        names.into_iter().map(line).collect()
    }

    /// Returns one line for each file that has changed since the plan.
    pub fn changed_files(&self, now: &BTreeMap<String, String>) -> Vec<String> {
        // A plan that names no files can't tell which have changed.
        if self.files.is_empty() {
            return Vec::new();
        }
        let paths = BTreeSet::from_iter(self.files.keys().chain(now.keys()));
        let line = |path: &String| {
            let what = match (self.files.get(path), now.get(path)) {
                (was, is) if was == is => return None,
                (None, _) => "was added",
                (_, None) => "was removed",
                _ => "changed",
            };
            Some(format!("{path} {what} since the plan was made"))
        };
        paths.into_iter().filter_map(line).collect()
    }
}

/// A saved plan.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct SavedPlanData {
    /// The plan. For an applied change, it expects the revision that the apply wrote.
    pub plan: Plan,
    /// Its inputs other than files and tags.
    pub inputs: PlanInputs,
    /// True if everything is applied, including the outputs.
    pub finished: bool,
    /// True if its apply has left work to another plan.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_left_work: bool,
    /// The warnings that providers, policies and the engine gave while the plan was made.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub notices: Vec<String>,
    /// The number of policies that let the plan pass when it was saved.
    #[serde(default)]
    pub satisfied_policies: usize,
    /// The recorded objects of the resources that have drifted, from before the plan read them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub before_drift: BTreeMap<Address, Data>,
    /// The parts of a file that have begun and not ended. A stored plan has claims instead.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub running: Vec<RunningPart>,
}

/// The fields that all versions of the format share.
#[derive(Deserialize)]
struct Head {
    format: u64,
    pravo: Option<String>,
}

/// The file as it is written.
#[derive(Serialize)]
struct File<'a> {
    format: u64,
    pravo: &'a str,
    #[serde(flatten)]
    overview: Overview<'a>,
    saved: &'a SavedPlanData,
    edges: EdgeTable,
    /// The schema of each changed type, so that the plan can be shown without its providers.
    schemas: BTreeMap<String, &'a Block>,
}

/// The fields of the file that pravo reads.
#[derive(Deserialize)]
struct Content {
    saved: SavedPlanData,
    edges: Option<EdgeTable>,
    schemas: BTreeMap<String, Block>,
}

fn schema_key(change: &Change) -> String {
    format!("{} {} {}", change.provider, change.mode, change.type_name)
}

impl SavedPlanData {
    /// Creates a saved plan with nothing applied yet.
    pub fn new(plan: Plan, inputs: PlanInputs) -> Self {
        Self {
            plan,
            inputs,
            finished: false,
            has_left_work: false,
            notices: Vec::new(),
            satisfied_policies: 0,
            before_drift: BTreeMap::new(),
            running: Vec::new(),
        }
    }

    /// Serialises the plan.
    ///
    /// # Errors
    /// Fails if a value can't be written as JSON.
    pub fn to_bytes(&self) -> serde_json::Result<Vec<u8>> {
        let changes = self.plan.changes.iter().chain(&self.plan.drift);
        let schemas = changes.map(|change| (schema_key(change), &*change.schema));
        let mut bytes = serde_json::to_vec(&File {
            format: FORMAT,
            pravo: env!("CARGO_PKG_VERSION"),
            overview: Overview::of(self),
            saved: self,
            edges: EdgeTable::of(&self.plan),
            schemas: schemas.collect(),
        })?;
        bytes.push(b'\n');
        Ok(bytes)
    }

    /// Parses a plan file.
    ///
    /// # Errors
    /// Returns the rest of a sentence that begins with the file's name. It quotes nothing from the
    /// file, which may hold secrets.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        let bytes = pravo_model::json::without_mark(bytes);
        let format = check_format(bytes)?;
        let file: Content =
            pravo_model::json::from_slice(bytes).map_err(|error| damaged(&error))?;
        let schemas = file.schemas.into_iter();
        let schemas: BTreeMap<_, _> = schemas.map(|(key, block)| (key, Arc::new(block))).collect();
        let mut saved = file.saved;
        let plan = &mut saved.plan;
        if format == FORMAT && file.edges.and_then(|it| it.fill(plan)).is_none() {
            return Err("is damaged: its edges do not fit its changes".to_owned());
        }

        for change in &mut plan.changes {
            let address = &change.address;
            let (Some(schema), Some(planned_states), true) = (
                schemas.get(&schema_key(change)),
                plan.planned_states.get_mut(address),
                plan.expects.contains_key(address),
            ) else {
                return Err(format!(
                    "is damaged: a part of the change of {address} is missing"
                ));
            };
            change.schema = Arc::clone(schema);
            planned_states.prior = change.before.clone().unwrap_or_default();
            planned_states.planned = change.after.clone().unwrap_or_default();
        }
        for change in &mut plan.drift {
            let schema = schemas.get(&schema_key(change));
            let missing = || format!("is damaged: the schema of {} is missing", change.address);
            change.schema = Arc::clone(schema.ok_or_else(missing)?);
        }
        Ok(saved)
    }

    /// Marks changes as applied, each with the record that it left.
    pub fn mark(&mut self, txn: &TransactionId, done: &BTreeMap<Address, Revision>) {
        for change in &mut self.plan.changes {
            if let Some(revision) = done.get(&change.address) {
                change.extras.applied = Some(txn.clone());
                self.plan
                    .expects
                    .insert(change.address.clone(), revision.clone());
            }
        }
    }
}

impl TargetRoot<'_> {
    /// Returns one line for each reason why the plan is stale in this root.
    pub fn stale<'a>(
        &self,
        plan: &Plan,
        record: impl Fn(&Address) -> Option<&'a Record>,
    ) -> Vec<String> {
        let header = &plan.header;
        let mut reasons = Vec::new();
        if header.fingerprint != self.fingerprint {
            reasons.push("the configuration changed since the plan was made".to_owned());
        }
        for provider in &plan.providers {
            let now = self.versions.get(provider.source.as_str()).copied();
            if now != Some(&provider.version) {
                let (now, then) = (
                    now.map_or("not in use", version),
                    version(&provider.version),
                );
                reasons.push(format!(
                    "provider {} is {now}, the plan was made with {then}",
                    self.spelling.provider(&provider.key)
                ));
            }
        }
        match self.lineage {
            None => reasons.push("the state that the plan was made from is not here".to_owned()),
            Some(lineage) if lineage != plan.lineage() => {
                reasons.push("the state has another lineage".to_owned())
            }
            Some(_) => {
                let moved = plan.conflicts(&plan.expectations(), record);
                reasons.extend(moved.iter().map(|it| it.text(self.spelling)));
            }
        }
        reasons
    }
}

/// The root in which a saved plan is about to be applied.
#[derive(Debug)]
pub struct TargetRoot<'a> {
    /// The fingerprint of its files.
    pub fingerprint: &'a str,
    /// The lineage of its state, if it has one.
    pub lineage: Option<&'a str>,
    /// The installed version of each provider, by source.
    pub versions: BTreeMap<&'a str, &'a str>,
    /// The spelling of its addresses.
    pub spelling: &'a Spelling,
}

fn version(text: &str) -> &str {
    if text.is_empty() {
        "a build without a version"
    } else {
        text
    }
}

/// Returns the format of a file, if it is a plan that can be read.
fn check_format(bytes: &[u8]) -> Result<u64, String> {
    Err(match serde_json::from_slice::<Head>(bytes) {
        Ok(Head { pravo: None, .. }) => "is a JSON document and no saved plan".to_owned(),
        Ok(Head { format, .. }) if format == FORMAT || FORMATS_WITHOUT_TABLE.contains(&format) => {
            return Ok(format);
        }
        Ok(Head { format, .. }) => {
            format!("was saved by another version of pravo (format {format}, want {FORMAT})")
        }
        Err(error) if bytes.starts_with(b"{\"format\"") => damaged(&error),
        Err(_) => match bytes {
            [] => "is empty",
            [b'P', b'K', ..] => "is an archive, as the plans of OpenTofu and Terraform are",
            [0xff, 0xfe, ..] | [0xfe, 0xff, ..] => "is UTF-16 text; a saved plan is UTF-8",
            _ => "is not a saved plan",
        }
        .to_owned(),
    })
}

fn damaged(error: &serde_json::Error) -> String {
    if error.is_eof() {
        "is cut off".to_owned()
    } else {
        format!(
            "is damaged at line {}, column {}",
            error.line(),
            error.column()
        )
    }
}
