//! Carries the order of destroys along the recorded edges, through the objects in between.
//!
//! If `app` uses `wait` and that uses `role`, then `role` is destroyed after `app`, whatever
//! happens to `wait`. Each record in between gets two steps that do nothing, so the number of edges
//! grows with the recorded ones and not with their closure.

use super::steps::{Edge, OrderingReason, StepKind, Task, end_of, make_of};
use super::{Graph, closure};
use std::collections::HashMap;

/// The steps and edges that pass the order on.
pub(super) struct TransitiveOrder {
    /// The number of further steps.
    pub(super) steps: usize,
    pub(super) edges: Vec<Edge>,
}

/// The two steps of a record in between.
#[derive(Clone, Copy)]
struct Passes {
    /// Follows the destroys of all that use it.
    ended: usize,
    /// Follows the updates of all that use it.
    updated: usize,
}

/// Returns the steps for the edges of `recorded`. They are numbered from `first_step` on.
/// `task_of` has the task of each of its nodes that has one.
pub(super) fn through(
    tasks: &[Task<'_>],
    task_of: &HashMap<usize, usize>,
    recorded: &Graph,
    first_step: usize,
) -> TransitiveOrder {
    let kind_of = |node: usize| task_of.get(&node).map(|task| tasks[*task].step_kind);

    let between = between(recorded, task_of.keys().copied(), kind_of);
    let passes: HashMap<usize, Passes> = (first_step..)
        .step_by(2)
        .zip(&between)
        .map(|(ended, node)| {
            let updated = ended + 1;
            (*node, Passes { ended, updated })
        })
        .collect();

    let mut edges = Vec::new();
    let mut add_edge = |first, then, reason| {
        edges.push(Edge {
            first,
            then,
            reason,
        })
    };
    for node in between.iter().copied() {
        let Passes { ended, updated } = passes[&node];

        for user in recorded.downstream(node) {
            match (kind_of(*user), task_of.get(user)) {
                (Some(StepKind::Changed), Some(task)) => {
                    add_edge(make_of(*task), updated, OrderingReason::Distant)
                }
                (Some(kind), Some(task)) if kind.ends() => {
                    add_edge(end_of(*task), ended, OrderingReason::Older)
                }
                _ => {}
            }
        }

        for used in &recorded.upstream[node] {
            if let Some(next) = passes.get(used) {
                add_edge(ended, next.ended, OrderingReason::Older);
                add_edge(updated, next.updated, OrderingReason::Distant);
            }
            let Some(task) = task_of.get(used).filter(|it| tasks[**it].step_kind.ends()) else {
                continue;
            };
            add_edge(ended, end_of(*task), OrderingReason::Older);
            if tasks[*task].step_kind != StepKind::Replaced {
                add_edge(updated, end_of(*task), OrderingReason::Distant);
            }
        }

        // If a destroy fails, the next apply needs the edge that this record is about to lose.
        if let Some(task) = task_of.get(&node).filter(|it| tasks[**it].drops_an_edge()) {
            add_edge(ended, make_of(*task), OrderingReason::KeepsEdge);
        }
    }

    TransitiveOrder {
        steps: 2 * between.len(),
        edges,
    }
}

/// Returns the records that an updated or destroyed object uses, and that use a destroyed one.
fn between(
    recorded: &Graph,
    with_task: impl Iterator<Item = usize> + Clone,
    kind_of: impl Fn(usize) -> Option<StepKind>,
) -> Vec<usize> {
    let ending = with_task
        .clone()
        .filter(|node| kind_of(*node).is_some_and(StepKind::ends));
    let changing = with_task.filter(|node| kind_of(*node) != Some(StepKind::Made));

    let Graph {
        upstream,
        downstream,
        ..
    } = recorded;
    let uses_ending = closure(downstream, ending.flat_map(|it| &downstream[it]).copied());
    let is_used = closure(upstream, changing.flat_map(|it| &upstream[it]).copied());
    Vec::from_iter((0..is_used.len()).filter(|node| uses_ending[*node] && is_used[*node]))
}

impl Task<'_> {
    /// Returns true if its object stays, and its record loses a dependency.
    fn drops_an_edge(&self) -> bool {
        let is_kept = |used| self.declared.binary_search(used).is_ok();
        !self.step_kind.ends() && !self.recorded.iter().all(is_kept)
    }
}
