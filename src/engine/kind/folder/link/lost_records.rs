//! Notices a record that has vanished without a delete.
//!
//! A bucket's rule for expiry never harms a state file in use, but it takes the record of a
//! resource that has not changed for a year. The next apply would create that resource again, and
//! overwrite the only file that still has it.
//!
//! The sync record counts the resources of the last complete file, so the usual job compares two
//! numbers. The file and the log are read only if records are short.

use super::Publishing;
use super::compare::{add_differences, read_if_changed};
use super::take_over::sync_of;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::tfstate::ConfirmedRecords;
use pravo_model::meta::TfstateSync;
use pravo_model::{Address, Diagnostic, LockKind, Mode, Record, Time, TransactionId};
use pravo_spec::terraform::Backend;
use pravo_store::State;
use std::collections::BTreeSet;
use std::time::Duration;

/// The longest time that an apply is taken to wait for locks, after it has got its ID.
const LONGEST_WAIT: Duration = Duration::from_secs(24 * 3600);

/// Returns true if a record counts as a resource of the file.
pub(super) fn is_resource(record: &Record) -> bool {
    record.mode == Mode::Managed && !record.extras.is_planned_import
}

impl Folder<'_> {
    /// Like [`Self::refuse_lost_records`], for a command that has not read the records.
    pub(crate) fn require_all_records(
        &self,
        backend: &Backend,
        state: &State,
    ) -> Result<(), Error> {
        let records = self.wait(state.records())?;
        self.refuse_lost_records(backend, state, records.values().map(|it| &it.value))
    }

    /// Fails if the `records` lack a resource of Terraform's file that no command has removed.
    pub(crate) fn refuse_lost_records<'a>(
        &self,
        backend: &Backend,
        state: &State,
        records: impl Iterator<Item = &'a Record> + Clone,
    ) -> Result<(), Error> {
        let Some((place, sync)) = backend.place.tfstate.as_ref().zip(sync_of(state)) else {
            return Ok(());
        };
        let Some((expected, since)) = sync.resources().zip(sync.newer_after()) else {
            return Ok(());
        };

        let is_older = |record: &Record| record.generation.as_ref().is_none_or(|it| it <= since);
        let older = records.clone().filter(|it| is_resource(it) && is_older(it));
        let is_outdated = sync.is_ahead() && self.publishing(backend, state) != Publishing::Records;
        if is_outdated || older.count() >= expected {
            return Ok(());
        }

        let Some(mut file) = read_if_changed(self, place, &TfstateSync::default())? else {
            return Ok(());
        };
        file.records.retain(|_, it| is_resource(it));
        for record in records {
            file.records.remove(&record.addr);
        }
        if file.records.is_empty() {
            return Ok(());
        }

        // Other jobs may have created or deleted a resource meanwhile.
        for record in ConfirmedRecords::of(&self.wait(state.records())?).records {
            file.records.remove(&record.addr);
        }
        for address in self.touched_since(state, since.time())? {
            file.records.remove(&address);
        }
        if file.records.is_empty() {
            return Ok(());
        }

        let mut error = Diagnostic::error(format!(
            "{} has lost records that {place} still has, and no command has deleted them",
            state.location()
        ));
        let names = Vec::from_iter(file.records.values().map(Record::terraform_address));
        add_differences(&mut error, &names);
        Err(Error::Failed(vec![error.with_help(format!(
            "go on from the file with {}, or forget those resources with -prefer=pravo; if a rule \
             of the bucket has expired them, take the state out of that rule",
            self.command("state import-tfstate -prefer=tfstate")
        ))]))
    }

    /// Returns the nodes that commands have changed since a moment, or may be changing.
    fn touched_since(
        &self,
        state: &State,
        moment: Option<Time>,
    ) -> Result<BTreeSet<Address>, Error> {
        // An edit is logged after its writes, and before it releases its locks.
        let listing = self.wait(self.locker(state.clone()).lock_listing())?;
        let locks = listing.read.found.into_iter().map(|it| it.value);
        let mut touched = BTreeSet::from_iter(
            locks
                .filter(|it| it.kind == LockKind::Lock)
                .map(|it| it.addr),
        );

        let start = moment.map(|it| TransactionId::bound(it, LONGEST_WAIT));
        let transactions = self.wait(async {
            let ids = state
                .transaction_ids_after(&start.unwrap_or_default())
                .await?;
            state.some_transactions(&ids).await.into_whole()
        })?;
        for transaction in transactions {
            let has_ended_before = transaction.finished.is_some_and(|it| Some(it) < moment);
            if has_ended_before || transaction.is_take_over() {
                continue;
            }
            touched.extend(transaction.scope.into_iter().flat_map(|it| it.holds));

            let removals = transaction
                .changes
                .into_iter()
                .filter(|it| it.after_revision == 0);
            touched.extend(removals.map(|it| it.addr));
        }
        Ok(touched)
    }
}
