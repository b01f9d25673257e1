//! `pravo state check-store`: tests the backend of the state, alone and with racing writers.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::check::check_store;
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    let (place, conditional_deletes) = check_store(&context.project)?;
    let release = match conditional_deletes {
        true => "It keeps conditions on deletes, so a released lock is deleted.",
        false => {
            "It does not keep conditions on deletes, so a released lock stays and is marked \
             as free."
        }
    };
    let text =
        format!("{place} is safe to lock: each race of writers had one winner.\n{release}\n");
    context.report(
        &text,
        &json!({"place": place.to_string(), "conditional_deletes": conditional_deletes}),
    );
    Ok(Code::Done)
}
