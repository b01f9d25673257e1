//! `cue vet`.

use super::flags::{CueCommand, Flags};
use super::inputs::CueInputs;
use super::{CueContext, Failed};
use pravo_cue_load::Encoding;
use std::mem::ManuallyDrop;

const INCOMPLETE: &str = "some values are not concrete; -c lists them, and -c=false allows them\n";

/// Checks all instances, and goes on after one that fails.
pub(super) fn run(flags: &Flags, context: &mut CueContext<'_>) -> Result<(), Failed> {
    // The process is about to exit, so freeing the memory would only take time.
    let mut inputs = ManuallyDrop::new(CueInputs::load(
        CueCommand::Vet,
        flags,
        context,
        Encoding::Cue,
    )?);
    if !inputs.set.data.is_empty() {
        return documents(&mut inputs, flags, context);
    }
    let packages = inputs.build(flags, context)?;
    let (mut failed, mut reported) = (false, false);
    for built in packages {
        let root = built.root;
        inputs.ev.finalize(root);
        let concrete = flags.concrete.unwrap_or(true);
        let found = if concrete {
            inputs.not_concrete(root)
        } else {
            inputs.fatal(root)
        };
        let Some(e) = found else { continue };
        failed = true;
        if flags.concrete.is_some() {
            inputs.report_error(context, root, e, true);
        } else if let Some(e) = inputs.fatal(root) {
            inputs.report_error(context, root, e, true);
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
    inputs: &mut CueInputs,
    flags: &Flags,
    context: &mut CueContext<'_>,
) -> Result<(), Failed> {
    let mut failed = false;
    for item in inputs.checked_documents(flags, context)? {
        if let Some(e) = inputs.not_concrete(item.value) {
            failed = true;
            inputs.report_error(context, item.value, e, true);
            if inputs.fatal(item.value).is_some() {
                break;
            }
        }
    }
    if failed { Err(Failed) } else { Ok(()) }
}
