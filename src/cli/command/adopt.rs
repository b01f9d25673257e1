//! `pravo adopt`: takes over a folder of Terraform.

use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::text::counted;
use pravo_engine::adopt::{AdoptOptions, Adoption, adopt};
use pravo_state::text::one_line;
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: args::Adopt) -> Result<Code, Failure> {
    let options = AdoptOptions {
        state: arguments.state,
        plan: arguments.plan,
        var_files: arguments.var_file,
        workspace: arguments.workspace,
        out: arguments.out,
        dry_run: arguments.dry_run,
        cancel: context.cancel.clone(),
    };
    let adoption = adopt(&context.project, &options);
    context.end_progress();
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
