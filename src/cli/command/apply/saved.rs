//! `pravo apply FILE`: applies a saved plan or a part of it, and marks in the file what is done.

use super::{close, report, warn};
use crate::command::plan_file::PlanFile;
use crate::command::run::{self, Footing, Run};
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::events;
use pravo_actors::{Applied, Class, Options};
use pravo_plan::saved::{Saved, Selection, Unselectable};
use pravo_state::Address;
use pravo_state::diagnostic::shell_word;
use std::collections::BTreeSet;

/// Runs the command.
pub(super) fn run(
    context: &Context,
    file: PlanFile<'_>,
    selection: &Selection,
    options: Options,
) -> Result<Code, Failure> {
    let (screen, saved) = (context.screen, file.read()?);
    refuse_other_tags(context, file, &saved)?;
    let part = saved
        .select(selection)
        .map_err(|why| unselectable(file, &why))?;
    if saved.finished {
        screen.say(&format!(
            "Nothing is left to do: all of {file} is applied.\n"
        ));
        return Ok(Code::Done);
    }
    let context = &context.as_planned(&saved);
    let (destroy, is_last) = (saved.plan.is_destroy(), part.later.is_empty());
    let run = Run::with(
        context,
        run::load(context, destroy)?,
        options,
        Footing::Saved(&saved),
    )?;
    warn(context, &saved.plan);
    screen.emit(events::of_plan(&part.plan));
    let (count, before) = (part.count(), saved.remaining());
    if part.plan.changes.len() < saved.plan.changes.len() {
        screen.say(&format!(
            "Applying {count} of {before} remaining {} from {file}.\n",
            changes(before)
        ));
    } else if part.plan.is_empty() {
        screen.say(&format!("No changes. {file} holds nothing to apply.\n"));
    }
    let applied = run.apply_saved(part);
    run.close();
    let applied = applied?;
    let remaining = mark(context, file, &saved, &applied);
    let code = report(context, &applied, destroy && is_last);
    let command = file.command();
    match remaining {
        None | Some(0) => {}
        Some(left) if code != Code::Done => screen.note(&format!(
            "Recorded {} of {count} {}; apply the rest with \"{command}\".",
            before.saturating_sub(left),
            changes(count)
        )),
        Some(1) => screen.say(&format!(
            "1 change remains in {file}; apply with \"{command}\".\n"
        )),
        Some(left) => screen.say(&format!(
            "{left} changes remain in {file}; apply with \"{command}\".\n"
        )),
    }
    if code == Code::Done {
        close(context, &applied, is_last && !saved.plan.open.is_empty())?;
    }
    Ok(code)
}

fn changes(count: usize) -> &'static str {
    if count == 1 { "change" } else { "changes" }
}

/// Marks what was applied. Answers how many changes remain, unless the file can't be used any more.
fn mark(context: &Context, file: PlanFile<'_>, saved: &Saved, applied: &Applied) -> Option<usize> {
    let Some(txn) = &applied.txn else {
        return Some(saved.remaining());
    };
    // After a provider changed its mind, the rest needs a new plan and a new review.
    if applied
        .error
        .as_ref()
        .is_some_and(|error| error.class == Class::Stale)
    {
        return None;
    }
    // Only an apply that saw every change made has written all outputs.
    let is_whole = saved
        .pending()
        .all(|change| applied.done.contains_key(&change.address));
    let marked = file.update(saved, |saved| {
        saved.mark(txn, &applied.done);
        saved.finished |= is_whole && applied.error.is_none();
    });
    match marked {
        Ok(saved) => {
            if saved.remaining() == 0 && !is_whole && !saved.plan.outputs.is_empty() {
                let text = "the outputs that read several parts are not recorded yet; run";
                context
                    .screen
                    .warn(&format!("{text} \"{}\"", file.command()));
            }
            Some(saved.remaining())
        }
        Err(failure) => {
            let text =
                "the state has what was applied, but the file does not; any rest needs a new plan";
            context.tell_broken(text, &failure.errors);
            None
        }
    }
}

/// A plan brings its own tags; others would mean another specification, or another state.
fn refuse_other_tags(context: &Context, file: PlanFile<'_>, saved: &Saved) -> Result<(), String> {
    let flags = |tags: &[String], system: bool| -> BTreeSet<String> {
        let tags = tags.iter().map(|tag| format!("-t {}", shell_word(tag)));
        tags.chain(system.then(|| "-T".to_owned())).collect()
    };
    let given = flags(&context.global.tags, context.global.inject_vars);
    let planned = flags(&saved.plan.header.tags, saved.plan.header.inject_vars);
    let Some(other) = given.difference(&planned).next().cloned() else {
        return Ok(());
    };
    let planned = match planned.is_empty() {
        true => "no tags".to_owned(),
        false => Vec::from_iter(planned).join(" "),
    };
    Err(format!(
        "{file} was made with {planned}, not with {other}; leave the tags out to apply it as it is"
    ))
}

fn unselectable(file: PlanFile<'_>, why: &Unselectable) -> Failure {
    let list = |all: &[Address], between| {
        all.iter()
            .map(Address::as_str)
            .collect::<Vec<_>>()
            .join(between)
    };
    match why {
        Unselectable::NoChange(address) => {
            Failure::new(format!("{address} is not a change in {file}"))
        }
        Unselectable::NotClosed { missing, closed } => {
            let (missing, closed) = (list(missing, ", "), shell_word(&list(closed, ",")));
            let mut failure = Failure::new(format!(
                "the selection is not closed under dependencies; it also needs {missing}"
            ));
            failure.errors[0].detail =
                format!("  (the smallest closed selection is -only {closed})");
            failure
        }
    }
}
