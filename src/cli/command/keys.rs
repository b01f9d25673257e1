//! `pravo id` and `pravo protect`: identities, and the sealing of a state.

mod show;

use crate::args::{Id, Protect};
use crate::context::Context;
use crate::exit::{Code, Failure};
use crate::{system, ui};
use pravo_engine::keys::{Admissions, Member, Protected, Protection, READERS_FILE, Work};
use pravo_render::text::counted;
use serde_json::json;

/// Runs a command below `id`.
pub(super) fn id(context: &Context, command: Id) -> Result<Code, Failure> {
    let (identity, heading) = match command {
        Id::Show => context
            .project
            .keys()
            .identity()
            .map(|own| (own.clone(), own.name))?,
        Id::New { name } => {
            let (member, path) = context.project.keys().new_identity(name)?;
            (
                member,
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
    let (work, yes, allow_local) = match *command {
        Protect::Show => return show::run(context),
        Protect::Init {
            yes, allow_local, ..
        } => (Work::Init, yes, allow_local),
        Protect::Rekey { yes } => (Work::Rekey, yes, false),
        Protect::Off { yes } => (Work::Off, yes, false),
    };
    let protection = context.project.keys().prepare(work, allow_local)?;
    context.ui.say(&gains(&protection.admitted));
    if !yes {
        let location = protection.location();
        let description = &protection.description;
        confirm(
            context,
            &format!("The state at {location} will be {description}."),
        )?;
    }
    let outcome = protection.run()?;
    if protection.has_one_admin() {
        context.ui.say(
            "There is one admin, and nobody can replace that key if it is lost. Add a second, \
             or one that is kept offline.\n",
        );
    }
    report(context, &protection, &outcome)
}

/// Names those who gain access, a line for each kind.
fn gains(
    Admissions {
        added, promoted, ..
    }: &Admissions,
) -> String {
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

fn listed(members: &[Member]) -> String {
    Vec::from_iter(members.iter().map(Member::to_string)).join(", ")
}

/// Prints the outcome, and the secrets that a removed reader knows.
fn report(
    context: &Context,
    protection: &Protection,
    outcome: &Protected,
) -> Result<Code, Failure> {
    let location = protection.location();
    let exposed = &outcome.exposed;
    let Protection {
        description: what,
        admitted,
        ..
    } = protection;
    let mut text = format!(
        "The state at {location} is {what}: {} rewritten.\n",
        counted(outcome.rewritten, "object")
    );
    let removed: Vec<&str> = outcome
        .removed
        .iter()
        .map(|member| member.name.as_str())
        .collect();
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

fn confirm(context: &Context, question: &str) -> Result<(), Failure> {
    if context.global.json || !system::stdin_is_terminal() {
        return Err(Failure::new(
            "protect asks for a confirmation, which needs a terminal and no --json; use --yes",
        ));
    }
    context
        .ui
        .result(&format!("{question} Type \"yes\" to go on: "));
    match ui::line().as_deref() {
        Some("yes") => Ok(()),
        _ => Err(Failure::new("cancelled; nothing was changed")),
    }
}
