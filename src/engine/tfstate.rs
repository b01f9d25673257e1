//! Reads a state file of OpenTofu or Terraform, format 4, as records. [`export`] writes one.

mod confirmed;
mod contents;
mod dependencies;
pub(crate) mod encrypted;
mod export;
mod instances;
mod places;
mod repeats;
mod same;
mod status;

pub(crate) use confirmed::ConfirmedRecords;
pub(crate) use contents::TfstateContents;
pub(crate) use export::{Export, TfstateExtras, export};
pub(crate) use places::{Declared, LeftOut, places};
pub(crate) use repeats::keep_marks;
pub(crate) use same::has_same_contents;
pub(crate) use status::{EarlyComparison, FileBehind, TfstateStatus};

use pravo_model::hash::sha256_hex;
use pravo_model::terraform::{InstanceName, TfstateVersion, module_calls, source};
use pravo_model::{
    Address, AttributePath, Attributes, Deposed, Mode, ObjectOrigin, Output, Outputs, PathStep,
    PrivateData, Record, RecordExtras, Step, TransactionId,
};
use serde::Deserialize;
use serde::de::IgnoredAny;
use serde_json::Value;
use serde_json::error::Category;
use std::collections::BTreeMap;
use std::sync::Arc;

/// The resources and outputs of a state file.
#[derive(Debug, Default)]
pub(crate) struct Tfstate {
    /// The instances of its resources, by their address there: `module.m.t.a["k"]`.
    pub(crate) instances: BTreeMap<String, Instance>,
    /// The instances of its data sources. They decide loops, but are read again, not imported.
    pub(crate) data_sources: Vec<Record>,
    /// The names of those instances, in the same order.
    data_names: Vec<InstanceName>,
    /// Its outputs.
    pub(crate) outputs: Outputs,
}

/// One instance of a resource.
#[derive(Debug)]
pub(crate) struct Instance {
    /// Its record. The address is made of module names, resource name and keys: `m.a.k`.
    pub(crate) record: Record,
    name: InstanceName,
    /// The number of steps in that address that are modules and their keys.
    module_steps: usize,
    /// The reason why it can't be imported; its record has no attributes then.
    unfit: Option<LeftOut>,
}

#[derive(Deserialize)]
struct Head {
    version: Option<u64>,
    encrypted_data: Option<IgnoredAny>,
    format_version: Option<IgnoredAny>,
}

#[derive(Deserialize)]
struct File {
    #[serde(default)]
    terraform_version: Value,
    #[serde(default)]
    lineage: String,
    #[serde(default)]
    serial: u64,
    resources: Option<Vec<Resource>>,
    outputs: Option<BTreeMap<String, Published>>,
}

#[derive(Deserialize)]
struct Published {
    value: Value,
    #[serde(default, rename = "type")]
    kind: Value,
    #[serde(default)]
    sensitive: bool,
}

#[derive(Deserialize)]
struct Resource {
    #[serde(default)]
    module: String,
    mode: String,
    #[serde(rename = "type")]
    kind: String,
    name: String,
    #[serde(default)]
    provider: String,
    instances: Vec<Object>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Object {
    index_key: Value,
    provider: Option<String>,
    status: Option<String>,
    deposed: Option<String>,
    schema_version: i64,
    attributes: Option<Attributes>,
    sensitive_attributes: Option<Vec<Vec<Value>>>,
    private: Option<PrivateData>,
    create_before_destroy: bool,
    skip_destroy: bool,
    #[serde(alias = "depends_on")]
    dependencies: Option<Vec<String>>,
    identity: Option<Attributes>,
    identity_schema_version: i64,
}

impl Tfstate {
    /// Reads the text of a state file. Attributes stay as they are written: only their provider
    /// knows the schema that they were written under.
    ///
    /// # Errors
    /// Fails if the text is no state file of format 4. Quotes no value, as it may be a secret.
    pub(crate) fn parse(text: &str) -> Result<Self, String> {
        check_format(text)?;
        Self::of_file(&pravo_model::json::from_str(text).map_err(unreadable)?)
    }

    fn of_file(file: &File) -> Result<Self, String> {
        let mut state = Self::default();
        for resource in file.resources.iter().flatten() {
            match resource.mode.as_str() {
                "managed" => state.add(resource)?,
                "ephemeral" => {}
                "data" => {
                    state.data_sources.extend(resource.data_records());
                    let names = resource
                        .instances
                        .iter()
                        .map(|it| resource.name_of(it, Mode::Data));
                    state.data_names.extend(names);
                }
                other => {
                    return Err(format!(
                        "gives {} the unknown mode {other:?}",
                        resource.address()
                    ));
                }
            }
        }
        for (name, published) in file.outputs.iter().flatten() {
            let name = Address::from_steps(&[Step::Field(name.clone())]).to_string();
            let output = Output::new(published.value.clone(), published.sensitive);
            let output =
                output.map_err(|problem| format!("has the output {name}, but {problem}"))?;
            let kind = pravo_model::json::type_from_json(&published.kind).ok();
            state.outputs.0.insert(name, output.with_type(kind));
        }
        Ok(state)
    }

    /// Returns the records of all resources and data sources, by their names in the file.
    ///
    /// # Errors
    /// Fails if an instance can't be imported.
    pub(crate) fn into_records(self) -> Result<BTreeMap<InstanceName, Record>, String> {
        let resources = self.instances.into_values().map(|it| match it.unfit {
            Some(why) => Err(format!("has {}, but {why}", it.name)),
            None => Ok((it.name, it.record)),
        });
        let data_sources = self.data_names.into_iter().zip(self.data_sources);
        resources.chain(data_sources.map(Ok)).collect()
    }

    fn add(&mut self, resource: &Resource) -> Result<(), String> {
        let address = resource.address();
        let modules = module_steps(&resource.module);
        let modules = modules.ok_or_else(|| format!("has a wrong module path in {address}"))?;
        let mut by_key = BTreeMap::<Option<Step>, Vec<&Object>>::new();
        for object in &resource.instances {
            let key = key_step(&object.index_key);
            if key.is_none() && !object.index_key.is_null() {
                return Err(format!(
                    "gives {address} a key that is neither a string nor an integer"
                ));
            }
            by_key.entry(key).or_default().push(object);
        }
        for (key, objects) in by_key {
            let address = match key {
                Some(_) => format!("{address}[{}]", objects[0].index_key),
                None => address.clone(),
            };
            let name = resource.name_of(objects[0], Mode::Managed);
            let (current, deposed): (Vec<_>, Vec<_>) = objects
                .into_iter()
                .partition(|object| object.deposed.is_none());
            if current.len() > 1 || self.instances.contains_key(&address) {
                return Err(format!("holds {address} twice"));
            }
            let mut steps = modules.clone();
            steps.push(Step::Field(resource.name.clone()));
            steps.extend(key);
            let addr = Address::from_steps(&steps);
            let object = current.first().ok_or(LeftOut::OnlyDeposed);
            let (record, unfit) =
                match object.and_then(|object| resource.record(addr.clone(), object, &deposed)) {
                    Ok(record) => (record, None),
                    Err(why) => (Record::new(addr, Mode::Managed, &resource.kind), Some(why)),
                };
            let instance = Instance {
                record,
                name,
                module_steps: modules.len(),
                unfit,
            };
            self.instances.insert(address, instance);
        }
        Ok(())
    }
}

impl Resource {
    fn address(&self) -> String {
        let dot = if self.module.is_empty() { "" } else { "." };
        format!("{}{dot}{}.{}", self.module, self.kind, self.name)
    }

    fn name_of(&self, object: &Object, mode: Mode) -> InstanceName {
        InstanceName {
            modules: module_calls(&self.module).unwrap_or_default(),
            mode,
            kind: self.kind.clone(),
            name: self.name.clone(),
            key: key_step(&object.index_key),
        }
    }

    /// Returns the records of a data source. An instance in an older form has no attributes.
    fn data_records(&self) -> impl Iterator<Item = Record> {
        self.instances.iter().map(|object| {
            let mut steps = module_steps(&self.module).unwrap_or_default();
            steps.push(Step::Field(self.name.clone()));
            steps.extend(key_step(&object.index_key));
            let mut record = Record::new(Address::from_steps(&steps), Mode::Data, &self.kind);
            if let Some(attributes) = &object.attributes {
                record.attributes = attributes.clone();
            }
            record.schema_version = object.schema_version;
            record
        })
    }

    fn record(
        &self,
        addr: Address,
        object: &Object,
        deposed: &[&Object],
    ) -> Result<Record, LeftOut> {
        let attributes = |object: &Object| object.attributes.clone().ok_or(LeftOut::Flat);
        let deposed = deposed.iter().map(|old| {
            Ok(Deposed {
                provider_config: None,
                key: old.deposed.clone().unwrap_or_default(),
                attributes: attributes(old)?,
                private: old.private.clone(),
                schema_version: old.schema_version,
                provider_key: pravo_model::Name::default(),
                dependencies: Vec::new(),
                txn: TransactionId::unknown(),
            })
        });
        let sensitive = object.sensitive_attributes.iter().flatten();
        Ok(Record {
            origin: Arc::new(ObjectOrigin {
                type_name: self.kind.as_str().into(),
                provider: source(object.provider.as_ref().unwrap_or(&self.provider)).into(),
                ..ObjectOrigin::default()
            }),
            schema_version: object.schema_version,
            attributes: attributes(object)?,
            tainted: object.status.as_deref() == Some("tainted"),
            forget: object.skip_destroy,
            create_before_destroy: object.create_before_destroy,
            extras: RecordExtras {
                private: object.private.clone(),
                deposed: deposed.collect::<Result<_, _>>()?,
                imported: Some(String::new()),
                identity: object.identity.clone(),
                identity_schema_version: object
                    .identity
                    .as_ref()
                    .and(Some(object.identity_schema_version)),
                sensitive: sensitive.map(|steps| path(steps).to_string()).collect(),
                ..Default::default()
            }
            .into(),
            ..Record::new(addr, Mode::Managed, &self.kind)
        })
    }
}

fn check_format(text: &str) -> Result<(), String> {
    const PULL: &str = "write the state file with \"tofu state pull\" or \"terraform state pull\"";
    if text.trim().is_empty() {
        return Err(format!("is empty; {PULL}"));
    }
    let head: Head = serde_json::from_str(text).map_err(unreadable)?;
    Err(match head.version {
        Some(4) => return Ok(()),
        Some(version) => format!("has format {version}, want 4; {PULL}"),
        None if head.encrypted_data.is_some() => format!("is encrypted; {PULL}"),
        None if head.format_version.is_some() => format!("is the output of \"show -json\"; {PULL}"),
        None => format!("has no field \"version\"; {PULL}"),
    })
}

/// Returns the version of a state file, also of an encrypted one. A text that is no state file has
/// only its digest.
pub(crate) fn version_of(text: &str) -> TfstateVersion {
    #[derive(Default, Deserialize)]
    struct Version {
        lineage: String,
        serial: u64,
    }

    let Version { lineage, serial } = serde_json::from_str(text).unwrap_or_default();
    TfstateVersion {
        lineage,
        serial,
        sha256: sha256_hex(text.as_bytes()),
        ..TfstateVersion::default()
    }
}

/// Returns true if OpenTofu has encrypted a state file.
pub(crate) fn is_encrypted(text: &str) -> bool {
    serde_json::from_str::<Head>(text).is_ok_and(|head| head.encrypted_data.is_some())
}

/// Describes a JSON error without the parser's own message, which may quote a secret.
fn unreadable(error: serde_json::Error) -> String {
    let what = match error.classify() {
        Category::Eof => "is cut off",
        Category::Data => "lacks a field of a state file, or has a wrong value,",
        Category::Syntax | Category::Io => "is not valid JSON",
    };
    format!("{what} at line {}, column {}", error.line(), error.column())
}

fn key_step(key: &Value) -> Option<Step> {
    match key {
        Value::String(key) => Some(Step::Field(key.clone())),
        other => other.as_u64()?.try_into().ok().map(Step::Index),
    }
}

/// Returns the names and keys in `module.a["k"].module.b[0]`, one after the other.
fn module_steps(path: &str) -> Option<Vec<Step>> {
    let steps = |(name, key)| [Step::Field(name)].into_iter().chain(key);
    Some(module_calls(path)?.into_iter().flat_map(steps).collect())
}

/// Converts a path from the file. It stops at a step that pravo can't express, and so marks more as
/// sensitive, never less.
fn path(steps: &[Value]) -> AttributePath {
    let step = |step: &Value| match &step["value"] {
        Value::String(name) => Some(PathStep::Attribute(name.clone())),
        key => Some(match key_step(&key["value"])? {
            Step::Field(key) => PathStep::Key(key),
            Step::Index(index) => PathStep::Index(index),
        }),
    };
    AttributePath(steps.iter().map_while(step).collect())
}
