//! Plans a node: evaluates its configuration, asks its provider if that differs from its record,
//! and works out the outcome for its dependents.

use super::plan::{self, Aim, NodeInput, PlanWork, Planned};
use crate::evaluator::state::{NodeDecision, PublishedValue};
use crate::evaluator::{CheckAnswer, DiffNode, PublishPlanned};
use crate::graph::ephemerals::Reader;
use crate::node::context::NodeContext;
use crate::run::RunError;
use pravo_plan::propagation::Outcome;
use pravo_state::Data;
use std::sync::Arc;

/// The result of visiting a node.
pub(crate) enum Finding {
    /// Its provider was not needed.
    Decided(NodeDecision),
    /// Its provider was asked.
    Asked(Box<plan::Report>),
    /// The node failed before its provider was called.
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
    let index = input.index;
    let finding = match diff(context, index).await {
        Ok(NodeDecision::Reach(task)) => {
            let work = input.work(context, Aim::Declared(task));
            let mut report = plan::run(context, work).await;
            if let Err(error) = &report.result
                && context.graph.nodes[index].decl.extras.may_fail
            {
                context
                    .progress
                    .warn_of_failed_check(&report.address, error);
                report.result = Ok(Planned::Same {
                    reasons: Vec::new(),
                    news: Some(Data::Unknown.into()),
                });
            }
            let finding = Finding::Asked(Box::new(report));
            check_answer(context, index, finding).await
        }
        Ok(decision) => Finding::Decided(decision),
        Err(error) => Finding::Failed(error),
    };
    let published = finding.published();
    match context
        .evaluator
        .ask(PublishPlanned {
            index,
            published,
            reached,
        })
        .await
    {
        Ok(outcome) => Report { finding, outcome },
        Err(error) => Report::failed(error),
    }
}

/// Fails a node whose provider picked a value that its constraints do not allow.
async fn check_answer(context: &NodeContext, index: usize, mut finding: Finding) -> Finding {
    let object = match finding.published() {
        PublishedValue::Planned { object, .. } => Some(object),
        PublishedValue::Same => None,
        PublishedValue::Failed | PublishedValue::Held => return finding,
    };
    let checked = context.evaluator.ask(CheckAnswer(index, object)).await;
    if let Err(error) = checked.and_then(|checked| checked.map_err(RunError::from))
        && let Finding::Asked(report) = &mut finding
    {
        report.result = Err(error);
    }
    finding
}

/// Asks for the decision, after opening the ephemeral resources and calling the functions that it
/// needs.
async fn diff(context: &NodeContext, index: usize) -> Result<NodeDecision, RunError> {
    loop {
        match context.evaluator.ask(DiffNode(index)).await? {
            NodeDecision::Needs => {
                let _permit = context.permits.acquire().await;
                context.ephemerals.provide(Reader::Node(index)).await?;
            }
            NodeDecision::Failed(errors) => return Err(errors.into()),
            decision => return Ok(decision),
        }
    }
}

impl Finding {
    /// Returns the values that the node publishes to its dependents.
    fn published(&self) -> PublishedValue {
        let (object, pending) = match self {
            Self::Failed(_) => return PublishedValue::Failed,
            Self::Decided(NodeDecision::Held) => return PublishedValue::Held,
            Self::Decided(NodeDecision::Answered { answer, .. }) => (Some(answer), false),
            Self::Decided(NodeDecision::Deferred { planned, .. }) => (Some(planned), true),
            Self::Decided(_) => (None, false),
            Self::Asked(report) => match &report.result {
                Err(_) => return PublishedValue::Failed,
                Ok(Planned::Same { news, .. }) => (news.as_ref(), false),
                Ok(Planned::Entry(entry)) => (entry.after.as_ref(), entry.is_pending()),
            },
        };
        object.map_or(PublishedValue::Same, |object| PublishedValue::Planned {
            object: Arc::clone(object),
            pending,
        })
    }
}
