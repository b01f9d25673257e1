//! Proves that a saved plan still holds although other jobs have recorded new values.
//!
//! Revisions can't tell. A refresh in a Terraform folder keeps them, because most readers of a
//! database use its ID, and not the time that has advanced in it. And a colleague's tag on a
//! network raises one, although no server below it is affected.
//!
//! If any object that the plan depends on differs, the root is evaluated with the new values. The
//! plan is stale unless its instances, configurations, provider configurations and outputs come out
//! as they did, and each provider still plans the same for an object that differs. Whatever can't
//! be evaluated or asked counts as changed. All of this happens under the locks, before any write.
//!
//! Read next: `plan_run/digests.rs` for what a plan keeps, `inputs.rs` for the records that
//! differ, `answers.rs` for data sources, and `rebase.rs` for the plan's own objects.

mod answers;
mod inputs;
mod migrate;
mod rebase;

use super::ApplyRun;
use crate::evaluator::rounds::{CheckConditions, DigestScope, FindOtherNodes};
use crate::evaluator::{CheckAnswer, EvaluateCommands};
use crate::graph::ephemerals::EphemeralReader;
use crate::graph::plan_scope::PlanScope;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::command::ProvisionerPhase;
use pravo_model::{Address, Record};
use pravo_plan::refreshed::as_far_as_planned;
use pravo_plan::{Change, EvaluationDigests};
use pravo_store::Records;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The parts of a plan that no longer hold.
#[derive(Default)]
struct Differences {
    nodes: BTreeSet<Address>,
    /// The nodes that have another configuration.
    configs: Vec<Address>,
    /// The paths of the loops that have other instances.
    loops: Vec<String>,
    providers: Vec<String>,
    outputs: Vec<String>,
}

impl ApplyRun<'_> {
    /// Gives the evaluator the values of a saved plan, and fails if the records have made it stale.
    /// `checked` are those that were read under the locks.
    pub(super) async fn restore_and_check_values(
        &mut self,
        checked: &Records,
    ) -> Result<(), RunError> {
        let graph = Arc::clone(&self.context.graph);
        let records = self.records_of_saved_plan(checked).await?;

        // An output that waits for a later part is not written now.
        let mut scope = PlanScope::of(&graph, &self.plan, self.changes());
        scope.drop_outputs_of(&graph, &self.later);

        let expected = self.expectations();
        let updated = expected.updated_reads(|it| Some(&records.get(it)?.value));
        self.refuse_reversed_edges(&updated, &records)?;
        self.note_work_of_others(&scope, &records);

        let mut refreshed = self.find_refreshed(&scope, &records);
        self.take_recorded_answers(&refreshed, &records);
        let read_again = self.read_answers_again(&scope, &updated, &records).await?;
        refreshed.extend(read_again.iter().cloned());

        if !refreshed.is_empty() {
            scope.keep_reached(&graph, refreshed.iter());
            let mut found = self.find_differences(scope, &refreshed, &records).await?;
            self.excuse(&mut found, &refreshed, &read_again, &updated, &records);

            // Only a configuration that is as planned is worth a question to its provider.
            if found.is_empty() {
                found.nodes = self.planned_otherwise(&refreshed, &records).await?;
                found
                    .nodes
                    .extend(self.failed_conditions(&refreshed).await?);
            }
            self.refuse_differences(&refreshed, found)?;
        }
        self.restore(&records).await?;
        self.refuse_failed_conditions().await
    }

    /// Fails if a condition of a folder no longer holds with the planned values. The apply would
    /// otherwise find that only after its changes.
    pub(super) async fn refuse_failed_conditions(&self) -> Result<(), RunError> {
        let nodes = self.nodes_with_conditions(self.later.iter());
        let Some(nodes) = nodes.filter(|_| !self.plan.is_destroy()) else {
            return Ok(());
        };

        let Err(errors) = self.context.evaluator.ask(CheckConditions(nodes)).await? else {
            return Ok(());
        };
        let errors = RunError::from(errors).diagnostics.into_iter();
        let reasons = errors.map(|it| format!("with the values as they are now, {}", it.summary));
        Err(RunError::stale(
            self.is_saved,
            &Vec::from_iter(reasons),
            &self.context.graph.spelling.command_hints,
        ))
    }

    async fn find_differences(
        &mut self,
        scope: PlanScope,
        refreshed: &BTreeSet<Address>,
        records: &RecordIndex,
    ) -> Result<Differences, RunError> {
        let mut found = Differences {
            nodes: self.rebase_changes(refreshed, records),
            ..Differences::default()
        };
        found.nodes.extend(self.other_instances());

        self.restore(records).await?;
        self.hide_results_of_earlier_parts(refreshed, records)
            .await?;
        self.call_functions(&scope).await?;

        // The graph is made of the values from before the locks, and of those that the plan brings.
        let graph = &self.context.graph;
        if graph.has_answers && graph.conventions.carries_writes {
            found
                .nodes
                .extend(self.context.evaluator.ask(FindOtherNodes).await??);
        }
        found
            .nodes
            .extend(self.other_commands(&scope, refreshed).await?);
        match &self.plan.evaluation {
            Some(planned) => self.compare_digests(planned, scope, &mut found).await?,
            None => {
                self.compare_without_digests(&scope, records, &mut found)
                    .await?
            }
        }
        Ok(found)
    }

    /// Returns the changes whose nodes are declared although they are removed, or the reverse.
    fn other_instances(&self) -> Vec<Address> {
        let graph = &self.context.graph;
        let is_other = |change: &&Change| {
            let is_declared = graph.index(&change.address).is_some();
            is_declared == change.removed && !self.plan.is_destroy()
        };
        self.changes()
            .filter(is_other)
            .map(|it| it.address.clone())
            .collect()
    }

    /// Makes unknown again what earlier parts have made known, because so it was in the plan.
    async fn hide_results_of_earlier_parts(
        &self,
        refreshed: &BTreeSet<Address>,
        records: &RecordIndex,
    ) -> Result<(), RunError> {
        let applied = self.plan.applied_changes.iter();
        let applied = applied.filter(|it| !self.later_answers.contains_key(&it.address));
        let objects = applied.filter_map(|change| {
            let planned = change.after.clone()?;
            let record = records
                .get(&change.address)
                .filter(|it| refreshed.contains(&it.addr));
            let object = record.and_then(|it| self.object_of(it));
            Some((
                change,
                object.map_or(planned.clone(), |it| {
                    as_far_as_planned(&it, &planned).into()
                }),
            ))
        });
        self.publish_planned(objects).await
    }

    /// Calls the functions of providers that the scope needs.
    pub(super) async fn call_functions(&self, scope: &PlanScope) -> Result<(), RunError> {
        let ephemerals = &self.context.graph.ephemerals;
        let nodes = scope.nodes.iter().map(|it| EphemeralReader::Node(*it));
        let providers = scope
            .providers
            .iter()
            .map(|it| EphemeralReader::Instance(it));
        let outputs = scope.outputs.iter().map(|it| EphemeralReader::Output(*it));

        for reader in nodes.chain(providers).chain(outputs) {
            if ephemerals
                .of(reader)
                .iter()
                .any(|it| ephemerals.list[*it].is_call())
            {
                self.context.nodes.ephemerals.provide(reader).await?;
            }
        }
        Ok(())
    }

    async fn compare_digests(
        &self,
        planned: &EvaluationDigests,
        scope: PlanScope,
        found: &mut Differences,
    ) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let named = self.plan.expects.keys().chain(self.plan.reads.keys());
        let paths = named.flat_map(|it| crate::graph::undecided::prefixes(it.as_str()));
        let loops = BTreeSet::from_iter(paths.filter(|it| planned.instances.contains_key(*it)));
        let loops = Vec::from_iter(loops.into_iter().map(str::to_owned));

        let question = DigestScope(scope.clone(), loops.clone());
        let now = self.context.evaluator.ask(question).await?;

        let nodes = scope
            .nodes
            .iter()
            .map(|it| graph.graph.address(*it).clone());
        let outputs = scope
            .outputs
            .iter()
            .map(|it| graph.outputs[*it].address.to_string());
        found.loops = unproven(loops, &planned.instances, &now.instances);
        found.providers = unproven(scope.providers.clone(), &planned.providers, &now.providers);
        found.outputs = unproven(outputs, &planned.outputs, &now.outputs);
        found.configs = unproven(nodes, &planned.configs, &now.configs);
        Ok(())
    }

    /// Returns the changes whose provisioners would run other commands than the plan shows.
    async fn other_commands(
        &self,
        scope: &PlanScope,
        refreshed: &BTreeSet<Address>,
    ) -> Result<Vec<Address>, RunError> {
        let graph = &self.context.graph;
        let mut found = Vec::new();
        for change in self.changes().filter(|it| !it.extras.commands.is_empty()) {
            let index = graph.index(&change.address);
            if !refreshed.contains(&change.address)
                && !index.is_some_and(|it| scope.nodes.contains(&it))
            {
                continue;
            }

            for (when, object) in [
                (ProvisionerPhase::Destroy, &change.before),
                (ProvisionerPhase::Create, &change.after),
            ] {
                let shown =
                    Vec::from_iter(change.extras.commands.iter().filter(|it| it.when == when));
                let Some(object) = object.clone().filter(|_| !shown.is_empty()) else {
                    continue;
                };

                let change = Arc::new(change.clone());
                let address = change.address.clone();
                let now = self
                    .context
                    .evaluator
                    .ask(EvaluateCommands {
                        change,
                        when,
                        object,
                    })
                    .await?;
                if !now.is_ok_and(|all| all.iter().map(|it| &it.planned).eq(shown)) {
                    found.push(address);
                }
            }
        }
        Ok(found)
    }

    /// Returns the refreshed resources whose new values a postcondition does not allow.
    pub(super) async fn failed_conditions(
        &self,
        refreshed: &BTreeSet<Address>,
    ) -> Result<Vec<Address>, RunError> {
        let changed = BTreeMap::from_iter(self.changes().map(|it| (&it.address, it)));
        let mut found = Vec::new();
        for address in refreshed {
            let change = changed.get(address);
            let index = self.context.graph.index(address);
            let Some(index) = index.filter(|_| !change.is_some_and(|it| it.removed)) else {
                continue;
            };

            let check = CheckAnswer(index, change.and_then(|it| it.after.clone()));
            if self.context.evaluator.ask(check).await?.is_err() {
                found.push(address.clone());
            }
        }
        Ok(found)
    }

    /// Returns the object of a record, unless it is gone or has an older schema.
    fn object_of(&self, record: &Record) -> Option<pravo_model::Data> {
        let typed = self.context.graph.type_of(record)?;
        let is_readable = !record.gone && record.schema_version == typed.schema.version;
        typed.object(record).ok().filter(|_| is_readable)
    }

    fn refuse_differences(
        &self,
        refreshed: &BTreeSet<Address>,
        found: Differences,
    ) -> Result<(), RunError> {
        if found.is_empty() {
            return Ok(());
        }

        let graph = &self.context.graph;
        let spelling = &graph.spelling;
        let loops = found
            .loops
            .iter()
            .map(|it| format!("the instances of {}", spelling.path(it)));
        let providers = found
            .providers
            .iter()
            .map(|it| format!("the provider {}", spelling.provider(it)));
        let outputs = found.outputs.iter().map(|it| format!("the output {it}"));
        let mut names = spelling.all(&(&found.nodes | &BTreeSet::from_iter(found.configs)));
        names.extend(loops.chain(providers).chain(outputs));

        let reason = format!(
            "a later refresh or apply has recorded other values for {}, and that changes the plan \
             for {}",
            graph.list(refreshed),
            pravo_plan::some_of(&names)
        );
        Err(RunError::stale(true, &[reason], &spelling.command_hints))
    }
}

impl Differences {
    fn is_empty(&self) -> bool {
        self.nodes.is_empty()
            && self.configs.is_empty()
            && self.loops.is_empty()
            && self.providers.is_empty()
            && self.outputs.is_empty()
    }
}

/// Returns the keys that do not have the same digest in both maps.
fn unproven<K: Ord>(
    keys: impl IntoIterator<Item = K>,
    planned: &BTreeMap<K, String>,
    now: &BTreeMap<K, String>,
) -> Vec<K> {
    let is_proven = |key: &K| planned.get(key).is_some_and(|it| now.get(key) == Some(it));
    keys.into_iter().filter(|it| !is_proven(it)).collect()
}
