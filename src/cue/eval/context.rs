//! Re-exports the evaluator and its record of reads, whose paths here are public.

pub use super::Evaluator;
pub use super::store::reads::Unsettled;
