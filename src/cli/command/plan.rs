//! `pravo plan`: shows what an apply would do.

use super::apply::warn;
use super::export::{self, Subject};
use super::stored::list::in_words;
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::named::runnable;
use crate::render::plan;
use pravo_engine::Error;
use pravo_engine::plan::{Pending, Purpose, Reservation, SaveOptions, SaveStep, check_file};
use pravo_engine::stored::apply_command;
use pravo_plan::{Plan, Shown, document};
use pravo_render::markdown::Report;
use serde_json::Value;

/// Runs the command.
pub(super) fn run(context: &Context, arguments: &args::Plan) -> Result<Code, Failure> {
    let purpose = match &arguments.out {
        _ if arguments.store || arguments.reserve.is_some() && context.is_terraform => Purpose::Any,
        Some(_) => Purpose::Save,
        None => Purpose::Show,
    };
    if let Some(file) = &arguments.out {
        check_file(&context.project, file)?;
    }
    let mut options = arguments
        .scope
        .options(&context.project, &arguments.planning);
    options.policies = arguments.policy.clone();
    options.read_only = arguments.read_only;
    options.cancel = context.cancel.clone();
    let pending = Pending::new(
        &context.project,
        &options,
        purpose,
        arguments.include_skipped,
    );
    context.end_progress();
    let mut pending = pending?;
    for warning in pending.warnings_mut() {
        *warning = runnable(warning);
    }
    warn(context, pending.plan());
    if context.ui.is_for_people() {
        let text = plan::plan(pending.plan(), context.ui.style());
        context.ui.result(&text);
    }
    pending.warn_of_overlaps();
    let formatting = &arguments.formatting;
    let verdict = pending.check();
    // A reviewer wants to see a refused plan too.
    if let (Err(error @ Error::Refused(_)), Some(format)) = (&verdict, formatting.format) {
        export::print(
            context,
            format,
            formatting,
            refused(pending.into_plan(), error),
        );
        return Err(error.clone().into());
    }
    let mut report = Report::default();
    if let Some(demand) = verdict? {
        context.ui.say(&format!(
            "Unless an admin applies it, the plan needs {demand}.\n"
        ));
        report.facts.push(("Needs", demand.to_string()));
    }
    let id = keep(context, &mut pending, arguments, &mut report)?;
    let plan = pending.into_plan();
    let changes = arguments.detailed_exitcode && plan.has_work();
    // The document comes last, as an error would be a second one.
    if let Some(format) = formatting.format {
        let file = arguments.out.as_ref();
        let name = id.or(file.map(|file| file.display().to_string()));
        let subject = Subject {
            plan,
            name,
            report,
            review: None,
        };
        export::print(context, format, formatting, subject);
    } else if context.global.json {
        let shown = if arguments.include_skipped {
            Shown::WithSkipped
        } else {
            Shown::Planned
        };
        let text = as_json(plan, shown, formatting.redact, id.as_deref());
        context.ui.result(&text);
    }
    Ok(if changes { Code::Changes } else { Code::Done })
}

/// Returns a plan for export, with the refusals of its policies.
fn refused(plan: Plan, error: &Error) -> Subject {
    let refusals = error.diagnostics().iter();
    let refusals = refusals.map(|it| format!("{}\n{}", it.summary, it.detail));
    let report = Report {
        refusals: refusals.collect(),
        ..Report::default()
    };
    Subject {
        plan,
        name: None,
        report,
        review: None,
    }
}

/// Reserves, saves and stores the plan as asked. Returns the ID of a stored one.
fn keep(
    context: &Context,
    pending: &mut Pending,
    arguments: &args::Plan,
    report: &mut Report,
) -> Result<Option<String>, Failure> {
    const APPLY: &str = "To apply exactly these actions, run:";
    let keep = SaveOptions {
        file: arguments.out.as_deref(),
        store: arguments.store,
        ttl: arguments.ttl,
        reserve: arguments.reserve,
    };
    let id = pending.keep(&keep, |step| {
        if let SaveStep::Stored(summary, _) = step {
            let facts = [
                ("Stored as", summary.id.clone()),
                ("Apply with", apply_command(summary)),
            ];
            report.facts.extend(facts);
        }
        context.ui.say(&match step {
            SaveStep::Reserved(reservation) => reserved(reservation),
            SaveStep::Saved(file, command) => {
                format!(
                    "\nSaved the plan to {}. {APPLY}\n  {command}\n",
                    file.display()
                )
            }
            SaveStep::Stored(summary, ttl) => format!(
                "\nStored the plan as {}; unless it is applied it is removed after {}. \
                 {APPLY}\n  {}\n",
                summary.id,
                in_words(ttl, u64::div_ceil),
                apply_command(summary)
            ),
        });
    })?;
    if arguments.store && id.is_none() {
        context
            .ui
            .say("\nThe plan has no changes, so it was not stored.\n");
    }
    Ok(id)
}

/// Describes a reservation.
pub(super) fn reserved(Reservation { nodes, until }: Reservation) -> String {
    match nodes {
        0 => "\nNothing was reserved, as the plan changes no resource.\n".to_owned(),
        1 => format!("\nReserved 1 node until {until}.\n"),
        count => format!("\nReserved {count} nodes until {until}.\n"),
    }
}

/// Returns the text of the plan document, with the id of a stored plan.
pub(super) fn as_json(plan: Plan, shown: Shown, redact: bool, id: Option<&str>) -> String {
    document::text(&as_document(plan, shown, redact, id))
}

/// Returns the plan document, with the id of a stored plan.
pub(super) fn as_document(mut plan: Plan, shown: Shown, redact: bool, id: Option<&str>) -> Value {
    if redact {
        document::redact(&mut plan);
    }
    let mut whole = document(&plan, shown);
    if let Some(id) = id {
        whole["id"] = id.into();
    }
    whole
}
