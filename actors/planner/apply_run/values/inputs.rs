//! Finds the records that a saved plan has to be evaluated with again, and tells which of their
//! effects are no concern of the plan.

use super::ApplyRun;
use crate::evaluator::EvaluateConfig;
use crate::graph::plan_scope::{PlanScope, is_covered_by_revision};
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::record::new_user_text;
use pravo_model::{Address, Mode, Record, Time, hash};
use pravo_plan::Change;
use pravo_plan::normal::without_write_only;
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
        let destroys = self.changes().any(Change::destroys_object);

        let may_differ = |address: &&Address| {
            let digest = plan.input_digests.get(*address);
            let Some(record) = records.get(address) else {
                return digest.is_some() && !applied.contains_key(*address);
            };
            if is_covered_by_revision(graph, plan, record) {
                return false;
            }

            // Each job may get another answer, so a plan keeps its own. Only one that destroys
            // something has to hold with a later answer too.
            if let Some(own) = answers.get(*address) {
                let is_later = !digest.is_some_and(|it| record.has_object_digest(it));
                return destroys
                    && is_later
                    && self.object_of(record).as_ref() != own.after.as_deref();
            }

            // An earlier part has written this record, so its digest is of no use.
            if let Some(change) = applied.get(*address) {
                return match record.mode {
                    Mode::Managed => record.refreshed_at > record.applied_at.max(planned_at),
                    Mode::Data => {
                        record.updated_at > planned_at && record.txn != change.extras.applied
                    }
                };
            }

            let carried = plan.carried.refreshes.get(*address);
            match digest
                .cloned()
                .or_else(|| Some(carried?.record.object_digest()))
            {
                Some(digest) => !record.has_object_digest(&digest),
                // Earlier releases kept no digest of an answer.
                None if record.mode == Mode::Data => record.updated_at > planned_at,
                None => plan.evaluation.is_some() || record.updated_at > planned_at,
            }
        };

        let named = plan.expects.keys().chain(plan.reads.keys());
        let inputs = BTreeSet::from_iter(scope.inputs(graph).chain(named));
        inputs.into_iter().filter(may_differ).cloned().collect()
    }

    fn carried_answers(&self) -> impl Iterator<Item = &Change> {
        let answers = self.plan.own_answers.iter();
        answers.filter(|it| it.extras.is_carried_answer)
    }

    /// Lets readers see the recorded answer of each `refreshed` data source in place of the plan's.
    pub(super) async fn publish_later_answers(
        &self,
        refreshed: &BTreeSet<Address>,
        records: &RecordIndex,
    ) -> Result<(), RunError> {
        let later = self.carried_answers().filter_map(|change| {
            let record = records.get(refreshed.get(&change.address)?)?;
            Some((change, self.object_of(record)?.into()))
        });
        self.publish_planned(later).await
    }

    /// Fails if another apply has made a resource that the plan reads use one that depends on it
    /// here. The records would then have a cycle.
    pub(super) fn refuse_reversed_edges(&self, records: &RecordIndex) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let expected = self.expectations();
        let mut updated = expected.updated_reads(|it| Some(&records.get(it)?.value));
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

    /// Takes some nodes that have another configuration than in the plan, and returns those where
    /// that matters.
    pub(super) async fn unexplained(
        &self,
        nodes: Vec<Address>,
        refreshed: &BTreeSet<Address>,
        records: &RecordIndex,
    ) -> Result<Vec<Address>, RunError> {
        let graph = &self.context.graph;
        if !graph.conventions.carries_writes {
            return Ok(nodes);
        }

        let indexes = refreshed.iter().filter_map(|it| graph.index(it));
        let resources = indexes.filter(|it| graph.nodes[*it].decl.mode == Mode::Managed);
        let is_below_resource = graph.graph.reachable(resources);
        let deferred = self.changes().filter(|it| it.deferred());
        let deferred = BTreeSet::from_iter(deferred.map(|it| &it.address));

        let mut found = Vec::new();
        for address in nodes {
            let index = graph.index(&address).expect("a scope has declared nodes");

            // One answer may lead to the next, and both may be of different jobs. What counts is
            // whether their readers come out the same.
            let is_answer = graph.nodes[index].decl.mode == Mode::Data
                && !deferred.contains(&address)
                && !is_below_resource[index];
            let is_only_read = self.plan.reads.contains_key(&address);
            if !(is_answer || is_only_read && self.is_up_to_date(index, records).await?) {
                found.push(address);
            }
        }
        Ok(found)
    }

    /// Returns true if a node is recorded with the configuration that it has now. The apply that
    /// has changed its inputs has then updated it too.
    async fn is_up_to_date(&self, index: usize, records: &RecordIndex) -> Result<bool, RunError> {
        let node = &self.context.graph.nodes[index];
        let question = EvaluateConfig(node.decl.address.clone());
        let Ok(config) = self.context.evaluator.ask(question).await? else {
            return Ok(false);
        };

        let (config, _) = without_write_only(&node.typed.block, config);
        let hash = hash::config_hash(&config, &node.typed.block, &node.ignored).ok();
        let recorded = records.at(index).map(|it| &it.config_hash);
        Ok(recorded.is_some() && recorded == hash.as_ref())
    }
}
