//! Writes what a plan has moved, imported and refreshed, before its apply calls any provider.
//!
//! The plan still fits the records after each of these writes, so it can be applied again if a step
//! fails. A part of a plan writes only what its own changes need.

use super::{ApplyRun, actor_ended};
use crate::planner::context::RunContext;
use crate::run::RunError;
use crate::transaction::{ClearLock, Note, Transaction, WriteBack, WriteBackOutcome};
use actix::{Actor, Addr};
use futures_util::{StreamExt, stream};
use pravo_model::{
    Action, Address, Diagnostic, Event, Record, TouchedNode, TransactionId, TransactionKind,
};
use pravo_plan::Plan;
use pravo_store::{InheritLocks, Records, Versioned, moves};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The number of records that are written at the same time.
const AT_ONCE: usize = 32;

/// The carried writes that belong to one apply.
#[derive(Default)]
pub(super) struct SelectedWrites {
    /// The old address of each record that moves, by its new one.
    pub(super) moves: BTreeMap<Address, Address>,
    /// The records that the moves write, and that no task of this apply locks.
    pub(super) other_locks: BTreeSet<Address>,
    pub(super) refreshes: Vec<Address>,
}

impl SelectedWrites {
    /// Selects the writes for a part of a plan. The last part has all refreshes that are left.
    pub(super) async fn of(
        context: &RunContext,
        plan: &Plan,
        is_last: bool,
    ) -> Result<Self, RunError> {
        let is_changed = |address: &Address| plan.expects.contains_key(address);
        let is_selected = |it: &&Address| is_last || is_changed(it) || plan.reads.contains_key(*it);
        let mut selected = Self {
            moves: plan.carried.moves.clone(),
            other_locks: BTreeSet::new(),
            refreshes: plan
                .carried
                .refreshes
                .keys()
                .filter(is_selected)
                .cloned()
                .collect(),
        };

        selected.moves.retain(|to, _| is_changed(to));
        if !selected.moves.is_empty() {
            let records = context.locker.state().records().await?;
            selected.other_locks = moves::affected_by(&selected.moves, &records);

            // The task of a carried answer takes no lock, so a move that writes its record must.
            let answers = plan.changes.iter().filter(|it| it.extras.is_carried_answer);
            let answers = BTreeSet::from_iter(answers.map(|it| &it.address));
            let lacks_lock = |it: &Address| !is_changed(it) || answers.contains(it);
            selected.other_locks.retain(lacks_lock);
        }
        Ok(selected)
    }
}

impl ApplyRun<'_> {
    /// Names the records that have come to depend on a moving one while this apply took its locks.
    pub(super) fn new_readers_of_moves(&self, stored: &Records) -> Vec<String> {
        if self.writes.moves.is_empty() {
            return Vec::new();
        }

        let affected = moves::affected_by(&self.writes.moves, stored);
        let new = affected.iter().filter(|it| !self.locks.contains_key(*it));
        let names = new.map(|it| self.context.graph.spell(it));
        names
            .map(|it| format!("{it} has come to depend on a resource that moves"))
            .collect()
    }

    /// Makes the writes, and keeps the `stored` records up to date.
    pub(super) async fn write_carried(&mut self, stored: &mut Records) -> Result<(), RunError> {
        self.write_moves(stored).await?;
        self.has_moved = true;

        let (locked, unlocked): (Vec<_>, Vec<_>) =
            refreshed(&self.plan, &self.writes.refreshes, stored)
                .partition(|it| self.locks.contains_key(&it.addr));

        // A step writes its own record. Only drift must be known even if that step never starts.
        let is_urgent = |it: &Record| it.is_marked() || !self.plan.expects.contains_key(&it.addr);
        let mut records = Vec::from_iter(locked.into_iter().filter(is_urgent));
        records.extend(self.imported(stored));
        self.write_locked(records, stored).await?;

        write_unlocked(
            self.context,
            &self.transaction,
            &self.plan,
            unlocked,
            stored,
        )
        .await?;
        let left = self.plan.carried.left_locks.iter();
        clear_locks(
            &self.transaction,
            &self.plan,
            left.filter(|it| !self.locks.contains_key(*it)),
        )
        .await
    }

    async fn write_moves(&self, stored: &mut Records) -> Result<(), RunError> {
        let (locker, moves) = (&self.context.locker, self.writes.moves.clone());
        let mut touched = Vec::new();
        let moved = locker
            .move_under_locks(&self.txn, moves, stored, &mut touched)
            .await;

        for write in touched {
            self.log(write).await?;
        }
        Ok(moved?)
    }

    /// Returns the records of the imports that are still to be written.
    fn imported(&self, stored: &Records) -> impl Iterator<Item = Record> {
        let commit = self.context.locker.holder().commit.as_ref();
        let is_due = |it: &&Record| {
            self.plan.expects.contains_key(&it.addr) && !stored.contains_key(&it.addr)
        };

        self.plan
            .carried
            .imports
            .values()
            .filter(is_due)
            .map(move |planned| {
                let mut record = Record {
                    generation: Some(self.txn.clone()),
                    txn: Some(self.txn.clone()),
                    updated_at: Some(self.context.nodes.clock.now()),
                    ..planned.clone()
                };
                record.extras.is_planned_import = false;
                record.set_commit(commit);
                record
            })
    }

    async fn write_locked(
        &self,
        records: Vec<Record>,
        stored: &mut Records,
    ) -> Result<(), RunError> {
        let write = async |value: Record| {
            let old = stored.get(&value.addr);
            let state = self.context.locker.state();
            let version = state.put_record(&value, old.map(|it| &it.version)).await?;

            let touched = match old {
                Some(_) => log_entry_of_refresh(&value),
                None => TouchedNode::new(value.addr.clone(), Action::Import, 0, value.revision),
            };
            self.log(touched).await?;
            Ok::<_, RunError>(Versioned { value, version })
        };

        let results: Vec<_> = stream::iter(records)
            .map(&write)
            .buffered(AT_ONCE)
            .collect()
            .await;
        for result in results {
            let written = result?;
            stored.insert(written.addr.clone(), Arc::new(written));
        }
        Ok(())
    }

    async fn log(&self, write: TouchedNode) -> Result<(), RunError> {
        let noted = self.transaction.send(Note(write)).await;
        noted.map_err(|_| actor_ended("the transaction"))
    }
}

/// Makes the writes of a plan without any entry. They need no lasting lock, and are not logged.
pub(super) async fn write_alone(context: &RunContext, plan: &Plan) -> Result<(), RunError> {
    if plan.carried.is_empty() {
        return Ok(());
    }

    let txn = TransactionId::make(context.nodes.clock.as_ref());
    let transaction = context.transaction(&txn, TransactionKind::Apply).start();
    let addresses = Vec::from_iter(plan.carried.refreshes.keys().cloned());
    let mut stored = context.locker.state().some_records(&addresses).await?;

    let records = refreshed(plan, &addresses, &stored).collect();
    write_unlocked(context, &transaction, plan, records, &mut stored).await?;
    clear_locks(&transaction, plan, plan.carried.left_locks.iter()).await?;
    Ok(())
}

/// Returns the next version of each of these records for which the plan has the newest values.
fn refreshed(plan: &Plan, addresses: &[Address], stored: &Records) -> impl Iterator<Item = Record> {
    addresses.iter().filter_map(|address| {
        let (refresh, old) = (&plan.carried.refreshes[address], stored.get(address)?);
        refresh.is_newer_than(old).then(|| refresh.merged_into(old))
    })
}

/// Writes refreshed records that the apply has not locked. One that another command is working on
/// is skipped, since that command has newer values.
async fn write_unlocked(
    context: &RunContext,
    transaction: &Addr<Transaction>,
    plan: &Plan,
    records: Vec<Record>,
    stored: &mut Records,
) -> Result<(), RunError> {
    let writes = stream::iter(records).map(|next| {
        transaction.send(WriteBack {
            read: Versioned::clone(&stored[&next.addr]),
            touched: Some(log_entry_of_refresh(&next)),
            next,
            inherit: InheritLocks::Only(plan.stopped.clone()),
        })
    });
    let results: Vec<_> = writes.buffered(AT_ONCE).collect().await;

    let mut failure = None;
    for result in results {
        match result.map_err(|_| actor_ended("the transaction"))? {
            Ok(WriteBackOutcome::Written(written)) => {
                stored.insert(written.addr.clone(), written.into());
            }
            Ok(WriteBackOutcome::Held | WriteBackOutcome::Moved) => {}
            Err(error) => failure = Some(error),
        }
    }

    if let Some(error) = failure {
        let text = format!("not all refreshed values are kept in the state: {error}");
        context.progress.emit(Event::Diagnosed {
            addr: None,
            diagnostic: Diagnostic::warning(text),
        });
    }
    Ok(())
}

/// Removes locks of the stopped applies that the plan has seen.
async fn clear_locks(
    transaction: &Addr<Transaction>,
    plan: &Plan,
    addresses: impl Iterator<Item = &Address>,
) -> Result<(), RunError> {
    for address in addresses {
        let clear = ClearLock(address.clone(), InheritLocks::Only(plan.stopped.clone()));
        transaction
            .send(clear)
            .await
            .map_err(|_| actor_ended("the transaction"))?;
    }
    Ok(())
}

fn log_entry_of_refresh(record: &Record) -> TouchedNode {
    let action = if record.is_marked() {
        Action::Drift
    } else {
        Action::Refresh
    };
    TouchedNode::new(
        record.addr.clone(),
        action,
        record.revision,
        record.revision,
    )
}
