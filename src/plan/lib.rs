//! Decides what a plan does. Everything here is a pure function of records, configurations and
//! schemas, without a clock or I/O. Start with [`Plan`].
//!
//! - [`Plan`] holds the [`Change`]s, each with its [`Reason`]s, and their [`Summary`].
//! - [`reach`] decides which nodes are planned and which records are read.
//! - [`propagation`] passes changes along dependency edges, and [`order`] orders an apply.
//! - [`coverage`] says what a plan leaves out, and what follows from that.
//! - [`causes`] says which change has caused which.
//! - [`document()`] turns a plan into JSON.
//! - [`saved`] stores a plan in a file, and splits it into parts.

pub mod causes;
pub mod change;
pub mod closing;
pub mod cover;
pub mod coverage;
pub mod decide;
pub mod document;
pub mod drift;
pub mod gzip;
pub mod ignored;
pub mod known_types;
pub mod normal;
pub mod order;
pub mod outputs;
pub mod plan;
pub mod propagation;
pub mod propose;
pub mod reach;
pub mod reason;
pub mod refreshed;
pub mod saved;
pub mod stale;
pub mod triggers;
pub mod usage;
pub mod written;

pub use change::{Action, Change, ChangeExtras, ReadKind, ReplaceOrder};
pub use closing::{Summary, some_of};
pub use document::{EntryFilter, document};
pub use outputs::{OutputAction, OutputChange, OutputChanges, OutputFacts, OutputValue};
pub use plan::{
    DecidingValue, DeferredWork, EqualTfstate, EvaluationDigests, LeftAlone, ObservedJobs,
    PendingTakeOver, Plan, PlanHeader, PlanMode, PlanProvider, PlannedState, UsedEphemeral,
};
pub use pravo_model::Mode;
pub use pravo_model::{AttributePath as Path, PathStep};
pub use reach::{Age, Refresh};
pub use reason::{ChangedOutput, Reason};
pub use triggers::Triggers;

#[cfg(test)]
mod schema_for_tests;
