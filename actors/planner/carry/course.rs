//! How far an apply has come along its edges.

use pravo_plan::order::{Order, Step};
use std::collections::{HashSet, VecDeque};

/// The steps of an apply. Each message along an edge is counted here, so that a step has an actor
/// only while it is worked on.
pub(super) struct Course {
    order: Order,
    /// Something upstream of the step did not come to a good end.
    blocked: Vec<bool>,
    /// Steps that everything upstream has reached.
    ready: VecDeque<usize>,
    at_work: HashSet<usize>,
}

impl Course {
    pub(super) fn new(order: Order) -> Self {
        let free = order.waits.iter().enumerate();
        Self {
            ready: free
                .filter(|(_, waits)| **waits == 0)
                .map(|s| s.0)
                .collect(),
            blocked: vec![false; order.steps.len()],
            at_work: HashSet::new(),
            order,
        }
    }

    /// The next step that everything upstream has reached, with its number and whether it can't be
    /// worked on.
    pub(super) fn next(&mut self) -> Option<(usize, Step, bool)> {
        let step = self.ready.pop_front()?;
        Some((step, self.order.steps[step], self.blocked[step]))
    }

    /// Notes that a step has its actor.
    pub(super) fn begin(&mut self, step: usize) {
        self.at_work.insert(step);
    }

    /// How many steps are worked on.
    pub(super) fn at_work(&self) -> usize {
        self.at_work.len()
    }

    /// Notes that the actor of a step is done; answers what it did, once.
    pub(super) fn end(&mut self, step: usize) -> Option<Step> {
        self.at_work.remove(&step).then(|| self.order.steps[step])
    }

    /// Tells those that wait for a step what became of it.
    pub(super) fn pass_on(&mut self, step: usize, is_done: bool) {
        for follower in std::mem::take(&mut self.order.followers[step]) {
            self.blocked[follower] |= !is_done;
            self.order.waits[follower] -= 1;
            if self.order.waits[follower] == 0 {
                self.ready.push_back(follower);
            }
        }
    }
}
