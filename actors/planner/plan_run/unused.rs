//! Marks the reads of a plan that its apply need not lock, or not even record.

use super::PlanRun;
use crate::evaluator::rounds::FindUnused;
use crate::evaluator::state::NewAnswer;
use crate::run::RunError;
use pravo_model::Mode;
use pravo_plan::{Action, Change, ReadKind, Reason, Refresh};
use std::collections::BTreeMap;

impl PlanRun<'_> {
    /// Marks the answers that travel in the plan of a folder.
    pub(super) fn mark_carried_answers(&self, changes: &mut [Change]) {
        if !self.context.graph.conventions.carries_writes {
            return;
        }
        for change in changes {
            let is_answer = change.action == Action::Read && !change.deferred();
            let record = self.results.records.get(&change.address);

            // Only an apply that takes the lock is sure to remove that of a stopped one.
            let is_left_locked = change
                .reasons
                .iter()
                .any(|it| matches!(it, Reason::LockLeft(..)));
            if is_answer
                && !is_left_locked
                && record.is_some_and(|it| it.mode == Mode::Data)
                && change.moved_from().is_none()
            {
                change.extras.is_carried_answer = true;
            }
        }
    }

    /// Marks the data sources whose answers differ only in what nothing uses.
    pub(super) async fn mark_unused_answers(&self, changes: &mut [Change]) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let is_hidden = graph.conventions.hides_unused_answers;
        let may_be_applied = self.options.purpose.may_save() || self.options.purpose.applies();
        let is_recorded = self.options.refresh == Refresh::All;
        if !is_hidden && (!may_be_applied || is_recorded) {
            return Ok(());
        }

        let mut reads: BTreeMap<_, _> = changes
            .iter_mut()
            .filter(|change| change.read == Some(ReadKind::Differs))
            .filter_map(|change| Some((graph.index(&change.address)?, change)))
            .collect();
        if reads.is_empty() {
            return Ok(());
        }

        let answers = reads.keys().map(|index| NewAnswer {
            index: *index,
            decides_nodes: self.answered[*index],
        });
        for index in self
            .context
            .evaluator
            .ask(FindUnused(answers.collect()))
            .await??
        {
            if let Some(change) = reads.get_mut(&index) {
                change.extras.unused = !is_recorded;
                change.extras.hidden = is_hidden;
            }
        }
        Ok(())
    }
}
