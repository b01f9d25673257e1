//! The evaluator, under the path by which earlier releases offered it.

pub use super::Evaluator;
pub use super::store::reads::Unsettled;
