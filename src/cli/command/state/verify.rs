//! `pravo state verify`: checks the records and policies against the log.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::Diagnostic;
use pravo_render::text::counted;
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    let state = context.project.state()?;
    let verified = state.verify()?;
    let problems = &verified.problems;
    let policies = verified.policies;
    for warning in &verified.warnings {
        context.warn(warning);
    }
    let mut text = String::from_iter(problems.iter().map(|found| found.message.clone() + "\n"));
    text.push_str(&format!(
        "Checked {} and {policies} {} against {} in the {} log: {}.\n",
        counted(verified.records, "record"),
        if policies == 1 { "policy" } else { "policies" },
        counted(verified.transactions, "transaction"),
        if state.is_sealed() {
            "signed"
        } else {
            "unsigned"
        },
        match problems.len() {
            0 => "no problems".to_owned(),
            count => counted(count, "problem"),
        }
    ));
    context.report(&text, &json!(verified));
    if problems.is_empty() {
        return Ok(Code::Done);
    }
    context.reporter.diagnostic(&Diagnostic::error(format!(
        "state at {} is not as its writers left it; put the objects back, or restore a copy with \
         {}",
        state.location(),
        context.project.quote_command("state push DIR -force")
    )));
    Ok(Code::Error)
}
