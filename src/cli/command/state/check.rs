//! `pravo state check-store`: tests the backend of the state, alone and with racing writers.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::check::check_store;
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    let (location, conditional_deletes) = check_store(&context.project)?;
    let release = if conditional_deletes {
        "It keeps conditions on deletes, so a released lock is deleted."
    } else {
        "It does not keep conditions on deletes, so a released lock stays and is marked \
             as free."
    };
    let text =
        format!("{location} is safe to lock: each race of writers had one winner.\n{release}\n");
    context.report(
        &text,
        &json!({"place": location.to_string(), "conditional_deletes": conditional_deletes}),
    );
    Ok(Code::Done)
}
