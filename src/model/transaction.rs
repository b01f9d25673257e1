//! The log entry of one run, which is stored as `txn/ID.json`.

mod authorship;
mod scope;

pub use authorship::{Authorship, Commit, short_hash};
pub use scope::{ApplyScope, ForcedChanges};

use crate::branch::BranchEdits;
use crate::holder::{Holder, HostId, LeaseStatus, ProcessStatus, lease_status};
use crate::json::{Fields, Writer};
use crate::policy::Approval;
use crate::{Address, Time, TransactionId};
use serde::Deserialize;
use serde::ser::{Serialize, SerializeMap, Serializer};
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::collections::BTreeSet;
use std::fmt;

/// The kind of command that a transaction records.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum TransactionKind {
    /// A plan that read or wrote something.
    Plan,
    /// An apply.
    Apply,
    /// A destroy.
    Destroy,
    /// An import.
    Import,
    /// A change of the state by hand.
    Edit,
}

impl TransactionKind {
    /// Returns its name in the log.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Plan => "plan",
            Self::Apply => "apply",
            Self::Destroy => "destroy",
            Self::Import => "import",
            Self::Edit => "edit",
        }
    }
}

/// The status of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    /// The run is in progress, or was killed.
    Running,
    /// A plan was made.
    Planned,
    /// Everything was applied.
    Applied,
    /// A lock or a changed record prevented the run, and nothing was changed.
    Rejected,
    /// Something failed.
    Failed,
}

impl Status {
    /// Returns its name in the log.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Planned => "planned",
            Self::Applied => "applied",
            Self::Rejected => "rejected",
            Self::Failed => "failed",
        }
    }
}

/// The action that a run took on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Created an object.
    Create,
    /// Changed an object in place.
    Update,
    /// Deleted an object and created another.
    Replace,
    /// Deleted an object.
    Delete,
    /// Read a data source.
    Read,
    /// Read a resource that was as recorded.
    Refresh,
    /// Read a resource that differed from its record or was gone.
    Drift,
    /// Removed the record and left the object.
    Forget,
    /// Imported an existing object.
    Import,
    /// Updated the recorded dependencies.
    Edges,
    /// Updated the recorded `$lifecycle`.
    Lifecycle,
    /// Wrote a record at its new address.
    MoveTo,
    /// Removed a record from its old address.
    MoveFrom,
    /// Removed a record by hand.
    Remove,
    /// Removed a lock by hand.
    Unlock,
    /// Copied a record from a directory.
    Push,
    /// The record was given another provider source.
    ReplaceProvider,
    /// Marked a record as tainted.
    Taint,
    /// Took the tainted mark off a record.
    Untaint,
    /// Restored a record that an earlier run had failed to write.
    Recover,
    /// Wrote a policy; its versions stand for revisions.
    Policy,
    /// An action that only a newer pravo knows.
    Other(String),
}

/// The actions and their words.
const ACTIONS: [(Action, &str); 21] = [
    (Action::Create, "create"),
    (Action::Update, "update"),
    (Action::Replace, "replace"),
    (Action::Delete, "delete"),
    (Action::Read, "read"),
    (Action::Refresh, "refresh"),
    (Action::Drift, "drift"),
    (Action::Forget, "forget"),
    (Action::Import, "import"),
    (Action::Edges, "edges"),
    (Action::Lifecycle, "lifecycle"),
    (Action::MoveTo, "move-to"),
    (Action::MoveFrom, "move-from"),
    (Action::Remove, "rm"),
    (Action::Unlock, "unlock"),
    (Action::Push, "push"),
    (Action::ReplaceProvider, "replace-provider"),
    (Action::Taint, "taint"),
    (Action::Untaint, "untaint"),
    (Action::Recover, "recover"),
    (Action::Policy, "policy"),
];

impl Action {
    /// Returns its name in the log.
    pub fn as_str(&self) -> &str {
        if let Self::Other(word) = self {
            return word;
        }
        let known = ACTIONS.iter().find(|(action, _)| action == self);
        known.expect("every action has a word").1
    }

    /// Parses the name of an action.
    pub fn of(word: &str) -> Self {
        let known = ACTIONS.iter().find(|(_, known)| *known == word);
        known.map_or_else(
            || Self::Other(word.to_owned()),
            |(action, _)| action.clone(),
        )
    }
}

impl fmt::Display for Action {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A node that a run touched.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TouchedNode {
    /// The node.
    pub addr: Address,
    /// The action.
    pub action: Action,
    /// The revision before; 0 when there was no record.
    pub before_revision: u64,
    /// The revision after; 0 when there is no record any more.
    pub after_revision: u64,
    /// True if the outcome is unknown.
    pub unknown: bool,
    /// For [`Action::MoveTo`], the address that the record came from, if that is noted.
    pub moved_from: Option<Address>,
}

/// The key that signed a transaction in a sealed state.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize, Deserialize)]
pub struct Signer {
    /// Its name in the keyring at that time.
    pub name: String,
    /// The public key.
    pub key: String,
}

/// One recorded run.
#[derive(Clone, Debug, PartialEq)]
pub struct Transaction {
    /// Its id.
    pub id: TransactionId,
    /// The kind of command.
    pub kind: TransactionKind,
    /// The user, machine and reason. The process is recorded only while it runs.
    pub holder: Holder,
    /// The start time.
    pub started: Time,
    /// The end time.
    pub finished: Option<Time>,
    /// The status.
    pub status: Status,
    /// The counts, as printed; empty while it runs.
    pub summary: String,
    /// The nodes it touched.
    pub changes: Vec<TouchedNode>,
    /// The names of the outputs that its plan sets or removes, as far as they were noted.
    pub outputs: BTreeSet<String>,
    /// The branch of its plan, if that was made with `-base` and has a name.
    pub branch: Option<BranchEdits>,
    /// The nodes that it is working on; only while it runs.
    pub running: BTreeSet<Address>,
    /// The nodes that an apply concerns; only while it runs.
    pub scope: Option<ApplyScope>,
    /// The nodes whose changes failed.
    pub failed: BTreeSet<Address>,
    /// The time of the last heartbeat. It is set only while the run is in progress.
    pub renewed_at: Option<Time>,
    /// The error message, with secrets masked. It may have several lines.
    pub error: Option<String>,
    /// The ID of the stored plan that was applied.
    pub plan: Option<String>,
    /// The digest of the saved plan that was applied, which all its copies share.
    pub plan_digest: Option<String>,
    /// The approvals of that plan.
    pub approvals: Vec<Approval>,
    /// The key that signed it, in a sealed state.
    pub signer: Option<Signer>,
    /// Fields written by a newer pravo.
    pub rest: Map<String, Value>,
}

impl Transaction {
    /// Returns true for an apply that was not refused.
    pub fn may_change_objects(&self) -> bool {
        matches!(self.kind, TransactionKind::Apply | TransactionKind::Destroy)
            && self.status != Status::Rejected
    }

    /// The end of the summary of a take-over.
    pub const TAKEN_OVER: &str = "taken over";

    /// Creates a running transaction.
    pub fn new(id: TransactionId, kind: TransactionKind, holder: Holder, now: Time) -> Self {
        Self {
            id,
            kind,
            holder,
            started: now,
            finished: None,
            status: Status::Running,
            summary: String::new(),
            changes: Vec::new(),
            outputs: BTreeSet::new(),
            branch: None,
            running: BTreeSet::new(),
            scope: None,
            failed: BTreeSet::new(),
            renewed_at: Some(now),
            error: None,
            plan: None,
            plan_digest: None,
            approvals: Vec::new(),
            signer: None,
            rest: Map::new(),
        }
    }

    /// Ends the run.
    pub fn finish(&mut self, status: Status, summary: impl Into<String>, now: Time) {
        self.status = status;
        self.summary = summary.into();
        self.finished = Some(now);
        self.renewed_at = None;
        self.running.clear();
        self.scope = None;
        self.holder.host = HostId::new(self.holder.host.name());
    }

    /// Returns true if it took over Terraform's state. The log has that as an import, and only the
    /// summary tells the two apart.
    pub fn is_take_over(&self) -> bool {
        self.kind == TransactionKind::Import && self.summary.ends_with(Self::TAKEN_OVER)
    }

    /// Returns true if the status is `Running` although the process is gone or has stopped its
    /// heartbeat. A live lock of the run overrides this.
    pub fn is_interrupted(&self, process_status: ProcessStatus, now: Time) -> bool {
        let renewed_at = self.renewed_at.or(Some(self.started));
        self.status == Status::Running
            && lease_status(renewed_at, process_status, now) == LeaseStatus::Stale
    }

    /// Returns the canonical text of the transaction.
    pub fn to_text(&self) -> String {
        let running = self.status == Status::Running;
        let holder = &self.holder;
        let mut out = Writer::new();
        out.put_text("id", &self.id)
            .put("kind", self.kind.as_str())
            .put("command", holder.command.as_str())
            .put("user", holder.user.as_str())
            .put("host", holder.host.as_str())
            .put_text("started", &self.started)
            .put_some("finished", self.finished.as_ref())
            .put("status", self.status.as_str())
            .put("summary", self.summary.as_str())
            .put("changes", Value::Null)
            .put_some("actor", holder.actor.as_ref())
            .put_some("reason", holder.reason.as_ref());
        if let Some(number) = holder.sequence {
            out.put("sequence", number);
        }
        if let Some(commit) = &holder.commit {
            out.put("commit", commit.hash.as_str())
                .put_if("dirty", commit.dirty);
        }
        if running {
            out.put("pid", holder.pid)
                .put_some("pid_start", holder.pid_start.as_ref())
                .put_some("renewed_at", self.renewed_at.as_ref());
        }
        out.put_some("error", self.error.as_ref())
            .put_some("plan", self.plan.as_ref())
            .put_some("plan_digest", self.plan_digest.as_ref());
        for (name, addresses) in [("running", &self.running), ("failed", &self.failed)] {
            if !addresses.is_empty() {
                out.put(name, serde_json::json!(addresses));
            }
        }
        if !self.outputs.is_empty() {
            out.put("outputs", serde_json::json!(self.outputs));
        }
        if let Some(branch) = &self.branch {
            out.put("branch", serde_json::json!(branch));
        }
        if let Some(scope) = &self.scope {
            out.put("nodes", serde_json::json!(scope));
        }
        if !self.approvals.is_empty() {
            out.put("approvals", serde_json::json!(self.approvals));
        }
        if let Some(signer) = &self.signer {
            out.put("signer", serde_json::json!(signer));
        }
        out.put_rest(&self.rest);
        let mut changes: Vec<&TouchedNode> = self.changes.iter().collect();
        changes.sort_by(|a, b| a.addr.cmp(&b.addr));
        out.text_with("changes", &changes)
    }

    /// Parses a stored transaction.
    ///
    /// # Errors
    /// Fails if the text is invalid.
    pub fn parse(bytes: &[u8]) -> Result<Self, String> {
        let mut fields = Fields::parse(bytes)?;
        let changes: Option<Vec<&RawValue>> = fields.optional("changes")?;
        let changes: Result<Vec<TouchedNode>, String> = changes
            .unwrap_or_default()
            .into_iter()
            .map(|raw| TouchedNode::parse(raw.get()))
            .collect();
        let dirty = fields.optional("dirty")?.unwrap_or_default();
        Ok(Self {
            id: fields.take("id")?,
            kind: fields.take("kind")?,
            holder: Holder {
                user: fields.optional("user")?.unwrap_or_default(),
                host: HostId::new(fields.optional::<String>("host")?.unwrap_or_default()),
                pid: fields.optional("pid")?.unwrap_or_default(),
                pid_start: fields.optional("pid_start")?,
                command: fields.optional("command")?.unwrap_or_default(),
                actor: fields.optional("actor")?,
                reason: fields.optional("reason")?,
                commit: fields
                    .optional("commit")?
                    .map(|hash| Commit { hash, dirty }),
                sequence: fields.optional("sequence")?,
                plan: None,
            },
            started: fields.take("started")?,
            finished: fields.optional("finished")?,
            status: fields.take("status")?,
            summary: fields.optional("summary")?.unwrap_or_default(),
            changes: changes?,
            outputs: fields.optional("outputs")?.unwrap_or_default(),
            branch: fields.optional("branch")?,
            running: fields.optional("running")?.unwrap_or_default(),
            scope: fields.optional("nodes")?,
            failed: fields.optional("failed")?.unwrap_or_default(),
            renewed_at: fields.optional("renewed_at")?,
            error: fields.optional("error")?,
            plan: fields.optional("plan")?,
            plan_digest: fields.optional("plan_digest")?,
            approvals: fields.optional("approvals")?.unwrap_or_default(),
            signer: fields.optional("signer")?,
            rest: fields.rest(),
        })
    }
}

impl Serialize for TouchedNode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut out = serializer.serialize_map(None)?;
        out.serialize_entry("addr", &self.addr)?;
        out.serialize_entry("action", self.action.as_str())?;
        for (name, revision) in [
            ("before_revision", self.before_revision),
            ("after_revision", self.after_revision),
        ] {
            if revision > 0 {
                out.serialize_entry(name, &revision)?;
            }
        }
        if self.unknown {
            out.serialize_entry("unknown", &true)?;
        }
        if let Some(address) = &self.moved_from {
            out.serialize_entry("moved_from", address)?;
        }
        out.end()
    }
}

impl TouchedNode {
    /// Creates an entry for a node.
    pub fn new(addr: Address, action: Action, before: u64, after: u64) -> Self {
        Self {
            addr,
            action,
            before_revision: before,
            after_revision: after,
            unknown: false,
            moved_from: None,
        }
    }

    fn parse(text: &str) -> Result<Self, String> {
        let mut fields = Fields::parse(text.as_bytes())?;
        let moved_from = fields.optional::<String>("moved_from")?;
        Ok(Self {
            moved_from: moved_from.as_deref().map(Address::parse).transpose()?,
            addr: Address::parse(&fields.take::<String>("addr")?)?,
            action: Action::of(&fields.take::<String>("action")?),
            before_revision: fields.optional("before_revision")?.unwrap_or_default(),
            after_revision: fields.optional("after_revision")?.unwrap_or_default(),
            unknown: fields.optional("unknown")?.unwrap_or_default(),
        })
    }
}

#[cfg(test)]
mod tests;
