//! `pravo untaint`: keeps an object whose creation failed halfway.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::Address;
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context, address: &Address) -> Result<Code, Failure> {
    context.project.edit_state().untaint(address)?;
    context.report(
        &format!("{address} is no longer tainted. The next plan reads its object.\n"),
        &json!({"untainted": address}),
    );
    Ok(Code::Done)
}
