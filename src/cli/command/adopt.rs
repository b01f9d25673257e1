//! `pravo adopt`: takes over a folder of Terraform.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::{AdoptOptions, Adoption};
use pravo_render::text::{counted, one_line};
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: args::Adopt) -> Result<Code, Failure> {
    let mut options = AdoptOptions::default();
    options.state = arguments.state;
    options.plan = arguments.plan;
    options.var_files = arguments.var_file;
    options.workspace = arguments.workspace;
    options.out = arguments.out;
    options.dry_run = arguments.dry_run;
    options.cancel = context.cancel.clone();

    let adoption = context.project.adopt(&options);
    context.reporter.end_progress();
    let adoption = adoption?;
    let document = json!({
        "files": adoption.files,
        "resources": adoption.state.as_ref().map(|(_, count)| count),
        "changes": adoption.changes,
        "remarks": adoption.remarks,
    });
    context.report(&text(&adoption, &options), &document);
    Ok(Code::Done)
}

fn text(adoption: &Adoption, options: &AdoptOptions) -> String {
    let files = adoption.files.join(", ");
    let mut lines = vec![match (&options.out, options.dry_run) {
        (Some(out), _) => format!("Wrote {files} into {}.", out.display()),
        (None, true) => format!("Would write {files}."),
        (None, false) => format!("Wrote {files}."),
    }];
    if let Some((file, count)) = &adoption.state {
        let changes = match adoption.changes {
            0 => "no change".to_owned(),
            count => counted(count, "change"),
        };
        let resources = counted(*count, "resource");
        lines.push(format!(
            "Adopted {resources} from {}; the next plan shows {changes}.",
            file.display()
        ));
    }
    if !adoption.remarks.is_empty() {
        lines.push(format!("{}:", counted(adoption.remarks.len(), "remark")));
        lines.extend(
            adoption
                .remarks
                .iter()
                .map(|it| format!("  {}", one_line(&it.to_string()))),
        );
    }
    lines.extend(
        adoption
            .state
            .as_ref()
            .map(|_| "From now on use either terraform or pravo here, not both.".to_owned()),
    );
    lines.join("\n") + "\n"
}
