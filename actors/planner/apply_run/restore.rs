//! Brings the evaluator back to where it was when a saved plan was made.

use super::ApplyRun;
use crate::evaluator::state::{PlanInput, PublishedValue};
use crate::evaluator::{Load, Restore};
use crate::loaded::StateParts;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::Data;
use pravo_plan::Change;
use pravo_store::{Records, moves};
use std::sync::Arc;

impl ApplyRun<'_> {
    /// Returns all records as the plan sees them. Those that it names are `checked` under the
    /// locks.
    pub(super) async fn records_of_saved_plan(
        &self,
        checked: &Records,
    ) -> Result<RecordIndex, RunError> {
        let mut records = self.context.records(StateParts::Records).await?.records;
        moves::as_planned(&mut records, &self.plan.carried);
        records.extend(checked.clone());
        Ok(RecordIndex::new(&self.context.graph, records))
    }

    /// Gives the evaluator the records, and the planned values of the changes that are left.
    pub(super) async fn restore(&self, records: &RecordIndex) -> Result<(), RunError> {
        let context = self.context;
        let input = PlanInput::of(records.clone(), context.nodes.clock.now());
        context.evaluator.ask(Load(input)).await?;

        let changes = self.changes().chain(&self.plan.own_answers);
        self.publish_planned(changes.filter_map(|it| Some((it, it.after.clone()?))))
            .await?;

        let later = self.later_answers.iter().filter_map(|(address, answer)| {
            let value = PublishedValue::of(Arc::clone(answer), false);
            Some((context.graph.index(address)?, value))
        });
        context.evaluator.ask(Restore(later.collect())).await
    }

    /// Lets the readers of some changes see these objects.
    pub(super) async fn publish_planned<'a>(
        &self,
        objects: impl Iterator<Item = (&'a Change, Arc<Data>)>,
    ) -> Result<(), RunError> {
        let values = objects.filter_map(|(change, object)| {
            let index = self.context.graph.index(&change.address)?;
            let pending = change.action.is_change() || change.deferred();
            Some((index, PublishedValue::of(object, pending)))
        });
        self.context.evaluator.ask(Restore(values.collect())).await
    }
}
