//! Collects the facts from which [`pravo_plan::coverage`] finds the ties of a running plan.
//!
//! Nothing is decided here. A plan that leaves nothing out has no ties, and costs nothing.
//!
//! Read next: `plan_run/settle.rs` acts on the verdicts.

mod branches;
mod late_reads;
pub(super) mod text;

use super::context::RunContext;
use super::gather::open_containers;
use super::results::PlanResults;
use crate::evaluator::Configure;
use crate::graph::ResourceGraph;
use crate::graph::undecided::{path_of, prefixes};
use crate::node::plan::Entry;
use crate::options::Options;
use crate::run::RunError;
use pravo_model::{Mode, ProviderConfig, Record};
use pravo_plan::Action;
use pravo_plan::coverage::namesakes::{self, NewObject, OldObject};
use pravo_plan::coverage::ties::{Waiter, fired_triggers, shared_ephemerals};
use pravo_plan::coverage::{Coverage, Effect, Outside, PlannedChange, Tie, Verdict, uses};
use pravo_spec::OpenContainer;
use std::collections::{BTreeMap, BTreeSet};

/// The planned changes at one moment, and all that the plan leaves out by then.
pub(super) struct TieSearch<'a> {
    context: &'a RunContext,
    results: &'a PlanResults,
    coverage: Coverage,
    /// The undecided parts that the next round of this command would plan.
    containers: Vec<&'a OpenContainer>,
    changes: Vec<PlannedChange<'a>>,
}

impl<'a> TieSearch<'a> {
    /// Returns `None` if there can be no tie.
    pub(super) fn new(
        context: &'a RunContext,
        results: &'a PlanResults,
        options: &Options,
    ) -> Option<Self> {
        let graph: &ResourceGraph = &context.graph;
        let coverage = results.coverage();
        let held = Vec::from_iter(coverage.put_off().cloned());
        let containers = open_containers(graph, results, options, &held);

        let has_outside = !coverage.is_whole()
            || !containers.is_empty()
            || context.findings.branch.is_some()
            || late_reads::find(graph, results).next().is_some();
        has_outside.then(|| Self {
            changes: changes(graph, results, options, &coverage),
            context,
            results,
            coverage,
            containers,
        })
    }

    /// Returns all ties that the table does not simply allow.
    pub(super) async fn ties(&self) -> Result<Vec<Tie>, RunError> {
        let waiters = self.waiters();
        let outside = self.coverage.iter();
        let may_go = outside.filter_map(|(address, why)| {
            let is_going = why.is_put_off() || self.context.graph.index(address).is_none();
            Some((
                &self
                    .results
                    .records
                    .get(address)
                    .filter(|_| is_going)?
                    .value,
                why,
            ))
        });

        let mut ties = uses::ties(&self.changes, &self.coverage, &self.results.records);
        ties.extend(fired_triggers(&self.changes, &waiters));
        ties.extend(shared_ephemerals(&self.changes, &waiters));
        ties.extend(self.namesakes(may_go).await?);
        ties.extend(self.with_branches().await?);
        ties.extend(self.with_late_reads());
        ties.retain(|tie| tie.verdict() != Verdict::Allow);
        Ok(ties)
    }

    /// Returns the nodes and the undecided parts of the next round.
    fn waiters(&self) -> Vec<Waiter<'a>> {
        let graph: &'a ResourceGraph = &self.context.graph;
        let records = &self.results.records;

        // A trigger replaces nothing that is still to be created.
        let of_node = |index: usize| Waiter {
            address: graph.graph.address(index).clone(),
            outside: Outside::LaterRound,
            triggers: match records.at(index) {
                Some(_) => &graph.nodes[index].decl.extras.lifecycle.watched,
                None => &[],
            },
            ephemerals: graph.ephemerals_read_by(index).collect(),
        };

        let recorded = self
            .coverage
            .put_off()
            .filter(|it| records.get(it).is_some());
        let with_records = BTreeSet::from_iter(recorded.flat_map(|it| prefixes(it.as_str())));
        let of_container = |container: &&'a OpenContainer| Waiter {
            address: container.path.clone().unwrap_or_else(text::package),
            outside: Outside::LaterRound,
            triggers: if with_records.contains(path_of(container)) {
                &container.shared.triggers
            } else {
                &[]
            },
            ephemerals: match &container.shared.ephemerals {
                Some(known) => known.iter().collect(),
                None => graph.ephemeral_resources().collect(),
            },
        };

        let nodes = self.coverage.put_off().filter_map(|it| graph.index(it));
        let containers = self.containers.iter().map(of_container);
        nodes.map(of_node).chain(containers).collect()
    }

    /// Returns the changes that make an object which may be that of one of these records.
    pub(super) async fn namesakes<'r>(
        &self,
        records: impl Iterator<Item = (&'r Record, Outside)>,
    ) -> Result<Vec<Tie>, RunError> {
        let graph = &self.context.graph;
        let mut made = BTreeMap::<_, Vec<_>>::new();
        for change in &self.changes {
            if matches!(change.action, Action::Create | Action::Replace)
                && let Some(index) = graph.index(change.address)
            {
                let of = &graph.nodes[index].decl.resource_type;
                let kind = (of.source.as_str(), of.type_name.as_str());
                made.entry(kind).or_default().push((index, change));
            }
        }

        let mut old = BTreeMap::<_, Vec<_>>::new();
        for (record, outside) in records.filter(|(it, _)| it.mode == Mode::Managed) {
            let origin = &record.origin;
            let kind = (origin.provider.as_str(), origin.type_name.as_str());
            if made.contains_key(&kind) {
                old.entry(kind).or_default().push(OldObject {
                    record,
                    values: graph.type_of(record).and_then(|it| it.object(record).ok()),
                    is_declared: graph.index(&record.addr).is_some(),
                    outside,
                });
            }
        }

        let mut ties = Vec::new();
        for (kind, old) in &old {
            let key_of = |index: usize| graph.nodes[index].decl.resource_type.provider_key.as_str();
            let keys = made[kind].iter().map(|(index, _)| key_of(*index));
            let configs = self.provider_configs(keys.collect()).await?;

            let new = made[kind].iter().map(|&(index, change)| NewObject {
                change,
                schema: &graph.nodes[index].typed.block,
                provider_key: key_of(index),
                provider_config: configs.get(key_of(index)),
                config_hash: (self.results.entries.get(index))
                    .and_then(|it| it.planned_state.config_hash.as_deref()),
            });
            ties.extend(namesakes::ties(&Vec::from_iter(new), old));
        }
        Ok(ties)
    }

    /// Returns the configurations of those provider instances that are usable now.
    async fn provider_configs<'k>(
        &self,
        keys: BTreeSet<&'k str>,
    ) -> Result<BTreeMap<&'k str, ProviderConfig>, RunError> {
        let mut configs = BTreeMap::new();
        for key in keys {
            let provider = self
                .context
                .evaluator
                .ask(Configure(key.to_owned()))
                .await?;
            if let Ok(provider) = provider
                && provider.is_usable()
            {
                configs.insert(key, provider.summary);
            }
        }
        Ok(configs)
    }
}

/// Returns the entries of the declared nodes, and the removals of all records that are not left
/// out. A removal counts as a delete until it is planned.
fn changes<'a>(
    graph: &'a ResourceGraph,
    results: &'a PlanResults,
    options: &Options,
    coverage: &Coverage,
) -> Vec<PlannedChange<'a>> {
    let declared = results.entries.indexes().filter_map(|index| {
        let entry = results.entries.get(index)?;
        Some(PlannedChange {
            address: graph.graph.address(index),
            action: entry.action,
            effect: effect_of(graph, results, index, entry),
            before: entry.before.as_deref(),
            after: entry.after.as_deref(),
            write_only_set: &entry.extras.write_only_set,
            ephemerals: graph.ephemerals_sent_by(index).collect(),
        })
    });

    let records = results.records.indexed();
    let going = records.filter(|(index, _)| index.is_none() || options.destroys());
    let deleted = going.map(|(_, record)| &record.addr).filter(|address| {
        let entry = results.gone.get(*address);
        coverage.get(address).is_none()
            && entry.is_none_or(|it| it.action == Action::Delete && !it.gone)
    });
    let deleted = deleted.map(|it| PlannedChange::with_effect(it, Action::Delete, Effect::Deletes));
    declared.chain(deleted).collect()
}

fn effect_of(graph: &ResourceGraph, results: &PlanResults, index: usize, entry: &Entry) -> Effect {
    let spared = results.spared.get(graph.graph.address(index));
    let is_replaced = entry.action == Action::Replace && !spared.is_some_and(|it| it.object);
    let record = results.records.at(index);

    if is_replaced && graph.renewed[index] {
        Effect::Renews
    } else if is_replaced {
        Effect::Replaces
    } else if record.is_some_and(|it| !it.extras.deposed.is_empty()) {
        Effect::Clears
    } else {
        Effect::Keeps
    }
}
