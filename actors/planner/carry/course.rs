//! How far an apply has come along its edges.

use pravo_plan::order::{Order, Step};
use std::collections::{HashSet, VecDeque};

/// The fewest steps that are worth waking another thread for.
const FEW: usize = 32;

/// The most steps of a group. The evaluator answers nobody else while it works on one.
const GROUP: usize = 128;

/// The number of steps to evaluate ahead. That many start at once when a batch of records ends.
const LEAD: usize = 256;

/// The steps of an apply. Each message along an edge is counted here, so that a step has an actor
/// only while it is worked on.
pub(super) struct Course {
    order: Order,
    /// Something upstream of the step did not come to a good end.
    blocked: Vec<bool>,
    /// Steps that everything upstream has reached.
    ready: VecDeque<usize>,
    /// The number of ready steps, from the front, that [`Course::coming`] has answered.
    foreseen: usize,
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
            foreseen: 0,
            at_work: HashSet::new(),
            order,
        }
    }

    /// The next step that everything upstream has reached, with its number and whether it can't be
    /// worked on.
    pub(super) fn next(&mut self) -> Option<(usize, Step, bool)> {
        let step = self.ready.pop_front()?;
        self.foreseen = self.foreseen.saturating_sub(1);
        Some((step, self.order.steps[step], self.blocked[step]))
    }

    /// Answers a group of the steps that are next, each step once and no blocked one. Answers
    /// nothing while few steps wait, or enough were answered before.
    pub(super) fn coming(&mut self) -> Option<impl Iterator<Item = Step>> {
        let start = self.foreseen;
        let count = (self.ready.len() - start).min(GROUP);
        if count < FEW || start >= LEAD {
            return None;
        }
        self.foreseen += count;
        let steps = self.ready.range(start..self.foreseen);
        let free = steps.filter(|step| !self.blocked[**step]);
        Some(free.map(|step| self.order.steps[*step]))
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

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_coming_step_is_answered_once_and_only_shortly_before_its_turn() {
        let count = 3 * LEAD;
        let mut course = Course::new(Order {
            steps: (0..count).map(Step::Make).collect(),
            waits: vec![0; count],
            followers: vec![Vec::new(); count],
        });
        course.blocked[5] = true;
        let mut answered = Vec::new();
        for turn in 0..count {
            while let Some(steps) = course.coming() {
                answered.extend(steps);
            }
            assert!((turn..turn + LEAD + GROUP).contains(&answered.len()));
            assert_eq!(course.next(), Some((turn, Step::Make(turn), turn == 5)));
        }
        let free = (0..count).filter(|step| *step != 5).map(Step::Make);
        assert_eq!(answered, free.collect::<Vec<_>>());
    }
}
