//! The planner: runs plans and applies, starts their nodes, and passes outcomes on along the edges.
//!
//! The session starts it and is the only one to ask it. If it ends, the run fails; what was written
//! by then is recorded.
//!
//! Each phase ([`plan_run`], [`apply_run`]) is one future of the planner. The planner forwards the
//! reports of nodes, and the ends of actors, to the inbox of the phase that runs.

mod apply_run;
pub(crate) mod context;
mod findings;
mod gate;
mod gather;
mod plan_run;
mod removed;

use crate::lock::LockLost;
use crate::node::messages::{ActorId, NodeReport};
use crate::options::{ApplyOptions, Imported, Options};
use crate::run::{Applied as Outcome, Drift, RunError};
use crate::supervision::{Ended, Who};
use actix::{
    Actor, ActorFutureExt, Context, Handler, Message, ResponseActFuture, ResponseFuture, WrapFuture,
};
use context::RunContext;
use pravo_plan::Plan;
use pravo_state::{Address, Event};
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::mpsc;

/// Makes a plan.
#[derive(Message)]
#[rtype(result = "Result<Plan, RunError>")]
pub(crate) struct MakePlan(pub(crate) Options);

/// Checks for drift.
#[derive(Message)]
#[rtype(result = "Result<Drift, RunError>")]
pub(crate) struct FindDrift {
    pub(crate) options: Options,
    /// If set, only so many records are read, of those that are older than their refresh age.
    pub(crate) limit: Option<usize>,
}

/// Imports the object of one declared resource.
#[derive(Message)]
#[rtype(result = "Result<Imported, RunError>")]
pub(crate) struct ImportObject {
    pub(crate) address: Address,
    pub(crate) id: String,
    /// True to generate a configuration from the object.
    pub(crate) write: bool,
}

/// Applies a plan.
#[derive(Message)]
#[rtype(result = "Result<Outcome, RunError>")]
pub(crate) struct ApplyPlan {
    pub(crate) plan: Box<Plan>,
    pub(crate) lock_timeout: Duration,
    pub(crate) options: ApplyOptions,
}

/// Interrupts the run. Nothing new starts, and running work is finished and recorded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Message)]
#[rtype(result = "()")]
pub enum Interrupt {
    /// The calls in progress run to their end.
    FinishCalls,
    /// The providers are asked to break off the calls in progress.
    StopCalls,
}

/// Stops every provider. Responds when all processes have exited.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Close;

/// A message that the planner forwards to the phase that runs.
pub(crate) enum PhaseMessage {
    Report(NodeReport),
    Ended(Ended),
}

pub(crate) type Inbox = mpsc::UnboundedReceiver<PhaseMessage>;

/// The number of actor IDs that each phase has for its nodes.
const IDS_PER_PHASE: ActorId = 1 << 32;

pub(crate) struct Planner {
    context: Rc<RunContext>,
    /// The inbox of the phase that runs.
    phase: Option<mpsc::UnboundedSender<PhaseMessage>>,
    first_actor: ActorId,
}

impl Planner {
    pub(crate) fn new(context: RunContext) -> Self {
        Self {
            context: Rc::new(context),
            phase: None,
            first_actor: 0,
        }
    }

    /// Runs a plan or an apply, which gets its inbox and the first ID for its nodes.
    fn run_phase<T: 'static>(
        &mut self,
        run: impl AsyncFnOnce(&RunContext, Inbox, ActorId) -> Result<T, RunError> + 'static,
    ) -> ResponseActFuture<Self, Result<T, RunError>> {
        let (sender, inbox) = mpsc::unbounded_channel();
        self.phase = Some(sender);
        self.first_actor += IDS_PER_PHASE;
        let (context, first_actor) = (Rc::clone(&self.context), self.first_actor);
        let work = async move {
            let result = run(&context, inbox, first_actor).await;
            context.nodes.ephemerals.close_all().await;
            context.nodes.providers.stop_temporary().await;
            result
        };
        Box::pin(work.into_actor(self).map(|result, planner, _| {
            planner.phase = None;
            result
        }))
    }

    fn forward(&self, message: PhaseMessage) {
        if let Some(phase) = &self.phase
            && phase.send(message).is_err()
        {
            tracing::debug!("a report came after its phase");
        }
    }
}

impl Actor for Planner {
    type Context = Context<Self>;
}

impl Handler<MakePlan> for Planner {
    type Result = ResponseActFuture<Self, Result<Plan, RunError>>;

    fn handle(&mut self, MakePlan(options): MakePlan, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            plan_run::make_plan(context, inbox, first_actor, options).await
        })
    }
}

impl Handler<FindDrift> for Planner {
    type Result = ResponseActFuture<Self, Result<Drift, RunError>>;

    fn handle(&mut self, asked: FindDrift, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            plan_run::find_drift(context, inbox, first_actor, asked).await
        })
    }
}

impl Handler<ImportObject> for Planner {
    type Result = ResponseActFuture<Self, Result<Imported, RunError>>;

    fn handle(&mut self, asked: ImportObject, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            plan_run::import(context, inbox, first_actor, &asked).await
        })
    }
}

impl Handler<ApplyPlan> for Planner {
    type Result = ResponseActFuture<Self, Result<Outcome, RunError>>;

    fn handle(&mut self, apply: ApplyPlan, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            apply_run::apply_plan(context, inbox, first_actor, apply).await
        })
    }
}

impl Handler<NodeReport> for Planner {
    type Result = ();

    fn handle(&mut self, report: NodeReport, _: &mut Self::Context) {
        self.forward(PhaseMessage::Report(report));
    }
}

impl Handler<LockLost> for Planner {
    type Result = ();

    fn handle(&mut self, LockLost(error): LockLost, _: &mut Self::Context) {
        self.context.cancellation.stop(error);
    }
}

impl Handler<Ended> for Planner {
    type Result = ();

    fn handle(&mut self, ended: Ended, _: &mut Self::Context) {
        if ended.panicked {
            tracing::error!(who = ?ended.who, "an actor ended by a panic");
        }
        if let Who::Provider(_) = ended.who {
            self.context.nodes.providers.forget_ended();
        }
        self.forward(PhaseMessage::Ended(ended));
    }
}

impl Handler<Interrupt> for Planner {
    type Result = ();

    fn handle(&mut self, how: Interrupt, _: &mut Self::Context) {
        let context = &self.context;
        let cancellation = &context.cancellation;

        if !cancellation.is_interrupted() {
            cancellation.interrupt();
            context.progress.emit(Event::StopRequested {
                running: cancellation.running(),
            });
        }
        if how == Interrupt::StopCalls && !cancellation.are_calls_stopped() {
            cancellation.stop_calls();
            context.nodes.providers.interrupt();
        }
    }
}

impl Handler<Close> for Planner {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: Close, _: &mut Self::Context) -> Self::Result {
        let providers = Rc::clone(&self.context.nodes.providers);
        Box::pin(async move { providers.stop_all().await })
    }
}
