//! `pravo plan`: shows what an apply would do.

use super::apply::warn;
use super::plan_file::PlanFile;
use super::run::{Run, policies};
use super::stored;
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::named::runnable;
use crate::render::plan;
use pravo_actors::{Options, Writes};
use pravo_plan::saved::Saved;
use pravo_plan::{Plan, Shown, document};

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Plan) -> Result<Code, Failure> {
    let file = arguments
        .out
        .as_deref()
        .map(PlanFile::to_write)
        .transpose()?;
    let options = Options {
        explain: arguments.include_skipped,
        save: file.is_some() || arguments.store,
        writes: writes(arguments),
        ..arguments.scope.options(&arguments.planning)
    };
    let given = policies::given(context, &arguments.policy)?;
    let run = Run::start(context, options)?;
    let planned = run.plan_with_policies(context);
    run.settle(context.screen);
    let mut planned = planned?;
    for warning in &mut planned.warnings {
        *warning = runnable(warning);
    }
    warn(context, &planned);
    if !context.global.json {
        context
            .screen
            .result(&plan::plan(&planned, context.screen.style()));
    }
    stored::warn_of_overlaps(context, &run.locker, &planned);
    if let (_, Some(demand)) = run.judge(context, &planned, &given)? {
        context.screen.say(&format!(
            "Unless an admin applies it, the plan needs {demand}.\n"
        ));
    }
    if let Some(span) = arguments.reserve {
        run.reserve(context, &planned, span)?;
    }
    let saved = Saved::new(planned, run.inputs.clone());
    let shelf = stored::Shelf {
        locker: run.locker.clone(),
        seal: run.seal.clone(),
    };
    run.close();
    if let Some(file) = file {
        file.write(shelf.state(), &saved)?;
        let text = format!("\nSaved the plan to {file}. To apply exactly these actions, run:\n");
        context.screen.say(&format!("{text}  {}\n", file.command()));
    }
    let id = if arguments.store {
        shelf.store(context, &saved, arguments.ttl)?
    } else {
        None
    };
    let changes = arguments.detailed_exitcode && saved.plan.has_work();
    // The document comes last, as an error would be a second one.
    if context.global.json {
        let shown = if arguments.include_skipped {
            Shown::WithSkipped
        } else {
            Shown::Planned
        };
        context
            .screen
            .result(&as_json(saved.plan, shown, arguments.redact, id.as_deref()));
    }
    Ok(if changes { Code::Changes } else { Code::Done })
}

/// A stored plan needs a state that can be written in any case.
fn writes(arguments: &args::Plan) -> Writes {
    if arguments.read_only {
        Writes::Nothing
    } else if arguments.store {
        Writes::All
    } else {
        Writes::AllIfAllowed
    }
}

/// The text of the plan document, with the id of a stored plan.
pub(super) fn as_json(mut plan: Plan, shown: Shown, redact: bool, id: Option<&str>) -> String {
    if redact {
        document::redact(&mut plan);
    }
    let mut whole = document(&plan, shown);
    if let Some(id) = id {
        whole["id"] = id.into();
    }
    document::text(&whole)
}
