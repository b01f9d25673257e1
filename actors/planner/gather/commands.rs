//! Adds the commands of provisioners to a plan, and refuses them unless they are allowed. It also
//! refuses a plan that would trigger an action.

use super::Entries;
use crate::evaluator::EvaluateCommands;
use crate::known::Known;
use crate::planner::context::RunContext;
use crate::run::{ErrorKind, RunError};
use pravo_model::command::{ActionTrigger, When};
use pravo_model::{Diagnostic, Spelling};
use pravo_plan::{Action, Change, Order};
use std::sync::Arc;

/// Returns a warning that names the objects whose commands are no longer there to run.
pub(super) async fn add(
    context: &RunContext,
    records: &Known,
    entries: &mut Entries,
) -> Result<Option<String>, RunError> {
    let graph = &context.graph;
    let mut without_commands = Vec::new();
    for (change, index) in entries.changes.iter_mut().zip(&entries.indexes) {
        if let Some(index) = index {
            refuse_actions(
                change,
                &graph.nodes[*index].decl.extras.action_triggers,
                &graph.spelling,
            )?;
        }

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
            change.destroys_object() && change.order == Order::DeleteFirst && !is_tainted;
        let creates = matches!(change.action, Action::Create | Action::Replace);
        let old = change
            .before
            .clone()
            .filter(|_| destroys)
            .map(|it| (When::Destroy, it));
        let new = change
            .after
            .clone()
            .filter(|_| creates)
            .map(|it| (When::Create, it));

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

    check_allowed(context, &entries.changes)?;
    Ok((!without_commands.is_empty()).then(|| {
        format!(
            "{} had a provisioner with when = destroy, which can't run without its block; to run \
             it, put the block or the module back with no instances",
            graph.list(&without_commands)
        )
    }))
}

fn refuse_actions(
    change: &Change,
    triggers: &[ActionTrigger],
    spelling: &Spelling,
) -> Result<(), RunError> {
    let fires = |trigger: &&ActionTrigger| match change.action {
        Action::Create | Action::Replace => trigger.on_create,
        Action::Update => trigger.on_update,
        _ => false,
    };
    let Some(trigger) = triggers.iter().find(fires) else {
        return Ok(());
    };

    let mut error = Diagnostic::error(format!(
        "{}: its change would trigger an action, and pravo does not support actions yet",
        spelling.of(&change.address)
    ));
    error.add_position(trigger.position.clone());
    error.add_help("take the action_trigger out or make its condition false, and run the action by other means");
    Err(RunError::of(ErrorKind::Failed, error))
}

/// Fails if a change would run a command, and the user has not allowed that.
pub(in crate::planner) fn check_allowed(
    context: &RunContext,
    changes: &[Change],
) -> Result<(), RunError> {
    let with_commands = changes.iter().filter(|it| !it.extras.commands.is_empty());
    let addresses = Vec::from_iter(with_commands.map(|it| &it.address));
    if addresses.is_empty() || context.nodes.local_exec.is_some() {
        return Ok(());
    }
    let error = RunError::failed(format!(
        "{} would run a local-exec provisioner on this machine",
        context.graph.list(addresses)
    ));
    Err(error.with_advice("allow that with -allow-local-exec or PRAVO_ALLOW_LOCAL_EXEC=1; a plan then shows the commands, and runs none"))
}
