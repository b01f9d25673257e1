//! The visit of one node in a plan: compare, ask the provider if needed, and publish the result.
//!
//! The node's actor calls [`declared`] once all its dependencies are planned.
//!
//! The evaluator gets the node's planned values before the planner gets its report, also after a
//! failure. So no dependent is ever evaluated with values that are out of date.
//!
//! Read next: `actors/evaluator/state/diff.rs` compares the node, and `plan.rs` asks its provider.

use super::plan::{self, NodeInput, PlanGoal, PlanWork, PlannedNode};
use crate::codes;
use crate::evaluator::state::{NodeDecision, PublishedValue};
use crate::evaluator::{CheckAnswer, DiffNode, PublishPlanned};
use crate::graph::ephemerals::EphemeralReader;
use crate::node::context::NodeContext;
use crate::run::RunError;
use pravo_model::Data;
use pravo_model::Diagnostic;
use pravo_plan::propagation::NodeOutcome;
use pravo_plan::{Action, Reason};
use std::sync::Arc;

/// Plans a declared node. `reached` is true if something that it reads has changed.
pub(super) async fn declared(
    context: &NodeContext,
    input: NodeInput,
    reached: bool,
) -> VisitReport {
    let index = input.index;

    let visit_outcome = match compare_with_record(context, index).await {
        // Only the provider can say what has to happen.
        Ok(NodeDecision::Reach(task)) => {
            let may_keep_answer = task.may_keep_answer;
            let work = input.work(context, PlanGoal::Declared(task));
            let mut report = plan::run(context, work).await;
            if may_keep_answer {
                keep_answer_after_error(context, &mut report);
            }
            excuse_failed_check(context, index, &mut report);

            check_constraints(context, index, VisitOutcome::Asked(Box::new(report))).await
        }
        Ok(decision) => VisitOutcome::Decided(decision),
        Err(error) => VisitOutcome::Failed(error),
    };

    // The evaluator answers with the attributes that have changed for the dependents.
    let publish = PublishPlanned {
        index,
        published: visit_outcome.published(),
        reached,
    };
    match context.evaluator.ask(publish).await {
        Ok(outcome) => VisitReport {
            visit_outcome,
            outcome,
        },
        Err(error) => VisitReport::failed(error),
    }
}

/// Reads a record or plans its delete.
pub(super) async fn record(context: &NodeContext, work: PlanWork) -> VisitReport {
    VisitReport {
        visit_outcome: VisitOutcome::Asked(Box::new(plan::run(context, work).await)),
        outcome: NodeOutcome::Same,
    }
}

/// Asks the evaluator if the node differs from its record. Where the configuration reads ephemeral
/// resources or provider functions, it gets their values first, and asks again.
async fn compare_with_record(
    context: &NodeContext,
    index: usize,
) -> Result<NodeDecision, RunError> {
    loop {
        match context.evaluator.ask(DiffNode(index)).await? {
            NodeDecision::Needs => {
                let _permit = context.permits.acquire().await;
                context
                    .ephemerals
                    .provide(EphemeralReader::Node(index))
                    .await?;
            }
            NodeDecision::Failed(errors) => return Err(errors.into()),
            decision => return Ok(decision),
        }
    }
}

/// Returns true if an error shows that no server has answered. One that has answered may have said
/// that the object is gone. The protocol has only text for this, so these are the words of Go.
fn says_unreachable(error: &Diagnostic) -> bool {
    const SIGNS: [&str; 8] = [
        "dial tcp",
        "connection refused",
        "connection reset",
        "no such host",
        "no route",
        "unreachable",
        "timeout",
        "deadline exceeded",
    ];

    let text = format!("{} {}", error.message(), error.detail).to_lowercase();
    error.code() == Some(codes::PROVIDER_NOT_READY) || SIGNS.iter().any(|it| text.contains(it))
}

/// Lets a data source whose server can't be reached keep its recorded answer, with a warning.
fn keep_answer_after_error(context: &NodeContext, report: &mut plan::WorkReport) {
    let Err(error) = &report.result else {
        return;
    };
    if context.cancellation.is_set() || !error.diagnostics.iter().any(says_unreachable) {
        return;
    }

    let why = error.diagnostics.first().map(|it| it.message());
    report.warnings.push(format!(
        "{} could not be read, so -refresh=false keeps its stored answer: {}",
        context.graph.spell(&report.address),
        why.unwrap_or_default()
    ));
    report.result = Ok(PlannedNode::Same {
        reasons: vec![Reason::Skipped],
        news: None,
    });
}

/// Turns the error of a data source in a Terraform `check` block into a warning and an unknown
/// value.
fn excuse_failed_check(context: &NodeContext, index: usize, report: &mut plan::WorkReport) {
    if let Err(error) = &report.result
        && context.graph.nodes[index].decl.extras.may_fail
    {
        context
            .progress
            .warn_of_failed_check(&report.address, error);
        report.result = Ok(PlannedNode::Same {
            reasons: Vec::new(),
            news: Some(Data::Unknown.into()),
        });
    }
}

/// Fails a node whose provider picked a value that its constraints do not allow.
async fn check_constraints(
    context: &NodeContext,
    index: usize,
    mut visit_outcome: VisitOutcome,
) -> VisitOutcome {
    let object = match visit_outcome.published() {
        PublishedValue::Planned { object, .. } => Some(object),
        PublishedValue::Same => None,
        PublishedValue::Failed | PublishedValue::Held => return visit_outcome,
    };

    let checked = context.evaluator.ask(CheckAnswer(index, object)).await;
    if let Err(error) = checked.and_then(|checked| checked.map_err(RunError::from))
        && let VisitOutcome::Asked(report) = &mut visit_outcome
    {
        report.result = Err(error);
    }
    visit_outcome
}

/// The result of visiting a node.
pub(crate) enum VisitOutcome {
    /// Its provider was not needed.
    Decided(NodeDecision),
    /// Its provider was asked.
    Asked(Box<plan::WorkReport>),
    /// The node failed before its provider was called.
    Failed(RunError),
}

/// The report of a node.
pub(crate) struct VisitReport {
    pub(crate) visit_outcome: VisitOutcome,
    /// The outcome for its dependents.
    pub(crate) outcome: NodeOutcome,
}

impl VisitReport {
    pub(crate) fn failed(error: RunError) -> Self {
        Self {
            visit_outcome: VisitOutcome::Failed(error),
            outcome: NodeOutcome::Failed,
        }
    }
}

impl VisitOutcome {
    /// Returns the values that the node publishes to its dependents.
    fn published(&self) -> PublishedValue {
        // An object is pending if an apply still has to create or update it.
        let planned = |object: Option<&Arc<Data>>, pending| match object {
            Some(object) => PublishedValue::of(Arc::clone(object), pending),
            None => PublishedValue::Same,
        };

        match self {
            Self::Failed(_) => PublishedValue::Failed,
            Self::Decided(decision) => match decision {
                NodeDecision::Held => PublishedValue::Held,
                NodeDecision::Answered { answer, .. } => planned(Some(answer), false),
                NodeDecision::Deferred {
                    planned: object, ..
                } => planned(Some(object), true),
                _ => PublishedValue::Same,
            },
            Self::Asked(report) => match &report.result {
                Ok(PlannedNode::Entry(entry)) => match (entry.action, &entry.after) {
                    (Action::Update | Action::Replace, Some(after)) => PublishedValue::Planned {
                        object: Arc::clone(after),
                        pending: true,
                        before: entry.before.clone(),
                    },
                    (_, after) => planned(after.as_ref(), entry.is_pending()),
                },
                Ok(PlannedNode::Same { news, .. }) => planned(news.as_ref(), false),
                Err(_) => PublishedValue::Failed,
            },
        }
    }
}
