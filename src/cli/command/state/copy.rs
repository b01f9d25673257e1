//! `pravo state pull` and `push`: copy the state to a directory and back.

use crate::context::Context;
use crate::exit::{Code, Failure};
use pravo_engine::state::StateCopy;
use pravo_render::text::counted;
use serde_json::json;

/// Prints the result of a copy.
pub(super) fn print(context: &Context, report: &StateCopy) -> Result<Code, Failure> {
    let StateCopy {
        from,
        to: target,
        written,
        removed,
        ..
    } = report;
    let records = counted(*written, "record");
    let mut text: String = removed
        .iter()
        .map(|key| format!("Removed {target}/{key}, which {from} does not have\n"))
        .collect();
    text.push_str(&format!("Copied {from} to {target}: {records} written.\n"));
    context.report(&text, &json!(report));
    Ok(Code::Done)
}
