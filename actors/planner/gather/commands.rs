//! Adds the commands of provisioners to a plan. Only an apply needs the permission to run them.
//! A plan that would trigger an action is refused.

use super::Entries;
use crate::evaluator::EvaluateCommands;
use crate::graph::ResourceGraph;
use crate::planner::context::RunContext;
use crate::record_index::RecordIndex;
use crate::run::{ErrorKind, RunError};
use pravo_model::command::{ActionTrigger, ProvisionerPhase};
use pravo_model::{Diagnostic, Spelling};
use pravo_plan::{Action, Change, ReplaceOrder};
use std::sync::Arc;

const HOW_TO_ALLOW: &str = "-allow-local-exec or PRAVO_ALLOW_LOCAL_EXEC=1";

/// Returns warnings about commands that are not allowed, or are no longer there to run.
pub(super) async fn add(
    context: &RunContext,
    records: &RecordIndex,
    entries: &mut Entries,
) -> Result<Vec<String>, RunError> {
    let graph = &context.graph;
    let mut without_commands = Vec::new();
    for (change, index) in entries.changes.iter_mut().zip(&entries.indexes) {
        refuse_actions(graph, change, *index)?;

        let record = records.get(&change.address);
        let had_commands = record.is_some_and(|it| it.extras.destroy_commands.is_some());
        let may_have_any = match index {
            Some(index) => graph.nodes[*index].decl.extras.has_provisioners,
            None => had_commands || graph.undeclared.may_have_commands(&change.address),
        };
        if !may_have_any {
            continue;
        }

        // As in Terraform, no command runs for an object that is tainted or deposed.
        let is_tainted = record.is_some_and(|it| it.tainted);
        let destroys =
            change.destroys_object() && change.order == ReplaceOrder::DeleteFirst && !is_tainted;
        let creates = matches!(change.action, Action::Create | Action::Replace);
        let old = change
            .before
            .clone()
            .filter(|_| destroys)
            .map(|it| (ProvisionerPhase::Destroy, it));
        let new = change
            .after
            .clone()
            .filter(|_| creates)
            .map(|it| (ProvisionerPhase::Create, it));

        for (when, object) in old.into_iter().chain(new) {
            let asked = EvaluateCommands {
                change: Arc::new(change.clone()),
                when,
                object,
            };
            for command in context.evaluator.ask(asked).await?? {
                change.extras.commands.push(command.planned);
            }
        }
        if had_commands && destroys && index.is_none() && change.extras.commands.is_empty() {
            without_commands.push(change.address.clone());
        }
    }

    let mut warnings = Vec::new();
    if context.nodes.local_exec.is_none()
        && !context.nodes.purpose.applies()
        && let Some(sentence) = describe_commands(&entries.changes, &graph.spelling)
    {
        warnings.push(format!("{sentence}; the apply needs {HOW_TO_ALLOW}"));
    }
    if !without_commands.is_empty() {
        warnings.push(format!(
            "{} had a provisioner with when = destroy, which can't run without its block; to run \
             it, put the block or the module back with no instances",
            graph.list(&without_commands)
        ));
    }
    Ok(warnings)
}

fn refuse_actions(
    graph: &ResourceGraph,
    change: &Change,
    index: Option<usize>,
) -> Result<(), RunError> {
    let fires = |trigger: &&ActionTrigger| match change.action {
        Action::Create | Action::Replace => trigger.on_create,
        Action::Update => trigger.on_update,
        _ => false,
    };
    let mut triggers = index
        .iter()
        .flat_map(|it| &graph.nodes[*it].decl.extras.action_triggers);
    let mut position = triggers.find(fires).map(|it| it.position.clone());
    if position.is_none() && change.destroys() {
        position = graph
            .undeclared
            .destroy_trigger(&change.address, &change.type_name);
    }
    let Some(position) = position else {
        return Ok(());
    };

    let mut error = Diagnostic::error(format!(
        "{}: its change would trigger an action, and pravo does not support actions yet",
        graph.spell(&change.address)
    ));
    error.add_position(position);
    error.add_help("take the action_trigger out or make its condition false, and run the action by other means");
    Err(RunError::of(ErrorKind::Failed, error))
}

/// Checks a plan for an apply that has no permission to run commands.
///
/// # Errors
/// Fails if a change would run one.
pub fn refuse_commands(changes: &[Change], spelling: &Spelling) -> Result<(), RunError> {
    match describe_commands(changes, spelling) {
        Some(sentence) => Err(RunError::failed(sentence).with_advice(&format!(
            "allow that with {HOW_TO_ALLOW}; a plan shows the commands, and runs none"
        ))),
        None => Ok(()),
    }
}

/// Returns a sentence about the changes that would run a command.
fn describe_commands(changes: &[Change], spelling: &Spelling) -> Option<String> {
    let with_commands = changes.iter().filter(|it| !it.extras.commands.is_empty());
    let addresses = Vec::from_iter(with_commands.map(|it| &it.address));
    if addresses.is_empty() {
        return None;
    }
    Some(format!(
        "{} would run a local-exec provisioner on this machine",
        pravo_plan::some_of(&spelling.all(addresses))
    ))
}
