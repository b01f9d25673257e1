//! Finds the work that a plan leaves to a later plan.

use crate::evaluator::Configure;
use crate::evaluator::rounds::HasPlannedOutputs;
use crate::graph::undecided::{path_of, prefixes};
use crate::graph::{ResourceGraph, undecided};
use crate::options::{Options, RunGoal};
use crate::planner::context::RunContext;
use crate::planner::gate::DestroyGate;
use crate::planner::results::PlanResults;
use crate::run::RunError;
use pravo_model::Record;
use pravo_model::{Address, Mode};
use pravo_plan::decide::destroy::DestroyDecision;
use pravo_plan::{Action, DeferredWork};
use pravo_spec::OpenContainer;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

pub(super) async fn find(
    context: &RunContext,
    results: &PlanResults,
    options: &Options,
    held_outputs: Vec<Address>,
    awaited_branches: Option<BTreeSet<String>>,
) -> Result<DeferredWork, RunError> {
    let graph = &context.graph;
    let held_nodes = results.held.difference(&results.left_out).cloned();
    let held: Vec<Address> = held_nodes.chain(held_outputs).collect();
    let containers = open_containers(graph, results, options, &held);

    let undecided = containers
        .iter()
        .map(|container| undecided::describe(container, &graph.spelling));
    let refused = results.waiting.iter().map(|(address, node)| {
        format!(
            "{} can be planned only after {} is applied ({})",
            graph.spell(address),
            graph.list(&node.awaited),
            node.refusal
        )
    });
    let waiting = results.waiting.iter();

    Ok(DeferredWork {
        open: undecided.chain(refused).collect(),
        waiting: waiting
            .map(|(address, node)| (address.clone(), node.awaited.clone()))
            .collect(),
        undecided: graph.undecided.paths(),
        later_destroys: later_destroys(graph, results, &held),
        held,
        split: results.split.iter().cloned().collect(),
        awaiting_provider: match options.goal {
            RunGoal::Match => awaiting_provider(context, results).await?,
            RunGoal::Drift => unread(results),
            RunGoal::Destroy | RunGoal::RefreshOnly => Vec::new(),
        },
        left_out: results.left_out.iter().cloned().collect(),
        waits_for_branches: awaited_branches.is_some(),
        awaited_branches: awaited_branches.unwrap_or_default(),
    })
}

/// Returns the resources that a search for drift has not read, sorted. It reads all that it can, so
/// these wait for their providers. An object that is only forgotten is of no concern.
fn unread(results: &PlanResults) -> Vec<Address> {
    let is_unread = |address: &&Address| {
        let is_forgotten = results
            .gone
            .get(*address)
            .is_some_and(|it| it.action == Action::Forget);
        !(is_forgotten
            || results.is_read(address)
            || results.imported.contains(*address)
            || results.held.contains(*address))
    };
    let resources = results
        .records
        .sorted()
        .filter(|it| it.mode == Mode::Managed);
    resources
        .map(|it| &it.addr)
        .filter(is_unread)
        .cloned()
        .collect()
}

/// Returns the held resources whose objects a later round is known to destroy. One that an open
/// container may still declare is not among them, nor one that is only forgotten.
fn later_destroys(
    graph: &Arc<ResourceGraph>,
    results: &PlanResults,
    held: &[Address],
) -> BTreeMap<Address, String> {
    let records = Vec::from_iter(held.iter().filter_map(|it| results.records.get(it)));
    let is_removed =
        |record: &Record| graph.index(&record.addr).is_none() && !graph.undecided.keeps(record);
    let removed = records.iter().filter(|it| is_removed(it));
    let removed = removed.map(|it| it.addr.clone()).collect();
    let gate = DestroyGate::new(graph, results.records.clone(), false, removed);

    let is_destroyed = |record: &Record| {
        let decision = if is_removed(record) {
            gate.removal(record)
        } else if results.held_replacements.contains(&record.addr) {
            gate.replacement(record)
        } else {
            return false;
        };
        !matches!(decision, DestroyDecision::Leave(_))
    };
    let managed = records.iter().filter(|it| it.mode == Mode::Managed);
    let destroyed = managed.filter(|it| is_destroyed(it));
    destroyed
        .map(|it| (it.addr.clone(), it.origin.type_name.to_string()))
        .collect()
}

/// Returns the undecided parts that may have work for the next plan.
pub(in crate::planner) fn open_containers<'a>(
    graph: &'a ResourceGraph,
    results: &PlanResults,
    options: &Options,
    held: &[Address],
) -> Vec<&'a OpenContainer> {
    if options.destroys() {
        return Vec::new();
    }

    // A container that keeps a selected record concerns the plan, even if nobody has named it.
    let around_held = BTreeSet::from_iter(held.iter().flat_map(|it| prefixes(it.as_str())));
    let is_selected = |it: &OpenContainer| {
        results.selects(graph, &options.selection, it)
            || results.is_decided_by_plan(it) && around_held.contains(path_of(it))
    };
    graph.undecided.with_work(is_selected, held)
}

/// Returns the unchanged resources whose provider is configured from values that only the apply
/// will know, sorted. Such a resource can't be read, and its object may go with what the provider
/// is configured from, as a namespace goes with its cluster.
async fn awaiting_provider(
    context: &RunContext,
    results: &PlanResults,
) -> Result<Vec<Address>, RunError> {
    let graph = &context.graph;
    let is_pending = |index: &usize| {
        results
            .entries
            .get(*index)
            .is_some_and(|it| it.is_pending())
    };
    let is_reached = graph
        .graph
        .reachable(results.entries.indexes().filter(is_pending));

    let may_await_root = context.evaluator.ask(HasPlannedOutputs).await?;
    let mut unknown = BTreeSet::new();
    for (key, instance) in &graph.instances {
        let mut inputs = instance
            .dependencies
            .iter()
            .filter_map(|it| graph.index(it));
        if (may_await_root || inputs.any(|index| is_reached[index]))
            && let Ok(provider) = context.evaluator.ask(Configure(key.clone())).await?
            && !provider.is_usable()
        {
            unknown.insert(key.as_str());
        }
    }
    if unknown.is_empty() {
        return Ok(Vec::new());
    }

    let mut awaiting = Vec::new();
    for (index, node) in graph.nodes.iter().enumerate() {
        let address = &node.decl.address;
        if node.decl.mode == Mode::Managed
            && unknown.contains(node.decl.resource_type.provider_key.as_str())
            && results.records.at(index).is_some()
            && !is_pending(&index)
            && !results.held.contains(address)
            && !results.left_out.contains(address)
        {
            awaiting.push(address.clone());
        }
    }
    awaiting.sort();
    Ok(awaiting)
}
