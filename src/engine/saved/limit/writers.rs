//! Looks up in the log who has written the records that make a plan file stale.
//!
//! Job 42 may plan again if only job 41 has got in its way, since its commit contains that work.
//! After a hotfix by hand it may not: the new plan would undo the fix without any review.

use crate::error::Error;
use crate::plan::Planned;
use pravo_model::record::StaleRecord;
use pravo_model::{
    Action, Address, Mode, Status, Time, Transaction, TransactionId, TransactionKind,
};
use pravo_plan::Plan;
use pravo_plan::stale::stale;
use pravo_store::{Records, moves};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// The time before a plan at which a job may have begun, and still be running.
const LONGEST_JOB: Duration = Duration::from_secs(24 * 3600);

/// The number of transactions that are read at once.
const PAGE: usize = 8;

/// The records whose writes since the plan are not all found yet.
struct Search<'a> {
    number: Option<u64>,
    records: &'a Records,
    left: BTreeMap<Address, StaleRecord>,
    /// The new address of each record that the plan moves. The log has the old one.
    moved: BTreeMap<&'a Address, &'a Address>,
}

/// Returns a resource that was written since a plan was saved, by anybody but an older numbered job
/// or this command.
pub(super) fn find_other_write(planned: &Planned, saved: &Plan) -> Result<Option<Address>, Error> {
    let (context, locker) = (&planned.context, &planned.run.locker);
    let state = locker.state();
    let records = &mut context.wait(state.records())?;
    moves::as_planned(records, &saved.carried);

    let managed = saved.changes.iter().filter(|it| it.mode == Mode::Managed);
    let changed = BTreeSet::from_iter(managed.map(|it| &it.address));
    let mut found = stale(saved, |address| Some(&records.get(address)?.value));

    // A data source has no object that could be harmed, and this command's own parts are known.
    found.retain(|it| {
        let own = planned.earlier.work.revisions.get(&it.address);
        match records.get(&it.address) {
            Some(record) => record.mode == Mode::Managed && !own.is_some_and(|it| record.fits(it)),
            None => changed.contains(&it.address) && own.is_none(),
        }
    });
    if found.is_empty() {
        return Ok(None);
    }

    // Where this command has applied a part, only the writes after that are in question.
    for stale in &mut found {
        if let Some(own) = planned.earlier.work.revisions.get(&stale.address) {
            stale.expected = own.clone();
        }
    }
    let mut search = Search {
        number: locker.holder().sequence,
        records,
        moved: saved
            .carried
            .moves
            .iter()
            .map(|(to, from)| (from, to))
            .collect(),
        left: found
            .into_iter()
            .map(|it| (it.address.clone(), it))
            .collect(),
    };

    // The log is ordered by the start of a transaction, which may be long before its write.
    let start = TransactionId::bound(Time::parse(&saved.header.created)?, LONGEST_JOB);
    for ids in context
        .wait(state.transaction_ids_after(&start))?
        .chunks(PAGE)
    {
        let log = context.wait(async { state.some_transactions(ids).await.into_whole() })?;
        let other = log.iter().find_map(|it| search.go_past(it));
        if other.is_some() || search.left.is_empty() {
            return Ok(other);
        }
    }

    // A write that the log does not account for may be anybody's.
    Ok(search.left.into_keys().next())
}

impl Search<'_> {
    /// Takes the next older transaction. Returns a resource if it had no right to write that.
    fn go_past(&mut self, transaction: &Transaction) -> Option<Address> {
        let number = transaction.holder.sequence;
        let is_older_job = number.is_some() && number < self.number;

        // A job lists its writes at its end, after which this job plans again.
        if is_older_job && transaction.status == Status::Running {
            self.left
                .retain(|address, _| match self.records.get(address) {
                    Some(record) => record.txn.as_ref() != Some(&transaction.id),
                    None => !transaction
                        .scope
                        .as_ref()
                        .is_some_and(|it| it.destroys.contains(address)),
                });
        }

        for write in transaction.changes.iter().rev() {
            let address = self.moved.get(&write.addr).copied().unwrap_or(&write.addr);
            let is_mere_refresh = matches!(write.action, Action::Refresh | Action::Drift)
                && write.before_revision == write.after_revision;
            let Some(stale) = self.left.get(address).filter(|_| !is_mere_refresh) else {
                continue;
            };

            // A plan changes no object, but it may find that somebody else has.
            let is_harmless =
                transaction.kind == TransactionKind::Plan && write.action != Action::Drift;
            if !(is_older_job || is_harmless) || write.unknown {
                return Some(write.addr.clone());
            }
            if is_first_write(stale, write.before_revision, &transaction.id) {
                self.left.remove(address);
            }
        }
        None
    }
}

/// Returns true if a write has begun with the record that the plan expects. The revisions of a
/// record that was made anew start again, so they count only up to its creation.
fn is_first_write(stale: &StaleRecord, before: u64, by: &TransactionId) -> bool {
    let created = stale.found.generation.as_ref();
    let is_of_new_record =
        created != stale.expected.generation.as_ref() && created.is_some_and(|it| it < by);
    let expected = stale.expected.count;
    !is_of_new_record && (expected.min(1)..=expected).contains(&before)
}
