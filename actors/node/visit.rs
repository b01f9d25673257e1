//! Plans a node: evaluates its configuration, asks its provider if that differs from its record,
//! and works out the outcome for its dependents.

use super::plan::{self, Aim, NodeInput, PlanWork, Planned};
use crate::estate::transients::Reader;
use crate::evaluator::state::{NodeDecision, Settled};
use crate::evaluator::{CheckAnswer, DiffNode, PublishPlanned};
use crate::node::context::NodeContext;
use crate::run::RunError;
use pravo_plan::propagation::Outcome;
use std::sync::Arc;

/// The result of visiting a node.
pub(crate) enum Finding {
    /// Its provider was not needed.
    Decided(NodeDecision),
    /// Its provider was asked.
    Asked(Box<plan::Report>),
    /// It failed before its provider was called.
    Failed(RunError),
}

/// The report of a node.
pub(crate) struct Report {
    pub(crate) finding: Finding,
    /// The outcome for its dependents.
    pub(crate) outcome: Outcome,
}

impl Report {
    pub(crate) fn failed(error: RunError) -> Self {
        Self {
            finding: Finding::Failed(error),
            outcome: Outcome::Failed,
        }
    }
}

/// Reads a record or plans its delete.
pub(super) async fn record(context: &NodeContext, work: PlanWork) -> Report {
    Report {
        finding: Finding::Asked(Box::new(plan::run(context, work).await)),
        outcome: Outcome::Same,
    }
}

/// Plans a declared node. `reached` is true if something that it reads has changed.
pub(super) async fn declared(context: &NodeContext, input: NodeInput, reached: bool) -> Report {
    let place = input.place;
    let finding = match diff(context, place).await {
        Ok(NodeDecision::Reach(task)) => {
            let work = input.work(context, Aim::Declared(task));
            let finding = Finding::Asked(Box::new(plan::run(context, work).await));
            check_answer(context, place, finding).await
        }
        Ok(decision) => Finding::Decided(decision),
        Err(error) => Finding::Failed(error),
    };
    let settled = finding.settled();
    match context
        .evaluator
        .ask(PublishPlanned {
            place,
            settled,
            reached,
        })
        .await
    {
        Ok(outcome) => Report { finding, outcome },
        Err(error) => Report::failed(error),
    }
}

/// Fails a node whose provider picked a value that its constraints do not allow.
async fn check_answer(context: &NodeContext, place: usize, mut finding: Finding) -> Finding {
    let object = match finding.settled() {
        Settled::Planned { object, .. } => Some(object),
        Settled::Same => None,
        Settled::Failed | Settled::Held => return finding,
    };
    let checked = context.evaluator.ask(CheckAnswer(place, object)).await;
    if let Err(error) = checked.and_then(|checked| checked.map_err(RunError::from))
        && let Finding::Asked(report) = &mut finding
    {
        report.result = Err(error);
    }
    finding
}

/// Asks for the decision, after opening the ephemeral resources and calling the functions that it
/// needs.
async fn diff(context: &NodeContext, place: usize) -> Result<NodeDecision, RunError> {
    loop {
        match context.evaluator.ask(DiffNode(place)).await? {
            NodeDecision::Needs => {
                let _permit = context.permits.acquire().await;
                context.ephemerals.provide(Reader::Node(place)).await?;
            }
            NodeDecision::Failed(errors) => return Err(errors.into()),
            decision => return Ok(decision),
        }
    }
}

impl Finding {
    /// Returns the values that the node publishes to its dependents.
    fn settled(&self) -> Settled {
        let (object, pending) = match self {
            Self::Failed(_) => return Settled::Failed,
            Self::Decided(NodeDecision::Held) => return Settled::Held,
            Self::Decided(NodeDecision::Answered { answer, .. }) => (Some(answer), false),
            Self::Decided(NodeDecision::Deferred { planned, .. }) => (Some(planned), true),
            Self::Decided(_) => (None, false),
            Self::Asked(report) => match &report.result {
                Err(_) => return Settled::Failed,
                Ok(Planned::Same { news, .. }) => (news.as_ref(), false),
                Ok(Planned::Entry(entry)) => (entry.after.as_ref(), entry.is_pending()),
            },
        };
        object.map_or(Settled::Same, |object| Settled::Planned {
            object: Arc::clone(object),
            pending,
        })
    }
}
