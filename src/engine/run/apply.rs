//! Applies a plan with the actors of a run.
//!
//! [`Run::begin_apply`] gives the [`Changes`] without which nothing is applied. The caller finishes
//! them once the run has ended.

use super::Run;
use crate::error::Error;
use crate::kind::folder::link::{Changes, Extent, Publishing};
use pravo_actors::{Applied, ApplyOptions, LastCheck, RunError};
use pravo_model::{Address, Mode};
use pravo_plan::{Change, Plan};
use std::collections::BTreeMap;

impl Run {
    /// Makes the last checks of a plan that need no lock, and gets the state ready for it.
    pub(crate) fn begin_apply(&self, plan: &Plan) -> Result<Changes, Error> {
        self.check_commands(plan)?;
        if let Some(error) = &self.unrecovered {
            return Err(error.clone().into());
        }
        if !self.context.storage.has_scratch_states {
            self.context.storage.wait_out_outages(&self.cancel);
        }

        // The plan may have had read-only credentials. Find that out before anything is changed.
        if self.is_unprepared {
            self.context.storage.writer(self.locker.state().clone())?;
        }
        self.begin_changes(self.extent_of(plan))
    }

    /// Gets the state ready for a write.
    pub(crate) fn begin_changes(&self, extent: Extent) -> Result<Changes, Error> {
        // The records would be written to memory, and their objects be lost with this process.
        if self.is_temporary && extent != Extent::Notes {
            return Err(Error::failed("the state has not been migrated"));
        }
        Changes::begin(
            &self.context,
            self.backend.as_ref().filter(|_| !self.is_temporary),
            self.locker.clone(),
            extent,
            self.lock_timeout,
            &self.cancel,
        )
    }

    /// Applies a plan.
    pub(crate) fn apply(
        &self,
        changes: &Changes,
        mut options: ApplyOptions,
        plan: Plan,
    ) -> Result<Applied, Error> {
        self.finish_moves(changes)?;
        if !plan.changes.iter().any(Change::destroys) {
            self.locker.state().keep_records(None);
        }
        options.last_check = self.last_check(changes, options.later.is_some());

        let drift = BTreeMap::from_iter(plan.drift.iter().map(|it| (it.address.clone(), it.gone)));
        let is_whole =
            plan.seen.scope.is_whole() && options.later.as_ref().is_none_or(Vec::is_empty);

        // An object uses the output of another root until an apply has taken it away. So the old
        // reads are dropped only once the whole root is up to date.
        self.add_reads();
        let steps = || self.call(|session| session.apply_under(options, plan));
        let mut applied = changes.during(&self.cancel, steps)?;
        if is_whole && applied.error.is_none() && applied.left.is_none() && !applied.plans_again {
            self.drop_old_reads();
        }
        if let Some(error) = &mut applied.error {
            self.positions.add_to_error(error);
        }

        if applied.error.is_none() && !drift.is_empty() {
            self.accept_drift(&drift)?;
        }
        Ok(applied)
    }

    /// Begins, applies and finishes a plan that needs no approval, as that of a test.
    pub(crate) fn apply_at_once(&self, plan: Plan) -> Result<Applied, Error> {
        let changes = self.begin_apply(&plan)?;
        let applied = self.apply(&changes, ApplyOptions::default(), plan);
        changes.finish(applied)
    }

    /// Finishes the moves of a command that was killed.
    pub(crate) fn finish_moves(&self, changes: &Changes) -> Result<(), Error> {
        if !self.has_unfinished_moves || self.folder().is_none() {
            return Ok(());
        }
        self.context.wait(async {
            let finished = changes.locker().finish_moves_for_apply().await;
            finished.map_err(|refusal| RunError::rejected("apply", &refusal, &self.spelling))
        })
    }

    /// Returns what an apply of a plan writes. An empty apply must not turn a newer file of
    /// Terraform's into a conflict.
    fn extent_of(&self, plan: &Plan) -> Extent {
        let moves_or_imports = plan
            .changes
            .iter()
            .any(|it| it.moved_from().is_some() || it.extras.imported.is_some());

        // Terraform's file also has the sensitive marks and the edges of unchanged objects.
        let publishes = self.folder().is_some_and(|(folder, backend)| {
            folder.publishing(backend, self.locker.state()) == Publishing::Records
        });
        let changes_file = publishes
            && (plan.changes.iter().any(|it| it.mode == Mode::Managed)
                || plan.outputs.to_write().next().is_some());

        let changes_records = plan.has_changes()
            || self.has_unfinished_moves
            || moves_or_imports
            || !plan.drift.is_empty();
        if changes_records || changes_file {
            Extent::Records
        } else {
            Extent::Notes
        }
    }

    /// Returns what an apply has to do once it has its locks, if there is anything.
    fn last_check(&self, changes: &Changes, is_saved: bool) -> Option<LastCheck> {
        // While this apply waited for its locks, other roots may have changed.
        let checks_outputs = !self.lock_timeout.is_zero();
        let of_changes = changes.last_check(&self.cancel);
        if !checks_outputs && of_changes.is_none() {
            return None;
        }

        let context = self.context.clone();
        let own = self.location.clone();
        Some(LastCheck(Box::new(move || {
            if checks_outputs {
                context.check_outputs(&own, is_saved)?;
            }
            of_changes
                .as_ref()
                .map_or(Ok(()), |check| check().map_err(Error::into_run_error))
        })))
    }

    /// Accepts the drift of resources, each given with true if it was gone. One that an apply has
    /// fixed since is left alone.
    fn accept_drift(&self, drift: &BTreeMap<Address, bool>) -> Result<(), Error> {
        let records = self.context.wait(self.locker.state().records())?;
        let unchanged = records
            .values()
            .filter(|it| it.is_marked() && drift.get(&it.addr) == Some(&it.gone));
        let unchanged = unchanged.map(|it| it.as_ref().clone()).collect();
        self.context
            .wait(self.locker.accept_drift(unchanged, self.carries_writes))
    }
}
