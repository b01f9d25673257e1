//! `pravo workspace`: the workspaces of a Terraform folder.

use crate::args::Workspace;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::report::Outcome;
use serde_json::json;

/// Runs one of the commands.
pub(super) fn run(context: &Context, command: Workspace) -> Result<Code, Failure> {
    let workspaces = context.project.workspaces();
    let (outcome, text) = match &command {
        Workspace::List => {
            let names = workspaces.list()?;
            let current = workspaces.current()?;
            let lines = names
                .iter()
                .map(|name| format!("{} {name}\n", if *name == current { '*' } else { ' ' }));

            let mut document = json!({"current": current, "workspaces": names});
            if context.global.prints_as_opentofu() {
                let entry = |name| json!({"name": name, "is_current": name == &current});
                document["workspaces"] = names.iter().map(entry).collect();
            }
            context.report(&String::from_iter(lines), &document);
            return Ok(Code::Done);
        }
        Workspace::Show => {
            let current = workspaces.current()?;
            context.report(&format!("{current}\n"), &json!({"current": current}));
            return Ok(Code::Done);
        }
        Workspace::New { name } => {
            workspaces.create(name)?;
            workspaces.select(name)?;
            let text = format!("Created the workspace {name}, and switched to it.\n");
            (Outcome::WorkspaceCreated(name), text)
        }
        Workspace::Select { name, or_create } => {
            if *or_create && !workspaces.exists(name)? {
                workspaces.create(name)?;
            }
            workspaces.select(name)?;
            (
                Outcome::WorkspaceSelected(name),
                format!("Switched to the workspace {name}.\n"),
            )
        }
        Workspace::Delete { name, force } => {
            if *force {
                workspaces.force_delete(name)?;
            } else {
                workspaces.delete(name)?;
            }
            (
                Outcome::WorkspaceDeleted(name),
                format!("Deleted the workspace {name}.\n"),
            )
        }
    };

    let document = json!({"current": workspaces.current()?});
    context.reporter.outcome(outcome, &text, &document);
    Ok(Code::Done)
}
