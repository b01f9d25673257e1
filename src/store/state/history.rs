//! Replays the log to find the expected version of each record and policy.

use pravo_model::{
    Action, Address, Record, Status, Time, TouchedNode, Transaction, TransactionId, TransactionKind,
};
use std::collections::{BTreeMap, HashSet};

/// The last change that the log has of a record or policy.
#[derive(Clone, Copy)]
pub(crate) struct LastLoggedChange<'a> {
    /// The revision or version after the change; 0 if it removed the record.
    pub(crate) revision: u64,
    pub(crate) txn: &'a Transaction,
    /// The transaction that created the record, if the log still has it.
    created_by: Option<&'a Transaction>,
}

/// The result of replaying a log. The log may be pruned, and a killed run has not logged all that
/// it did.
pub struct History<'a> {
    pub(crate) records: BTreeMap<&'a Address, LastLoggedChange<'a>>,
    pub(crate) policies: BTreeMap<&'a Address, LastLoggedChange<'a>>,
    log: &'a [Transaction],
    ids: HashSet<&'a TransactionId>,
    /// The start time of the oldest transaction.
    start: Option<Time>,
}

impl<'a> History<'a> {
    /// Replays transactions, given in any order.
    pub fn of(log: &'a [Transaction]) -> Self {
        let mut history = Self {
            records: BTreeMap::new(),
            policies: BTreeMap::new(),
            log,
            ids: log.iter().map(|txn| &txn.id).collect(),
            start: log.iter().map(|txn| txn.started).min(),
        };
        // A run holds its locks until it ends, so changes of one record are in this order.
        let mut in_order = Vec::from_iter(log);
        in_order.sort_by_key(|txn| (end(txn), &txn.id));
        for txn in in_order {
            for change in &txn.changes {
                match change.action {
                    Action::Unlock => {}
                    Action::Policy => history.change_policy(txn, change),
                    _ => history.change_record(txn, change),
                }
            }
        }
        history
    }

    fn change_policy(&mut self, txn: &'a Transaction, change: &'a TouchedNode) {
        // A removal is logged as version 0 and stored as the next version.
        let revision = change.after_revision.max(change.before_revision + 1);
        let known = self.policies.get(&change.addr);
        if known.is_none_or(|known| known.revision < revision) {
            let last = LastLoggedChange {
                revision,
                txn,
                created_by: None,
            };
            self.policies.insert(&change.addr, last);
        }
    }

    fn change_record(&mut self, txn: &'a Transaction, change: &'a TouchedNode) {
        let (before, after) = (change.before_revision, change.after_revision);
        if change.unknown && after == 0 {
            self.records.remove(&change.addr);
            return;
        }
        let known = self.records.get(&change.addr).copied();
        let is_nothing_new = known.map_or(before == 0 && after == 0, |known| {
            // A plan locks a record only for an instant, so it can end after a later change.
            let is_late = txn.kind == TransactionKind::Plan
                && (before > 0 && after > 0)
                && (known.revision == 0 || known.revision > after);
            is_late || (before == after && after == known.revision)
        });
        if is_nothing_new {
            return;
        }
        let created_by = match change.action {
            // A recovered record has the time of the apply that could not write it, and a moved one
            // may have that of an apply that was cut off.
            Action::Recover | Action::MoveTo => None,
            _ if before == 0 || after < before => Some(txn),
            _ => known.and_then(|known| known.created_by),
        };
        let last = LastLoggedChange {
            revision: after,
            txn,
            created_by,
        };
        self.records.insert(&change.addr, last);
    }

    /// Describes how a record is older than the log says. Returns `None` if it is current.
    pub fn objection(&self, record: &Record) -> Option<String> {
        let last = self.records.get(&record.addr)?;
        let written = record.updated_at.unwrap_or(Time::EPOCH);
        let (found, id) = (record.revision, &last.txn.id);
        if written > end(last.txn) {
            None
        } else if last.revision == 0 {
            Some(format!("was put back after transaction {id} removed it"))
        } else if found < last.revision {
            let logged = last.revision;
            Some(format!(
                "was rolled back: it has revision {found}, and transaction {id} wrote revision \
                 {logged}"
            ))
        } else {
            let creator = last.created_by?;
            let id = &creator.id;
            (written < creator.started && record.txn.as_ref() != Some(id)).then(|| {
                format!("was rolled back: it is older than the one that transaction {id} created")
            })
        }
    }

    /// Returns a run that started at this time or later and has not ended.
    pub(crate) fn unfinished_since(&self, time: Time) -> Option<&'a Transaction> {
        let mut running = self.log.iter().filter(|txn| txn.status == Status::Running);
        running.find(|txn| txn.started >= time)
    }

    /// Returns true if the log begins before a time, so pruning has removed nothing since.
    pub(crate) fn reaches(&self, time: Time) -> bool {
        self.start.is_some_and(|start| start <= time)
    }

    pub(crate) fn has(&self, id: &TransactionId) -> bool {
        self.ids.contains(id)
    }
}

/// Returns the time at which a transaction was last written.
pub(crate) fn end(txn: &Transaction) -> Time {
    txn.finished.or(txn.renewed_at).unwrap_or(txn.started)
}

#[cfg(test)]
mod tests;
