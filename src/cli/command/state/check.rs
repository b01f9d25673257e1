//! `pravo state check-store`: tests the backend of the state, alone and with racing writers.

use crate::context::Context;
use crate::exit::{Code, Failure};
use serde_json::json;

/// Runs the command.
pub(super) fn run(context: &Context) -> Result<Code, Failure> {
    let check = context.project.edit_state().check_store()?;
    let location = &check.location;
    let release = if check.conditional_deletes {
        "It keeps conditions on deletes, so a released lock is deleted."
    } else {
        "It does not keep conditions on deletes, so a released lock stays and is marked \
             as free."
    };
    let text =
        format!("{location} is safe to lock: each race of writers had one winner.\n{release}\n");
    context.report(&text, &json!(check));
    Ok(Code::Done)
}
