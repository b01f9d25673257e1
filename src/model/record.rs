//! The state of one resource or data source.

mod attributes;
mod carried;
mod expectations;
mod migrate;
mod moves;
mod packed;
mod provider;
mod shared_list;
mod sparse_box;

pub use attributes::{Attributes, PrivateData};
pub use carried::{CarriedRefresh, CarriedWrites};
pub use expectations::{
    Expectations, ExpectedDestroy, ExpectedDetails, KnownEdges, StaleRecord, new_user_text,
};
pub use moves::{MoveBatch, MoveHistory, PendingMove};
pub use packed::PackedRecords;
pub use provider::{ProviderConfig, SecretOrigins};
pub use sparse_box::{SharedDefault, SparseBox};

use crate::branch::BranchNote;
use crate::json::{Fields, Writer};
use crate::{Address, Name, Time, TransactionId};
use ecow::EcoVec;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// Tells a managed resource from a data source.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Mode {
    /// A resource.
    Managed,
    /// A data source.
    Data,
}

impl Mode {
    /// Returns the word for it: `managed` or `data`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Managed => "managed",
            Self::Data => "data",
        }
    }
}

impl std::fmt::Display for Mode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(self.as_str())
    }
}

/// The version of a record: its number of writes, and the transaction that created it. An address
/// without a record has the count 0.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Revision {
    /// Writes so far.
    #[serde(rename = "revision")]
    pub count: u64,
    /// The transaction that created the record; old records have none.
    pub generation: Option<TransactionId>,
}

/// The result of comparing a record's revision with the expected one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RevisionMatch {
    /// The revision is as expected.
    Same,
    /// The record has been written, created or removed since.
    Changed,
    /// The record was removed and created again. Its count may be the expected one.
    Recreated,
}

impl Revision {
    /// Returns the revision of an address that has no record.
    pub fn none() -> Self {
        Self::default()
    }

    /// Compares with the expected revision. If either has no generation, only the counts are
    /// compared.
    pub fn compare_to(&self, expected: &Self) -> RevisionMatch {
        match (&self.generation, &expected.generation) {
            (Some(a), Some(b)) if a != b => RevisionMatch::Recreated,
            _ if self.count == expected.count => RevisionMatch::Same,
            _ => RevisionMatch::Changed,
        }
    }
}

/// The settings of `$lifecycle` that are stored in a record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RecordedLifecycle {
    /// True if the object must not be destroyed.
    pub prevent_destroy: bool,
    /// True for `destroy: false`: the record is removed, and the object is kept.
    pub forget: bool,
    /// True if a replacement is created before the old object is destroyed.
    pub create_before_destroy: bool,
}

impl RecordedLifecycle {
    /// Describes each field of `$lifecycle` that differs in `now`, with its old and its new value.
    pub fn changes(self, now: Self) -> Vec<String> {
        self.changed_fields(now)
            .map(|(name, is)| format!("{name}: {} -> {is}", !is))
            .collect()
    }

    /// Returns the fields of `$lifecycle` that differ in `now`, with their new values.
    pub fn changed_fields(self, now: Self) -> impl Iterator<Item = (&'static str, bool)> {
        let fields = [
            ("prevent_destroy", self.prevent_destroy, now.prevent_destroy),
            ("destroy", !self.forget, !now.forget),
            (
                "create_before_destroy",
                self.create_before_destroy,
                now.create_before_destroy,
            ),
        ];
        let changed = fields.into_iter().filter(|(_, was, is)| was != is);
        changed.map(|(name, _, is)| (name, is))
    }
}

/// An object that has been replaced but not yet destroyed.
#[derive(Clone, Debug, PartialEq)]
pub struct Deposed {
    /// Eight hexadecimal digits.
    pub key: String,
    /// The attributes of the old object.
    pub attributes: Attributes,
    /// The provider's private data.
    pub private: Option<PrivateData>,
    /// The schema version of the attributes.
    pub schema_version: i64,
    /// The key of its provider instance, or empty if that is the same as the record's.
    pub provider_key: Name,
    /// The configuration of that instance, or `None` if it was empty or is not recorded.
    pub provider_config: Option<ProviderConfig>,
    /// The nodes that it may use, sorted. The list is also empty if they were not recorded.
    pub dependencies: Vec<Address>,
    /// The transaction that replaced it.
    pub txn: TransactionId,
}

/// The state of one node, which is stored as `resources/ADDRESS.json`.
#[derive(Clone, Debug, PartialEq)]
pub struct Record {
    /// The address of the node.
    pub addr: Address,
    /// Resource or data source.
    pub mode: Mode,
    /// Its type and provider, which many records share.
    pub origin: Arc<ObjectOrigin>,
    /// The last step of the path; an index as digits.
    pub name: Name,
    /// The schema version of the type.
    pub schema_version: i64,
    /// The attributes as the provider returned them.
    pub attributes: Attributes,
    /// The nodes and groups that it depended on directly when it was applied, sorted.
    pub dependencies: Arc<[Address]>,
    /// The digest of the configuration that was last applied. It is empty if that apply stopped
    /// halfway.
    pub config_hash: String,
    /// True if a read found that the object no longer exists.
    pub gone: bool,
    /// Counts the writes of the node.
    pub revision: u64,
    /// The transaction that created the record, or moved it here by hand.
    pub generation: Option<TransactionId>,
    /// The time of the last read. `None` forces a read, whatever the refresh age.
    pub refreshed_at: Option<Time>,
    /// The time at which the object was last created or changed. Data sources have none.
    pub applied_at: Option<Time>,
    /// The time at which the record was last written.
    pub updated_at: Option<Time>,
    /// The transaction that last wrote it.
    pub txn: Option<TransactionId>,
    /// True if the creation failed halfway, so that the object has to be replaced.
    pub tainted: bool,
    /// True if the object must not be destroyed.
    pub prevent_destroy: bool,
    /// True for `destroy: false`: the record is removed, and the object is kept.
    pub forget: bool,
    /// True if a replacement is created before the old object is destroyed.
    pub create_before_destroy: bool,
    /// The fields that many records do not have.
    pub extras: SparseBox<RecordExtras>,
}

/// The type and the provider of a recorded object.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ObjectOrigin {
    /// The resource type, such as `local_file`.
    #[serde(rename = "kind")]
    pub type_name: Name,
    /// The source of the provider, with its host.
    pub provider: Name,
    /// The key of the provider instance.
    pub provider_key: Name,
    /// The version of the provider that wrote the record.
    pub provider_version: Name,
}

/// The fields of a [`Record`] that many records do not have.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct RecordExtras {
    /// The provider's private data for the object.
    pub private: Option<PrivateData>,
    /// The configuration of the provider instance.
    pub provider_config: ProviderConfig,
    /// The time at which drift was first found.
    pub drifted_at: Option<Time>,
    /// The attributes in which reads found a difference since then, sorted.
    pub drifted_in: Vec<String>,
    /// Replaced objects that are not deleted yet.
    pub deposed: Vec<Deposed>,
    /// The nodes beyond its dependencies that the object may use, sorted: those that it read
    /// through data sources, and those on either side of an update that failed.
    pub also_uses: EcoVec<Address>,
    /// The digest of each value of `replace_triggered_by` at the last apply, by name.
    pub triggers: BTreeMap<String, String>,
    /// The import id, which is kept until an apply writes the record. It is empty if the id is a
    /// secret, or if the record comes from a state file.
    pub imported: Option<String>,
    /// True if a plan imported it for a `$import`, and no apply has confirmed that.
    pub is_planned_import: bool,
    /// True if the provider still planned a change right after the apply that wrote it.
    pub needs_plan: bool,
    /// True if pravo did not create the object but imported it, so another record may hold it too.
    pub is_imported: bool,
    /// The addresses that plans have moved it from since the last apply, oldest first.
    pub moved_from: Vec<Address>,
    /// The move that has begun to take it to another address.
    pub pending_move: Option<Box<PendingMove>>,
    /// The earlier revisions that differ from this one only by the moves of plans.
    pub move_history: Option<Box<MoveHistory>>,
    /// The map keys that `ignore_changes` named. The configuration hash does not show them.
    pub ignored_keys: Vec<String>,
    /// The module with its block, if that has provisioners with `when = destroy`. It is the name in
    /// `$settings.modules`, and empty in a Terraform folder.
    pub destroy_commands: Option<String>,
    /// The git commit of the apply that last changed its configuration.
    pub commit: Option<Name>,
    /// The branch of that commit. Read it with [`Record::branch_note`].
    pub branch: Option<Box<BranchNote>>,
    /// The digest of the files that its configuration names, as the provider last saw them.
    pub files: Option<Name>,
    /// The identity the provider gave it.
    pub identity: Option<Attributes>,
    /// The schema version of the identity.
    pub identity_schema_version: Option<i64>,
    /// Paths of attributes that are never shown, in CUE's form.
    pub sensitive: Vec<String>,
    /// The configured values by path, where the provider stored others.
    pub configured: Option<Attributes>,
    /// Fields written by a newer pravo, which survive a rewrite.
    pub rest: Option<Box<Map<String, Value>>>,
}

impl SharedDefault for RecordExtras {
    const USUAL: &'static Self = &Self {
        private: None,
        provider_config: ProviderConfig::EMPTY,
        drifted_at: None,
        drifted_in: Vec::new(),
        deposed: Vec::new(),
        also_uses: EcoVec::new(),
        triggers: BTreeMap::new(),
        imported: None,
        is_planned_import: false,
        needs_plan: false,
        is_imported: false,
        moved_from: Vec::new(),
        pending_move: None,
        move_history: None,
        ignored_keys: Vec::new(),
        destroy_commands: None,
        commit: None,
        branch: None,
        files: None,
        identity: None,
        identity_schema_version: None,
        sensitive: Vec::new(),
        configured: None,
        rest: None,
    };
}

impl Record {
    /// Creates a record that has only its address, mode and type.
    pub fn new(addr: Address, mode: Mode, kind: impl Into<Name>) -> Self {
        let name = addr.name().into();
        let origin = Arc::new(ObjectOrigin {
            type_name: kind.into(),
            ..ObjectOrigin::default()
        });
        Self::bare(addr, mode, origin, name, Attributes::default())
    }

    /// Returns a mutable reference to its origin, which is no longer shared with other records.
    pub fn origin_mut(&mut self) -> &mut ObjectOrigin {
        Arc::make_mut(&mut self.origin)
    }

    fn bare(
        addr: Address,
        mode: Mode,
        origin: Arc<ObjectOrigin>,
        name: Name,
        attributes: Attributes,
    ) -> Self {
        Self {
            name,
            addr,
            mode,
            origin,
            schema_version: 0,
            attributes,
            dependencies: Arc::default(),
            config_hash: String::new(),
            gone: false,
            revision: 1,
            generation: None,
            refreshed_at: None,
            applied_at: None,
            updated_at: None,
            txn: None,
            tainted: false,
            prevent_destroy: false,
            forget: false,
            create_before_destroy: false,
            extras: SparseBox::default(),
        }
    }

    /// Returns the revision of the record.
    pub fn at(&self) -> Revision {
        Revision {
            count: self.revision,
            generation: self.generation.clone(),
        }
    }

    /// Returns its lifecycle settings.
    pub fn recorded_lifecycle(&self) -> RecordedLifecycle {
        RecordedLifecycle {
            prevent_destroy: self.prevent_destroy,
            forget: self.forget,
            create_before_destroy: self.create_before_destroy,
        }
    }

    /// Replaces its lifecycle settings.
    pub fn set_lifecycle(&mut self, recorded_lifecycle: RecordedLifecycle) {
        self.prevent_destroy = recorded_lifecycle.prevent_destroy;
        self.forget = recorded_lifecycle.forget;
        self.create_before_destroy = recorded_lifecycle.create_before_destroy;
    }

    /// Returns its current object as a deposed one.
    pub fn deposed_by(&self, txn: &TransactionId) -> Deposed {
        let text = format!("{txn} {}", self.revision);
        let config = &self.extras.provider_config;
        Deposed {
            key: crate::hash::sha256_hex(text.as_bytes())[..8].to_owned(),
            attributes: self.attributes.clone(),
            private: self.extras.private.clone(),
            schema_version: self.schema_version,
            provider_key: self.origin.provider_key.clone(),
            provider_config: config.digest.is_some().then(|| config.clone()),
            dependencies: BTreeSet::from_iter(self.used().cloned())
                .into_iter()
                .collect(),
            txn: txn.clone(),
        }
    }

    /// Returns a copy of the record that holds a deposed object instead of the current one.
    pub fn of_deposed(&self, old: &Deposed) -> Self {
        let mut record = self.clone();
        record.attributes = old.attributes.clone();
        record.extras.private = old.private.clone();
        record.schema_version = old.schema_version;
        if !old.provider_key.is_empty() {
            record.origin_mut().provider_key = old.provider_key.clone();
        }
        if let Some(config) = &old.provider_config {
            record.extras.provider_config = config.clone();
        }
        record.extras.identity = None;
        record.extras.identity_schema_version = None;
        record
    }

    /// Returns the nodes that its deposed objects depend on.
    pub fn deposed_dependencies(&self) -> impl Iterator<Item = &Address> + Clone {
        self.extras.deposed.iter().flat_map(|old| &old.dependencies)
    }

    /// Returns the nodes that its object or a deposed one depends on. One may come twice.
    pub fn all_dependencies(&self) -> impl Iterator<Item = &Address> + Clone {
        self.used().chain(self.deposed_dependencies())
    }

    /// Returns the nodes that it says its current object may use.
    pub fn used(&self) -> impl Iterator<Item = &Address> + Clone {
        self.dependencies.iter().chain(&self.extras.also_uses)
    }

    /// Notes that its object may use these nodes too.
    pub fn add_uses(&mut self, nodes: impl IntoIterator<Item = Address>) {
        let mut all = BTreeSet::from_iter(nodes);
        for known in self.dependencies.iter().chain([&self.addr]) {
            all.remove(known);
        }
        if !all.is_empty() {
            all.extend(self.extras.also_uses.iter().cloned());
            self.extras.also_uses = shared_list::uses(all);
        }
    }

    /// Returns true if a read found drift, and no apply has written the record since.
    pub fn is_marked(&self) -> bool {
        self.extras.drifted_at.is_some() || self.gone
    }

    /// Returns a digest of what it says about its object, whatever the layout of that text.
    pub fn object_digest(&self) -> String {
        let text = (!self.gone).then(|| crate::json::compact(self.attributes.value()));
        crate::hash::sha256_hex(text.unwrap_or_default().as_bytes())
    }

    /// Returns true if its object has this digest, or if its stored text has.
    pub fn has_object_digest(&self, digest: &str) -> bool {
        !self.gone && crate::hash::sha256_hex(self.attributes.text().as_bytes()) == digest
            || self.object_digest() == digest
    }

    /// Returns true if it comes from a state file, and no apply has written it since.
    pub fn is_from_tfstate(&self) -> bool {
        self.extras.imported.is_some() && self.origin.provider_version.is_empty()
            || self.is_taken_over()
    }

    /// Returns true if a Terraform folder has taken it over, and no apply has written it since.
    /// Unlike an import, that needs no confirmation: the same files have managed the object before.
    pub fn is_taken_over(&self) -> bool {
        self.config_hash == crate::terraform::TAKEN_OVER
    }

    /// Returns its address in Terraform's spelling, if it has that form.
    pub fn terraform_address(&self) -> String {
        crate::terraform::spelling(&self.addr, self.mode, &self.origin.type_name)
    }

    /// Returns the canonical text of the record.
    pub fn to_text(&self) -> String {
        let mut out = Writer::new();
        out.put_text("addr", &self.addr)
            .put_text("mode", &self.mode)
            .put("type", self.origin.type_name.as_str())
            .put("name", self.name.as_str())
            .put("provider", self.origin.provider.as_str())
            .put("provider_key", self.origin.provider_key.as_str())
            .put("provider_version", self.origin.provider_version.as_str())
            .put("schema_version", self.schema_version)
            .put("attributes", self.attributes.value())
            .put_some("private", self.extras.private.as_ref())
            .put("dependencies", Value::Null)
            .put("config_hash", self.config_hash.as_str());
        self.extras
            .provider_config
            .put(&self.origin.provider_key, &mut out);
        out.put_some("drifted_at", self.extras.drifted_at.as_ref())
            .put_if("gone", self.gone)
            .put("revision", self.revision)
            .put_some("generation", self.generation.as_ref())
            .put_some("refreshed_at", self.refreshed_at.as_ref())
            .put_some("applied_at", self.applied_at.as_ref())
            .put_some("updated_at", self.updated_at.as_ref())
            .put_some("txn", self.txn.as_ref());
        self.put_later_fields(&mut out);
        if let Some(rest) = &self.extras.rest {
            out.put_rest(rest);
        }
        out.text_with("dependencies", &dependency_texts(&self.dependencies))
    }

    fn put_later_fields(&self, out: &mut Writer) {
        out.put_if("tainted", self.tainted)
            .put_if("prevent_destroy", self.prevent_destroy);
        if self.forget {
            out.put("destroy", false);
        }
        out.put_if("create_before_destroy", self.create_before_destroy);
        if !self.extras.deposed.is_empty() {
            let deposed: Vec<Value> = self.extras.deposed.iter().map(Deposed::to_value).collect();
            out.put("deposed", deposed);
        }
        if !self.extras.also_uses.is_empty() {
            out.put("also_uses", dependency_texts(&self.extras.also_uses));
        }
        if !self.extras.triggers.is_empty() {
            let digests = self.extras.triggers.iter();
            let digests = digests.map(|(name, digest)| (name.clone(), digest.as_str().into()));
            out.put(
                "replace_triggered_by",
                digests.collect::<Map<String, Value>>(),
            );
        }
        if let Some(id) = &self.extras.imported {
            out.put("imported_id", id.as_str());
        }
        out.put_if("planned_import", self.extras.is_planned_import);
        out.put_if("needs_plan", self.extras.needs_plan);
        out.put_if("adopted", self.extras.is_imported);
        if !self.extras.moved_from.is_empty() {
            let texts = self.extras.moved_from.iter().map(Address::to_string);
            out.put("moved_from", texts.collect::<Vec<_>>());
        }
        if let Some(pending_move) = &self.extras.pending_move {
            out.put("moving", serde_json::json!(pending_move));
        }
        if let Some(move_history) = self.move_history() {
            out.put("before_moves", serde_json::json!(move_history));
        }
        out.put_some("commit", self.extras.commit.as_ref());
        if let Some(note) = &self.extras.branch {
            out.put("branch", serde_json::json!(note));
        }
        out.put_some("files_hash", self.extras.files.as_ref());
        if let Some(module) = &self.extras.destroy_commands {
            out.put("destroy_commands", module.as_str());
        }
        if !self.extras.ignored_keys.is_empty() {
            out.put("ignored_keys", self.extras.ignored_keys.clone());
        }
        if let Some(identity) = &self.extras.identity {
            out.put("identity", identity.value());
        }
        if let Some(version) = self.extras.identity_schema_version {
            out.put("identity_schema_version", version);
        }
        if !self.extras.drifted_in.is_empty() {
            out.put("drifted_in", self.extras.drifted_in.clone());
        }
        if !self.extras.sensitive.is_empty() {
            out.put("sensitive", self.extras.sensitive.clone());
        }
        if let Some(configured) = &self.extras.configured {
            out.put("configured", configured.value());
        }
    }

    /// Parses a stored record.
    ///
    /// # Errors
    /// Fails if the text is invalid. A damaged record is never treated as missing.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        let mut fields = Fields::parse(bytes)?;
        let mode = match fields.take::<&str>("mode")? {
            "managed" => Mode::Managed,
            "data" => Mode::Data,
            other => return Err(format!("has the unknown mode {other:?}")),
        };
        let addr = Address::parse(&fields.take::<Name>("addr")?)?;
        let (kind, name, provider) = (
            fields.take("type")?,
            fields.take("name")?,
            fields.take("provider")?,
        );
        let attributes = fields.take("attributes")?;
        let origin = Arc::new(ObjectOrigin {
            type_name: kind,
            provider,
            provider_key: fields.optional("provider_key")?.unwrap_or_default(),
            provider_version: fields.optional("provider_version")?.unwrap_or_default(),
        });
        let mut record = Self::bare(addr, mode, origin, name, attributes);
        record.schema_version = fields.optional("schema_version")?.unwrap_or_default();
        record.dependencies = shared_list::parse(&mut fields)?;
        record.config_hash = fields.optional("config_hash")?.unwrap_or_default();
        record.gone = fields.optional("gone")?.unwrap_or_default();
        record.revision = fields.take("revision")?;
        record.generation = fields.optional("generation")?;
        record.refreshed_at = fields.optional("refreshed_at")?;
        record.applied_at = fields.optional("applied_at")?;
        record.updated_at = fields.optional("updated_at")?;
        record.txn = fields.optional("txn")?;
        record.tainted = fields.optional("tainted")?.unwrap_or_default();
        record.set_lifecycle(RecordedLifecycle {
            prevent_destroy: fields.optional("prevent_destroy")?.unwrap_or_default(),
            forget: fields.optional("destroy")? == Some(false),
            create_before_destroy: fields
                .optional("create_before_destroy")?
                .unwrap_or_default(),
        });
        record.extras = RecordExtras::parse(&record.origin.provider_key, fields)?.into();
        if record.revision == 0 {
            return Err("has the revision 0".to_owned());
        }

        record.drop_edges_across_modules();
        Ok(record)
    }
}

impl RecordExtras {
    /// Takes the remaining fields of a record.
    fn parse(provider_key: &str, mut fields: Fields<'_>) -> Result<Self, String> {
        let drifted_at: Option<Time> = fields.optional("drifted_at")?;
        // `drifted_in` means nothing without `drifted_at`.
        let drifted_in = drifted_at.and(fields.optional("drifted_in")?);
        let deposed: Option<Vec<&serde_json::value::RawValue>> = fields.optional("deposed")?;
        let deposed = deposed
            .into_iter()
            .flatten()
            .map(|raw| Deposed::parse(raw.get()));
        Ok(Self {
            private: fields.optional("private")?,
            provider_config: ProviderConfig::parse(provider_key, &mut fields)?,
            drifted_at,
            drifted_in: drifted_in.unwrap_or_default(),
            deposed: deposed.collect::<Result<_, _>>()?,
            also_uses: shared_list::uses(parse_addresses(fields.optional("also_uses")?)?),
            triggers: fields.optional("replace_triggered_by")?.unwrap_or_default(),
            imported: fields.optional("imported_id")?,
            is_planned_import: fields.optional("planned_import")?.unwrap_or_default(),
            needs_plan: fields.optional("needs_plan")?.unwrap_or_default(),
            is_imported: fields.optional("adopted")?.unwrap_or_default(),
            moved_from: parse_addresses(fields.optional("moved_from")?)?.into(),
            pending_move: fields.optional("moving")?,
            move_history: fields.optional("before_moves")?,
            destroy_commands: fields.optional("destroy_commands")?,
            commit: fields.optional("commit")?,
            branch: fields.optional("branch")?,
            files: fields.optional("files_hash")?,
            ignored_keys: fields.optional("ignored_keys")?.unwrap_or_default(),
            identity: fields.optional("identity")?,
            identity_schema_version: fields.optional("identity_schema_version")?,
            sensitive: fields.optional("sensitive")?.unwrap_or_default(),
            configured: fields.optional("configured")?,
            rest: Some(fields.rest())
                .filter(|rest| !rest.is_empty())
                .map(Box::new),
        })
    }
}

impl Deposed {
    fn to_value(&self) -> Value {
        let mut out = Writer::new();
        out.put("key", self.key.as_str())
            .put("attributes", self.attributes.value())
            .put_some("private", self.private.as_ref())
            .put("schema_version", self.schema_version);
        if !self.provider_key.is_empty() {
            out.put("provider_key", self.provider_key.as_str());
        }
        if let Some(config) = &self.provider_config {
            config.put(&self.provider_key, &mut out);
        }
        if !self.dependencies.is_empty() {
            out.put("dependencies", dependency_texts(&self.dependencies));
        }
        out.put_text("txn", &self.txn);
        out.value()
    }

    fn parse(text: &str) -> Result<Self, String> {
        let mut fields = Fields::parse(text.as_bytes())?;
        let provider_key: Name = fields.optional("provider_key")?.unwrap_or_default();
        let config = ProviderConfig::parse(&provider_key, &mut fields)?;
        Ok(Self {
            key: fields.take("key")?,
            attributes: fields.take("attributes")?,
            private: fields.optional("private")?,
            schema_version: fields.optional("schema_version")?.unwrap_or_default(),
            provider_key,
            provider_config: config.digest.is_some().then_some(config),
            dependencies: parse_addresses(fields.optional("dependencies")?)?.into(),
            txn: fields.take("txn")?,
        })
    }
}

fn dependency_texts(dependencies: &[Address]) -> Vec<&str> {
    let mut texts = Vec::from_iter(dependencies.iter().map(Address::as_str));
    texts.sort();
    texts.dedup();
    texts
}

fn parse_addresses(texts: Option<Vec<Name>>) -> Result<Box<[Address]>, String> {
    let texts = texts.unwrap_or_default();
    texts
        .iter()
        .map(|text| Address::parse_dependency(text))
        .collect()
}

#[cfg(test)]
mod tests;
