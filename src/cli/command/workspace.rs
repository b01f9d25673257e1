//! `pravo workspace`: the workspaces of a Terraform folder.

use crate::args::Workspace;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::terraform::workspace::{create, current, delete, exists, list, select};
use serde_json::json;

/// Runs one of the commands.
pub(super) fn run(context: &Context, command: Workspace) -> Result<Code, Failure> {
    let project = &context.project;
    let text = match command {
        Workspace::List => {
            let names = list(project)?;
            let current = current(project)?;
            let lines = names
                .iter()
                .map(|name| format!("{} {name}\n", if *name == current { '*' } else { ' ' }));
            context.report(
                &String::from_iter(lines),
                &json!({"current": current, "workspaces": names}),
            );
            return Ok(Code::Done);
        }
        Workspace::Show => current(project)?,
        Workspace::New { name } => {
            create(project, &name)?;
            select(project, &name)?;
            format!("Created the workspace {name}, and switched to it.")
        }
        Workspace::Select { name, or_create } => {
            if or_create && !exists(project, &name)? {
                create(project, &name)?;
            }
            select(project, &name)?;
            format!("Switched to the workspace {name}.")
        }
        Workspace::Delete { name } => {
            delete(project, &name)?;
            format!("Deleted the workspace {name}.")
        }
    };

    context.report(&format!("{text}\n"), &json!({"current": current(project)?}));
    Ok(Code::Done)
}
