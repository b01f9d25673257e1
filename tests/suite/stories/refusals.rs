//! Lists the reasons for which a command may fail, each with what a story must contain for it.

use super::evidence::{Evidence, Role};
use super::script::{Command, Selection, Shape, Via};

/// A text of the error, and the test of whether the story gives grounds for it.
type Reason = (&'static str, fn(&Evidence) -> bool);

const REASONS: &[Reason] = &[
    ("the cloud is out of order", |_| true),
    ("the cloud has no such object", |it| {
        !it.history.parted.is_empty()
    }),
    ("is not closed under dependencies", is_partial),
    ("deletes an object that is still in use", is_partial),
    ("it does not exist yet", |it| {
        matches!(it.command, Command::ReplaceFlag(_))
    }),
    ("may be the same object as", |it| {
        it.command != Command::Drift && !it.history.relabelled.is_empty()
    }),
    ("there is no such resource", |it| {
        let mut records = it.before.each_record();
        let has_instance = records.any(|it| it.attributes.slot().module_key() == Some("mb"));
        let names_instance = it.command.selection() == Some(Selection::ModuleInstance);
        names_instance && !has_instance || matches!(it.role, Role::Recheck | Role::Retry)
    }),
    ("this branch needs", is_beside_other_work),
    ("is not closed under dependencies", is_beside_other_work),
    ("cannot be configured before other changes", |it| {
        it.command == Command::Drift
    }),
    ("can't be read before its provider is configured", |it| {
        it.root.any(|it| it.has(Via::DataOfProvider))
    }),
    ("give one -replace for each instance", |it| {
        it.root.any(|it| it.shape == Shape::Loop)
    }),
    ("prevent_destroy", |it| it.history.has_had_protection),
    ("is stale", |it| {
        it.history.is_overtaken || it.role == Role::Retry
    }),
];

/// Returns the error of a command that has failed without grounds.
pub(super) fn needless(seen: &Evidence) -> Option<String> {
    let is_verdict = matches!(seen.role, Role::Look | Role::Recheck) && seen.code == Some(2);
    if seen.code.is_none() || seen.has_succeeded() || is_verdict {
        return None;
    }
    if REASONS
        .iter()
        .any(|(text, holds)| seen.says(text) && holds(seen))
    {
        return None;
    }
    let mut lines = seen.printed.lines();
    let error = lines.find(|it| it.starts_with("Error")).unwrap_or_default();
    Some(format!("exit code {}: {error}", seen.code?))
}

fn is_partial(seen: &Evidence) -> bool {
    seen.role == Role::Part || seen.command.selection().is_some()
}

/// Returns true if a command has to keep out of the way of work that its text lacks.
fn is_beside_other_work(seen: &Evidence) -> bool {
    let history = seen.history;
    if seen.command == Command::SkipUnmerged {
        return history.has_open_branch;
    }
    seen.command.is_on_branch() && (history.has_open_branch || !history.is_main_applied)
}
