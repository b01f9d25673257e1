//! `pravo state verify`: checks the records and policies against the log.

use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::text::counted;
use pravo_engine::state::Reader;
use pravo_engine::state::{Finding, Verified};
use pravo_state::Diagnostic;
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    let state = Reader::open(&context.project)?;
    let Verified {
        records,
        policies,
        transactions,
        findings,
        warnings,
    } = state.verify()?;
    for warning in &warnings {
        context.ui.warn(warning);
    }
    let mut text = String::from_iter(findings.iter().map(|found| found.message.clone() + "\n"));
    text.push_str(&format!(
        "Checked {} and {policies} {} against {} in the {} log: {}.\n",
        counted(records, "record"),
        if policies == 1 { "policy" } else { "policies" },
        counted(transactions, "transaction"),
        if state.is_sealed() {
            "signed"
        } else {
            "unsigned"
        },
        match findings.len() {
            0 => "no problems".to_owned(),
            count => counted(count, "problem"),
        }
    ));
    let document = json!({
        "sealed": state.is_sealed(),
        "records": records,
        "policies": policies,
        "transactions": transactions,
        "problems": Vec::from_iter(findings.iter().map(entry)),
        "warnings": warnings,
    });
    context.report(&text, &document);
    if findings.is_empty() {
        return Ok(Code::Done);
    }
    context.ui.report(&Diagnostic::error(format!(
        "state at {} is not as its writers left it; put the objects back, or restore a copy with \
         \"pravo state push DIR -force\"",
        state.location()
    )));
    Ok(Code::Error)
}

fn entry(finding: &Finding) -> serde_json::Value {
    json!({
        "object": finding.key,
        "addr": finding.addr,
        "problem": finding.problem.as_str(),
        "message": finding.message,
    })
}
