//! The metadata of a state, which is stored as `meta.json`.

mod backends;
mod cloud;
mod dialect;
mod location;
mod tfstate_sync;

pub use backends::{
    BackendSetting, SettingKind, SettingSupport, settings_in_checksum, settings_of,
};
pub use cloud::{Cloud, CloudSettings};
pub use dialect::Dialect;
pub use location::{
    AssumeRole, BucketLocation, Encryption, StateLocation, StaticKeys, is_account_name,
    is_bucket_name, is_endpoint, is_plain_name, is_prefix,
};
pub use tfstate_sync::{Confirmation, StoredVersion, TfstateSync};

use crate::json::{Fields, Writer};
use crate::{ClockAndRng, OutputNames, Time, holder};
use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// The format of a new state. A state gets a higher one only if it needs a reader that knows
/// more.
pub const FORMAT: u64 = 1;

/// The format of a sealed state. It differs because a release that knows only format 1 would write
/// plain text into it.
pub const SEALED_FORMAT: u64 = 2;

/// The format of a state, clear or sealed, in which a record has depended on a group. A reader that
/// knows no groups could not order its destroys.
pub const GROUPS_FORMAT: u64 = 3;

/// The metadata of a state.
#[derive(Clone, Debug, PartialEq)]
pub struct Meta {
    /// The format version.
    pub format: u64,
    /// The random id of the state, which never changes.
    pub lineage: String,
    /// The creation time.
    pub created: Time,
    /// True if the state is sealed.
    pub sealed: bool,
    /// The sync record for Terraform's state, if this is the state of a Terraform folder.
    pub terraform: Option<TfstateSync>,
    /// The outputs of other states that its objects may hold.
    pub reads: StatesRead,
    /// The location that it was copied to, if its root uses that from then on.
    pub moved_to: Option<String>,
    /// Fields written by a newer pravo.
    pub rest: Map<String, Value>,
}

/// The names of some outputs, by a digest of the place of their state.
pub type StatesRead = BTreeMap<String, OutputNames>;

impl Meta {
    /// Creates the metadata of a new state, with a new lineage.
    pub fn make(clock: &dyn ClockAndRng) -> Self {
        Self {
            format: FORMAT,
            lineage: holder::random_id(clock),
            created: clock.now(),
            sealed: false,
            terraform: None,
            reads: StatesRead::new(),
            moved_to: None,
            rest: Map::new(),
        }
    }

    /// Marks the state as sealed or as clear, and gives it the format for that.
    pub fn set_sealed(&mut self, sealed: bool) {
        self.sealed = sealed;
        if self.format < GROUPS_FORMAT {
            self.format = if sealed { SEALED_FORMAT } else { FORMAT };
        }
    }

    /// Returns the canonical text.
    pub fn to_text(&self) -> String {
        let mut out = Writer::new();
        out.put("format", self.format)
            .put("lineage", self.lineage.as_str())
            .put_text("created", &self.created)
            .put_if("sealed", self.sealed);
        if let Some(terraform) = &self.terraform {
            out.put("terraform", serde_json::json!(terraform));
        }
        if !self.reads.is_empty() {
            out.put("reads", serde_json::json!(self.reads));
        }
        out.put_some("moved_to", self.moved_to.as_ref());
        out.put_rest(&self.rest);
        out.text()
    }

    /// Parses the metadata. The format is checked first, because the other fields may differ in a
    /// newer one.
    ///
    /// # Errors
    /// Returns [`MetaError::Newer`] for a newer format, and [`MetaError::Wrong`] for invalid text.
    pub fn parse(bytes: &[u8]) -> Result<Self, MetaError> {
        let mut fields = Fields::parse(bytes).map_err(MetaError::Wrong)?;
        let format: u64 = fields.take("format").map_err(MetaError::Wrong)?;
        let sealed = fields.optional::<bool>("sealed");
        if format > GROUPS_FORMAT || format == SEALED_FORMAT && sealed != Ok(Some(true)) {
            return Err(MetaError::Newer(format));
        }
        sealed
            .and_then(|sealed| Self::parse_rest(format, sealed.unwrap_or_default(), fields))
            .map_err(MetaError::Wrong)
    }

    fn parse_rest(format: u64, sealed: bool, mut fields: Fields<'_>) -> Result<Self, String> {
        let sync = fields.optional::<Value>("terraform")?;
        let sync = sync.as_ref().map(tfstate_sync::migrate::parse).transpose();
        Ok(Self {
            format,
            lineage: fields.take("lineage")?,
            created: fields.take("created")?,
            sealed,
            terraform: sync.map_err(|_| "has a wrong value for terraform")?,
            reads: fields.optional("reads")?.unwrap_or_default(),
            moved_to: fields.optional("moved_to")?,
            rest: fields.rest(),
        })
    }
}

/// The reason why the metadata of a state can't be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MetaError {
    /// The state was written by a newer pravo, in this format.
    Newer(u64),
    /// The text is invalid.
    Wrong(String),
}
