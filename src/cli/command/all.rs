//! `init`, `plan`, `why`, `apply` and `destroy` with `-all`.
//!
//! The library finds the roots, orders them and compares each plan with its preview. This file adds
//! the person, who approves all previews with one `yes`.
//!
//! Read next: `src/engine/roots.rs`.

use super::job::{ApplyExtent, TrunkJob};
use super::why::Explanations;
use crate::args::{self, AllRoots, PlanningFlags};
use crate::context::Context;
use crate::exit::{self, Code, Failure};
use crate::question::Place;
use crate::report::ManyRoots;
use pravo_engine::roots::{Report, Root, RootEvent, Roots, RootsOptions, Status};
use pravo_engine::{
    Address, Diagnostic, PlanDocument, PlanOptions, Project, Purpose, parse_terraform_address,
};
use pravo_render::text::{counted, with_version};
use serde_json::json;
use std::sync::Arc;

/// Finds the roots, and connects their events to the screen.
pub(super) fn open(
    context: &Context,
    flags: &AllRoots,
    planning: Option<&PlanningFlags>,
    screen: &Arc<ManyRoots>,
) -> Result<Roots, Failure> {
    let names = &context.global.folder.roots;
    let mut options = RootsOptions::default();
    options.only.clone_from(&names.only);
    options.except.clone_from(&names.except);
    options.parallel = flags.parallel_roots.map_or(options.parallel, usize::from);
    options.uses_default_refresh = planning.is_none_or(|it| it.asked_refresh().is_none());

    let interrupts = Arc::clone(&context.interrupts);
    let listening = Arc::clone(screen);
    options.listener = Some(Arc::new(move |root, event| {
        if let RootEvent::Project(event) = event {
            interrupts.follow(&root.dir, event);
        }
        listening.event(root, event);
    }));

    let roots = context.project.roots(&options)?;
    screen.begin(&roots);
    Ok(roots)
}

/// Runs `init -all`. The roots take turns, since they share downloads and may share a `cue.mod`.
pub(super) fn init(context: &Context, arguments: &args::Init) -> Result<Code, Failure> {
    let screen = ManyRoots::new(context, false);
    let roots = open(context, &arguments.roots, None, &screen)?;
    let options = super::init::options(context, arguments);

    let mut documents = Vec::new();
    let mut codes = Vec::new();
    for (root, project) in roots.projects() {
        match project.init_with_report(&options) {
            Ok(report) => {
                let providers = report
                    .providers
                    .iter()
                    .map(|it| format!(", {}", with_version(&it.source, &it.version)));
                screen.count_done(
                    root,
                    &format!("initialised{}", String::from_iter(providers)),
                );
                documents.push(json!({"dir": root.dir, "status": "initialised", "init": report}));
            }
            Err(error) => {
                screen.count_done(root, "failed");
                screen.diagnostics(root, error.diagnostics());
                documents.push(json!({
                    "dir": root.dir,
                    "status": "failed",
                    "diagnostics": exit::entries(error.diagnostics()),
                }));
                codes.push(Code::of(error.exit_code()));
            }
        }
    }

    let done = documents.len() - codes.len();
    let text = format!(
        "\nInitialised {done} of {}.\n",
        counted(documents.len(), "root")
    );
    context.report(&text, &json!({"format": 1, "roots": documents}));

    codes.dedup();
    Ok(match codes[..] {
        [] => Code::Done,
        [shared] => shared,
        _ => Code::Error,
    })
}

/// Runs `plan -all`.
pub(super) fn plan(context: &Context, arguments: &args::Plan) -> Result<Code, Failure> {
    let screen = ManyRoots::new(context, false);
    let roots = open(
        context,
        &arguments.roots,
        Some(&arguments.planning),
        &screen,
    )?;
    let options = super::plan::plan_options(context, arguments);

    let report = roots.plan(&options)?.report();
    screen.previews(&report);
    screen.document(&report, arguments.format_flags);
    Ok(match Code::of(report.exit_code()) {
        Code::Done if arguments.detailed_exitcode && report.has_work() => Code::Changes,
        code => code,
    })
}

/// Runs `why -all`.
pub(super) fn why(context: &Context, arguments: &args::Why) -> Result<Code, Failure> {
    let screen = ManyRoots::new(context, false);
    let roots = open(
        context,
        &arguments.roots,
        Some(&arguments.planning),
        &screen,
    )?;
    let asked = context.global.folder.roots.asked.iter();
    let mut asked: Vec<_> = asked
        .map(|text| root_and_address(&roots, text))
        .collect::<Result<_, _>>()?;
    if asked.is_empty() {
        asked.extend(roots.projects().map(|(root, _)| (root.dir.as_str(), None)));
    }

    let mut options = arguments
        .scope
        .options(&context.project, &arguments.planning);
    options.purpose = Purpose::Show;
    options.include_skipped = true;
    options.cancel = context.cancel.clone();
    let mut report = roots.plan(&options)?.report();

    let mut explanations = Explanations::default();
    let explained = report.explain();
    for (dir, address) in &asked {
        if let Some((_, all)) = explained.iter().find(|(root, _)| root.dir == *dir) {
            explanations.add(&context.project, Some(dir), all, address.as_slice())?;
        }
    }
    explanations.report(context);

    // A refused plan has its reasons too, so only a root without a plan is a failure here.
    report.roots.retain(|it| it.plan.is_none());
    for root in &report.roots {
        screen.diagnostics(&root.root, root.diagnostics());
        if root.status == Status::Blocked {
            screen.diagnostics(
                &root.root,
                &[Diagnostic::warning(
                    "it has no plan, since a root that it reads has none",
                )],
            );
        }
    }
    Ok(Code::of(report.exit_code()))
}

/// Reads an argument of `why`: `DIR:ADDRESS`, or `DIR` for all its resources.
fn root_and_address<'a>(
    roots: &'a Roots,
    text: &str,
) -> Result<(&'a str, Option<Address>), String> {
    let (dir, address) = text.split_once(':').unwrap_or((text, ""));
    let dir = pravo_cue_load::path::clean(dir);
    let Some((root, project)) = roots.projects().find(|(root, _)| root.dir == dir) else {
        return Err(format!(
            "{text} names no selected root; want DIRECTORY:ADDRESS"
        ));
    };

    let address = match parse_terraform_address(address).filter(|_| project.is_terraform()) {
        _ if address.is_empty() => None,
        Some(address) => Some(address),
        None => Some(Address::parse(address).map_err(|problem| format!("{text}: {problem}"))?),
    };
    Ok((&root.dir, address))
}

/// Runs `apply -all`.
pub(super) fn apply(context: &Context, arguments: &args::Apply) -> Result<Code, Failure> {
    let mut options = arguments
        .scope
        .options(&context.project, &arguments.doing.planning);
    let job = TrunkJob::new(arguments.sequence, || Ok(ApplyExtent::of_options(&options)))?;
    options.sequence = job.number;
    options.allow_older = arguments.allow_older;
    options.allow_skipped = arguments.allow_skipped;

    let result = preview_and_apply(context, &arguments.roots, &arguments.doing, options);
    let (result, superseded) = match result {
        Ok((code, superseded)) => (Ok(code), superseded),
        Err(failure) => (Err(failure), Vec::new()),
    };
    Ok(job.end(context, result, |number| {
        superseded.iter().all(|it| it.has_finished_job(number))
    }))
}

/// Runs `destroy -all`.
pub(super) fn destroy(context: &Context, arguments: &args::Destroy) -> Result<Code, Failure> {
    let options = arguments.doing.planning.options(&context.project, true);
    preview_and_apply(context, &arguments.roots, &arguments.doing, options).map(|(code, _)| code)
}

/// Returns the exit code, and the roots that a newer job has taken over.
fn preview_and_apply(
    context: &Context,
    flags: &AllRoots,
    doing: &args::ApplyFlags,
    options: PlanOptions,
) -> Result<(Code, Vec<Project>), Failure> {
    let options = super::apply::prepare(context, doing, options)?;
    let screen = ManyRoots::new(context, context.global.json);
    let roots = open(context, flags, Some(&doing.planning), &screen)?;

    let previews = roots.plan(&options)?;
    let report = previews.report();
    screen.previews(&report);
    if report.exit_code() != 0 {
        return Err(Failure {
            code: Code::of(report.exit_code()),
            // Leaving a root out is no advice: it may be the one that takes an object of another.
            ..Failure::new("nothing was changed, because not every root can go ahead")
        });
    }

    let asking = roots.projects().filter(|_| !doing.auto_approve);
    let place = Place::of(asking.map(|(_, project)| project))?;
    let is_confirmed = |question: String| doing.auto_approve || confirm(context, &question);
    if report.has_work() && !is_confirmed(first_question(&report, options.destroy, &place)) {
        context.ui.result("Apply cancelled; nothing was changed.\n");
        return Ok((Code::Error, Vec::new()));
    }

    if report.has_work() {
        context.ui.progress("");
    }
    let applied = previews.apply(|root: &Root, plan: &PlanDocument| {
        let question = context.reporter.question(plan, &place);
        screen.new_plan(root, plan, || is_confirmed(question))
    })?;
    screen.applied(&applied);
    if let Some(error) = &applied.error {
        context.reporter.failure(&error.clone().into());
    }

    let is_superseded = |root: &Root| {
        let mut reports = applied.roots.iter();
        reports.any(|it| it.root.dir == root.dir && it.status == Status::Superseded)
    };
    let superseded = roots.projects().filter(|(root, _)| is_superseded(root));
    Ok((
        Code::of(applied.exit_code()),
        superseded.map(|(_, it)| it.clone()).collect(),
    ))
}

fn first_question(report: &Report, is_destroy: bool, place: &Place) -> String {
    let with_work = report
        .roots
        .iter()
        .filter(|it| it.status == Status::Changes);
    let roots = format!("{}{place}", counted(with_work.count(), "root"));
    if !is_destroy {
        return format!(
            "\nDo you want pravo to perform these actions in {roots}? Only \"yes\" is accepted: "
        );
    }

    let plans = report.roots.iter().flat_map(|it| &it.plan);
    let resources = counted(plans.map(|it| it.summary().destroy).sum(), "resource");
    format!("\nThis destroys {resources} in {roots}. Type \"yes\" to go on: ")
}

/// Asks the person. An interrupt here stops the other roots too.
fn confirm(context: &Context, question: &str) -> bool {
    if context.cancel.is_cancelled() {
        return false;
    }

    let answer = context.interrupts.question.ask(context.ui, question);
    if answer.is_none() {
        context.cancel.cancel();
    }
    answer.as_deref() == Some("yes")
}
