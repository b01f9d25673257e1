//! The commands below `pravo plan`, on plans that are stored in the state.

mod list;
mod review;
mod shelf;
mod store;

pub(super) use shelf::{Shelf, digits_of};
pub(super) use store::warn_of_overlaps;

use super::apply::warn;
use super::plan::as_document;
use crate::args;
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::{self, text::counted};
use pravo_plan::{Plan, Shown, document};
use pravo_state::Address;
use pravo_state::diagnostic::shell_word;
use pravo_state::policy::Role;
use pravo_state::text::one_line;
use pravo_store::plans::{ClaimKind, Collection, PlanStatus, Summary, Unclaimed};
use review::{Review, Reviewer};
use serde_json::json;
use std::collections::BTreeSet;

/// Runs one of the commands.
pub(super) fn run(context: &Context, command: args::Stored) -> Result<Code, Failure> {
    let shelf = &Shelf::open(context)?;
    match command {
        args::Stored::List { all } => list::run(context, shelf, all),
        args::Stored::Show { id, redact } => {
            show(context, shelf, &shelf.find(context, &id)?, redact)
        }
        args::Stored::Approve { id, withdraw } => {
            let act = if withdraw { withdraw_approval } else { approve };
            act(context, shelf, &shelf.find(context, &id)?)
        }
        args::Stored::Drop { id } => remove(context, shelf, &shelf.find(context, &id)?),
        args::Stored::Gc { dry_run } => collect(context, shelf, dry_run),
    }?;
    Ok(Code::Done)
}

fn show(context: &Context, shelf: &Shelf, summary: &Summary, redact: bool) -> Result<(), Failure> {
    refuse_other_tags(context, summary, "plan show")?;
    let (author, stored) = (
        shelf.author(summary)?,
        context.wait(shelf.locker.judge_plan(summary))?,
    );
    let (id, saved) = (&summary.id, shelf.read(context, summary, &stored.progress)?);

    let mut head = format!(
        "Stored plan {id} by {}, {} ({})\n",
        one_line(&author),
        list::ago(context, summary.created),
        stored.status
    );
    let mut review = Review::new(context, shelf, summary, &stored);
    if !matches!(stored.status, PlanStatus::Applied(_)) {
        let reviewer = Reviewer::new(&context.as_planned(&saved), shelf, saved.plan.is_destroy())?;
        reviewer.complete(&mut review, summary, &saved.rest().plan);
    }
    head.push_str(&review.lines(summary));
    for reason in review.differences.iter().flatten() {
        head.push_str(&format!("  stale here: {}\n", one_line(reason)));
    }
    if review.fits(&stored) == Some(true) {
        head.push_str("  this checkout can apply it\n");
    }
    context.screen.say(&(head + "\n"));
    quote_warnings(context, &saved.plan);
    if context.global.json {
        let mut whole = as_document(saved.plan, Shown::Planned, redact, Some(id));
        whole["review"] = review.fields(summary, &stored);
        context.screen.result(&document::text(&whole));
    } else {
        let text = render::plan::plan(&saved.plan, context.screen.style());
        context.screen.result(&text);
    }
    Ok(())
}

fn withdraw_approval(context: &Context, shelf: &Shelf, summary: &Summary) -> Result<(), Failure> {
    let (id, own) = (&summary.id, seal_of(shelf)?.acting_as(Role::Writer)?);
    let locker = shelf.for_writing(context)?.locker;
    let withdrawn = context.wait(async {
        let withdrawn = locker.withdraw_approval(summary, &own.key).await;
        withdrawn.map_err(|why| unclaimed(id, why))
    })?;
    let name = own.name;
    if !withdrawn {
        return Err(Failure::new(format!("{id} has no approval by {name}")));
    }
    context.report(
        &format!("Withdrew the approval of {id} by {name}.\n"),
        &json!({"id": id, "withdrawn_by": name}),
    );
    Ok(())
}

/// Approvals are signatures, so they need a seal.
fn seal_of(shelf: &Shelf) -> Result<&pravo_seal::Sealed, pravo_store::Error> {
    shelf.seal.as_deref().ok_or_else(|| {
        shelf.state().unfit(
            "is not sealed, so it has no keys that can approve; see \"pravo protect init --help\"",
        )
    })
}

fn approve(context: &Context, shelf: &Shelf, summary: &Summary) -> Result<(), Failure> {
    let seal = seal_of(shelf)?;
    shelf.author(summary)?;
    context.wait(shelf.state().plan_bytes(summary))?;
    let (id, approval, locker) = (
        &summary.id,
        seal.approve(summary, context.now())?,
        shelf.for_writing(context)?.locker,
    );
    context.wait(async {
        locker
            .approve_plan(summary, &approval)
            .await
            .map_err(|why| unclaimed(id, why))
    })?;
    if summary.is_by_author(&approval) {
        let why = if summary.key.as_ref() == Some(&approval.key) {
            "you stored this plan"
        } else {
            "this plan was stored for you"
        };
        context.screen.warn(&format!(
            "{why}, so your approval counts only where a rule says self: true"
        ));
    }
    context.report(
        &format!("Approved {id} as {}.\n", approval.name),
        &json!({"id": id, "approved_by": approval.name}),
    );
    Ok(())
}

fn remove(context: &Context, shelf: &Shelf, summary: &Summary) -> Result<(), Failure> {
    let (id, locker) = (&summary.id, shelf.for_writing(context)?.locker);
    let (may, who) = match shelf
        .seal
        .as_ref()
        .map(|seal| seal.acting_as(Role::Writer))
        .transpose()?
    {
        Some(own) => (
            own.role == Role::Admin || summary.key == Some(own.key),
            "that key or an admin",
        ),
        None => (summary.author == locker.holder().who(), "that actor"),
    };
    if !may {
        return Err(Failure::new(format!(
            "{id} was stored by {}; only {who} can drop it",
            one_line(&shelf.author(summary)?)
        )));
    }
    context.wait(async {
        locker
            .remove_plan(summary, |_| true)
            .await
            .map_err(|why| unclaimed(id, why))
    })?;
    context.report(&format!("Removed {id}.\n"), &json!({"removed": [id]}));
    Ok(())
}

fn collect(context: &Context, shelf: &Shelf, dry_run: bool) -> Result<(), Failure> {
    let is_read_only = dry_run || shelf.state().meta().is_none();
    let locker = if is_read_only {
        shelf.locker.clone()
    } else {
        shelf.for_writing(context)?.locker
    };
    let (removed, troubles) = context.wait(
        Collection {
            dry_run,
            ..Collection::default()
        }
        .run(&locker),
    )?;
    for trouble in troubles {
        context
            .screen
            .warn(&format!("a plan is left alone: {trouble}"));
    }
    let mut text = format!(
        "{} {}.\n",
        if dry_run { "Would remove" } else { "Removed" },
        counted(removed.len(), "stored plan")
    );
    text.extend(
        removed
            .iter()
            .filter(|_| dry_run)
            .map(|id| format!("  {id}\n")),
    );
    context.report(&text, &json!({"removed": removed, "dry_run": dry_run}));
    Ok(())
}

/// Prints the warnings of a stored plan with its text, so that they reach whoever reviews that.
pub(super) fn quote_warnings(context: &Context, plan: &Plan) {
    if context.global.json {
        return warn(context, plan);
    }
    for warning in &plan.warnings {
        context.screen.result(&format!(
            "{} {}\n",
            context.screen.paint.yellow("Warning:"),
            warning.replace('\n', "\n  ")
        ));
    }
}

/// The failure of a command that may not work on a plan.
pub(super) fn unclaimed(id: &str, why: Unclaimed) -> Failure {
    match why {
        Unclaimed::State(error) => error.into(),
        Unclaimed::Closed(PlanStatus::Expired) => {
            Failure::of(Code::Stale, format!("{id} has expired; plan again"))
        }
        Unclaimed::Closed(status) => Failure::new(format!(
            "{id} is {status}, so nothing of it is left to apply"
        )),
        Unclaimed::Held(claim) => match claim.kind {
            ClaimKind::Apply => Failure::of(
                Code::Locked,
                format!("{id} is being applied by {}", claim.holder()),
            ),
            ClaimKind::Remove => Failure::of(
                Code::Stale,
                format!("{id} is being removed by {}", claim.holder()),
            ),
        },
    }
}

/// Tags as flags of a command line.
pub(super) fn tag_flags(tags: &[String], system: bool) -> BTreeSet<String> {
    let tags = tags.iter().map(|tag| format!("-t {}", shell_word(tag)));
    tags.chain(system.then(|| "-T".to_owned())).collect()
}

/// Those flags in a sentence.
pub(super) fn listed_tags(flags: &BTreeSet<String>) -> String {
    match flags.is_empty() {
        true => "no tags".to_owned(),
        false => Vec::from_iter(flags.iter().cloned()).join(" "),
    }
}

/// The tags choose the state, so a stored plan can't bring its own as a file does.
pub(super) fn refuse_other_tags(
    context: &Context,
    summary: &Summary,
    verb: &str,
) -> Result<(), String> {
    let planned = tag_flags(&summary.tags.values, summary.tags.system);
    if planned == tag_flags(&context.global.tags, context.global.inject_vars) {
        return Ok(());
    }
    Err(format!(
        "{} was made with {}; run: {}",
        summary.id,
        listed_tags(&planned),
        command(summary, verb)
    ))
}

fn command(summary: &Summary, verb: &str) -> String {
    let flags: String = tag_flags(&summary.tags.values, summary.tags.system)
        .into_iter()
        .map(|flag| flag + " ")
        .collect();
    format!("pravo {flags}{verb} {}", summary.id)
}

/// The command that applies a plan, in its root.
pub(super) fn apply_command(summary: &Summary) -> String {
    command(summary, "apply")
}

/// The command that applies some of its changes.
pub(super) fn only_command(summary: &Summary, addrs: &[Address]) -> String {
    format!(
        "{} --only {}",
        apply_command(summary),
        shell_word(&Vec::from_iter(addrs.iter().map(Address::as_str)).join(","))
    )
}
