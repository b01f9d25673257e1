//! Takes over Terraform's state for a plan that was saved before pravo had it, or in a job that has
//! handed on only Terraform's file.
//!
//! Such a plan has the revisions of a copy in memory, or of that job's state. It fits any state
//! that holds the same file, so its revisions are exchanged for those of that state. The plan file
//! keeps its own.

use crate::context::Context;
use crate::error::Error;
use crate::kind::StateAccess;
use crate::kind::folder::link::take_over::sync_of;
use crate::run;
use pravo_actors::RunError;
use pravo_model::meta::TfstateSync;
use pravo_model::{Address, Record, Revision};
use pravo_plan::saved::SavedPlanData;
use pravo_plan::{PendingTakeOver, Plan};
use pravo_spec::Specified;
use pravo_store::{Records, State, moves};
use std::collections::{BTreeMap, BTreeSet};

/// Makes the take-over that a plan has left to its apply, if there is one.
///
/// # Errors
/// Fails before it writes anything if the configuration or the file is not that of the plan.
pub(super) fn prepare(context: &Context, saved: &mut SavedPlanData) -> Result<(), Error> {
    let context = &context.as_planned(saved);
    let Some((mut take_over, digest)) = due_take_over(context, saved) else {
        return Ok(());
    };
    let stale =
        |reason: &str| Error::from(RunError::stale(true, &[reason], &context.command_hints()));

    let specification = super::load(context, saved)?;
    let (settings, declared) = (specification.settings(), specification.declarations());
    if declared.fingerprint() != saved.plan.header.fingerprint {
        return Err(stale("the configuration changed since the plan was made"));
    }
    if settings
        .backend
        .as_ref()
        .map(|it| it.place.digest())
        .as_ref()
        != Some(&take_over.place)
    {
        return Err(stale("the plan was made for another backend"));
    }

    let checked_sync = |state: &State| {
        let sync = sync_of(state).cloned().unwrap_or_default();
        if sync.imported_digest() == digest || sync.equal_digest() == Some(&digest) {
            return Ok(sync);
        }
        Err(stale(
            "Terraform's state file changed since the plan was made",
        ))
    };
    checked_sync(
        &context
            .open_root(settings, StateAccess::Plan, Some(declared))?
            .state,
    )?;

    // Terraform may have written the file once more in between.
    let state = run::open_state(context, &specification, &Default::default())?.state;
    let sync = checked_sync(&state)?;

    let plan = &mut saved.plan;
    exchange_revisions(plan, context.wait(state.records())?, &sync, &digest);
    plan.seen.imported_tfstate = Some(sync.imported_digest().to_owned());
    take_over.lineage = state.lineage().map(str::to_owned);
    plan.take_over = Some(take_over);
    Ok(())
}

/// Returns the take-over that a plan needs here, with the digest of its file.
fn due_take_over(context: &Context, saved: &SavedPlanData) -> Option<(PendingTakeOver, String)> {
    let plan = (!saved.finished).then_some(&saved.plan)?;
    if let Some(take_over) = plan.take_over.clone() {
        let digest = plan.seen.imported_tfstate.clone();
        return Some((take_over, digest.unwrap_or_default()));
    }

    // The usual checks of the plan report whatever fails here.
    let file = plan.equal_tfstate.clone()?;
    let location = context.settings().ok()?.state;
    let state = context.storage.peek(&location).ok()?;
    let take_over = PendingTakeOver {
        place: file.place,
        lineage: None,
    };
    state
        .is_none_or(|it| it.lineage() != Some(&plan.header.lineage))
        .then_some((take_over, file.digest))
}

/// Lets a plan expect the stored revision of each record that is still as in the file.
fn exchange_revisions(plan: &mut Plan, mut records: Records, sync: &TfstateSync, digest: &str) {
    moves::as_planned(&mut records, &plan.carried.addresses_only());

    let is_as_in_file = |record: &Record| {
        sync.equal_digest() == Some(digest)
            || sync
                .imported_by()
                .is_some_and(|it| record.txn.as_ref() == Some(it))
    };
    let exchange = |address: &Address, expected: &mut Revision| match records.get(address) {
        _ if expected.count == 0 => {}
        Some(record) if is_as_in_file(record) => *expected = record.at(),
        // The plan is stale, and the message should not say that the record was created again.
        _ if sync.imported_by().is_some() => expected.generation = sync.imported_by().cloned(),
        _ => {}
    };

    // A change that an earlier part has applied has a stored revision already.
    let applied = plan.changes.iter().filter(|it| it.extras.applied.is_some());
    let applied = BTreeSet::from_iter(applied.map(|it| &it.address));
    let pending = plan
        .expects
        .iter_mut()
        .filter(|(it, _)| !applied.contains(it));
    for (address, expected) in pending.chain(&mut plan.reads) {
        exchange(address, expected);
    }

    // The file also names indirect dependencies, which the records of the plan did not have.
    let destroying = plan.changes.iter_mut().filter(|it| it.destroys_object());
    let mut users =
        BTreeMap::from_iter(destroying.map(|it| (&it.address, &mut it.extras.indirect_users)));
    for record in records.values().filter(|it| is_as_in_file(it)) {
        for used in record.used() {
            if let Some(users) = users.get_mut(used) {
                users.push(record.addr.clone());
            }
        }
    }
    users.into_values().for_each(|it| it.sort());

    for (address, refresh) in &mut plan.carried.refreshes {
        let mut revision = refresh.record.at();
        exchange(address, &mut revision);
        refresh.record.revision = revision.count;
        refresh.record.generation = revision.generation;
    }
}
