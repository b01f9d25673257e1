//! Fast paths: results that can be found without tasks, working state or copies.
//!
//! Each returns `None` or `false` when it is unsure, and the general path takes over. It must give
//! the same value as the general path, which a test checks by turning the fast paths off.

mod compare;
mod finished;
mod misfit;
mod scalars;

/// Finds results without the general path, where that is safe.
pub(crate) struct FastPaths<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn fast_paths(&mut self) -> FastPaths<'_> {
        FastPaths { ev: self }
    }
}

use crate::eval::Evaluator;
