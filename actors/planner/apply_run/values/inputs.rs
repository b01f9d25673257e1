//! Finds the records that a saved plan has to be evaluated with again, and tells which of their
//! effects are no concern of the plan.

use super::{ApplyRun, Differences};
use crate::graph::plan_scope::{PlanScope, is_covered_by_revision};
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::record::new_user_text;
use pravo_model::{Address, Mode, Record, Time};
use pravo_plan::coverage::uses::RecordedUses;
use std::collections::{BTreeMap, BTreeSet};

impl ApplyRun<'_> {
    /// Returns the records whose objects may not be those that the plan has seen.
    pub(super) fn find_refreshed(
        &self,
        scope: &PlanScope,
        records: &RecordIndex,
    ) -> BTreeSet<Address> {
        let (graph, plan) = (&*self.context.graph, &self.plan);
        let planned_at = Time::parse(&plan.header.created).ok();
        let applied = BTreeMap::from_iter(plan.applied_changes.iter().map(|it| (&it.address, it)));
        let answers = BTreeMap::from_iter(self.carried_answers().map(|it| (&it.address, it)));

        let may_differ = |address: &&Address| {
            let digest = plan.input_digests.get(*address);
            let Some(record) = records.get(address) else {
                return digest.is_some() && !applied.contains_key(*address);
            };
            if is_covered_by_revision(graph, plan, record) {
                return false;
            }

            // The plan has an answer of its own, so only a later one counts.
            if let Some(own) = answers.get(*address) {
                let is_later = !digest.is_some_and(|it| record.has_object_digest(it));
                return is_later && self.object_of(record).as_ref() != own.after.as_deref();
            }

            // An earlier part has written this record, so its digest is of no use.
            if let Some(change) = applied.get(*address) {
                let is_rewritten =
                    record.updated_at > planned_at && record.txn != change.extras.applied;
                let is_refreshed = record.mode == Mode::Managed
                    && record.refreshed_at > record.applied_at.max(planned_at);
                return is_rewritten || is_refreshed;
            }

            let carried = plan.carried.refreshes.get(*address);
            match digest
                .cloned()
                .or_else(|| Some(carried?.record.object_digest()))
            {
                Some(digest) => !record.has_object_digest(&digest),
                // Without a digest of its answer, the time has to tell.
                None if record.mode == Mode::Data => record.updated_at > planned_at,
                None => plan.evaluation.is_some() || record.updated_at > planned_at,
            }
        };

        let named = plan.expects.keys().chain(plan.reads.keys());
        let inputs = BTreeSet::from_iter(scope.inputs(graph).chain(named));
        inputs.into_iter().filter(may_differ).cloned().collect()
    }

    /// Notes the resources that others have applied since the plan, and whether it uses them.
    pub(super) fn note_work_of_others(&mut self, scope: &PlanScope, records: &RecordIndex) {
        let planned_at = Time::parse(&self.plan.header.created).ok();
        let parts = self.plan.applied_changes.iter();
        let own = BTreeSet::from_iter(parts.filter_map(|it| it.extras.applied.as_ref()));
        let inputs = BTreeSet::from_iter(scope.inputs(&self.context.graph));

        let theirs = records.indexed().map(|(_, it)| it).filter(|it| {
            it.applied_at > planned_at && !it.txn.as_ref().is_some_and(|txn| own.contains(txn))
        });
        self.applied_by_others = theirs
            .map(|it| (it.addr.clone(), inputs.contains(&it.addr)))
            .collect();

        if self.plan.seen.scope.is_whole() && !self.plan.is_destroy() {
            self.removed_by_others = self.missing_resources(records);
        }
    }

    /// Returns the declared resources that have no record, and that the plan does not create.
    fn missing_resources(&self, records: &RecordIndex) -> Vec<Address> {
        let mut planned = BTreeSet::from_iter(self.unapplied());
        planned.extend(&self.plan.postponed.held);

        let declared = self.context.graph.nodes.iter().map(|it| &it.decl);
        let resources = declared.filter(|it| it.mode == Mode::Managed);
        let addresses = resources.map(|it| &it.address);
        addresses
            .filter(|it| records.get(it).is_none() && !planned.contains(it))
            .cloned()
            .collect()
    }

    /// Fails if another apply has made a resource that the plan reads use one that depends on it
    /// here. The records would then have a cycle.
    pub(super) fn refuse_reversed_edges(
        &self,
        updated: &[&Record],
        records: &RecordIndex,
    ) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let mut updated = updated.to_vec();
        updated.retain(|record| {
            let index = graph.index(&record.addr);
            index.is_some_and(|it| *graph.nodes[it].dependencies != *record.dependencies)
        });
        if updated.is_empty() {
            return Ok(());
        }

        let uses = records.uses();
        let reason = |record: &Record| {
            let is_below = graph.graph.reachable(graph.index(&record.addr));
            let used = uses.used_by([&record.addr]);
            let mut others = used.into_iter().filter(|it| **it != record.addr);
            let user = others.find(|it| graph.index(it).is_some_and(|index| is_below[index]))?;
            Some(new_user_text(user, &record.addr, &graph.spelling))
        };
        let reasons = Vec::from_iter(updated.into_iter().filter_map(reason));
        if reasons.is_empty() {
            return Ok(());
        }
        Err(RunError::stale(
            true,
            &reasons,
            &graph.spelling.command_hints,
        ))
    }

    /// Drops the differences of a folder that are no concern of the plan.
    pub(super) fn excuse(
        &self,
        found: &mut Differences,
        refreshed: &BTreeSet<Address>,
        read_again: &[Address],
        updated: &[&Record],
        records: &RecordIndex,
    ) {
        let graph = &self.context.graph;
        if !graph.conventions.carries_writes {
            return;
        }
        let is_data = |index: usize| graph.nodes[index].decl.mode == Mode::Data;

        // One recorded answer may lead to the next, and both may be of different jobs. What counts
        // is whether their readers come out the same.
        let indexes = refreshed.iter().filter_map(|it| graph.index(it));
        let resources = indexes.filter(|it| !is_data(*it));
        let sources = resources.chain(read_again.iter().filter_map(|it| graph.index(it)));
        let is_below_resource = graph.graph.reachable(sources);
        let deferred = self.deferred_reads();
        let is_answer = |address: &Address, index: usize| {
            is_data(index) && !deferred.contains(address) && !is_below_resource[index]
        };

        // A resource that a colleague has applied with its new inputs counts by its values.
        let updated = BTreeMap::from_iter(updated.iter().map(|it| (&it.addr, it.applied_at)));
        let has_followed = |address: &Address, index: usize| {
            let inputs = graph.graph.upstream(index).iter();
            let inputs = inputs.filter(|it| refreshed.contains(graph.graph.address(**it)));
            let mut times = inputs.map(|it| records.at(*it).and_then(|it| it.updated_at));
            updated
                .get(address)
                .is_some_and(|applied_at| times.all(|it| it <= *applied_at))
        };

        found.configs.retain(|address| {
            let index = graph.index(address);
            !index.is_some_and(|it| is_answer(address, it) || has_followed(address, it))
        });

        // An output that shows only a later answer is newer than planned, and harms nothing.
        let answers = BTreeSet::from_iter(self.carried_answers().map(|it| &it.address));
        if read_again.is_empty() && refreshed.iter().all(|it| answers.contains(it)) {
            found.outputs.clear();
        }
    }
}
