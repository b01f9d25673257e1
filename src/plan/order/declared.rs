//! Orders destroys by the edges of the text too.
//!
//! A new `depends_on` tells of a use that was there all along, and that no record has yet. But the
//! text describes the new objects, so its edges give way to all that is known of the old ones.

use super::steps::{Edge, OrderingReason, Task, end_of, neighbours};
use super::{Graph, closure, components};
use std::collections::HashMap;

/// Adds the edges by which an object is destroyed after those that depend on it in the `estate`.
/// Returns the number of further steps, which are numbered from `first_step` on.
pub(super) fn add(
    tasks: &[Task<'_>],
    estate: &Graph,
    first_step: usize,
    edges: &mut Vec<Edge>,
) -> usize {
    let ending = (0..tasks.len()).filter(|task| tasks[*task].step_kind.ends());
    let mut step_of: HashMap<usize, usize> = ending
        .filter_map(|task| Some((estate.index(tasks[task].address)?, end_of(task))))
        .collect();
    if step_of.len() < 2 {
        return 0;
    }

    // A node or a group in between gets a step that only passes the order on.
    let is_used = closure(&estate.upstream, step_of.keys().copied());
    let is_user = closure(&estate.downstream, step_of.keys().copied());
    let nodes = Vec::from_iter((0..is_used.len()).filter(|it| is_used[*it] && is_user[*it]));
    let mut count = first_step;
    for node in &nodes {
        step_of.entry(*node).or_insert_with(|| {
            count += 1;
            count - 1
        });
    }

    for node in nodes {
        let used = estate.upstream[node].iter();
        edges.extend(used.filter_map(|it| step_of.get(it)).map(|then| Edge {
            first: step_of[&node],
            then: *then,
            reason: OrderingReason::Declared,
        }));
    }

    // Only the edges that delay a destroy as a precaution are weaker than the new ones.
    let stronger = edges.iter().filter(|it| !it.reason.is_precaution());
    let component_of = components(&neighbours(count, stronger).0);
    edges.retain(|it| {
        it.reason != OrderingReason::Declared || component_of[it.first] != component_of[it.then]
    });
    count - first_step
}
