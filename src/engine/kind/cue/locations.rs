//! Notices that an edit of `$settings.state` has left the records of a root in CUE behind.
//!
//! A root may have several states, since tags can choose the location. So the checkout notes each
//! location that it writes to, with the tags. A state is left behind if those tags now lead to an
//! empty one.

use crate::context::Context;
use crate::error::Error;
use crate::invocation::write;
use crate::kind::StateStatus;
use pravo_model::hash::sha256_hex;
use pravo_model::{Diagnostic, StateLocation, json};
use pravo_spec::Settings;
use pravo_store::State;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The directory of the notes.
const DIRECTORY: &str = ".pravo/states";

/// A location that the checkout has written to.
#[derive(Serialize, Deserialize)]
struct UsedLocation {
    location: StateLocation,
    /// The tags of the first write.
    tags: Vec<String>,
}

/// Returns the status of a root's stored state.
pub(in crate::kind) fn status_of(
    context: &Context,
    settings: &Settings,
    state: &State,
) -> Result<StateStatus, Error> {
    let location = &settings.state;
    let usual = match state.meta() {
        Some(_) => StateStatus::Current,
        None => StateStatus::Absent,
    };
    if context.storage.has_scratch_states || is_noted(context, location) {
        return Ok(usual);
    }

    let mut others = others_than(context, location)?;
    others.retain(|it| may_exist(context, &it.location));
    if others.is_empty() || state.meta().is_some() && context.storage.has_records(state)? {
        return Ok(usual);
    }

    // The notes do not tell which of several copies is the newest, so all are named.
    let mut errors = Vec::new();
    for used in others.iter().filter(|it| leads_to(context, it, location)) {
        let old = &used.location;
        let error = match context.storage.has_records_at(old) {
            Ok(false) => continue,
            Ok(true) => Diagnostic::error(format!(
                "{location} is empty, and {old} has the records of this root"
            )),
            Err(cause) => Diagnostic::error(format!(
                "{location} is empty, and pravo can't tell if {old} has the records of this root"
            ))
            .with_causes(cause.diagnostics()),
        };
        errors.push(error.with_help(ways_out(context, old)));
    }

    if errors.len() > 1 {
        errors.push(Diagnostic::error(
            "several states have records of this root; take along only the newest",
        ));
    }
    if errors.is_empty() {
        Ok(usual)
    } else {
        Ok(StateStatus::Conflict(errors))
    }
}

/// Notes that the checkout writes to a location. A read-only one can't be edited either.
pub(in crate::kind) fn note(context: &Context, location: &StateLocation) {
    if context.storage.has_scratch_states || is_noted(context, location) {
        return;
    }

    let mut due = vec![UsedLocation {
        location: location.clone(),
        tags: context.tags.clone(),
    }];
    if !context.root.join(DIRECTORY).exists() {
        // The usual location goes without saying, until there is a second one.
        let usual = others_than(context, location).unwrap_or_default();
        if usual.is_empty() && context.tags.is_empty() {
            return;
        }
        due.extend(
            usual
                .into_iter()
                .filter(|it| may_exist(context, &it.location)),
        );
    }

    context.storage.ignore_own_files();
    for used in due {
        let path = context.root.join(note_of(&used.location));
        if let Err(error) = write(&path, json::pretty(&used).as_bytes(), 0o600) {
            tracing::debug!(%error, "the location of the state is not noted");
        }
    }
}

/// Marks the states of which a push has brought a copy to the location that has taken their place.
pub(crate) fn mark_left_behind(context: &Context, pushed: &State, location: &StateLocation) {
    // The next plan reports a damaged note.
    for used in others_than(context, location).unwrap_or_default() {
        let is_original = || {
            let old = context.storage.peek(&used.location);
            old.is_ok_and(|it| it.is_some_and(|old| old.lineage() == pushed.lineage()))
        };
        if !leads_to(context, &used, location) || !is_original() {
            continue;
        }

        let old = &used.location;
        match has_same_records(context, old, pushed) {
            Ok(true) => context.storage.mark_as_moved(old, location),
            // A state that is empty, or has moved already, holds nothing that could be lost.
            Ok(false) if context.storage.has_records_at(old).is_ok_and(|it| !it) => {}
            Ok(false) => context.warn(&format!(
                "{old} has other records than the copy, so it is not marked as moved; if it is the \
                 newer one, push it too"
            )),
            Err(error) => context.warn_of_errors(
                &format!("{old} can't be compared with the copy, so it is not marked as moved"),
                error.diagnostics(),
            ),
        }
    }
}

/// Returns true if a copy has exactly the records of a state. The lineage does not tell that, since
/// either of them may have been applied to after the copy was made.
fn has_same_records(context: &Context, old: &StateLocation, copy: &State) -> Result<bool, Error> {
    let theirs = context.wait(context.storage.open(old)?.records())?;
    let copied = context.wait(copy.records())?;

    // The versions belong to the store, so they may differ between equal records.
    let theirs = theirs.iter().map(|(address, it)| (address, &it.value));
    let copied = copied.iter().map(|(address, it)| (address, &it.value));
    Ok(theirs.eq(copied))
}

/// Returns the other locations that the checkout has used. Without any note, that may be the usual
/// one, whose directory may have come with the checkout.
fn others_than(context: &Context, location: &StateLocation) -> Result<Vec<UsedLocation>, Error> {
    let directory = context.root.join(DIRECTORY);
    let mut all = Vec::new();
    if directory.exists() {
        let unreadable = |error| format!("cannot read {DIRECTORY}: {error}");
        for entry in std::fs::read_dir(directory).map_err(unreadable)? {
            let name = entry.map_err(unreadable)?.file_name();
            let path = format!("{DIRECTORY}/{}", name.display());
            if path.ends_with(".json")
                && let Some(bytes) = context.read_optional(&path)?
            {
                let damaged = |_| format!("{path} is damaged; delete it");
                all.push(serde_json::from_slice(&bytes).map_err(damaged)?);
            }
        }
    } else {
        all.push(UsedLocation {
            location: Settings::default().state,
            tags: Vec::new(),
        });
    }

    all.retain(|it| context.state_id(&it.location) != context.state_id(location));
    all.sort_by_cached_key(|it| it.location.full_name());
    Ok(all)
}

/// Spares the usual root an evaluation.
fn may_exist(context: &Context, location: &StateLocation) -> bool {
    match location {
        StateLocation::Local(path) => context.root.join(path).try_exists().unwrap_or(true),
        StateLocation::Bucket(_) => true,
    }
}

/// Returns true unless today's text gives the tags of a note another location than this one. The
/// tags of a state without a note are not known, so it may belong to any location that is new.
fn leads_to(context: &Context, used: &UsedLocation, location: &StateLocation) -> bool {
    if used.tags == context.tags {
        return true;
    }

    let mut with_tags = context.for_quiet_run(&BTreeMap::new());
    with_tags.storage.invocation.tags.clone_from(&used.tags);
    match with_tags.kind.early_settings(&with_tags) {
        Ok(settings) if is_noted(context, &used.location) => {
            context.state_id(&settings.state) == context.state_id(location)
        }
        Ok(settings) => context.state_id(&settings.state) != context.state_id(&used.location),
        Err(_) => true,
    }
}

fn ways_out(context: &Context, old: &StateLocation) -> String {
    let take = match old {
        StateLocation::Local(path) => {
            let path = pravo_model::diagnostic::shell_word(&path.to_string_lossy());
            context.command(&format!("state push {path}"))
        }
        StateLocation::Bucket(_) => format!(
            "{} under the old settings and {} under the new ones",
            context.command("state pull DIR"),
            context.command("state push DIR")
        ),
    };

    let forget = if is_noted(context, old) {
        format!("delete {}", note_of(old))
    } else {
        format!("move {old} out of the root")
    };
    format!(
        "if this root is a copy for another environment, or has to start empty, {forget}; if its \
         state has moved, take the records along with {take}"
    )
}

fn is_noted(context: &Context, location: &StateLocation) -> bool {
    context.root.join(note_of(location)).exists()
}

fn note_of(location: &StateLocation) -> String {
    let digest = sha256_hex(location.full_name().as_bytes());
    format!("{DIRECTORY}/{digest:.16}.json")
}
