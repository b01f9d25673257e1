//! The context that the plans and applies of a session share.

use crate::branch::Scope as BranchScope;
use crate::cancellation::Cancellation;
use crate::evaluator::client::EvaluatorClient;
use crate::findings::Findings;
use crate::graph::current::CurrentGraph;
use crate::loaded::{LoadedState, StateParts};
use crate::lock::LockLost;
use crate::node::context::NodeContext;
use crate::node::messages::{ActorId, NodeReport};
use crate::node::{Node, NodeState};
use crate::options::Options;
use crate::progress::Progress;
use crate::supervision::{ActorEnded, ActorKind, EndGuard};
use crate::transaction::Transaction;
use actix::{Addr, Recipient};
use pravo_model::{Address, TransactionId, TransactionKind};
use pravo_plan::saved::Selection;
use pravo_store::{Locker, RetryBudget};
use pravo_team::{JobOrder, Scope, TrunkOptions};
use std::cell::{Cell, RefCell};
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

/// The planner's own part of a session. Only the planner has it.
pub(crate) struct RunContext {
    /// The part that it shares with the nodes.
    pub(crate) nodes: Rc<NodeContext>,
    pub(crate) graph: CurrentGraph,
    pub(crate) evaluator: EvaluatorClient,
    pub(crate) progress: Rc<Progress>,
    pub(crate) cancellation: Rc<Cancellation>,
    pub(crate) locker: Locker,
    pub(crate) parallelism: usize,
    /// The time to wait for the lock of a family, if the timeout of an apply is shorter.
    pub(crate) family_timeout: Duration,
    pub(crate) retry_budget: RetryBudget,
    /// The directory in which a recovery file is written.
    pub(crate) root: PathBuf,
    /// The records that the first plan starts from.
    pub(crate) loaded: RefCell<Option<LoadedState>>,
    /// True if no apply was running when the last plan read the state.
    pub(crate) has_planned_alone: Cell<bool>,
    pub(crate) trunk: Option<TrunkOptions>,
    pub(crate) findings: Arc<Findings>,
    /// The planner, as the actors that it starts know it.
    pub(crate) reports: Recipient<NodeReport>,
    pub(crate) lost_locks: Recipient<LockLost>,
    pub(crate) supervisor: Recipient<ActorEnded>,
}

impl RunContext {
    /// Returns the state that a phase starts from: the loaded one for the first, and the present
    /// one for a later phase.
    pub(super) async fn records(
        &self,
        state_parts: StateParts,
    ) -> Result<LoadedState, pravo_store::Error> {
        match self.loaded.take() {
            Some(loaded) => Ok(loaded),
            None => LoadedState::read(&self.locker, state_parts).await,
        }
    }

    /// Returns the place of this job among the others, unless that does not concern the run.
    pub(super) fn job_order(&self) -> Option<JobOrder<'_>> {
        let holder = self.locker.holder();
        self.trunk.as_ref().map(|trunk| JobOrder { trunk, holder })
    }

    /// Returns the part of the root that the flags of a plan ask for.
    pub(super) fn scope_of(&self, options: &Options) -> Scope {
        let scope = match self.findings.branch.as_ref().map(|it| &it.scope) {
            None => Scope::Whole,
            Some(BranchScope::Edits(_)) => Scope::Branch,
            Some(BranchScope::Merged(_)) => Scope::Main,
        };
        match options.selection {
            Selection::All => scope,
            Selection::Only(_) | Selection::Except(_) => scope.of_part(),
        }
    }

    /// Starts the actor of a node.
    pub(super) fn spawn_node(&self, address: Address, id: ActorId, state: NodeState) -> Addr<Node> {
        let guard = EndGuard::new(
            ActorKind::Node(address.clone(), id),
            self.supervisor.clone(),
        );
        Node::spawn(
            address,
            id,
            state,
            Rc::clone(&self.nodes),
            self.reports.clone(),
            guard,
        )
    }

    /// Returns a transaction that is not started yet.
    pub(super) fn transaction(&self, id: &TransactionId, kind: TransactionKind) -> Transaction {
        let guard = EndGuard::new(ActorKind::Transaction, self.supervisor.clone());
        let (locker, clock) = (self.locker.clone(), Arc::clone(&self.nodes.clock));
        let root = self.root.clone();
        let spelling = Arc::clone(&self.graph.spelling);
        Transaction::new(locker, clock, root, spelling, id.clone(), kind, guard)
    }
}
