//! `pravo taint` and `pravo untaint`: have an object replaced, or keep one whose creation failed
//! halfway.

use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::report::Outcome;
use pravo_engine::Address;
use serde_json::json;

pub(super) fn taint(context: &Context, address: &Address) -> Result<Code, Failure> {
    if is_allowed_to_miss(context, address)? {
        return Ok(Code::Done);
    }
    context.waiting_for_locks(|| context.project.edit_state().taint(address))?;

    let name = context.spell(address);
    context.reporter.outcome(
        Outcome::Tainted(&name),
        &format!("{name} is tainted. The next apply replaces its object.\n"),
        &json!({"tainted": address}),
    );
    Ok(Code::Done)
}

pub(super) fn untaint(context: &Context, address: &Address) -> Result<Code, Failure> {
    if is_allowed_to_miss(context, address)? {
        return Ok(Code::Done);
    }
    context.waiting_for_locks(|| context.project.edit_state().untaint(address))?;

    let name = context.spell(address);
    context.reporter.outcome(
        Outcome::Untainted(&name),
        &format!("{name} is no longer tainted. The next plan reads its object.\n"),
        &json!({"untainted": address}),
    );
    Ok(Code::Done)
}

/// Returns true, and warns, if an address has no record and `-allow-missing` is given.
fn is_allowed_to_miss(context: &Context, address: &Address) -> Result<bool, Failure> {
    let may_miss = context.global.folder.allows_missing;
    if !may_miss || context.project.state()?.resource(address)?.is_some() {
        return Ok(false);
    }
    context.warn(&format!(
        "the state has no record of {}",
        context.spell(address)
    ));
    Ok(true)
}
