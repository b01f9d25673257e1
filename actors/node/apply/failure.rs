//! Records what a failed call left. It may have taken effect anyway, as after a timeout, so the
//! next plan reads the record whatever its refresh age.

use super::{LockEnd, Run, StepFailure};
use crate::node::ask::{Object, ResourceClient};
use crate::node::recheck::differing_since_plan;
use crate::node::record::GenerationChange;
use crate::run::RunError;
use crate::transaction::Write;
use pravo_model::{Action as LoggedAction, Diagnostic, Record, TouchedNode};
use pravo_plan::Action;

impl Run<'_> {
    /// Handles a call whose outcome is unknown. An existing record loses its refresh time, so that
    /// the next plan reads it. For a create, the lock is the only trace.
    pub(super) async fn outcome_unknown(
        &mut self,
        create: bool,
        replaces: bool,
        step_failure: StepFailure,
    ) -> StepFailure {
        let done = match (create, replaces) {
            (_, true) => LoggedAction::Replace,
            (true, false) => LoggedAction::Create,
            (false, false) => LoggedAction::Update,
        };
        if create {
            self.report.end_lock(LockEnd::Trace);
            let before = self.recorded().map_or(0, |record| record.revision);
            let mut touched = TouchedNode::new(self.address.clone(), done, before, 0);
            touched.unknown = true;
            self.note(touched).await;
            return self.orphan_hint(step_failure);
        }
        match self.mark_uncertain(done).await {
            Ok(()) => step_failure,
            Err(worse) => worse,
        }
    }

    fn orphan_hint(&self, step_failure: StepFailure) -> StepFailure {
        let StepFailure::Failed(mut error) = step_failure else {
            return step_failure;
        };
        error.join(RunError::of(
            error.error_kind,
            Diagnostic::warning(format!(
                "{}: whether the object was created is not known; look for an object nobody \
                 manages",
                self.name()
            )),
        ));
        StepFailure::Failed(error)
    }

    /// Logs that the outcome of a call is unknown, and raises the revision of its record.
    pub(super) async fn mark_uncertain(&mut self, done: LoggedAction) -> Result<(), StepFailure> {
        let Some(mut record) = self.doubtful_record() else {
            return Ok(());
        };
        self.writer()
            .stamp(&mut record, self.recorded(), GenerationChange::Continues);
        let mut touched = self.touched(done, record.revision);
        touched.unknown = true;
        self.append(Write::Put(record, self.version()), Some(touched))
            .await?;
        Ok(())
    }

    /// Makes the next plan read the record. Its revision stays, so a saved plan can be tried again.
    pub(super) async fn mark_due(&mut self) -> Result<(), StepFailure> {
        if let Some(record) = self.doubtful_record() {
            self.append(Write::Put(record, self.version()), None)
                .await?;
        }
        Ok(())
    }

    /// Returns true if the failed change of a saved plan has left its object as it was. Many
    /// providers return the planned values with their error, so only a read can tell.
    pub(super) async fn is_unchanged_by_failure(
        &self,
        client: &ResourceClient<'_>,
        prior: &Object,
    ) -> bool {
        if !self.work.is_saved || prior.data.is_null() || self.cancellation().is_set() {
            return false;
        }

        let read = Box::pin(client.refresh(prior)).await;
        read.is_ok_and(|(found, _)| {
            differing_since_plan(&client.typed.block, &prior.data, &found.data).is_none()
        })
    }

    /// Returns the record without its refresh time, and with the edges that an update would give
    /// it.
    fn doubtful_record(&self) -> Option<Box<Record>> {
        let mut record = Box::new(self.recorded()?.clone());
        record.refreshed_at = None;

        let change = &self.work.target.change;
        if change.action == Action::Update {
            let used = self.context.graph.with_indirect(change.dependencies.iter());
            record.add_uses(used.into_iter().cloned());
        }
        Some(record)
    }

    async fn note(&mut self, touched: TouchedNode) {
        self.report.logged = true;
        let sent = self
            .work
            .transaction
            .send(crate::transaction::Note(touched))
            .await;
        if sent.is_err() {
            tracing::debug!("the transaction ended before a note");
        }
    }

    /// Records the object that a failed destroy left.
    pub(super) async fn keep_rest(
        &mut self,
        asked: &ResourceClient<'_>,
        object: Object,
    ) -> Result<(), StepFailure> {
        let Some(stored) = self.work.target.record.clone() else {
            return Ok(());
        };
        let mut record = stored.value.clone();
        let attributes = pravo_model::Attributes::from_data(&object.data, &asked.typed.kind);
        record.attributes = attributes.map_err(|error| self.unrecordable(&error))?;
        record.schema_version = asked.typed.schema.version;
        record.extras.private = pravo_model::PrivateData::new(object.private);
        record.config_hash.clear();
        record.refreshed_at = None;
        let old = stored.value;
        self.writer()
            .stamp(&mut record, Some(&old), GenerationChange::Continues);
        let touched = self.touched(LoggedAction::Delete, record.revision);
        self.append(
            Write::Put(Box::new(record), Some(stored.version)),
            Some(touched),
        )
        .await?;
        Ok(())
    }
}
