//! The limits of an evaluator, and how much of them is used up.

use crate::eval::model::error::ErrId;

/// The limits on the work of an evaluator.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Limits {
    /// The maximum number of steps. A step takes about 100 ns. Following a reference or trying an
    /// alternative costs several.
    pub steps: u64,
    /// The maximum number of bytes of values, strings and working state.
    pub bytes: u64,
    /// The maximum number of bytes of stack, which grows when values wait for each other.
    pub stack: u64,
    /// The maximum number of labels in a path. Written values are far less deep, and deeper JSON is
    /// refused.
    pub depth: u32,
}

impl Default for Limits {
    fn default() -> Limits {
        Limits {
            steps: 400_000_000,
            bytes: 3 << 30,
            stack: 640 << 20,
            depth: 10_000,
        }
    }
}

/// The limits, and the work that has been done.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Budget {
    pub(crate) limits: Limits,
    pub(crate) steps: u64,
    /// The number of times that the evaluation of a vertex was begun.
    pub(crate) begun: u64,
    /// The steps since bytes were last counted.
    pub(crate) since: u64,
    /// The looks that do not add up to a step yet. A look is the cost of visiting one list entry.
    pub(crate) looks: u64,
    /// The bytes that are held outside the tables.
    pub(crate) other: u64,
    /// The bytes of the lists that table entries own, when they were last measured.
    pub(crate) lists: u64,
    /// The step count at which the lists are measured again.
    pub(crate) measure_at: u64,
    pub(crate) stack: u64,
    /// True while the error for an exceeded limit is being created.
    pub(crate) exceeding: bool,
    /// The error, once a limit was reached.
    pub(crate) over: ErrId,
}

impl Budget {
    /// Resets the step count, for an evaluation from the start.
    pub(crate) fn start_again(&mut self) {
        (self.steps, self.measure_at, self.lists) = (0, 0, 0);
    }
}
