//! The actors and limits that the nodes of a session work with.

use crate::cancellation::Cancellation;
use crate::ephemeral::Ephemerals;
use crate::evaluator::client::EvaluatorClient;
use crate::graph::current::CurrentGraph;
use crate::local_exec::LocalExec;
use crate::named_files::NamedFiles;
use crate::options::RunPurpose;
use crate::progress::Progress;
use crate::provider::Providers;
use crate::writes::UnwrittenChanges;
use pravo_model::ClockAndRng;
use pravo_store::Locker;
use std::rc::Rc;
use std::sync::Arc;
use tokio::sync::Semaphore;

/// The services that a node may use. It gets its lock and transaction with its work, and knows the
/// planner only as the recipient of its report.
pub(crate) struct NodeContext {
    pub(crate) graph: CurrentGraph,
    pub(crate) evaluator: EvaluatorClient,
    pub(crate) providers: Rc<Providers>,
    pub(crate) ephemerals: Ephemerals,
    pub(crate) progress: Rc<Progress>,
    pub(crate) cancellation: Rc<Cancellation>,
    /// One permit for each provider call that `-parallelism` allows at once.
    pub(crate) permits: Semaphore,
    pub(crate) locker: Locker,
    pub(crate) unwritten: UnwrittenChanges,
    pub(crate) clock: Arc<dyn ClockAndRng>,
    pub(crate) files: Arc<NamedFiles>,
    /// If the same command applies the plan, a read that finds nothing new is recorded only if its
    /// time is of use to later plans.
    pub(crate) purpose: RunPurpose,
    /// True if the user has asked for a refresh, which even a plan that carries its writes records.
    pub(crate) records_refresh: bool,
    pub(crate) local_exec: Option<LocalExec>,
    pub(crate) generator: Option<crate::ConfigGenerator>,
}
