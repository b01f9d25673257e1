//! Brings the evaluator back to where it was when a saved plan was made.

use crate::evaluator::rounds::AskSecondOpinion;
use crate::evaluator::state::{PlanInput, PublishedValue, ResultsToVerify};
use crate::evaluator::{Load, Restore};
use crate::loaded::StateParts;
use crate::planner::context::RunContext;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use pravo_model::Address;
use pravo_plan::Plan;
use pravo_store::moves;
use std::collections::BTreeSet;

/// Gives the evaluator the values of a saved plan.
///
/// # Errors
/// Fails if a value that the plan uses has been refreshed since.
pub(super) async fn planned_values(context: &RunContext, plan: &Plan) -> Result<(), RunError> {
    let mut records = context.records(StateParts::Records).await?.records;
    moves::as_planned(&mut records, &plan.carried);

    let inputs = plan.input_digests.iter();
    let refreshed = inputs.filter(|(address, digest)| {
        records
            .get(*address)
            .is_some_and(|it| it.object_digest() != **digest)
    });
    let refreshed = BTreeSet::from_iter(refreshed.map(|(address, _)| address));

    let records = RecordIndex::new(&context.graph, records);
    let input = PlanInput::of(records, context.nodes.clock.now());
    context.evaluator.ask(Load(input)).await?;

    let mut values = Vec::new();
    for change in plan.changes.iter().chain(&plan.unused_answers) {
        if let Some(object) = change.after.clone()
            && let Some(index) = context.graph.index(&change.address)
        {
            let pending = change.action.is_change() || change.deferred();
            values.push((index, PublishedValue::of(object, pending)));
        }
    }
    context.evaluator.ask(Restore(values)).await?;

    if refreshed.is_empty() {
        return Ok(());
    }
    check_readers(context, plan, &refreshed).await
}

/// Fails if the new values of some resources make a difference to a change. Their revisions can't
/// tell, because most readers of a database use its ID, and not the attribute that has changed.
///
/// A configuration with unknown parts has no hash. Its step finds a difference when it plans again.
async fn check_readers(
    context: &RunContext,
    plan: &Plan,
    refreshed: &BTreeSet<&Address>,
) -> Result<(), RunError> {
    let graph = &context.graph;
    let mut to_verify = ResultsToVerify::default();
    let mut affected = Vec::new();

    for change in &plan.changes {
        let is_reader = change.dependencies.iter().any(|it| refreshed.contains(it));
        let state = plan.planned_states.get(&change.address);
        match (graph.index(&change.address), change.removed) {
            // A `count` or `for_each` has other instances now.
            (None, false) | (Some(_), true) => affected.push(change.address.clone()),
            (Some(index), false) if is_reader => {
                let hash = state.and_then(|it| it.config_hash.as_deref());
                to_verify
                    .hashes
                    .extend(hash.map(|it| (index, Some(it.to_owned()))));
            }
            _ => {}
        }
    }

    let opinion = context.evaluator.ask(AskSecondOpinion(to_verify)).await??;
    affected.extend(opinion.objections.into_iter().map(|(address, _)| address));
    if affected.is_empty() {
        return Ok(());
    }

    let reason = format!(
        "a later refresh has found other values in {}, and that changes {}",
        graph.list(refreshed.iter().copied()),
        graph.list(&affected)
    );
    Err(RunError::stale(
        true,
        &[reason],
        &graph.spelling.command_hints,
    ))
}
