//! The actor of one resource or data source.
//!
//! In a plan it starts with the first message along one of its edges, or when it has changed
//! itself. In an apply it lives through all steps of its change. It asks the evaluator, its
//! provider, its lock and the transaction, and reports to the planner, which passes the outcome on
//! along the edges.
//!
//! If it ends in the middle of its work, the node has failed: its dependents are blocked, and
//! everything else goes on.

pub(crate) mod apply;
pub(crate) mod ask;
pub(crate) mod context;
pub(crate) mod convert;
pub(crate) mod instance;
pub(crate) mod messages;
pub(crate) mod plan;
mod record;
pub(crate) mod stored;
pub(crate) mod visit;

use crate::supervision::EndGuard;
use actix::{Actor, ActorFutureExt, Addr, AsyncContext, Context, Handler, Recipient, WrapFuture};
use apply::ApplyWork;
use context::NodeContext;
use messages::{ActorId, ApplyStep, DependencyChanged, NodeReport, PlanNode, PlanRecord};
use pravo_state::Address;
use std::rc::Rc;

/// The log target of the messages along edges, and of the nodes that they start.
const LOG: &str = "pravo::graph";

pub(crate) enum NodeState {
    /// In a plan: it waits for its dependencies, and keeps the messages of those that changed.
    Waiting(Vec<DependencyChanged>),
    /// In an apply: it holds its planned change and its record until its next step.
    Planned(Box<ApplyWork>),
    Working,
    /// The node has sent its planned change to the planner.
    Done,
}

pub(crate) struct Node {
    address: Address,
    id: ActorId,
    state: NodeState,
    context: Rc<NodeContext>,
    planner: Recipient<NodeReport>,
    guard: EndGuard,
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
            guard,
            planner,
            context,
            address,
            id,
            state,
        };
        node.start()
    }

    fn begin_work(&mut self) -> NodeState {
        std::mem::replace(&mut self.state, NodeState::Working)
    }

    fn plan(&self, work: impl Future<Output = visit::Report> + 'static, ctx: &mut Context<Self>) {
        ctx.spawn(Box::pin(work).into_actor(self).map(|report, node, _| {
            node.state = NodeState::Done;
            node.planner
                .do_send(NodeReport::Planned(node.id, Box::new(report)));
        }));
    }
}

impl Actor for Node {
    type Context = Context<Self>;

    fn stopped(&mut self, _: &mut Self::Context) {
        if !matches!(self.state, NodeState::Working) {
            self.guard.dismiss();
        }
    }
}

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
            received.push(message);
        }
    }
}

impl Handler<PlanNode> for Node {
    type Result = ();

    fn handle(&mut self, PlanNode(input): PlanNode, ctx: &mut Self::Context) {
        let NodeState::Waiting(received) = self.begin_work() else {
            unreachable!("an actor is asked for one plan");
        };
        tracing::debug!(target: LOG, node = %self.address, messages = received.len(), "PlanNode");
        let (context, reached) = (Rc::clone(&self.context), !received.is_empty());
        self.plan(
            async move { visit::declared(&context, input, reached).await },
            ctx,
        );
    }
}

impl Handler<PlanRecord> for Node {
    type Result = ();

    fn handle(&mut self, PlanRecord(work): PlanRecord, ctx: &mut Self::Context) {
        self.begin_work();
        tracing::debug!(target: LOG, node = %self.address, "PlanRecord");
        let context = Rc::clone(&self.context);
        self.plan(async move { visit::record(&context, *work).await }, ctx);
    }
}

impl Handler<ApplyStep> for Node {
    type Result = ();

    fn handle(&mut self, ApplyStep(part): ApplyStep, ctx: &mut Self::Context) {
        let NodeState::Planned(mut work) = self.begin_work() else {
            unreachable!("a step begins after the one before it has reported");
        };
        tracing::debug!(target: LOG, node = %self.address, ?part, "ApplyStep");
        let (context, address) = (Rc::clone(&self.context), self.address.clone());
        let step = async move {
            let report = apply::run(&context, &address, &mut work, part).await;
            (work, report)
        };
        ctx.spawn(
            Box::pin(step)
                .into_actor(self)
                .map(|(work, report), node, _| {
                    node.state = NodeState::Planned(work);
                    node.planner
                        .do_send(NodeReport::Applied(node.id, Box::new(report)));
                }),
        );
    }
}
