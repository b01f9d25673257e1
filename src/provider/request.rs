//! The requests and responses of plugin calls.

use pravo_model::{AttributePath, Data, Diagnostic, Entries, json};
use std::fmt;
use std::time::SystemTime;

/// The resource identity of an object. A plugin that supports identities must get back the one that
/// it gave.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The version of its schema.
    pub version: i64,
    /// Its attributes.
    pub data: Data,
}

impl Identity {
    /// Returns true if no attribute has a value. A create that fails may return such an identity,
    /// which the same plugin then refuses to read.
    pub(crate) fn is_empty(&self) -> bool {
        match &self.data {
            Data::Map(attributes) => attributes.values().all(Data::is_null),
            other => other.is_null(),
        }
    }
}

/// A request to read the current state of an object.
#[derive(Clone, Debug, Default)]
pub struct ReadRequest {
    /// The type of the resource.
    pub type_name: String,
    /// The object as it was last known.
    pub state: Data,
    /// The plugin's private data.
    pub private: Vec<u8>,
    /// Its identity, where it has one.
    pub identity: Option<Identity>,
    /// The `provider_meta` of its module, as JSON.
    pub meta: Option<String>,
}

/// The current state of an object.
#[derive(Clone, Debug)]
pub struct Read {
    /// The object; null when it is gone.
    pub state: Data,
    /// The new private data, which replaces the old even if it is empty.
    pub private: Vec<u8>,
    /// Replaces its identity.
    pub identity: Option<Identity>,
    /// Warnings.
    pub warnings: Vec<Diagnostic>,
}

/// A request to read a data source.
#[derive(Clone, Debug, Default)]
pub struct DataRequest {
    /// The type of the data source.
    pub type_name: String,
    /// The configuration, wholly known.
    pub config: Data,
    /// The `provider_meta` of its module, as JSON.
    pub meta: Option<String>,
}

/// A request to plan a change.
#[derive(Clone, Debug, Default)]
pub struct PlanRequest {
    /// The type of the resource.
    pub type_name: String,
    /// The object as it is; null for a create.
    pub prior: Data,
    /// Configuration and prior object, merged; null for a delete.
    pub proposed: Data,
    /// The configuration; null for a delete.
    pub config: Data,
    /// The plugin's private data for the prior object.
    pub private: Vec<u8>,
    /// The identity of the prior object.
    pub identity: Option<Identity>,
    /// The `provider_meta` of its module, as JSON.
    pub meta: Option<String>,
    /// True to let the plugin answer with [`CallError::Deferred`](crate::CallError::Deferred).
    pub may_defer: bool,
}

/// A planned change.
#[derive(Clone, Debug)]
pub struct Planned {
    /// The object after the change, as far as it is known; null for a delete.
    pub planned: Data,
    /// The private data to pass to the apply.
    pub private: Vec<u8>,
    /// The identity to pass to the apply.
    pub identity: Option<Identity>,
    /// Attributes whose change needs a new object. They may be unchanged.
    pub requires_replace: Vec<AttributePath>,
    /// True if the plugin uses the legacy SDK, so that violations are only logged.
    pub legacy: bool,
    /// Warnings.
    pub warnings: Vec<Diagnostic>,
}

/// A request to make a change.
#[derive(Clone, Debug, Default)]
pub struct ApplyRequest {
    /// The type of the resource.
    pub type_name: String,
    /// The object as it is; null for a create.
    pub prior: Data,
    /// The object as planned; null for a delete.
    pub planned: Data,
    /// The configuration, wholly known; null for a delete.
    pub config: Data,
    /// The private data from the plan.
    pub private: Vec<u8>,
    /// The identity from the plan.
    pub identity: Option<Identity>,
    /// The `provider_meta` of its module, as JSON.
    pub meta: Option<String>,
}

/// The result of an apply call. An object may come together with errors, and then it exists.
#[derive(Clone, Debug)]
pub struct Applied {
    /// The object after the change; null when there is none, or none is known because of errors.
    pub state: Data,
    /// The new private data, which replaces the old even if it is empty.
    pub private: Vec<u8>,
    /// Replaces its identity.
    pub identity: Option<Identity>,
    /// True if the plugin uses the legacy SDK. See [`Planned::legacy`].
    pub legacy: bool,
    /// Errors and warnings.
    pub diagnostics: Vec<Diagnostic>,
}

/// A recorded object in the form of the plugin's version.
#[derive(Clone, Debug)]
pub struct Upgraded {
    /// The object.
    pub state: Data,
    /// The schema version that it has now.
    pub version: i64,
    /// Warnings.
    pub warnings: Vec<Diagnostic>,
}

/// An object that exists already.
#[derive(Clone, Debug)]
pub struct Imported {
    /// The type of the resource.
    pub type_name: String,
    /// The partial object, which still has to be read.
    pub state: Data,
    /// The plugin's private data.
    pub private: Vec<u8>,
    /// Its identity.
    pub identity: Option<Identity>,
    /// Warnings.
    pub warnings: Vec<Diagnostic>,
}

/// The result of reading a data source.
#[derive(Clone, Debug)]
pub struct ReadData {
    /// The value; never null, wholly known.
    pub state: Data,
    /// Warnings.
    pub warnings: Vec<Diagnostic>,
}

/// An ephemeral resource that is open. It must be closed.
#[derive(Clone, Debug)]
pub struct Opened {
    /// Its value; wholly known.
    pub result: Data,
    /// The private data to pass to the renew and close calls.
    pub private: Option<Vec<u8>>,
    /// The time at which it has to be renewed.
    pub renew_at: Option<SystemTime>,
    /// Warnings.
    pub warnings: Vec<Diagnostic>,
}

/// An ephemeral resource that was renewed.
#[derive(Clone, Debug)]
pub struct Renewed {
    /// The new private data.
    pub private: Option<Vec<u8>>,
    /// The time of the next renewal.
    pub renew_at: Option<SystemTime>,
    /// Warnings.
    pub warnings: Vec<Diagnostic>,
}

/// Identifies an existing object for an import.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ImportKey {
    /// An id, whose format depends on the resource type.
    Id(String),
    /// Attributes of its identity. Optional ones may be left out.
    Identity(Entries),
}

/// An identity is written as `name=value,…`.
impl fmt::Display for ImportKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let attributes = match self {
            Self::Id(id) => return f.write_str(id),
            Self::Identity(attributes) => attributes.iter().filter(|(_, value)| !value.is_null()),
        };
        let shown = attributes.map(|(name, value)| match value {
            Data::String(text) => format!("{name}={text}"),
            other => format!("{name}={}", json::to_plain(other).unwrap_or_default()),
        });
        f.write_str(&Vec::from_iter(shown).join(","))
    }
}

/// A request to convert a recorded object into one of another type.
#[derive(Clone, Debug)]
pub struct MoveRequest {
    /// The type that it is to have.
    pub type_name: String,
    /// The source of the provider that recorded it.
    pub from_provider: String,
    /// The recorded type.
    pub from_kind: String,
    /// The schema version of the recorded attributes.
    pub schema_version: i64,
    /// The recorded attributes.
    pub attributes: serde_json::Value,
    /// The old provider's private data.
    pub private: Vec<u8>,
    /// The recorded identity.
    pub identity: Option<Identity>,
}
