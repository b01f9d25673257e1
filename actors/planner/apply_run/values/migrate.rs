//! Checks the plan of an earlier release, which has no digests of its evaluation.
//!
//! The hashes and the planned values that it does have stand in for them.

use super::{ApplyRun, Differences};
use crate::evaluator::rounds::DigestScope;
use crate::evaluator::state::digest_of;
use crate::evaluator::{EvaluateConfig, FindReconfigured};
use crate::graph::plan_scope::PlanScope;
use crate::node::apply::ApplyTarget;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::{Address, hash};
use pravo_plan::ignored;
use pravo_plan::normal::without_write_only;
use pravo_plan::refreshed::has_known_parts;
use std::collections::BTreeMap;

impl ApplyRun<'_> {
    pub(super) async fn compare_without_digests(
        &self,
        scope: &PlanScope,
        records: &RecordIndex,
        found: &mut Differences,
    ) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let targets = self
            .tasks
            .iter()
            .filter_map(|it| Some((&it.address, it.target.as_ref()?)));
        let targets = BTreeMap::from_iter(targets);

        for &index in &scope.nodes {
            let address = graph.graph.address(index);
            let target = targets.get(address).copied();
            if !self
                .has_planned_config(index, scope, target, records)
                .await?
            {
                found.nodes.insert(address.clone());
            }
        }
        for key in &scope.providers {
            if !self.has_recorded_config(key, records).await? {
                found.providers.push(key.clone());
            }
        }

        let outputs = PlanScope {
            outputs: scope.outputs.clone(),
            ..PlanScope::default()
        };
        let now = self
            .context
            .evaluator
            .ask(DigestScope(outputs, Vec::new()))
            .await?;
        for name in scope
            .outputs
            .iter()
            .map(|it| graph.outputs[*it].address.as_str())
        {
            let change = self.plan.outputs.changed.get(name);
            let planned = change.and_then(|it| digest_of(it.after.as_ref()?));
            if planned.is_some_and(|it| now.outputs.get(name) != Some(&it)) {
                found.outputs.push(name.to_owned());
            }
        }
        Ok(())
    }

    /// Compares the configuration of a node with its change, or else with its record.
    async fn has_planned_config(
        &self,
        index: usize,
        scope: &PlanScope,
        target: Option<&ApplyTarget>,
        records: &RecordIndex,
    ) -> Result<bool, RunError> {
        let node = &self.context.graph.nodes[index];
        let question = EvaluateConfig(node.decl.address.clone());
        let Ok(config) = self.context.evaluator.ask(question).await? else {
            return Ok(false);
        };

        let block = &node.typed.block;
        let (config, _) = without_write_only(block, config);
        let known = ignored::without_unknown(&config, &node.ignored);
        let hash = hash::config_hash(&known, block, &node.ignored).ok();

        let Some(state) = target.map(|it| &it.planned_state) else {
            // The record of another branch or of Terraform says nothing about this text.
            let is_left_out = self.plan.postponed.left_out.contains(&node.decl.address);
            let record = records
                .at(index)
                .filter(|it| !it.is_taken_over() && !is_left_out);
            return Ok(record
                .zip(hash)
                .is_none_or(|(it, hash)| it.config_hash == hash));
        };

        let is_created = scope.created.contains(&index);
        Ok(match &state.config_hash {
            Some(planned) if hash.as_deref() != Some(planned) => false,
            Some(_) if !is_created || node.ignored.is_empty() => true,
            _ if is_created => has_known_parts(&state.planned, &config),
            _ => has_known_parts(&state.planned, &ignored::without(config, &node.ignored)),
        })
    }

    /// Returns true if a record that the plan names shows an instance to be configured as before.
    async fn has_recorded_config(
        &self,
        key: &str,
        records: &RecordIndex,
    ) -> Result<bool, RunError> {
        let is_of_instance = |address: &&Address| {
            records
                .get(address)
                .is_some_and(|it| it.origin.provider_key == key)
        };
        let named = self.plan.expects.keys().chain(self.plan.reads.keys());
        let mut witnesses = Vec::from_iter(named.filter(is_of_instance).cloned());

        // Without one, any other record of the instance is the best that there is.
        if witnesses
            .iter()
            .all(|it| self.context.graph.index(it).is_none())
        {
            let all = records.indexed().map(|(_, it)| &it.addr);
            witnesses = all.filter(is_of_instance).cloned().collect();
        }

        let count = witnesses.len();
        let reconfigured = self
            .context
            .evaluator
            .ask(FindReconfigured(witnesses))
            .await?;
        Ok(reconfigured.len() < count)
    }
}
