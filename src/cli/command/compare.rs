//! `pravo plan -compare`: lists where a plan differs from that of OpenTofu or Terraform.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::{PlanDifference, PlanOptions};
use pravo_render::text::one_line;
use std::path::Path;

/// Runs the command. It fails unless every difference is intended.
pub(super) fn run(context: &Context, file: &Path, options: &PlanOptions) -> Result<Code, Failure> {
    let comparison = context.project.compare_plan(file, options);
    context.reporter.end_progress();
    let comparison = comparison?;

    let (all, differences) = (comparison.changes, &comparison.differences);
    let mut text = String::from_iter(differences.iter().map(line));
    text += &match all {
        0 => "The plans agree that nothing changes.".to_owned(),
        _ => format!("{} of {all} changes agree.", all - differences.len()),
    };
    text += " Nothing was written.\n";
    context.report(&text, &serde_json::json!(comparison));

    let do_agree = differences.iter().all(|it| it.intended.is_some());
    Ok(if do_agree { Code::Done } else { Code::Error })
}

fn line(difference: &PlanDifference) -> String {
    let sentence = one_line(&format!(
        "{}: {}",
        difference.address, difference.description
    ));
    match difference.intended {
        Some(reason) => format!("{sentence} (intended: {reason})\n"),
        None => format!("{sentence}\n"),
    }
}
