//! Runs the steps of a vertex one after another, where each could write what the others read.
//!
//! By rule 2, every loop with computed labels would run inside the one before it, which costs far
//! more than linear time. They hardly ever do write what the others read. So a *sweep* runs them in
//! the order of the text, and all that they read is a promise. If one is broken, the evaluation
//! starts again without a sweep at that vertex.

use super::steps::FEW_STEPS;
use crate::eval::Evaluator;
use crate::eval::model::program::XId;
use crate::eval::model::vertex::{TId, VId};
use crate::eval::model::work::State;
use crate::eval::store::stack::Activity;

impl Evaluator {
    pub(super) fn wants_sweep(&self, v: VId) -> bool {
        let so_far = self.so_far(v);
        let steps = self.open_steps(v);
        (so_far.loose_clauses > 1 && steps.len() > 1 || steps.len() > FEW_STEPS)
            && self.has_fast_paths
            && so_far.sweep_at == 0
            && so_far.running == 0
            && !self.stack.without_sweep.contains(&self.path_key(v))
    }

    pub(super) fn sweep(&mut self, v: VId) {
        let before = self.progress_of(v);
        let depth = self.stack.push(Activity::Sweep, v, XId::NONE);
        let run = self.stack.wait_for(depth).run;
        self.so_far_mut(v).sweep_at = depth;

        // The references come first, because the clauses may well read what those bring.
        let mut next = [self.so_far(v).first_step; 2];
        while let Some(turn) = next
            .iter()
            .position(|index| *index < self.vertices.work(v).steps.len())
        {
            if self.vertices.work(v).steps[next[turn]].job.is_clause() == (turn == 1) {
                self.run_if_ready(v, next[turn]);
            }
            next[turn] += 1;
        }

        self.so_far_mut(v).sweep_at = 0;
        let promises = self.stack.pop();
        if self.progress_of(v) == before {
            self.give_up_waiting(v, run);
        }
        self.check_sweep(v, promises);
    }

    fn progress_of(&self, v: VId) -> (u32, usize) {
        let open = self
            .open_steps(v)
            .iter()
            .filter(|step| step.state != State::Done);
        (
            self.so_far(v).parts,
            self.vertices.work(v).steps.len() - open.count(),
        )
    }

    /// After a sweep that has added nothing, the steps that waited for it have their last word.
    fn give_up_waiting(&mut self, v: VId, sweep: TId) {
        for index in self.so_far(v).first_step..self.vertices.work(v).steps.len() {
            if let State::PutBack(wait, error) = self.vertices.work(v).steps[index].state
                && wait.run == sweep
            {
                self.end_step(v, index, self.stack.remaining(wait), error);
            }
        }
    }
}
