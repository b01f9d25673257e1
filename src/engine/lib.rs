//! The operations of pravo, and every rule that they enforce. Nothing here prints or exits.
//!
//! Start with [`Project`], whose methods are the commands. Everything that this crate exports is
//! the public library: the `pravo` crate re-exports all of it, and pravo's own front ends have no
//! other way in. So whatever is added here has to keep working.

mod adopt;
mod applied;
mod backend;
mod cancel;
mod catalog;
mod compare;
mod console;
mod context;
mod document;
mod drift;
mod error;
mod eval;
mod import;
mod init;
mod inputs;
mod invocation;
pub mod keys;
mod kind;
mod other_roots;
mod parallel;
mod plan;
mod plan_file;
mod platform;
mod project;
mod providers;
mod retry;
pub mod roots;
mod run;
mod saved;
mod schemas;
mod search;
pub mod state;
mod storage;
pub mod stored;
mod surroundings;
pub mod test;
mod tfstate;
mod validate;
mod why;

pub use adopt::{AdoptOptions, Adoption, Remark};
pub use applied::{Applied, SavedProgress};
pub use cancel::CancelToken;
pub use catalog::{Category, SchemaEntry, SchemaLookup};
pub use console::Console;
pub use document::{Change, PlanDocument, TextOptions, Verdict};
pub use drift::{Drift, DriftOptions, Drifted};
pub use error::Error;
pub use eval::EvalOptions;
pub use import::{ImportOptions, Imported};
pub use init::{BackendChange, InitOptions, InitReport, InstalledProvider};
pub use kind::folder::workspace::Workspaces;
pub use kind::folder::{
    ProviderLockOptions, RequiredProviders, terraform_functions, terraform_value_text,
};
pub use plan::{PlanOptions, Planned, Purpose, SaveOptions};
pub use pravo_actors::LogMask;
#[doc(hidden)]
pub use pravo_model::NewFile;
pub use pravo_model::event::{Outline, OutlinedChange, SavedPart};
pub use pravo_model::meta::Dialect;
pub use pravo_model::policy::Demand;
pub use pravo_model::time::parse_span as parse_duration;
pub use pravo_model::transaction::Commit;
pub use pravo_model::{
    Address, Diagnostic, Event, Groups, Help, Label, Mode, Operation, Position, Severity, Step,
    Time, TransactionId,
};
pub use pravo_plan::document::{PlanSummary, PolicyChanges};
pub use pravo_plan::saved::Selection;
pub use pravo_plan::{Action, Refresh};
pub use pravo_render::markdown::Markdown;
pub use pravo_render::terraform_json::compare::{PlanComparison, PlanDifference};
#[doc(hidden)]
pub use pravo_spec::terraform::seconds_in_go;
pub use pravo_terraform::{Assignment, parse_address as parse_terraform_address};
pub use project::{Listener, Project, ProjectOptions};
pub use providers::serve_bundled_provider;
pub use saved::{ApplyOptions, FileStatus, PlanRef, SavedPlan};
pub use state::{Resource, State};
pub use validate::{Declared, ValidateOptions, Validation};
pub use why::Explanation;
