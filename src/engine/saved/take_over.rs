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
use pravo_model::text::one_line;
use pravo_model::{Address, Diagnostic, Record, Revision};
use pravo_plan::saved::SavedPlanData;
use pravo_plan::{PendingTakeOver, Plan};
use pravo_spec::{CachedConfig, Specified};
use pravo_store::{Records, State, moves};
use std::collections::{BTreeMap, BTreeSet};

/// Fails if the folder is initialised for another environment than the plan was made for. Such a
/// plan is not stale: the same plan command would now run against the wrong state.
pub(super) fn refuse_other_backend(context: &Context, saved: &SavedPlanData) -> Result<(), Error> {
    let inputs = saved.inputs.terraform.as_ref();
    let Some(planned) = inputs.and_then(|it| it.backend.as_ref()) else {
        return Ok(());
    };

    // The apply reports a folder whose settings are wrong.
    let Ok(settings) = context.kind.early_settings(context) else {
        return Ok(());
    };
    let now = settings.backend.as_ref().map(|it| &it.place);
    let Some(now) = now.filter(|it| it.digest() != planned.digest) else {
        return Ok(());
    };

    // The state may have moved, or another job may reach it by other settings.
    let state = context.storage.peek(&settings.state)?;
    if state.is_some_and(|it| it.lineage() == Some(&saved.plan.header.lineage)) {
        return Ok(());
    }

    let name = one_line(&planned.name);
    let error = Diagnostic::error(if name == now.to_string() {
        format!("the plan was made for {name} with other settings of the backend")
    } else {
        format!("the plan was made for {name}, and the folder is initialised for {now}")
    });
    let help = format!(
        "to apply it, first run {} with the backend and the -backend-config of the plan",
        context.command("init -reconfigure")
    );
    Err(Error::Failed(vec![error.with_help(help)]))
}

/// Makes the take-over that a plan has left to its apply, if there is one.
///
/// # Errors
/// Fails before it writes anything if the configuration or the file is not that of the plan.
pub(super) fn prepare(context: &Context, saved: &mut SavedPlanData) -> Result<(), Error> {
    let context = &context.as_planned(saved);
    let Some(due) = DueTakeOver::of(context, saved) else {
        return Ok(());
    };

    let specification = super::load(context, saved)?;
    let stale =
        |reason: &str| Error::from(RunError::stale(true, &[reason], &context.command_hints()));
    due.check_root(&saved.plan, &specification).map_err(stale)?;

    let (settings, declared) = (specification.settings(), specification.declarations());
    let opened = context.open_root(settings, StateAccess::Plan, Some(declared))?;
    due.check_file(&opened.state).map_err(stale)?;
    drop(opened);

    // Terraform may have written the file once more in between.
    let state = run::open_state(context, &specification, &Default::default())?.state;
    due.check_file(&state).map_err(stale)?;
    due.fit_to(context, &mut saved.plan, &state)
}

/// The take-over that a plan needs in this checkout.
pub(super) struct DueTakeOver {
    take_over: PendingTakeOver,
    /// The digest of the file that the plan was made from.
    digest: String,
}

impl DueTakeOver {
    /// Returns `None` if the plan needs none.
    pub(super) fn of(context: &Context, saved: &SavedPlanData) -> Option<Self> {
        let plan = (!saved.finished).then_some(&saved.plan)?;
        if let Some(take_over) = plan.take_over.clone() {
            let digest = plan.seen.imported_tfstate.clone().unwrap_or_default();
            return Some(Self { take_over, digest });
        }

        // The usual checks of the plan report whatever fails here.
        let file = plan.equal_tfstate.clone()?;
        let location = context.settings().ok()?.state;
        let state = context.storage.peek(&location).ok()?;
        let due = Self {
            take_over: PendingTakeOver {
                place: file.place,
                lineage: None,
            },
            digest: file.digest,
        };
        state
            .is_none_or(|it| it.lineage() != Some(&plan.header.lineage))
            .then_some(due)
    }

    /// Fails with the reason if the configuration or the backend is not that of the plan.
    pub(super) fn check_root(&self, plan: &Plan, specification: &CachedConfig) -> Result<(), &str> {
        if specification.declarations().fingerprint() != plan.header.fingerprint {
            return Err("the configuration changed since the plan was made");
        }

        let backend = specification.settings().backend.as_ref();
        if backend.is_none_or(|it| it.place.digest() != self.take_over.place) {
            return Err("the plan was made for another backend");
        }
        Ok(())
    }

    /// Fails with the reason if a state does not hold the file of the plan.
    pub(super) fn check_file(&self, state: &State) -> Result<(), &str> {
        let sync = sync_of(state).cloned().unwrap_or_default();
        if sync.imported_digest() == self.digest || sync.equal_digest() == Some(&self.digest) {
            return Ok(());
        }
        Err("Terraform's state file changed since the plan was made")
    }

    /// Lets the plan expect the revisions of a state that holds its file.
    pub(super) fn fit_to(
        mut self,
        context: &Context,
        plan: &mut Plan,
        state: &State,
    ) -> Result<(), Error> {
        let sync = sync_of(state).cloned().unwrap_or_default();
        exchange_revisions(plan, context.wait(state.records())?, &sync, &self.digest);
        plan.seen.imported_tfstate = Some(sync.imported_digest().to_owned());

        self.take_over.lineage = state.lineage().map(str::to_owned);
        plan.take_over = Some(self.take_over);
        Ok(())
    }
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
