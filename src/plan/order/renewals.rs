//! Keeps the old object of a `create_before_destroy` replacement until the new one is in use.
//!
//! Its destroy waits for every step below the replaced resource, such as a health check or a new
//! attachment. Each node below gets one step that does nothing, so the number of edges grows with
//! the declared ones and not with their closure.

use super::steps::{Edge, OrderingReason, StepKind, Task, end_of, make_of};
use super::{Graph, closure};
use std::collections::HashMap;

/// Adds the edges, whose further steps are numbered from `first_step` on. Returns the number of
/// those steps.
pub(super) fn add(
    tasks: &[Task<'_>],
    estate: &Graph,
    first_step: usize,
    edges: &mut Vec<Edge>,
) -> usize {
    let declared = tasks.iter().enumerate();
    let declared = declared.filter_map(|(task, it)| Some((task, estate.index(it.address)?)));
    let renewed = declared.clone();
    let renewed =
        Vec::from_iter(renewed.filter(|(it, _)| tasks[*it].step_kind == StepKind::Renewed));
    if renewed.is_empty() {
        return 0;
    }

    // The step of a node follows its own create, update or read, and the steps of all below it.
    let readers = renewed
        .iter()
        .flat_map(|(_, node)| &estate.downstream[*node]);
    let is_below = closure(&estate.downstream, readers.copied());
    let below = Vec::from_iter((0..is_below.len()).filter(|node| is_below[*node]));
    let settled: HashMap<usize, usize> = below.iter().copied().zip(first_step..).collect();

    let mut add_edge = |first, then, reason| {
        edges.push(Edge {
            first,
            then,
            reason,
        })
    };
    for (task, node) in declared.filter(|(_, node)| is_below[*node]) {
        add_edge(make_of(task), settled[&node], OrderingReason::Must);
    }
    for node in &below {
        for reader in &estate.downstream[*node] {
            add_edge(settled[reader], settled[node], OrderingReason::Must);
        }
    }
    for (task, node) in renewed {
        for reader in &estate.downstream[node] {
            add_edge(settled[reader], end_of(task), OrderingReason::InUse);
        }
    }
    below.len()
}
