//! Counts the work and the memory of an evaluator.

use crate::eval::Evaluator;

/// The figures of an evaluator since it was created.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Counters {
    /// The number of times that the evaluation of a vertex began. Copies and restarts count again.
    pub begun: u64,
    /// The number of vertices in use.
    pub vertices: usize,
    /// The number of frames.
    pub frames: usize,
    /// The number of working states in use, one for each vertex that is being evaluated.
    pub working: usize,
    /// The maximum number of working states that were in use at once.
    pub most_working: usize,
    /// The steps that count towards the limit.
    pub steps: u64,
    /// The bytes that now count towards the limit.
    pub bytes: u64,
}

impl Evaluator {
    /// Returns the work done so far and the memory in use.
    pub fn counters(&self) -> Counters {
        Counters {
            begun: self.budget.begun,
            vertices: self.vertices.used(),
            frames: self.frames.len(),
            working: self.vertices.states_used(),
            most_working: self.vertices.states_len(),
            steps: self.budget.steps,
            bytes: self.view().bytes_held(),
        }
    }
}
