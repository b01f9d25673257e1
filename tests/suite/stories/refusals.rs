//! Lists the reasons for which a command may fail, each with what a story must contain for it.

use super::evidence::{Evidence, Role};
use super::model::{self, Expectation, Inventory, Item, Standing};
use super::script::{Command, Route, Via};

/// A text of the error, and the test of whether the story gives grounds for it.
type Reason = (&'static str, fn(&Evidence) -> bool);

const REASONS: &[Reason] = &[
    ("the cloud is out of order", |_| true),
    ("the cloud has no such object", |it| {
        !it.history.parted.is_empty()
    }),
    ("object is not found", |it| !it.history.parted.is_empty()),
    ("is not closed under dependencies", |it| {
        it.role == Role::Part
    }),
    ("has the same name and is to be destroyed", |it| {
        (is_partial(it) || is_beside_other_work(it)) && has_orphan(it)
    }),
    ("deletes an object that is still in use", is_partial),
    ("it does not exist yet", |it| it.job.flags.replace.is_some()),
    ("may be the same object as", |it| {
        it.command != Command::Drift && has_orphan(it)
    }),
    ("there is no such resource", names_nothing),
    ("this branch needs", is_beside_other_work),
    ("the selected resources need", is_beside_other_work),
    ("a branch has moved", |it| it.repository.has_unmerged_work()),
    ("is not live in full", |it| {
        it.repository.has_unmerged_work() || it.job.is_old
    }),
    ("to go back on purpose, pass -allow-older", |it| {
        it.job.is_old
    }),
    ("from this one, pass -allow-older", |it| it.job.is_old),
    ("may be declared only after an apply", |it| {
        it.line.is_import() && it.root.has_rounds()
    }),
    ("this plan undoes what the branch", |it| {
        it.repository.has_unsettled_branch()
    }),
    ("is not declared, but records need it", |it| {
        it.repository.has_unmerged_work() || it.job.is_old
    }),
    ("cannot be configured before other changes", |it| {
        let label = &it.root.at(0).labels.present;
        let mut records = it.before.records.iter();
        let has_source = records.any(|it| it.addr.ends_with(label) && !it.is_gone);
        !it.job.is_destroy || !has_source
    }),
    ("one command has to apply this plan and the next", |it| {
        it.route != Route::Direct && it.root.has_rounds() && it.root.any(|it| it.has(Via::Trigger))
    }),
    ("could not know all the work", |it| {
        it.route != Route::Direct && it.root.has_rounds() && it.history.saved_rounds < 2
    }),
    ("and with it the object has other values", |it| {
        it.history.has_drift
    }),
    ("to import", |it| {
        let is_missing = |id: &String| !it.before.objects.contains_key(id);
        it.root.any(|it| it.import.as_ref().is_some_and(is_missing))
    }),
    ("can't be imported before the configuration", |it| {
        it.root
            .any(|it| it.import.is_some() && it.has(Via::Provider))
    }),
    ("-allow-skipped", |it| it.history.has_skipped_commit),
    ("can't be checked for drift", |it| it.root.has_rounds()),
    ("can't be read before its provider is configured", |it| {
        it.root.any(|it| it.has(Via::DataOfProvider))
    }),
    ("Error: -replace ", |it| {
        it.root.has_rounds() || is_beside_other_work(it) || replaces_outside(it)
    }),
    ("prevent_destroy", |it| it.history.has_had_protection),
    (" keeps ", |it| it.history.has_had_protection),
    ("not known what the $lifecycle", |it| {
        it.says("but prevent_destroy is set")
    }),
    ("is stale", |it| {
        it.history.is_overtaken || it.role == Role::Retry
    }),
];

/// Returns the error of a command that has failed without grounds.
pub(super) fn needless(seen: &Evidence) -> Option<String> {
    let is_verdict = matches!(seen.role, Role::Look | Role::Recheck) && seen.code == Some(2);
    if seen.code.is_none() || seen.has_succeeded() || is_verdict || seen.role == Role::Print {
        return None;
    }
    let has_grounds = |error: &String| {
        let mut reasons = REASONS.iter();
        reasons.any(|(text, holds)| error.contains(text) && holds(seen))
    };
    let errors = errors_in(&seen.printed);
    let error = match errors.iter().find(|it| !has_grounds(it)) {
        Some(error) => error.lines().next()?,
        None if errors.is_empty() => "there is no error",
        None => return None,
    };

    Some(format!("exit code {}: {error}", seen.code?))
}

/// Returns each error with the indented lines below it.
fn errors_in(printed: &str) -> Vec<String> {
    let errors = printed.match_indices("Error: ").map(|(start, _)| {
        let mut lines = printed[start..].split_inclusive('\n');
        let first = lines.next();
        let below = lines.take_while(|it| it.starts_with(' '));
        first.into_iter().chain(below).collect()
    });
    errors.collect()
}

/// Returns true if a selection may name an address that has no record, or no longer has one.
fn names_nothing(seen: &Evidence) -> bool {
    let Some(selection) = seen.job.flags.selection() else {
        return false;
    };
    let now = Inventory::of(seen.root, &seen.before);
    let is_at_present_address = |item: Item| {
        let is_declared = item.standing == Standing::Declared && !seen.job.is_destroy;
        is_declared || now.entries_of(item).any(|it| it.is_at_home)
    };
    let mut named = model::named(seen.root, now.items(), selection).into_iter();
    let lacks_instance = !named.any(is_at_present_address);

    let is_repeated =
        matches!(seen.role, Role::Recheck | Role::Retry) || seen.history.saved_rounds > 0;
    lacks_instance || is_repeated
}

fn is_partial(seen: &Evidence) -> bool {
    seen.role == Role::Part || seen.job.flags.selection().is_some()
}

/// Returns true if a command has to keep out of the way of work that its text lacks.
fn is_beside_other_work(seen: &Evidence) -> bool {
    let has_unmerged_work = seen.repository.has_unmerged_work();
    if seen.job.flags.skips_unmerged {
        return has_unmerged_work || seen.job.is_old;
    }
    seen.job.branch.is_some()
        && (has_unmerged_work
            || seen.repository.is_behind(seen.job)
            || !seen.history.is_main_applied)
}

/// Returns true if a record has a label that the text does not know.
fn has_orphan(seen: &Evidence) -> bool {
    let mut entries = Inventory::of(seen.root, &seen.before).entries.into_iter();
    entries.any(|it| it.item.standing == Standing::Orphan)
}

/// Returns true if `-replace` names an instance that the text lacks, or that the plan need not cover.
fn replaces_outside(seen: &Evidence) -> bool {
    let Some(number) = seen.job.flags.replace else {
        return false;
    };
    let expected = Expectation::new(seen.job, &seen.before, seen.repository, seen.history);
    let instances = seen.root.instances_of(seen.root.at(number));
    instances.first().is_none_or(|it| !expected.covers(*it))
}
