//! `cue vet`.

use super::flags::{CueCommand, Flags};
use super::plan::CueInputs;
use super::{CueContext, Failed};
use pravo_cue_load::Encoding;
use std::mem::ManuallyDrop;

const INCOMPLETE: &str = "some values are not concrete; -c lists them, and -c=false allows them\n";

/// Checks all instances, and goes on after one that fails.
pub(super) fn run(flags: &Flags, context: &mut CueContext<'_>) -> Result<(), Failed> {
    // The process is about to exit, so freeing the memory would only take time.
    let mut plan = ManuallyDrop::new(CueInputs::load(
        CueCommand::Vet,
        flags,
        context,
        Encoding::Cue,
    )?);
    if !plan.set.data.is_empty() {
        return documents(&mut plan, flags, context);
    }
    let packages = plan.build(flags, context)?;
    let (mut failed, mut reported) = (false, false);
    for built in packages {
        let root = built.root;
        plan.ev.finalize(root);
        let concrete = flags.concrete.unwrap_or(true);
        let found = if concrete {
            plan.not_concrete(root)
        } else {
            plan.fatal(root)
        };
        let Some(e) = found else { continue };
        failed = true;
        if flags.concrete.is_some() {
            plan.report_error(context, root, e, true);
        } else if let Some(e) = plan.fatal(root) {
            plan.report_error(context, root, e, true);
        } else if !reported {
            reported = true;
            context.report(INCOMPLETE);
        }
    }
    if failed { Err(Failed) } else { Ok(()) }
}

/// Checks that each document is concrete. Every incomplete document is reported, and an invalid one
/// ends the run.
fn documents(
    plan: &mut CueInputs,
    flags: &Flags,
    context: &mut CueContext<'_>,
) -> Result<(), Failed> {
    let mut failed = false;
    for item in plan.checked_documents(flags, context)? {
        if let Some(e) = plan.not_concrete(item.value) {
            failed = true;
            plan.report_error(context, item.value, e, true);
            if plan.fatal(item.value).is_some() {
                break;
            }
        }
    }
    if failed { Err(Failed) } else { Ok(()) }
}
