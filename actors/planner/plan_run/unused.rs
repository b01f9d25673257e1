//! Marks the reads of a plan that its apply need not record.

use super::PlanRun;
use crate::evaluator::rounds::FindUnused;
use crate::evaluator::state::NewAnswer;
use crate::run::RunError;
use pravo_plan::{Plan, ReadKind, Refresh};
use std::collections::BTreeMap;

impl PlanRun<'_> {
    /// Marks the data sources whose answers differ only in what nothing uses.
    pub(super) async fn mark_unused_answers(&self, plan: &mut Plan) -> Result<(), RunError> {
        let may_be_applied = self.options.save || self.options.apply_follows;
        if !may_be_applied || self.options.refresh == Refresh::All {
            return Ok(());
        }

        let graph = &self.context.graph;
        let mut reads: BTreeMap<_, _> = plan
            .changes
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
                change.extras.unused = true;
            }
        }
        Ok(())
    }
}
