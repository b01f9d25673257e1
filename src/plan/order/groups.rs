//! Orders the steps of objects that used a group against those of its members.
//!
//! The rules are those for a direct edge. Each takes one step that does nothing, which the users
//! come before and the members after, so that no edge is needed for each pair.

use super::Graph;
use super::steps::{Edge, OrderingReason, StepKind, Task, end_of, make_of};
use std::collections::HashMap;

/// Steps that all come before some others.
pub(super) struct Barrier {
    /// The step in between.
    pass: usize,
    first: Vec<usize>,
    then: Vec<usize>,
    pub(super) reason: OrderingReason,
}

/// Returns the barriers for the groups of `recorded`. Their steps are numbered from `first_step`.
pub(super) fn barriers(
    tasks: &[Task<'_>],
    task_of: &HashMap<usize, usize>,
    recorded: &Graph,
    first_step: usize,
) -> Vec<Barrier> {
    use StepKind::{Changed, Gone, Renewed, Replaced};

    let with_kind = |nodes: &[usize], kinds: &[StepKind]| {
        let all = nodes.iter().filter_map(|node| task_of.get(node).copied());
        Vec::from_iter(all.filter(|task| kinds.contains(&tasks[*task].step_kind)))
    };
    let ends = |tasks: Vec<usize>| Vec::from_iter(tasks.into_iter().map(end_of));
    let makes = |tasks: Vec<usize>| Vec::from_iter(tasks.into_iter().map(make_of));

    let mut barriers = Vec::new();
    for group in recorded.groups() {
        let users = |kinds| with_kind(recorded.downstream(group), kinds);
        let members = |kinds| with_kind(recorded.upstream(group), kinds);
        let ending = &[Replaced, Renewed, Gone];

        let mut leaving = users(&[Changed]);
        leaving.retain(|task| tasks[*task].leaves(recorded.address(group)));

        let rules = [
            (
                ends(users(ending)),
                ends(members(ending)),
                OrderingReason::Group,
            ),
            (
                ends(users(&[Replaced, Gone])),
                makes(members(&[Changed])),
                OrderingReason::Reach,
            ),
            (
                makes(users(&[Changed])),
                ends(members(&[Renewed, Gone])),
                OrderingReason::Leave,
            ),
            (
                makes(leaving),
                ends(members(&[Replaced])),
                OrderingReason::Leave,
            ),
        ];
        for (first, then, reason) in rules {
            if !first.is_empty() && !then.is_empty() {
                let pass = first_step + barriers.len();
                barriers.push(Barrier {
                    pass,
                    first,
                    then,
                    reason,
                });
            }
        }
    }
    barriers
}

impl Barrier {
    pub(super) fn edges(&self) -> impl Iterator<Item = Edge> {
        let before = self.first.iter().map(|first| self.edge(*first, self.pass));
        before.chain(self.then.iter().map(|then| self.edge(self.pass, *then)))
    }

    /// Returns a direct edge from each first step that is off the cycle through this barrier to
    /// each later one that is on it. Those pairs would lose their order when the cycle is cut.
    pub(super) fn bypasses(&self, component_of: &[usize]) -> Vec<Edge> {
        let is_on_cycle = |step: &&usize| component_of[**step] == component_of[self.pass];
        let tied = Vec::from_iter(self.then.iter().filter(is_on_cycle));

        let free = self.first.iter().filter(|it| !is_on_cycle(it));
        free.flat_map(|first| tied.iter().map(|then| self.edge(*first, **then)))
            .collect()
    }

    fn edge(&self, first: usize, then: usize) -> Edge {
        Edge {
            first,
            then,
            reason: self.reason,
        }
    }
}
