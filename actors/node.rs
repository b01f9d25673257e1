//! The actor of one resource or data source.
//!
//! The planner starts a node only when it has work. In a plan that is when it has changed itself,
//! or at the first message along one of its edges. In an apply it lives through all steps of its
//! change. It asks the evaluator, its provider, its lock and the transaction, and never another
//! node.
//!
//! Each piece of work ends in exactly one report to the planner. If the actor ends before that, its
//! guard says so, and the node has failed: its dependents are blocked, and everything else goes on.
//!
//! Read next: `node/visit.rs` for a plan, and `node/apply.rs` for an apply.

pub(crate) mod apply;
pub(crate) mod ask;
pub(crate) mod context;
pub(crate) mod convert;
pub(crate) mod instance;
pub(crate) mod messages;
pub(crate) mod plan;
pub(crate) mod recheck;
mod record;
pub(crate) mod stored;
pub(crate) mod upgrade;
pub(crate) mod visit;

use crate::supervision::EndGuard;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, Handler, Recipient, WrapFuture};
use apply::ApplyWork;
use context::NodeContext;
use messages::{ActorId, ApplyStep, DependencyChanged, NodeReport, PlanNode, PlanRecord};
use pravo_model::Address;
use std::rc::Rc;

/// The log target of the messages along edges, and of the nodes that they start.
const LOG: &str = "pravo::graph";

/// The actor. Its handlers only start the work, which runs as a future beside its mailbox.
pub(crate) struct Node {
    address: Address,
    /// Tells its reports from those of an earlier actor at the same address.
    id: ActorId,
    state: NodeState,
    context: Rc<NodeContext>,
    planner: Recipient<NodeReport>,
    /// Tells the planner if the actor ends in the middle of its work.
    guard: EndGuard,
}

/// The stages in the life of a node.
pub(crate) enum NodeState {
    /// In a plan: it waits for its dependencies, and counts the messages of those that changed.
    Waiting(usize),
    /// In an apply: it holds its planned change and its record until its next step.
    Planned(Box<ApplyWork>),
    /// The node is planning or applying, and has not yet reported to the planner.
    Working,
    /// The node has sent its planned change to the planner.
    Done,
}

impl Node {
    /// Starts the actor. It stops once its address is dropped and its work is done.
    pub(crate) fn spawn(
        address: Address,
        id: ActorId,
        state: NodeState,
        context: Rc<NodeContext>,
        planner: Recipient<NodeReport>,
        guard: EndGuard,
    ) -> Addr<Self> {
        tracing::debug!(target: LOG, node = %address, "node started");

        let node = Self {
            address,
            id,
            state,
            context,
            planner,
            guard,
        };
        node.start()
    }

    /// Marks the node as working, and returns the stage that it was in.
    fn begin_work(&mut self) -> NodeState {
        std::mem::replace(&mut self.state, NodeState::Working)
    }

    /// Runs the work of a plan, and reports its result.
    fn spawn_visit(
        &self,
        visit: impl Future<Output = visit::VisitReport> + 'static,
        ctx: &mut Context<Self>,
    ) {
        let visit = Box::pin(visit).into_actor(self);
        ctx.spawn(visit.map(|report, node, _| {
            node.end_work(
                NodeState::Done,
                NodeReport::Planned(node.id, Box::new(report)),
            );
        }));
    }

    fn end_work(&mut self, next: NodeState, report: NodeReport) {
        self.state = next;
        self.planner.do_send(report);
    }
}

impl Actor for Node {
    type Context = Context<Self>;

    fn stopped(&mut self, _: &mut Self::Context) {
        // An end between two pieces of work is in order.
        if !matches!(self.state, NodeState::Working) {
            self.guard.dismiss();
        }
    }
}

/// A dependency has changed. The node only notes that, as others may still be running.
impl Handler<DependencyChanged> for Node {
    type Result = ();

    fn handle(&mut self, message: DependencyChanged, _: &mut Self::Context) {
        tracing::debug!(
            target: LOG,
            from = %message.dependency,
            to = %self.address,
            attributes = %message.attributes.as_ref().map_or("*".to_owned(), |all| all.join(",")),
            "DependencyChanged"
        );

        if let NodeState::Waiting(received) = &mut self.state {
            *received += 1;
        }
    }
}

/// All dependencies are planned, so the node plans itself.
impl Handler<PlanNode> for Node {
    type Result = ();

    fn handle(&mut self, PlanNode(input): PlanNode, ctx: &mut Self::Context) {
        let NodeState::Waiting(received) = self.begin_work() else {
            unreachable!("an actor is asked for one plan");
        };
        tracing::debug!(target: LOG, node = %self.address, messages = received, "PlanNode");

        let context = Rc::clone(&self.context);
        let is_reached = received > 0;
        let visit = async move { visit::declared(&context, input, is_reached).await };
        self.spawn_visit(visit, ctx);
    }
}

/// The node only reads its record again, or plans its delete.
impl Handler<PlanRecord> for Node {
    type Result = ();

    fn handle(&mut self, PlanRecord(work): PlanRecord, ctx: &mut Self::Context) {
        self.begin_work();
        tracing::debug!(target: LOG, node = %self.address, "PlanRecord");

        let context = Rc::clone(&self.context);
        let visit = async move { visit::record(&context, *work).await };
        self.spawn_visit(visit, ctx);
    }
}

/// The node takes one step of its change. A replacement has more than one.
impl Handler<ApplyStep> for Node {
    type Result = ();

    fn handle(&mut self, message: ApplyStep, ctx: &mut Self::Context) {
        let NodeState::Planned(mut work) = self.begin_work() else {
            unreachable!("a step begins after the one before it has reported");
        };
        tracing::debug!(target: LOG, node = %self.address, part = ?message.part, "ApplyStep");

        // The step takes the work along, and brings it back for the next one.
        let context = Rc::clone(&self.context);
        let address = self.address.clone();
        let step = async move {
            let report =
                apply::run(&context, &address, &mut work, message.part, message.outage).await;
            (work, report)
        };

        let step = Box::pin(step).into_actor(self);
        ctx.spawn(step.map(|(work, report), node, _| {
            let report = NodeReport::Applied(node.id, Box::new(report));
            node.end_work(NodeState::Planned(work), report);
        }));
    }
}
