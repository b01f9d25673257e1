//! `pravo id` and `pravo protect`: identities, and the sealing of a state.

mod show;

use super::schemas::Schemas;
use crate::args::{Id, Protect};
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::render::text::counted;
use crate::{outside, screen};
use pravo_seal::protect::{self, Admissions, Outcome, Work};
use pravo_seal::{Identity, Member, READERS_FILE};
use pravo_state::{Record, StateLocation, Status, Transaction, TransactionId, TransactionKind};
use pravo_store::State;
use serde_json::json;

/// Runs a command below `id`.
pub(super) fn id(context: &Context, command: Id) -> Result<Code, Failure> {
    let (identity, heading) = match command {
        Id::Show => context
            .identity()
            .map(|identity| (identity.member(), identity.member().name))?,
        Id::New { name } => {
            let identity = Identity::generate(&name.unwrap_or_else(outside::user))?;
            let path = context.save_identity(&identity)?;
            (
                identity.member(),
                format!(
                    "Wrote {}. Back it up and show it to nobody.\nThis line for \
                     {READERS_FILE} is public:",
                    path.display()
                ),
            )
        }
    };
    let line = identity.line();
    context.report(
        &format!("{heading}\n  {line}\n"),
        &json!({"name": identity.name, "line": line}),
    );
    Ok(Code::Done)
}

/// Runs a command below `protect`.
pub(super) fn protect(context: &Context, command: &Protect) -> Result<Code, Failure> {
    let place = context.settings()?.state;
    let (work, yes) = match (command, &place) {
        (Protect::Show, _) => return show::run(context, &place),
        (
            Protect::Init {
                allow_local: false, ..
            },
            StateLocation::Local(_),
        ) => {
            return Err(Failure::new(format!(
                "{place} is a directory on the machine that holds your identity, so a seal \
                 protects only its copies; add --allow-local to seal it"
            )));
        }
        (Protect::Init { yes, .. }, _) => (Work::Init, *yes),
        (Protect::Rekey { yes }, _) => (Work::Rekey, *yes),
        (Protect::Off { yes }, _) => (Work::Off, *yes),
    };
    let (access, stored) = (context.access(&place)?, context.open_as_stored(&place)?);
    let what = match work {
        Work::Off => "in the clear".to_owned(),
        _ => format!("sealed for {}", listed(&access.readers.0)),
    };
    let admissions = || match work {
        Work::Rekey => context.wait(protect::admissions(&stored, &access)),
        Work::Init | Work::Off => Ok(Admissions::default()),
    };
    let admitted = admissions()?;
    context.screen.say(&gains(&admitted));
    if !yes {
        confirm(context, &format!("The state at {place} will be {what}."))?;
        if admissions()? != admitted {
            return Err(Failure::new(
                "the readers of the state changed in the meantime; update the checkout and run \
                 the command again",
            ));
        }
    }
    let was_sealed = stored.is_sealed();
    let stored = if work == Work::Init {
        stored
    } else {
        Context::existing(stored)?
    };
    if work == Work::Init && !was_sealed {
        context.forget_seen(&place);
    }
    let outcome = context.wait(protect::run(
        &context.writer_for_protect(stored)?,
        &access,
        work,
    ))?;
    refuse_unfinished(&outcome)?;
    if work == Work::Off {
        context.forget_seen(&place);
    } else if access.readers.admins().count() == 1 {
        context.screen.say(
            "There is one admin, and nobody can replace that key if it is lost. Add a second, \
             or one that is kept offline.\n",
        );
    }
    let state = context.open(&place)?;
    log(context, &state, &what)?;
    report(context, &state, &what, &outcome, &admitted)
}

/// Names those who gain access, a line for each kind.
fn gains(Admissions { added, promoted }: &Admissions) -> String {
    let mut text = String::new();
    if !added.is_empty() {
        text.push_str(&format!(
            "This adds {}, whose keys the state does not have. An older checkout may list people \
             who were removed.\n",
            listed(added)
        ));
    }
    if !promoted.is_empty() {
        text.push_str(&format!("This promotes {}.\n", listed(promoted)));
    }
    text
}

/// Prints the outcome, and the secrets that a removed reader knows.
fn report(
    context: &Context,
    state: &State,
    what: &str,
    outcome: &Outcome,
    admitted: &Admissions,
) -> Result<Code, Failure> {
    let place = state.place();
    let mut text = format!(
        "The state at {place} is {what}: {} rewritten.\n",
        counted(outcome.rewritten, "object")
    );
    let removed: Vec<&str> = outcome
        .removed
        .iter()
        .map(|member| member.name.as_str())
        .collect();
    let exposed = if removed.is_empty() {
        Vec::new()
    } else {
        with_secrets(context, state)?
    };
    if !removed.is_empty() {
        text.push_str(&format!(
            "Removed {}, who may have kept a copy of the state as it was.\n",
            removed.join(", ")
        ));
        text.extend(
            exposed
                .iter()
                .map(|name| format!("  change the sensitive values of {name}\n")),
        );
    }
    let names = |members: &[Member]| Vec::from_iter(members.iter().map(|m| m.name.clone()));
    let document = json!({
        "rewritten": outcome.rewritten,
        "added": names(&admitted.added),
        "promoted": names(&admitted.promoted),
        "removed": removed,
        "exposed": exposed,
    });
    context.report(&text, &document);
    Ok(Code::Done)
}

fn listed(members: &[Member]) -> String {
    Vec::from_iter(
        members
            .iter()
            .map(|member| format!("{} ({})", member.name, member.role)),
    )
    .join(", ")
}

fn confirm(context: &Context, question: &str) -> Result<(), Failure> {
    if context.global.json || !outside::stdin_is_terminal() {
        return Err(Failure::new(
            "protect asks for a confirmation, which needs a terminal and no --json; use --yes",
        ));
    }
    context
        .screen
        .result(&format!("{question} Type \"yes\" to go on: "));
    match screen::line().as_deref() {
        Some("yes") => Ok(()),
        _ => Err(Failure::new("cancelled; nothing was changed")),
    }
}

fn refuse_unfinished(
    Outcome {
        rewritten, left, ..
    }: &Outcome,
) -> Result<(), Failure> {
    if left.is_empty() {
        return Ok(());
    }
    let mut failure = Failure::new(format!(
        "{} rewritten and {} still to do; run the command again:",
        counted(*rewritten, "object"),
        left.len()
    ));
    failure.errors[0].detail = left.iter().map(|why| format!("  - {why}\n")).collect();
    Err(failure)
}

fn log(context: &Context, state: &State, summary: &str) -> Result<(), Failure> {
    let (locker, id, now) = (
        context.writer_for_protect(state.clone())?,
        TransactionId::make(context.outside().as_ref()),
        context.now(),
    );
    let mut edit = Transaction::new(id, TransactionKind::Edit, locker.holder().clone(), now);
    edit.finish(Status::Applied, summary, now);
    context.wait(locker.state().log(&edit))
}

/// The records and outputs that hold a sensitive value, or whose schema is not there to tell.
fn with_secrets(context: &Context, state: &State) -> Result<Vec<String>, Failure> {
    let mut schemas = Schemas::default();
    let mut is_plain = |record: &Record| {
        let block = &schemas
            .of(&record.origin.provider, record.mode, &record.origin.kind)?
            .block;
        let object = record.attributes.data(&block.implied_type()).ok()?;
        let is_null =
            |path| pravo_plan::decide::value_at(&object, path).is_some_and(|value| value.is_null());
        Some(
            record.extras.sensitive.is_empty()
                && pravo_state::sensitive(block, &object).iter().all(is_null),
        )
    };
    let records = context
        .wait(state.records())?
        .into_values()
        .filter(|record| is_plain(record) != Some(true));
    let outputs = context
        .wait(state.outputs())?
        .unwrap_or_default()
        .0
        .into_iter();
    let outputs = outputs
        .filter(|(_, output)| output.sensitive)
        .map(|(name, _)| name);
    Ok(records
        .map(|record| record.addr.to_string())
        .chain(outputs)
        .collect())
}
