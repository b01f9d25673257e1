//! The actors that run a plan or an apply. Start with [`Session`], which starts them, and then read
//! `planner` and `node`.
//!
//! | Actor | How many | Receives messages from | If it ends |
//! |---|---|---|---|
//! | `Planner` | 1 | the session, nodes, locks | the run fails; what it wrote is recorded |
//! | `Evaluator` | 1 | planner, nodes | the run fails before more is applied |
//! | `Node` | 1 for each affected node | planner | it fails, and its dependents are blocked |
//! | `Provider` | 1 for each configuration | planner, nodes | its running calls fail |
//! | `Lock` | 1 for each changed node | its node, planner | the apply makes no further change |
//! | `Transaction` | 1 for each plan and apply | planner, nodes | nothing more is applied |
//!
//! Modules import in one direction: session, planner, node, then the other actors. An actor knows
//! the planner only as the recipient of one kind of message. A record is written before any step
//! that waits for it starts. Nothing is restarted.

pub mod branch;
mod cancellation;
pub mod codes;
mod diagnostics;
mod earlier_rounds;
mod ephemeral;
mod evaluator;
mod findings;
mod graph;
mod install;
mod loaded;
mod local_exec;
mod lock;
mod named_files;
mod node;
mod options;
mod planner;
pub mod plugin;
mod progress;
mod provider;
mod record_index;
mod recorded_outputs;
pub mod recovery;
mod replay;
mod run;
mod secrets;
mod session;
mod supervision;
mod transaction;
mod writes;

pub use earlier_rounds::EarlierWork;
pub use findings::Findings;
pub use graph::policy::{PolicyChecker, PolicyResult};
pub use graph::undecided::imports::WaitingImports;
pub use graph::{HistoryGap, PluginInfo, SkippedEffects, applied_records};
pub use install::{FoundPlugins, FoundProvider, Functions, Installer, StoreSchema};
pub use loaded::{LoadedState, LocksAndOutputs, StateParts};
pub use local_exec::LocalExec;
pub use options::{
    ApplyOptions, ConfigGenerator, Imported, LastCheck, Options, RunGoal, RunPurpose, Waiting,
};
pub use planner::refuse_commands;
pub use planner::{Interrupt, PreviewedTurn};
pub use plugin::{Processes, schema_of};
pub use replay::{CommitContent, Replay, SkippedText};
pub use run::{Applied, Drift, ErrorKind, GivenValues, RunError, TrialPlan, beyond_saved_plan};
pub use secrets::log::LogMask;
pub use secrets::{Secrets, marked_paths, recorded_paths};
pub use session::{Session, SessionInputs};
pub use writes::WritePolicy;

/// Re-exports the options for finding and starting plugins.
pub mod plugins {
    pub use pravo_provider::lock::{LOCK_FILE, Lock, LockFile, TERRAFORM_LOCK_FILE};
    pub use pravo_provider::{
        Bundled, ConfigLocations, Constraint, LaunchOptions, Located, Options, Origin, Source,
        Version,
    };
}

#[cfg(test)]
mod testing;
#[cfg(test)]
mod tests;
