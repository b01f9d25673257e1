//! Decides which of the jobs of a team may write to a state.
//!
//! This crate only computes. It takes commits and the mark of the newest job as plain values, and
//! asks git through [`Ancestry`]. The planner calls it before it plans, and again under its locks.
//!
//! - [`Scope`] says which part of a root an apply answers for.
//! - [`JobOrder`] says if a checkout is the newer one. Its verdicts are the table in
//!   `order/verdict.rs`.
//! - [`CommitRange`] has the commits whose jobs a job has skipped.

mod ancestry;
mod commit_range;
mod order;
mod scope;

pub use ancestry::{Ancestry, CommitHeader, CommitRelation, is_later_push};
pub use commit_range::{CommitRange, CommitRole};
pub use order::{Claim, FirstPlan, JobOrder, Refusal, TrunkOptions, UndoneWork, is_ranked};
pub use scope::Scope;
