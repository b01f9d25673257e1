//! Gives a saved plan later answers of its data sources, where its own may be out of date.
//!
//! The proof then shows if the plan holds with them. If so, the apply goes on with those, and so
//! never writes an older answer over a colleague's.

use super::ApplyRun;
use crate::graph::plan_scope::PlanScope;
use crate::node::recheck::look_up_again;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use futures_util::{StreamExt, TryStreamExt, stream};
use pravo_model::{Address, Data, Mode, Record};
use pravo_plan::Change;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

impl ApplyRun<'_> {
    pub(super) fn carried_answers(&self) -> impl Iterator<Item = &Change> {
        let answers = self.plan.own_answers.iter();
        answers.filter(|it| it.extras.is_carried_answer)
    }

    pub(super) fn deferred_reads(&self) -> BTreeSet<&Address> {
        let deferred = self.changes().filter(|it| it.deferred());
        deferred.map(|it| &it.address).collect()
    }

    /// Takes the recorded answer of each `refreshed` data source in place of the plan's own.
    pub(super) fn take_recorded_answers(
        &mut self,
        refreshed: &BTreeSet<Address>,
        records: &RecordIndex,
    ) {
        let later = self.carried_answers().filter_map(|change| {
            let record = records.get(refreshed.get(&change.address)?)?;
            Some((record, self.object_of(record)?))
        });
        for (record, answer) in Vec::from_iter(later) {
            self.take_answer(&record.addr, answer, Some(&record.config_hash));
        }
    }

    /// Reads the data sources that depend on an `updated` resource, as a plan of that update would.
    /// Takes the answers that differ, and returns their addresses.
    pub(super) async fn read_answers_again(
        &mut self,
        scope: &PlanScope,
        updated: &[&Record],
        records: &RecordIndex,
    ) -> Result<Vec<Address>, RunError> {
        let due = self.sources_below(scope, updated);
        if due.is_empty() {
            return Ok(Vec::new());
        }
        self.restore(records).await?;

        let context = self.context;
        let read = async |index: usize| {
            let address = context.graph.graph.address(index);
            let answer = look_up_again(&context.nodes, index).await?;
            let unread = || {
                let name = context.graph.spell(address);
                let reason =
                    format!("{name} depends on an updated resource, and can't be read yet");
                RunError::stale(true, &[reason], &context.graph.spelling.command_hints)
            };
            Ok::<_, RunError>((address, answer.ok_or_else(unread)?))
        };
        let reads = stream::iter(due).map(&read).buffered(context.parallelism);
        let mut answers: Vec<_> = reads.try_collect().await?;

        let own = self.changes().chain(&self.plan.own_answers);
        let own = BTreeMap::from_iter(own.map(|it| (&it.address, it.after.as_deref())));
        answers.retain(|(address, answer)| {
            let recorded = || self.object_of(records.get(address)?);
            let later = self.later_answers.get(*address).map(|it| &**it);
            let known = later.or_else(|| *own.get(address)?).cloned();
            known.or_else(recorded).as_ref() != Some(answer)
        });

        let addresses = Vec::from_iter(answers.iter().map(|it| it.0.clone()));
        for (address, answer) in answers {
            self.take_answer(address, answer, None);
        }
        Ok(addresses)
    }

    /// Returns the data sources of a scope that the plan has read below these resources.
    fn sources_below(&self, scope: &PlanScope, updated: &[&Record]) -> Vec<usize> {
        let graph = &self.context.graph;
        let resources = updated.iter().filter(|it| it.mode == Mode::Managed);
        let indexes = resources.filter_map(|it| graph.index(&it.addr));
        let below = BTreeSet::from_iter(indexes.flat_map(|it| graph.graph.downstream(it)));

        let deferred = self.deferred_reads();
        let inputs = scope.inputs(graph).filter(|it| !deferred.contains(it));
        inputs
            .filter_map(|it| graph.index(it))
            .filter(|it| below.contains(it) && graph.nodes[*it].decl.mode == Mode::Data)
            .collect()
    }

    /// Lets readers see an answer, and lets the step of its data source keep that one.
    fn take_answer(&mut self, address: &Address, answer: Data, config_hash: Option<&str>) {
        let answer = Arc::new(answer);
        let task = self.tasks.iter_mut().find(|it| it.address == *address);
        if let Some(target) = task.and_then(|it| it.target.as_mut()) {
            let state = Arc::make_mut(&mut target.planned_state);
            state.planned = Arc::clone(&answer);
            if let Some(hash) = config_hash {
                state.config_hash = Some(hash.into());
            }
        }
        self.later_answers.insert(address.clone(), answer);
    }
}
