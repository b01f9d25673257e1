//! `pravo plan`: shows what an apply would do, and saves or stores that if asked.
//!
//! `command.rs` calls [`run`] with the parsed flags. The library enforces every rule, and this file
//! only decides what is printed when. Warnings and the lines about saving are events, which
//! the reporter prints.
//!
//! With `--json` or `-format`, standard output gets exactly one document. So that comes last, when
//! nothing can fail any more.
//!
//! Read next: `src/engine/plan.rs`.

use crate::args;
use crate::compat_mode::CompatMode;
use crate::context::Context;
use crate::exit::{Code, Failure};

use pravo_engine::{Error, PlanOptions, Purpose, SaveOptions};
use std::path::Path;
use std::time::{Duration, Instant};

/// The time from which a plan counts as slow.
const SLOW: Duration = Duration::from_secs(5);

/// The least number of reads that a scoped plan has to save to be suggested.
const MIN_SAVED_READS: usize = 10;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Plan) -> Result<Code, Failure> {
    if let Some(file) = &arguments.compare {
        return super::compare::run(context, file, &plan_options(context, arguments));
    }

    let ui = context.ui;

    // A plan can take minutes, so a path that is of no use is refused before it.
    if let Some(file) = &arguments.out {
        context.project.check_plan_file(file)?;
    }

    if let Some(file) = &arguments.generate_config_out
        && context
            .project
            .generate_config(file, &plan_options(context, arguments))?
            > 0
    {
        ui.say(&format!(
            "Wrote {}. Review it before you apply.\n",
            file.display()
        ));

        // A file outside the configuration declares nothing, so a plan would only fail on the
        // imports again.
        let needs_plan = arguments.out.is_some() || arguments.store || arguments.detailed_exitcode;
        if !needs_plan && !is_in_configuration(context.project.root(), file) {
            ui.say("To plan the imports, move its blocks to a .tf file of this folder.\n");
            return Ok(Code::Done);
        }
    }

    let started = Instant::now();
    let mut planned = context
        .project
        .plan(&plan_options(context, arguments))
        .inspect_err(|error| {
            context.reporter.end_progress();
            if let Some(file) = &arguments.out {
                remove_earlier_plan(context, file, error);
            }
        })?;
    context.reporter.preview(planned.as_document());

    if let Err(error) = planned.check() {
        // A reviewer wants to see a refused plan too.
        if matches!(error, Error::Refused(_)) && arguments.format_flags.format.is_some() {
            context
                .reporter
                .plan(&context.project, planned.into_document());
        }
        return Err(error.into());
    }
    if let Some(approvals) = &planned.as_document().verdict().approvals_needed {
        ui.say(&format!(
            "Unless an admin applies it, the plan needs {approvals}.\n"
        ));
    }

    let stored_id = planned.keep(&save_options(arguments))?;
    if arguments.store && stored_id.is_none() {
        ui.say("\nThe plan has no changes, so it was not stored.\n");
    }

    let plan = planned.into_document();
    if arguments.planning.refresh.is_none()
        && ui.is_for_people()
        && let Some((read, scoped)) = plan.reads_if_scoped()
        && let Some(tip) = scoping_tip(started.elapsed(), read, scoped)
    {
        ui.say(&tip);
    }

    let code = if arguments.detailed_exitcode && plan.has_work() {
        Code::Changes
    } else {
        Code::Done
    };
    context.reporter.plan(&context.project, plan);
    Ok(code)
}

/// Removes the plan that a failed one was to replace, so that no script applies it instead.
/// OpenTofu overwrites it too, unless it could not get its lock.
fn remove_earlier_plan(context: &Context, file: &Path, error: &Error) {
    let path = context.project.root().join(file);
    let is_due = !matches!(error, Error::Locked(_))
        && path.is_file()
        && context.project.saved_plan(file).is_ok();

    if is_due && std::fs::remove_file(path).is_ok() {
        context.ui.say(&format!(
            "Removed the earlier plan in {}.\n",
            file.display()
        ));
    }
}

fn is_in_configuration(root: &Path, file: &Path) -> bool {
    let directory = root
        .join(file)
        .parent()
        .and_then(|it| it.canonicalize().ok());
    directory == root.canonicalize().ok()
        && file
            .extension()
            .is_some_and(|it| it == "tf" || it == "tofu")
}

/// Returns the line that ends a slow plan which has read far more than its changes reach.
fn scoping_tip(took: Duration, read: usize, scoped: usize) -> Option<String> {
    let is_worth_it = took >= SLOW && read >= 2 * scoped + MIN_SAVED_READS;
    is_worth_it.then(|| {
        format!(
            "\nTip: this plan refreshed {read} resources. With -minimal-refresh it would refresh \
             {scoped}, and miss drift in the rest.\n"
        )
    })
}

pub(super) fn plan_options(context: &Context, arguments: &args::Plan) -> PlanOptions {
    let mut options = arguments
        .scope
        .options(&context.project, &arguments.planning);
    options.policies = arguments.policy.clone();

    // A stored plan and a reservation have to be written, whatever `-lock` says.
    let is_kept = arguments.store || arguments.reserve.is_some();
    options.read_only = arguments.read_only || context.global.folder.takes_no_lock && !is_kept;
    options.include_skipped = arguments.include_skipped;

    // A script may count on that failure, to catch a typo or to fall back on `-target`.
    options.refuses_waiting = context.global.compat_mode == CompatMode::OpenTofu;

    options.cancel = context.cancel.clone();

    // A reservation needs a state that lasts, and showing a plan does not take over a folder's.
    let reserves_in_folder = arguments.reserve.is_some() && context.global.is_terraform;
    options.purpose = if arguments.store || reserves_in_folder {
        Purpose::Store
    } else if arguments.out.is_some() {
        Purpose::Save
    } else {
        Purpose::Show
    };
    options
}

fn save_options(arguments: &args::Plan) -> SaveOptions {
    let mut options = SaveOptions::default();
    options.file = arguments.out.clone();
    options.store = arguments.store;
    options.ttl = arguments.ttl;
    options.reserve = arguments.reserve;
    options
}

#[cfg(test)]
mod tests {
    use super::{SLOW, scoping_tip};

    #[test]
    fn only_a_slow_plan_with_many_needless_reads_gets_a_tip() {
        let tip = scoping_tip(SLOW, 980, 3).unwrap();
        assert!(tip.contains("980 resources. With -minimal-refresh it would refresh 3,"));
        assert_eq!(scoping_tip(SLOW / 2, 980, 3), None);
        assert_eq!(scoping_tip(SLOW, 980, 600), None);
        assert_eq!(scoping_tip(SLOW, 4, 0), None);
    }
}
