//! Searches the log for the last write of what has no record: a removed resource, a part of an
//! output, or a policy.
//!
//! The log is read backwards. Of the transactions that main has settled, only those with the notes
//! of open branches count, and the mark of the newest job lists them.

use super::owner::Writer;
use super::writers::{History, LastWrite};
use super::{CommitConfig, Item};
use crate::run::RunError;
use pravo_model::branch::SettledLog;
use pravo_model::{Action, Status, Transaction};
use pravo_store::State;
use std::collections::{BTreeMap, BTreeSet};

/// The number of transactions in which a plan with `-base` looks for a write that no record names.
pub(crate) const LOG_LIMIT_OF_BRANCH: usize = 200;

/// The same for a plan of main, which runs less often, and would undo a write that it misses.
pub(super) const LOG_LIMIT_OF_MAIN: usize = 1000;

/// The number of transactions that are read first. Each further read takes twice as many.
const FIRST_READ: usize = 8;

/// A search for the last writes of some items.
pub(super) struct LogSearch<'a> {
    base: &'a CommitConfig,
    history: &'a History,
    settled: &'a SettledLog,
    /// The items that are still missing, by ID. Each has the digest of what the state has for it.
    wanted: BTreeMap<String, (Item, Option<String>)>,
    found: BTreeMap<Item, LastWrite>,
}

/// The result of a search in the log.
pub(super) struct LoggedWrites {
    pub(super) found: BTreeMap<Item, LastWrite>,
    /// True if the search has ended at its limit, so that the others may have older writes.
    pub(super) is_cut_short: bool,
}

/// The digest that the base of a branch has for an item, or `None` if it lacks the item.
type InBase = Option<String>;

impl<'a> LogSearch<'a> {
    /// Prepares a search. Each wanted item comes with the digest of what the state has for it.
    pub(super) fn new(
        base: &'a CommitConfig,
        history: &'a History,
        settled: &'a SettledLog,
        wanted: impl Iterator<Item = (Item, Option<String>)>,
    ) -> Self {
        Self {
            base,
            history,
            settled,
            wanted: wanted.map(|it| (it.0.id(), it)).collect(),
            found: BTreeMap::new(),
        }
    }

    /// Reads the newest transactions, and stops once each item has its write. A branch also reads
    /// settled ones, since it may lack their commits.
    pub(super) async fn run(
        mut self,
        state: &State,
        is_main: bool,
    ) -> Result<LoggedWrites, RunError> {
        let (start, limit) = if is_main {
            (self.settled.before.as_str(), LOG_LIMIT_OF_MAIN)
        } else {
            ("", LOG_LIMIT_OF_BRANCH)
        };
        let mut ids = Vec::new();
        if !self.wanted.is_empty() {
            ids = state.transaction_ids_after(start).await?;
        }

        let newest = &ids[..ids.len().min(limit)];
        let (mut rest, mut count) = (newest, FIRST_READ);
        while !rest.is_empty() && !self.wanted.is_empty() {
            let (next, older) = rest.split_at(count.min(rest.len()));
            for transaction in state.some_transactions(next).await.into_whole()? {
                self.read(&transaction, false);
            }
            (rest, count) = (older, count * 2);
        }

        let open = self.settled.open.iter().rev().filter(|(id, items)| {
            newest.last().is_none_or(|it| *id < it)
                && items.iter().any(|it| !self.overlapping(it).is_empty())
        });
        let open = Vec::from_iter(open.map(|(id, _)| id.clone()));
        for transaction in state.some_transactions(&open).await.into_whole()? {
            self.read(&transaction, true);
        }

        let has_gap = ids.get(limit).is_some_and(|it| *it > self.settled.before);
        Ok(LoggedWrites {
            found: self.found,
            is_cut_short: has_gap && !self.wanted.is_empty(),
        })
    }

    /// Takes the writes of a transaction. After a gap, only its open notes are known to be the last
    /// writes of their items.
    fn read(&mut self, transaction: &Transaction, is_after_gap: bool) {
        let txn = transaction.id.as_str();
        for (written, in_base) in writes_of(transaction) {
            for id in self.overlapping(&written) {
                let is_open = self.is_open(txn, &id);
                if is_after_gap && !is_open {
                    continue;
                }
                let (item, recorded) = self.wanted[&id].clone();

                let write = if is_open || transaction.branch.is_none() {
                    let in_base = in_base.map(|it| self.digest_for(&item, &written, it));
                    let edits = transaction.branch.as_ref().zip(item.node());
                    let is_forgotten = edits.is_some_and(|(it, node)| it.forgotten.contains(node));
                    LastWrite::of_transaction(transaction, in_base, recorded, is_forgotten)
                } else {
                    LastWrite::of_commit(self.settled.commit.as_deref())
                };

                // To have written one key gives a checkout no right to the others.
                let is_one_key = written.len() > id.len();
                let is_ours = || {
                    let writer = self.history.writer(&write, None, None);
                    matches!(writer, Writer::Own | Writer::Base | Writer::Closed)
                };
                if !(is_one_key && is_ours()) {
                    self.wanted.remove(&id);
                    self.found.insert(item, write);
                }
            }
        }
    }

    /// Returns true unless main has settled the write of an item in a transaction.
    fn is_open(&self, txn: &str, id: &str) -> bool {
        let has_item = |open: &BTreeSet<String>| {
            let start = format!("{id}/");
            let first_inside = open.range(start.clone()..).next();
            ids_around(id).any(|it| open.contains(it))
                || first_inside.is_some_and(|it| it.starts_with(&start))
        };
        txn > self.settled.before.as_str() || self.settled.open.get(txn).is_some_and(has_item)
    }

    /// Returns the IDs of the wanted items that are the one with an ID, lie in it, or around it.
    fn overlapping(&self, id: &str) -> Vec<String> {
        let around = ids_around(id).filter(|it| self.wanted.contains_key(*it));

        let start = format!("{id}/");
        let later = self
            .wanted
            .range(start.clone()..)
            .map(|(it, _)| it.as_str());
        let inside = later.take_while(|it| it.starts_with(&start));
        around.chain(inside).map(str::to_owned).collect()
    }

    /// Returns what the base of a branch had for an item, given its digest for the `written` one.
    /// Those differ if the branch has written a larger or a smaller part of an output.
    fn digest_for(&self, item: &Item, written: &str, in_base: &InBase) -> InBase {
        let Some(part) = item.output().filter(|_| item.id() != written) else {
            return in_base.clone();
        };
        let digest = |item: &Item| self.base.digests_of(item)?.arguments;

        let mut around = (0..part.keys.len()).map(|it| Item::Output(part.around(it)));
        match around.find(|it| it.id() == written) {
            Some(around) if digest(&around) == *in_base => digest(item),
            Some(_) => in_base.clone(),
            // The branch has edited one key of a value that this checkout changes as a whole. A
            // digest that matches nothing leaves the owner unclear.
            None => Some(written.to_owned()),
        }
    }
}

/// Returns an ID, and those of the parts around it.
fn ids_around(id: &str) -> impl Iterator<Item = &str> {
    let ends = id.match_indices('/').map(|(at, _)| at).chain([id.len()]);
    ends.map(|end| &id[..end])
}

/// Returns the IDs of the records that a transaction has removed, and of the outputs and policies
/// that it has written. Those with a note of its branch come first.
fn writes_of(transaction: &Transaction) -> Vec<(String, Option<&InBase>)> {
    let mut writes = Vec::new();
    if transaction.status == Status::Rejected {
        return writes;
    }

    // These are logged before the first change, so they are known even if the apply is killed.
    if let Some(edits) = &transaction.branch {
        for (address, in_base) in &edits.removed {
            writes.push((Item::Node(address.clone()).id(), Some(in_base)));
        }
        for (part, in_base) in &edits.outputs {
            writes.push((Item::id_of_output(part), Some(in_base)));
        }
        for (address, in_base) in &edits.policies {
            writes.push((Item::Policy(address.clone()).id(), Some(in_base)));
        }
    }

    let outputs = transaction.outputs.iter();
    writes.extend(outputs.map(|part| (Item::id_of_output(part), None)));
    for change in &transaction.changes {
        if change.action == Action::Policy {
            writes.push((Item::Policy(change.addr.clone()).id(), None));
        } else if change.before_revision > 0 && change.after_revision == 0 {
            writes.push((Item::Node(change.addr.clone()).id(), None));
        }
    }
    writes
}
