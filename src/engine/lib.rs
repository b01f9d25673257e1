//! The operations of pravo, and every rule that they enforce. Nothing here prints or exits.
//!
//! Start with [`Project`]. The items at the top of this crate are the public library, which the
//! `pravo` crate re-exports. The modules hold the wider, internal interface for pravo's own front
//! ends; the public types in `api` are thin wrappers around it.

pub mod adopt;
mod api;
mod cancel;
pub mod catalog;
pub mod console;
mod context;
pub mod drift;
mod error;
pub mod eval;
pub mod import;
pub mod init;
pub mod keys;
pub mod plan;
mod plan_file;
pub mod platform;
mod project;
mod providers;
mod retry;
mod run;
pub mod saved;
mod schemas;
pub mod state;
pub mod stored;
pub mod surroundings;
pub mod terraform;
pub mod validate;

pub use api::{Applied, Planned, Resource, SavedPlan, State, serve_bundled_provider};
pub use cancel::CancelToken;
pub use error::Error;
pub use init::InitOptions;
pub use plan::PlanOptions;
pub use pravo_actors::LogMask;
pub use pravo_plan::Refresh;
pub use pravo_plan::saved::Selection;
pub use pravo_state::{
    Address, Diagnostic, Event, Help, Label, Operation, Position, Severity, TransactionId,
};
pub use pravo_terraform::Assignment;
pub use project::{Listener, Project, ProjectOptions};
pub use saved::ApplyOptions;
