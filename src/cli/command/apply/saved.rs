//! `pravo apply FILE` and `pravo apply ID`: applies a plan that was made earlier.

use super::{close, report, warn};
use crate::command::stored::quote_warnings;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::{events, named, plan};
use pravo_engine::plan::Outcome;
use pravo_engine::saved::{self, ApplyOptions, PlanRef, Stage};
use pravo_plan::saved::{Part, Saved};
use std::path::Path;

/// The facts about a running apply that its closing lines need.
#[derive(Default)]
struct Started {
    name: String,
    /// The number of changes in this apply.
    count: usize,
    /// The number of changes that the plan had left before it.
    before: usize,
    ends_destroy: bool,
    is_open: bool,
    policies: String,
}

/// Runs the command.
pub(super) fn run(context: &Context, word: &Path, options: &ApplyOptions) -> Result<Code, Failure> {
    let source = PlanRef::parse(&context.project, word);
    let (mut started, mut result) = (Started::default(), Ok(Code::Done));
    saved::apply(
        &context.project,
        &source,
        None,
        options,
        |stage| match stage {
            Stage::Read(plan) => {
                let mut flags = context.global.clone();
                flags.tags = plan.header.tags.clone();
                flags.inject_vars = plan.header.inject_vars;
                named::remember(&flags);
            }
            Stage::Current(plan) => match source {
                PlanRef::File(_) => warn(context, plan),
                PlanRef::Stored(_) => quote_warnings(context, plan),
            },
            Stage::NothingLeft(name) => {
                context.ui.say(&format!(
                    "Nothing is left to do: all of {name} is applied.\n"
                ));
            }
            Stage::Starting { name, saved, part } => started = start(context, name, saved, part),
            Stage::Finished {
                outcome,
                command,
                remaining,
            } => result = finish(context, &started, outcome, command, remaining),
        },
    )?;
    result
}

fn start(context: &Context, name: &str, saved: &Saved, part: &Part) -> Started {
    let ui = context.ui;
    ui.emit(events::of_plan(&part.plan));
    let (count, before) = (part.count(), saved.remaining());
    if part.plan.changes.len() < saved.plan.changes.len() {
        ui.say(&format!(
            "Applying {count} of {before} remaining {} from {name}.\n",
            changes(before)
        ));
    } else if part.plan.is_empty() {
        ui.say(&format!("No changes. {name} holds nothing to apply.\n"));
    }
    Started {
        name: name.to_owned(),
        count,
        before,
        ends_destroy: part.later.is_empty() && saved.plan.is_destroy(),
        is_open: part.later.is_empty() && !saved.plan.open.is_empty(),
        policies: plan::policies_line(&part.plan),
    }
}

fn finish(
    context: &Context,
    started: &Started,
    outcome: &Outcome,
    command: &str,
    remaining: Option<usize>,
) -> Result<Code, Failure> {
    let (ui, name, count, before) = (context.ui, &started.name, started.count, started.before);
    let code = report(context, outcome, started.ends_destroy, &started.policies);
    match remaining {
        None | Some(0) => {}
        Some(left) if code != Code::Done => ui.note(&format!(
            "Recorded {} of {count} {}; apply the rest with \"{command}\".",
            before.saturating_sub(left),
            changes(count)
        )),
        Some(1) => ui.say(&format!(
            "1 change remains in {name}; apply with \"{command}\".\n"
        )),
        Some(left) => ui.say(&format!(
            "{left} changes remain in {name}; apply with \"{command}\".\n"
        )),
    }
    if code == Code::Done {
        close(context, outcome, started.is_open)?;
    }
    Ok(code)
}

fn changes(count: usize) -> &'static str {
    if count == 1 { "change" } else { "changes" }
}
