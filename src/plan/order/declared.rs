//! Orders destroys by the edges of the text too.
//!
//! A new `depends_on` tells of a use that was there all along, and that no record has yet. But the
//! text describes the new objects, so its edges give way to all that is known of the old ones.

use super::Graph;
use super::steps::{Edge, OrderingReason, Task, end_of, nodes_between};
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
        .filter_map(|task| Some((estate.index(tasks[task].declared_as)?, end_of(task))))
        .collect();
    if step_of.len() < 2 {
        return 0;
    }

    // A node or a group in between gets a step that only passes the order on.
    let mut nodes = Vec::from_iter(step_of.keys().copied());
    let between = nodes_between(&nodes, estate);
    step_of.extend(between.iter().copied().zip(first_step..));
    nodes.extend(&between);
    nodes.sort_unstable();

    for node in nodes {
        let used = estate.upstream[node].iter();
        edges.extend(used.filter_map(|it| step_of.get(it)).map(|then| Edge {
            first: step_of[&node],
            then: *then,
            reason: OrderingReason::Declared,
        }));
    }
    between.len()
}
