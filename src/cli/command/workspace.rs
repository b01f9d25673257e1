//! `pravo workspace`: the workspaces of a Terraform folder.

use crate::args::Workspace;
use crate::context::Context;
use crate::exit::{Code, Failure};
use serde_json::json;

/// Runs one of the commands.
pub(super) fn run(context: &Context, command: Workspace) -> Result<Code, Failure> {
    let workspaces = context.project.workspaces();
    let text = match command {
        Workspace::List => {
            let names = workspaces.list()?;
            let current = workspaces.current()?;
            let lines = names
                .iter()
                .map(|name| format!("{} {name}\n", if *name == current { '*' } else { ' ' }));
            context.report(
                &String::from_iter(lines),
                &json!({"current": current, "workspaces": names}),
            );
            return Ok(Code::Done);
        }
        Workspace::Show => workspaces.current()?,
        Workspace::New { name } => {
            workspaces.create(&name)?;
            workspaces.select(&name)?;
            format!("Created the workspace {name}, and switched to it.")
        }
        Workspace::Select { name, or_create } => {
            if or_create && !workspaces.exists(&name)? {
                workspaces.create(&name)?;
            }
            workspaces.select(&name)?;
            format!("Switched to the workspace {name}.")
        }
        Workspace::Delete { name } => {
            workspaces.delete(&name)?;
            format!("Deleted the workspace {name}.")
        }
    };

    context.report(
        &format!("{text}\n"),
        &json!({"current": workspaces.current()?}),
    );
    Ok(Code::Done)
}
