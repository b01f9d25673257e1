//! One transaction of the log, as the library shows it.

use crate::document::PlanDocument;
use pravo_model::transaction::Commit;
use pravo_model::{Action, Address, Holder, Status, Time, TouchedNode, TransactionId};
use serde_json::Value;
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

/// One plan, apply or edit in the log. It is cheap to clone.
#[derive(Clone)]
pub struct Transaction {
    logged: Arc<pravo_model::Transaction>,
    is_interrupted: bool,
    /// The indexes of its changes, sorted by address.
    by_address: Arc<OnceLock<Vec<usize>>>,
}

/// The status of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TransactionStatus {
    /// Its command is still running.
    Running,
    /// Its command is gone, and did not record an end.
    Interrupted,
    /// A plan was made.
    Planned,
    /// Everything was applied.
    Applied,
    /// A lock or a changed record prevented it, and nothing was changed.
    Rejected,
    /// Something failed.
    Failed,
}

/// The command that ran a transaction or holds a lock. None of its texts is verified or escaped.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Caller<'a> {
    /// The user of the operating system.
    pub user: &'a str,
    /// The name of the machine.
    pub host: &'a str,
    /// The process ID, which is recorded only while the command runs.
    pub pid: u32,
    /// The command line.
    pub command: &'a str,
    /// The value of `-actor`.
    pub actor: Option<&'a str>,
    /// The value of `-reason`. Locks have none.
    pub reason: Option<&'a str>,
    /// The git commit of its root. Locks have none.
    pub commit: Option<&'a Commit>,
}

/// The effect of a transaction on one resource or policy.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct LoggedChange<'a> {
    /// The address.
    pub address: &'a Address,
    /// The action, such as `create`, `drift` or `unlock`.
    pub action: &'a str,
    /// The revision before, or 0 if there was no record.
    pub before_revision: u64,
    /// The revision after, or 0 if there is no record any more.
    pub after_revision: u64,
    /// True if the outcome is not known.
    pub is_unknown: bool,
    /// True for a read that found the object as it was recorded.
    pub is_unchanged: bool,
    /// For `move-to`, the address that the record came from, if the log names it.
    pub moved_from: Option<&'a Address>,
}

impl Transaction {
    pub(super) fn new(logged: pravo_model::Transaction, is_interrupted: bool) -> Self {
        Self {
            logged: Arc::new(logged),
            is_interrupted,
            by_address: Arc::default(),
        }
    }

    /// Returns its status.
    pub fn status(&self) -> TransactionStatus {
        match self.logged.status {
            Status::Running if self.is_interrupted => TransactionStatus::Interrupted,
            Status::Running => TransactionStatus::Running,
            Status::Planned => TransactionStatus::Planned,
            Status::Applied => TransactionStatus::Applied,
            Status::Rejected => TransactionStatus::Rejected,
            Status::Failed => TransactionStatus::Failed,
        }
    }

    /// Returns true if its end is recorded, so that it will not change any more.
    pub fn has_ended(&self) -> bool {
        self.logged.status != Status::Running
    }

    /// Returns its ID. Later transactions have greater ones.
    pub fn id(&self) -> &TransactionId {
        &self.logged.id
    }

    /// Returns the kind of command, such as `plan`, `apply` or `edit`.
    pub fn kind(&self) -> &str {
        self.logged.kind.as_str()
    }

    /// Returns the command that ran it.
    pub fn caller(&self) -> Caller<'_> {
        Caller::of(&self.logged.holder)
    }

    /// Returns the name of the key that signed it, in a sealed state.
    pub fn signer(&self) -> Option<&str> {
        self.logged.signer.as_ref().map(|it| it.name.as_str())
    }

    /// Returns the actor, or else the signer, or else the user.
    pub fn author(&self) -> &str {
        self.logged.holder.author(self.signer())
    }

    /// Returns the time at which it began.
    pub fn started(&self) -> Time {
        self.logged.started
    }

    /// Returns the time at which it ended.
    pub fn finished(&self) -> Option<Time> {
        self.logged.finished
    }

    /// Returns its counts as a line of text, which is empty while it runs.
    pub fn summary(&self) -> &str {
        &self.logged.summary
    }

    /// Returns its error, with secrets masked.
    pub fn error(&self) -> Option<&str> {
        self.logged.error.as_deref()
    }

    /// Returns the ID or digest of the plan that it applied.
    pub fn plan(&self) -> Option<&str> {
        self.logged.plan.as_deref()
    }

    /// Returns true if it applies this saved or stored plan, or a part of it.
    pub fn applies(&self, plan: &PlanDocument) -> bool {
        let digest = self.logged.plan_digest.as_ref();
        digest.is_some_and(|it| *it == plan.plan().digest())
    }

    /// Returns the names of those who approved that plan.
    pub fn approved_by(&self) -> Vec<&str> {
        self.logged
            .approvals
            .iter()
            .map(|it| it.name.as_str())
            .collect()
    }

    /// Returns the resources that it is working on.
    pub fn running(&self) -> &BTreeSet<Address> {
        &self.logged.running
    }

    /// Returns the resources whose changes failed.
    pub fn failed(&self) -> &BTreeSet<Address> {
        &self.logged.failed
    }

    /// Returns its changes, in the order of the log.
    pub fn changes(&self) -> impl ExactSizeIterator<Item = LoggedChange<'_>> {
        self.logged.changes.iter().map(LoggedChange::of)
    }

    /// Returns its entry in `pravo state log --json`.
    pub fn to_json(&self) -> Value {
        serde_json::from_str(&self.logged.to_text()).expect("a transaction is written as JSON")
    }

    /// Returns its changes to one address, without looking at all others.
    pub fn changes_to<'a>(
        &'a self,
        address: &'a Address,
    ) -> impl Iterator<Item = LoggedChange<'a>> {
        let changes = &self.logged.changes;
        let sorted = self.by_address.get_or_init(|| {
            let mut indexes = Vec::from_iter(0..changes.len());
            indexes.sort_by_key(|index| &changes[*index].addr);
            indexes
        });

        let first = sorted.partition_point(|index| changes[*index].addr < *address);
        sorted[first..]
            .iter()
            .map(|index| LoggedChange::of(&changes[*index]))
            .take_while(move |it| it.address == address)
    }
}

impl TransactionStatus {
    /// Returns its name in lower case.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Running => "running",
            Self::Interrupted => "interrupted",
            Self::Planned => "planned",
            Self::Applied => "applied",
            Self::Rejected => "rejected",
            Self::Failed => "failed",
        }
    }
}

impl<'a> Caller<'a> {
    pub(crate) fn of(holder: &'a Holder) -> Self {
        Self {
            user: &holder.user,
            host: holder.host.name(),
            pid: holder.pid,
            command: &holder.command,
            actor: holder.actor.as_deref(),
            reason: holder.reason.as_deref(),
            commit: holder.commit.as_ref(),
        }
    }

    /// Returns the actor, or else the user.
    pub fn name(&self) -> &'a str {
        self.actor.unwrap_or(self.user)
    }
}

impl<'a> LoggedChange<'a> {
    fn of(touched: &'a TouchedNode) -> Self {
        let is_read = matches!(touched.action, Action::Refresh | Action::Read);
        Self {
            address: &touched.addr,
            action: touched.action.as_str(),
            before_revision: touched.before_revision,
            after_revision: touched.after_revision,
            is_unknown: touched.unknown,
            is_unchanged: is_read
                && touched.before_revision == touched.after_revision
                && !touched.unknown,
            moved_from: touched.moved_from.as_ref(),
        }
    }
}
