//! Keeps the time between the destroy and the create of a replacement short.
//!
//! Suppose that a network and its server are replaced. The server goes first and comes back last,
//! so those four steps form one *outage*. If the network has to wait for a monitor's update, the
//! server would be gone all that time, and for good if the update fails. So no object of an outage
//! is destroyed until all that any of its steps waits for has succeeded.

use super::steps::{Edge, OrderingReason, StepKind, Task, end_of, make_of};
use super::{Edges, components};
use std::collections::HashMap;

/// Identifies the steps that lie between some destroys and the creates that make up for them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Outage(usize);

/// Finds the outages among `count` steps, and gives each a further step that opens it. Returns the
/// outage of every step, including those new ones. `edges` must have no cycle, and gets none.
pub(super) fn add(tasks: &[Task<'_>], count: usize, edges: &mut Vec<Edge>) -> Vec<Option<Outage>> {
    let replaced = (0..tasks.len()).filter(|it| tasks[*it].step_kind == StepKind::Replaced);
    if replaced.clone().next().is_none() {
        return vec![None; count];
    }

    // With an edge from each create back to its destroy, the outages are exactly the cycles.
    let forward = edges.iter().map(|edge| (edge.first, edge.then));
    let back = replaced.clone().map(|task| (make_of(task), end_of(task)));
    let component_of = components(&Edges::of(count, forward.chain(back)));

    let mut openers = HashMap::new();
    let mut waits = Vec::new();
    for destroy in replaced.map(end_of) {
        let next = count + openers.len();
        let opener = *openers.entry(component_of[destroy]).or_insert(next);
        waits.push((opener, destroy));
    }
    for edge in edges.iter() {
        if component_of[edge.first] != component_of[edge.then]
            && let Some(opener) = openers.get(&component_of[edge.then])
        {
            waits.push((edge.first, *opener));
        }
    }

    let reason = OrderingReason::Care;
    edges.extend(waits.into_iter().map(|(first, then)| Edge {
        first,
        then,
        reason,
    }));

    let outage_of = |component| openers.get(component).copied().map(Outage);
    let mut outages = Vec::from_iter(component_of.iter().map(outage_of));
    outages.resize(count + openers.len(), None);
    outages
}
