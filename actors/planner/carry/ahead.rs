//! Has the nodes that wait for their turn evaluated on a second thread.
//!
//! Everything that such a node reads is applied, so its configuration does not change any more.

use super::Carry;
use super::course::Course;
use crate::evaluator::DesireAhead;
use pravo_plan::order::Step;
use tokio::sync::oneshot;

impl Carry<'_> {
    /// Asks the evaluator for the nodes that are next. Each job keeps the answer for its node.
    pub(super) fn evaluate_ahead(&mut self, course: &mut Course) {
        let world = self.world;
        // With one permit the nodes keep their order, which two threads would mix up.
        if world.parallelism == 1 || world.halt.is_set() {
            return;
        }
        while let Some(steps) = course.coming() {
            let ask = |step| {
                let Step::Make(at) = step else { return None };
                let job = &mut self.jobs[at];
                if job.is_settled() || !job.subject.as_ref()?.is_evaluated_ahead(&world.estate) {
                    return None;
                }
                let place = world.estate.place(&job.address)?;
                let (answer, desired) = oneshot::channel();
                job.desired = Some(desired);
                Some((place, answer))
            };
            let nodes: Vec<_> = steps.filter_map(ask).collect();
            if nodes.is_empty() {
                continue;
            }
            let halted = world.halt.flag();
            let asked = world.evaluator.try_send(DesireAhead { nodes, halted });
            if asked.is_err() {
                tracing::debug!("the evaluator took no message, so each node asks it in its turn");
            }
        }
    }
}
