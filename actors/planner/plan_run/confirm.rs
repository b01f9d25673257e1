//! Asks for a second opinion before a plan deletes or replaces a resource, or says "No changes".

use crate::branch::Scope;
use crate::evaluator::rounds::{AskSecondOpinion, CheckConditions, HasUnknownConditions};
use crate::evaluator::state::{ResultsToVerify, VerifyMismatch};
use crate::planner::context::RunContext;
use crate::planner::results::PlanResults;
use crate::run::{ErrorKind, RunError};
use pravo_model::{Address, Diagnostic, Mode, Spelling};
use pravo_plan::Action;

/// Checks the conditions of a root, and returns the warnings of its `check` blocks.
pub(super) async fn check_conditions(
    context: &RunContext,
    results: &PlanResults,
) -> Result<Vec<String>, RunError> {
    let graph = &context.graph;
    // The records that a branch leaves out fit its text, except those of others.
    let scope = context.findings.branch.as_ref().map(|it| &it.scope);
    let is_unchecked =
        |node: &Address| !matches!(scope, Some(Scope::Edits(_))) && results.left_out.contains(node);
    let nodes = graph.checked_nodes(results.foreign.keys(), is_unchecked);
    let Some(nodes) = nodes else {
        return Ok(Vec::new());
    };
    let warnings = context.evaluator.ask(CheckConditions(nodes)).await??;
    let texts = warnings.into_iter().map(|warning| match warning.position {
        Some(position) => format!("{position}: {}", warning.summary),
        None => warning.summary,
    });
    Ok(texts.collect())
}

pub(super) async fn has_unknown_conditions(context: &RunContext) -> Result<bool, RunError> {
    let RunContext {
        graph, evaluator, ..
    } = context;
    Ok(graph.has_conditions() && evaluator.ask(HasUnknownConditions).await?)
}

/// Fails unless a plain evaluation agrees with each delete of an undeclared resource, and with
/// the configuration of each replacement.
pub(super) async fn destruction(
    context: &RunContext,
    results: &PlanResults,
) -> Result<(), RunError> {
    let is_resource = |address: &&Address| {
        let record = results.records.get(address);
        record.is_some_and(|record| record.mode == Mode::Managed)
    };
    let replaced = |index: usize| {
        let entry = results.entries.get(index)?;
        let hash = entry.planned_state.config_hash.as_deref();
        let hash = hash.filter(|_| entry.action == Action::Replace)?;
        Some((index, Some(hash.to_owned())))
    };
    let to_verify = ResultsToVerify {
        absent: results.gone.keys().filter(is_resource).cloned().collect(),
        hashes: results.entries.indexes().filter_map(replaced).collect(),
        ..ResultsToVerify::default()
    };
    if to_verify.absent.is_empty() && to_verify.hashes.is_empty() {
        return Ok(());
    }
    confirm(context, to_verify).await
}

/// Fails if a plain evaluation finds a node that an empty plan has missed. Only a specification
/// with undecided containers can hide one.
pub(super) async fn no_changes(context: &RunContext) -> Result<(), RunError> {
    let graph = &context.graph;
    if !graph.has_answers
        && graph.undecided.containers.is_empty()
        && graph.undecided.stuck.is_empty()
    {
        return Ok(());
    }
    let to_verify = ResultsToVerify {
        has_all_nodes: true,
        ..ResultsToVerify::default()
    };
    confirm(context, to_verify).await
}

async fn confirm(context: &RunContext, to_verify: ResultsToVerify) -> Result<(), RunError> {
    let opinion = context.evaluator.ask(AskSecondOpinion(to_verify)).await??;
    if opinion.objections.is_empty() {
        return Ok(());
    }
    let mut error = Diagnostic::error(
        "the second opinion disagrees with this plan, so nothing will be changed",
    );
    let lines: String = opinion
        .objections
        .iter()
        .map(|it| line(it, &context.graph.spelling))
        .collect();
    error.detail = context.evaluator.mask(&lines).await;
    error.detail += &format!(
        "  This is a bug in pravo; please report it. To go on, write the values that these \
             resources depend on into the {}.",
        context.graph.conventions.syntax.noun()
    );
    Err(RunError::of(ErrorKind::Failed, error))
}

fn line((address, refusal): &(Address, VerifyMismatch), spelling: &Spelling) -> String {
    let text = match refusal {
        VerifyMismatch::Declared => "destroyed, but a plain evaluation declares it",
        VerifyMismatch::MayBeDeclared => "destroyed, but an undecided condition may declare it",
        VerifyMismatch::Unproven => {
            "destroyed, but a plain evaluation can't prove that it is absent"
        }
        VerifyMismatch::Missed => "left out, but a plain evaluation declares it",
        VerifyMismatch::NotDeclared => "replaced, but a plain evaluation does not declare it",
        VerifyMismatch::Differs => {
            "replaced, but a plain evaluation gives it another configuration"
        }
    };
    format!("  {} would be {text}\n", spelling.of(address))
}
