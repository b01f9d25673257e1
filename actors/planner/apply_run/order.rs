//! Collects the edges that order the steps of an apply, and passes them to [`apply_order`].

use super::ApplyRun;
use crate::graph::successors::Successors;
use crate::node::apply::ApplyTarget;
use crate::run::RunError;
use pravo_model::Address;
use pravo_plan::Action;
use pravo_plan::order::{Graph, StepKind, StepOrder, Task, apply_order};
use pravo_store::Records;
use std::collections::HashSet;

/// The parts of a [`Task`] that neither its change nor its record has ready.
#[derive(Default)]
struct Edges {
    deposed: Vec<Address>,
    will_use: Vec<Address>,
    moves_to: Option<Address>,
}

impl ApplyRun<'_> {
    /// Returns the steps with their order. `records` are all of the state if an object is
    /// destroyed.
    pub(super) fn order(&self, records: &Records) -> Result<StepOrder, RunError> {
        let targets = self.tasks.iter().filter_map(|task| task.target.as_ref());
        let graph = &self.context.graph;
        let successors = self.plan.is_destroy().then(|| Successors::of(&graph.nodes));
        let edges_of = |target: &ApplyTarget| {
            // A destroy makes no moves, so the text may declare an object under a newer address.
            let moved = successors
                .as_ref()
                .and_then(|it| it.get(&target.change.address));
            let moved = moved.map(|index| graph.graph.address(index));
            Edges {
                moves_to: moved.filter(|it| !records.contains_key(*it)).cloned(),
                ..self.edges_of(target)
            }
        };
        let edges = Vec::from_iter(targets.clone().map(edges_of));
        let tasks = Vec::from_iter(
            targets
                .zip(&edges)
                .map(|(target, edges)| task(target, edges)),
        );

        let destroys = tasks.iter().any(|task| task.step_kind.ends());
        let used = records.values().filter(|_| destroys);
        let mut lists =
            Vec::from_iter(used.map(|it| (&it.addr, Vec::from_iter(it.all_dependencies()))));
        self.add_unrecorded(&mut lists, records);
        let recorded = Graph::new(lists.into_iter().map(|(it, used)| (it.clone(), used)));

        apply_order(&tasks, &graph.graph, &recorded).map_err(|cycle| {
            let names = graph.spelling.all(&cycle);
            RunError::failed(format!(
                "dependency cycle between {}: no order of creating and destroying them works",
                names.join(", ")
            ))
        })
    }

    /// Adds the declared dependencies of the nodes that records name, and that have no record. An
    /// apply that stops halfway through a replacement leaves such a gap between its neighbours.
    fn add_unrecorded<'a>(
        &'a self,
        lists: &mut Vec<(&'a Address, Vec<&'a Address>)>,
        records: &Records,
    ) {
        let graph = &self.context.graph;
        let mut open = Vec::from_iter(lists.iter().flat_map(|(_, used)| used).copied());
        let mut added = HashSet::new();
        while let Some(address) = open.pop() {
            if !records.contains_key(address)
                && let Some(index) = graph.index(address)
                && added.insert(address)
            {
                let declared = Vec::from_iter(graph.nodes[index].dependencies.iter());
                open.extend(&declared);
                lists.push((address, declared));
            }
        }
    }

    fn edges_of(&self, target: &ApplyTarget) -> Edges {
        let mut edges = Edges::default();
        if let Some(record) = &target.record {
            edges.deposed.extend(record.deposed_dependencies().cloned());
        }
        if target.change.action == Action::Update {
            let used = self
                .context
                .graph
                .with_indirect(target.change.dependencies.iter());
            edges.will_use.extend(used.into_iter().cloned());
        }
        edges
    }
}

fn task<'a>(target: &'a ApplyTarget, edges: &'a Edges) -> Task<'a> {
    let change = &target.change;
    let record = target.record.as_ref();
    Task {
        address: &change.address,
        declared_as: edges.moves_to.as_ref().unwrap_or(&change.address),
        step_kind: step_kind(target),
        keeps_object: target.creates_first() && !target.is_replaced(),
        declared: if change.removed {
            &[]
        } else {
            &change.dependencies
        },
        will_use: &edges.will_use,
        recorded: record.map_or(&[], |record| &record.dependencies),
        indirect: record.map_or(&[], |record| &record.extras.also_uses),
        deposed: &edges.deposed,
        awaited: change.awaited_changes(),
        successor: change.extras.successor.as_ref(),
    }
}

fn step_kind(target: &ApplyTarget) -> StepKind {
    let change = &target.change;
    match change.action {
        _ if change.removed => StepKind::Gone,
        _ if target.ends_first() => StepKind::Replaced,
        _ if target.creates_first() => StepKind::Renewed,
        Action::Update => StepKind::Changed,
        _ => StepKind::Made,
    }
}
