//! Finds the work that a plan leaves to a later plan.

use crate::branch::Foreign;
use crate::evaluator::Configure;
use crate::evaluator::rounds::HasPlannedOutputs;
use crate::graph::{ResourceGraph, undecided};
use crate::options::{Options, RunGoal};
use crate::planner::context::RunContext;
use crate::planner::results::PlanResults;
use crate::run::RunError;
use pravo_model::{Address, Mode};
use pravo_plan::DeferredWork;
use pravo_spec::OpenContainer;
use std::collections::BTreeSet;

pub(super) async fn find(
    context: &RunContext,
    results: &PlanResults,
    options: &Options,
    held_outputs: Vec<Address>,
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
        held,
        split: results.split.iter().cloned().collect(),
        awaiting_provider: match options.goal {
            RunGoal::Match => awaiting_provider(context, results).await?,
            _ => Vec::new(),
        },
        left_out: results.left_out.iter().cloned().collect(),
        waits_for_branches: context.findings.branch.as_ref().is_some_and(|branch| {
            let mut left = results.foreign.values().chain(branch.values_left_alone());
            left.any(Foreign::may_be_work)
        }),
    })
}

/// Returns the undecided parts that may have work for the next plan.
pub(super) fn open_containers<'a>(
    graph: &'a ResourceGraph,
    results: &PlanResults,
    options: &Options,
    held: &[Address],
) -> Vec<&'a OpenContainer> {
    if options.destroys() {
        return Vec::new();
    }
    graph.undecided.with_work(&results.left_out, held)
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
