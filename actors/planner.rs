//! The planner: the actor that runs plans and applies, and supervises all other actors.
//!
//! Only the session asks it. Each request becomes a phase, which is one future in [`plan_run`] or
//! [`apply_run`]. The planner forwards the reports of nodes, and the ends of actors, to the phase's
//! inbox.
//!
//! One phase runs at a time, and the planner itself never waits, so an interrupt always gets
//! through. However a phase ends, its ephemeral resources are closed.
//!
//! Read next: `planner/plan_run.rs`, and later `planner/apply_run.rs`.

mod apply_run;
mod changed_objects;
pub(crate) mod context;
mod gate;
mod gather;
mod others;
mod plan_run;
mod removed;
mod results;
mod ties;

pub use apply_run::PreviewedTurn;

pub use gather::commands::refuse_commands;

use crate::evaluator::rounds::Inspect;
use crate::lock::LockLost;
use crate::node::messages::{ActorId, NodeReport};
use crate::options::{ApplyOptions, Imported, Options};
use crate::run::{Applied as Outcome, Drift, RunError, TrialPlan};
use crate::supervision::{ActorEnded, ActorKind};
use actix::{
    Actor, ActorFutureExt, Context, Handler, Message, ResponseActFuture, ResponseFuture, WrapFuture,
};
use context::RunContext;
use pravo_model::{Address, Event};
use pravo_plan::Plan;
use std::rc::Rc;
use std::time::Duration;
use tokio::sync::mpsc;

/// A message that the planner forwards to the phase that runs.
pub(crate) enum PhaseMessage {
    Report(NodeReport),
    Ended(ActorEnded),
    Interrupted,
}

/// The end from which a phase reads those messages.
pub(crate) type Inbox = mpsc::UnboundedReceiver<PhaseMessage>;

/// The number of actor IDs that each phase has for its nodes.
const IDS_PER_PHASE: ActorId = 1 << 32;

/// The actor. The state of a plan or an apply is in its phase, and not here.
pub(crate) struct Planner {
    context: Rc<RunContext>,
    /// The inbox of the phase that runs.
    phase: Option<mpsc::UnboundedSender<PhaseMessage>>,
    /// The first ID for the nodes of the latest phase.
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

        // With IDs of its own, a phase can't mistake a late report for that of one of its nodes.
        self.first_actor += IDS_PER_PHASE;
        let first_actor = self.first_actor;

        let context = Rc::clone(&self.context);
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

    /// Passes a message to the phase that runs, if there is one.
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

/// Makes a plan.
#[derive(Message)]
#[rtype(result = "Result<Plan, RunError>")]
pub(crate) struct MakePlan(pub(crate) Options);

impl Handler<MakePlan> for Planner {
    type Result = ResponseActFuture<Self, Result<Plan, RunError>>;

    fn handle(&mut self, MakePlan(options): MakePlan, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            plan_run::make_plan(context, inbox, first_actor, options).await
        })
    }
}

/// Makes a plan that keeps its moves and imports in memory.
#[derive(Message)]
#[rtype(result = "Result<TrialPlan, RunError>")]
pub(crate) struct TryPlan(pub(crate) Options);

impl Handler<TryPlan> for Planner {
    type Result = ResponseActFuture<Self, Result<TrialPlan, RunError>>;

    fn handle(&mut self, TryPlan(options): TryPlan, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            let writes = context.nodes.unwritten.begin_trial();
            let plan = plan_run::make_plan(context, inbox, first_actor, options).await;
            let is_unwritten = context.nodes.unwritten.end_trial(writes);
            plan.map(if is_unwritten {
                TrialPlan::Unwritten
            } else {
                TrialPlan::Final
            })
        })
    }
}

/// Checks for drift.
#[derive(Message)]
#[rtype(result = "Result<Drift, RunError>")]
pub(crate) struct FindDrift(pub(crate) Options);

impl Handler<FindDrift> for Planner {
    type Result = ResponseActFuture<Self, Result<Drift, RunError>>;

    fn handle(&mut self, request: FindDrift, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            plan_run::find_drift(context, inbox, first_actor, request).await
        })
    }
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

impl Handler<ImportObject> for Planner {
    type Result = ResponseActFuture<Self, Result<Imported, RunError>>;

    fn handle(&mut self, request: ImportObject, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            plan_run::import(context, inbox, first_actor, &request).await
        })
    }
}

/// Applies a plan.
#[derive(Message)]
#[rtype(result = "Result<Outcome, RunError>")]
pub(crate) struct ApplyPlan {
    pub(crate) plan: Box<Plan>,
    pub(crate) lock_timeout: Duration,
    pub(crate) options: ApplyOptions,
}

impl Handler<ApplyPlan> for Planner {
    type Result = ResponseActFuture<Self, Result<Outcome, RunError>>;

    fn handle(&mut self, apply: ApplyPlan, _: &mut Self::Context) -> Self::Result {
        self.run_phase(async move |context, inbox, first_actor| {
            let mut outcome = apply_run::apply_plan(context, inbox, first_actor, apply).await?;
            outcome.ephemerals = context.nodes.ephemerals.given_to(outcome.done.keys());
            Ok(outcome)
        })
    }
}

impl Handler<NodeReport> for Planner {
    type Result = ();

    fn handle(&mut self, report: NodeReport, _: &mut Self::Context) {
        self.forward(PhaseMessage::Report(report));
    }
}

/// Without its locks, an apply must not start anything more.
impl Handler<LockLost> for Planner {
    type Result = ();

    fn handle(&mut self, LockLost(error): LockLost, _: &mut Self::Context) {
        self.context.cancellation.stop(error);
    }
}

/// An actor has ended, in order or not. The phase decides what that means for its nodes.
impl Handler<ActorEnded> for Planner {
    type Result = ();

    fn handle(&mut self, ended: ActorEnded, _: &mut Self::Context) {
        if ended.panicked {
            tracing::error!(actor = ?ended.actor_kind, "an actor ended by a panic");
        }

        // The next node that needs this provider starts it again.
        if let ActorKind::Provider(_) = ended.actor_kind {
            self.context.nodes.providers.forget_ended();
        }

        self.forward(PhaseMessage::Ended(ended));
    }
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
            self.forward(PhaseMessage::Interrupted);
        }

        // A gentle interrupt may be followed by a hard one.
        if how == Interrupt::StopCalls && !cancellation.are_calls_stopped() {
            cancellation.stop_calls();
            context.nodes.providers.interrupt();
        }
    }
}

/// Stops every provider. Responds when all processes have exited.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct Close;

impl Handler<Inspect> for Planner {
    type Result = ResponseFuture<Result<(), RunError>>;

    fn handle(&mut self, message: Inspect, _: &mut Self::Context) -> Self::Result {
        let evaluator = self.context.evaluator.clone();
        Box::pin(async move { evaluator.ask(message).await? })
    }
}

impl Handler<Close> for Planner {
    type Result = ResponseFuture<()>;

    fn handle(&mut self, _: Close, _: &mut Self::Context) -> Self::Result {
        let providers = Rc::clone(&self.context.nodes.providers);
        Box::pin(async move { providers.stop_all().await })
    }
}
