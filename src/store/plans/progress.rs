//! The progress of a stored plan, `plans/ID.progress.json`.

use pravo_model::json::{Fields, Writer};
use pravo_model::policy::Approval;
use pravo_model::text::one_line;
use pravo_model::{Address, HostId, Revision, Time, TransactionId};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// The applied changes of a plan, the commands working on it, and its approvals.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct PlanProgress {
    /// The changes that are applied.
    pub applied: BTreeMap<Address, AppliedChange>,
    /// The commands that apply or remove it.
    pub claims: Vec<Claim>,
    /// The approvals, not verified.
    pub approvals: Vec<Approval>,
    /// The time when a collection first found it stale.
    pub stale_since: Option<Time>,
    /// The time when all of it was applied, outputs and policies too.
    pub finished: Option<Time>,
    /// True if its apply has left work to another plan.
    pub has_left_work: bool,
    /// Fields written by a newer pravo.
    rest: Map<String, Value>,
}

/// A change that is applied.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct AppliedChange {
    /// The transaction.
    pub txn: TransactionId,
    /// The time.
    pub at: Time,
    /// The revision that it wrote, which later parts read.
    pub left: Revision,
}

/// The purpose of a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ClaimKind {
    /// Excludes garbage collection, but not other applies.
    Apply,
    /// Excludes all other commands.
    Remove,
}

/// A command working on a plan. It is renewed and goes stale as a lock does.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Claim {
    /// A random string that identifies this claim.
    pub nonce: String,
    /// Its purpose.
    pub kind: ClaimKind,
    /// The process.
    pub pid: u32,
    /// The start of the process.
    pub pid_start: Option<String>,
    /// The machine.
    pub host: HostId,
    /// The user of the operating system.
    pub user: String,
    /// The value of `--actor`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// The command line.
    pub command: String,
    /// The changes that it may apply.
    #[serde(default)]
    pub addrs: Vec<Address>,
    /// The transaction of an apply, by which its records are known if it is killed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub txn: Option<TransactionId>,
    /// The time it was made.
    pub since: Time,
    /// The time it was last renewed.
    pub renewed_at: Time,
}

impl Claim {
    /// Describes the command for messages.
    pub fn holder(&self) -> String {
        let Self {
            command,
            pid,
            since,
            ..
        } = self;
        let (host, who) = (self.host.name(), self.actor.as_ref().unwrap_or(&self.user));
        one_line(&format!(
            "{command} (pid {pid} on {host}, {who}, since {since})"
        ))
    }
}

impl PlanProgress {
    pub(super) fn parse(bytes: &[u8]) -> Result<Self, String> {
        let mut fields = Fields::parse(bytes)?;
        Ok(Self {
            applied: fields.optional("applied")?.unwrap_or_default(),
            claims: fields.optional("claims")?.unwrap_or_default(),
            approvals: fields.optional("approvals")?.unwrap_or_default(),
            stale_since: fields.optional("stale_since")?,
            finished: fields.optional("finished")?,
            has_left_work: fields.optional("left_work")?.unwrap_or_default(),
            rest: fields.rest(),
        })
    }

    pub(super) fn to_text(&self, id: &str) -> String {
        let mut out = Writer::new();
        out.put("id", id)
            .put("applied", json!(self.applied))
            .put("claims", json!(self.claims))
            .put("approvals", json!(self.approvals))
            .put_some("stale_since", self.stale_since.as_ref())
            .put_some("finished", self.finished.as_ref());
        if self.has_left_work {
            out.put("left_work", true);
        }
        out.put_rest(&self.rest);
        out.text()
    }
}
