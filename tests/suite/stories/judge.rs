//! Checks the invariants as far as that needs the text of the root, or the provider's cloud.
//! `model.rs` says what the objects have to be, and `support/judge` checks the rest, as it does for
//! every other test.

use super::address::{slot_of, split_keys};
use super::evidence::{Evidence, Role};
use super::model::{Inventory, Item, Standing};
use super::refusals;
use super::root::Resource;
use super::script::{Command, Language, Route, Setting, Shape, Via};
use crate::support::judge::{Invariant, Object, Verb, Violation, outdated_output, violations};
use std::collections::BTreeSet;

/// Returns a description if an invariant does not hold.
type Check = fn(&Evidence) -> Option<String>;

const CHECKS: &[(Invariant, Check)] = &[
    (Invariant::Announced, dropped_replacement),
    (Invariant::Recorded, unrecorded_object),
    (Invariant::Recorded, unnamed_loss),
    (Invariant::Warranted, deleted_protected_object),
    (Invariant::Contained, |it| it.expected?.call_outside(it)),
    (Invariant::Warranted, |it| it.expected?.needless_call(it)),
    (Invariant::InOrder, early_delete),
    (Invariant::OnePassword, second_password),
    (Invariant::Complete, |it| it.expected?.wrong_arguments(it)),
    (Invariant::Complete, |it| it.expected?.unfinished_item(it)),
    (Invariant::Complete, unread_record),
    (Invariant::Complete, missed_drift),
    (Invariant::Outputs, |it| it.expected?.wrong_output(it)),
    (Invariant::Outputs, output_of_deposed_object),
    (Invariant::Outputs, output_left_by_a_part),
    (Invariant::Outputs, lost_output),
    (Invariant::Published, missing_tfstate),
    (Invariant::Hidden, printed_password),
    (Invariant::NotRefused, refusals::needless),
];

/// Returns what a command of a story has done wrong.
pub(super) fn judge(seen: &Evidence) -> Vec<Violation> {
    let found = CHECKS.iter().filter_map(|&(invariant, check)| {
        let what = check(seen)?;
        Some(Violation { invariant, what })
    });
    violations(seen.run).into_iter().chain(found).collect()
}

/// A resource in CUE stays if a value that was unknown turns out to be the old one. One in
/// Terraform's language is replaced as it was planned.
fn dropped_replacement(seen: &Evidence) -> Option<String> {
    let is_whole_plan = seen.role == Role::Apply && seen.route != Route::InParts;
    if seen.root.language == Language::Cue || !is_whole_plan || !seen.has_succeeded() {
        return None;
    }

    let made = Vec::from_iter(seen.tried(Verb::Create).map(Object::slot));
    let mut shown = seen.shown().into_iter();
    let dropped = shown.find(|it| {
        it.action.contains("replaced") && slot_of(it.address).is_some_and(|it| !made.contains(&it))
    })?;
    Some(format!("{} is not replaced as planned", dropped.address))
}

fn unrecorded_object(seen: &Evidence) -> Option<String> {
    let recorded = seen.after.recorded_ids();
    let ids = seen.after.objects.keys().chain(recorded.iter().copied());

    ids.filter(|it| !seen.history.parted.contains(*it))
        .find_map(|id| {
            let records = recorded.iter().filter(|it| **it == id).count();
            let objects = usize::from(seen.after.objects.contains_key(id));
            let holders = seen
                .after
                .records
                .iter()
                .filter(|it| it.ids().any(|it| it == id));
            let holders = Vec::from_iter(holders.map(|it| &it.addr));
            (records != objects)
                .then(|| format!("{id} has {records} records and {objects} objects: {holders:?}"))
        })
}

/// The first plan after a kill warns of each object that may exist without a record.
fn unnamed_loss(seen: &Evidence) -> Option<String> {
    if !matches!(seen.code, Some(0 | 2)) || seen.role == Role::Print {
        return None;
    }
    let warnings = seen.printed.split("Warning").skip(1);
    let warnings = warnings.filter_map(|it| it.split("\n\n").next());
    let named = Vec::from_iter(warnings.flat_map(str::split_whitespace).filter_map(slot_of));

    let mut lost = seen.history.lost.iter();
    let object = lost.find(|it| !named.contains(&it.slot()))?;
    Some(format!("nothing warns of the unrecorded {}", object.name))
}

/// Returns the block of an object that was the current one of an instance that the text has.
fn declaration_of<'a>(seen: &Evidence<'a>, object: &Object) -> Option<&'a Resource> {
    let item = item_of(seen, object).filter(|it| it.standing == Standing::Declared)?;
    let resource = seen.root.at(item.instance.number);

    // The text does not know the key of a `Loop`.
    (resource.shape != Shape::Loop).then_some(resource)
}

/// Returns the item whose current object this was before the command.
fn item_of(seen: &Evidence, object: &Object) -> Option<Item> {
    let mut entries = Inventory::of(seen.root, &seen.before).entries.into_iter();
    Some(entries.find(|it| it.object.id == object.id)?.item)
}

fn deleted_protected_object(seen: &Evidence) -> Option<String> {
    let is_protected = |object: &&Object| {
        declaration_of(seen, object).is_some_and(|it| it.sets(Setting::PreventDestroy))
    };
    let object = seen.tried(Verb::Delete).find(is_protected)?;
    Some(format!("{} is protected, but deleted", object.name))
}

fn early_delete(seen: &Evidence) -> Option<String> {
    // An import makes a record that does not say what the object has used before.
    let is_recorded = |user: &Object| {
        seen.before.recorded_ids().contains(&&user.id)
            && !seen.history.reimported.contains(&user.id)
    };
    let is_known_user = |user: &Object, used: &Object| is_recorded(user) && user.holds(used);

    // Without a record, only the text can tell what an object holds.
    let is_user_in_text = |user: &Object, used: &Object| {
        let ends = declaration_of(seen, user).zip(declaration_of(seen, used));
        let counts = |via: Via| via == Via::DependsOn || user.holds(used);
        split_keys(&user.slot().key).0 == split_keys(&used.slot().key).0
            && ends.is_some_and(|(user, used)| {
                let mut edges = user.edges.iter();
                // The edges of the text give way to those of the records.
                let is_reversed = seen.history.edges.contains(&(used.number, user.number));
                !is_reversed && edges.any(|it| counts(it.via) && it.to == used.number)
            })
    };

    // The change that decides a loop or a provider's configuration can't wait for a round.
    let decides_round = |used: &Object| used.slot().number == 0 && seen.root.has_rounds();

    let (used, user) = seen.early_delete(|user, used| {
        !decides_round(used) && (is_known_user(user, used) || is_user_in_text(user, used))
    })?;
    let how = if is_known_user(user, used) {
        "holds its id"
    } else {
        "uses it in the text"
    };
    Some(format!(
        "{} goes before {}, which {how}",
        used.name, user.name
    ))
}

fn second_password(seen: &Evidence) -> Option<String> {
    let made = seen.tried(Verb::Create);
    let made = made.filter_map(|it| seen.after.objects.get(&it.id));
    let passwords = BTreeSet::from_iter(made.map(|it| &it.secret).filter(|it| !it.is_empty()));
    (passwords.len() > 1).then(|| format!("the new objects have {passwords:?}"))
}

/// The object of a `removed` block with `destroy = false` is no longer the root's concern.
fn unread_record(seen: &Evidence) -> Option<String> {
    if seen.command != Command::Drift || !seen.has_succeeded() {
        return None;
    }
    let mut entries = Inventory::of(seen.root, &seen.after).entries.into_iter();
    let entry = entries
        .find(|it| it.is_recorded && !it.is_released && !seen.read.contains(&it.object.id))?;
    Some(format!(
        "there is no drift, but {} is unread",
        entry.address
    ))
}

fn missed_drift(seen: &Evidence) -> Option<String> {
    if seen.command != Command::Drift || !seen.has_succeeded() {
        return None;
    }
    let mut records = seen
        .before
        .records
        .iter()
        .filter(|it| !it.is_gone && seen.read.contains(&it.attributes.id))
        .filter(|it| !seen.history.updated_by_tofu.contains(&it.attributes.id));
    let record = records.find(|record| {
        let object = seen.after.objects.get(&record.attributes.id);
        object.is_none_or(|it| it.note != record.attributes.note)
    })?;

    let declared = declaration_of(seen, &record.attributes);
    let is_ignored = declared.is_some_and(|it| it.sets(Setting::IgnoreChanges))
        && seen.after.objects.contains_key(&record.attributes.id);
    let kind = if is_ignored {
        "the ignored note of "
    } else {
        ""
    };
    Some(format!(
        "the drift of {kind}{} is not reported",
        record.addr
    ))
}

/// After a failure, only an output whose one instance exists can be written.
fn output_of_deposed_object(seen: &Evidence) -> Option<String> {
    if seen.role != Role::Apply || seen.job.is_destroy || seen.code.is_none() {
        return None;
    }

    let mut deposed = seen.after.records.iter().flat_map(|it| &it.deposed);
    deposed.find_map(|object| {
        let number = object.slot().number;
        let output = format!("o{number}");
        let has_one_instance =
            !seen.root.is_in_module(number) && declaration_of(seen, object)?.shape == Shape::Single;

        let is_named = seen.after.outputs.get(&output)?.contains(&object.id);
        (is_named && has_one_instance).then(|| format!("{output} names deposed {}", object.name))
    })
}

/// A partial apply can write an output only if the text has it, and each of its instances has a
/// record at the present address.
fn output_left_by_a_part(seen: &Evidence) -> Option<String> {
    let after = Inventory::of(seen.root, &seen.after);
    let exists = |resource: &Resource| {
        let mut instances = seen.root.instances_of(resource).into_iter();
        instances.all(|it| {
            after
                .current(it)
                .is_some_and(|it| it.is_at_home && !it.is_gone)
        })
    };

    outdated_output(seen, |output| {
        let number = output.trim_start_matches('o').parse().unwrap();
        let mut resources = seen.root.resources.values();

        // An output over the instances of a module counts as reading all that is in them.
        let reads_all = seen.root.is_in_module(number);

        // An output over a `Loop` also reads block 0, which may be "still to be created or moved".
        let is_decided = |it: &Resource| it.shape != Shape::Loop || exists(seen.root.at(0));
        let resource = seen.root.resources.get(&number);

        // In CUE, a `$from` goes with the last instance, and no name is left to tie the output to
        // the records.
        let has_lost_its_from = |it: &Resource| {
            let is_moved = !it.labels.former.is_empty();
            seen.root.language == Language::Cue && is_moved && it.keys().is_empty()
        };

        // "A list or a string has no keys, so the second branch leaves such an output alone."
        !seen.repository.may_hold_output(seen.job, number)
            && resource.is_some_and(|it| exists(it) && is_decided(it) && !has_lost_its_from(it))
            && (!reads_all || resources.all(|it| !seen.root.is_in_module(it.number) || exists(it)))
    })
}

fn lost_output(seen: &Evidence) -> Option<String> {
    if seen.role != Role::Apply || seen.job.is_destroy {
        return None;
    }

    seen.after.records.iter().find_map(|record| {
        let object = &record.attributes;
        let output = format!("o{}", object.slot().number);
        let was_named = seen.before.outputs.get(&output)?.contains(&object.id);
        let is_named = seen.after.outputs.get(&output)?.contains(&object.id);

        // A branch has put an instance into the output only if this text lacks that instance.
        let instance = item_of(seen, object)?.instance;
        let is_of_branch = seen.repository.is_foreign(seen.job, instance)
            && seen.root.declaring(instance).is_none()
            && seen.root.block_of(instance).is_some();
        let has_to_stay = declaration_of(seen, object).is_some() || is_of_branch;
        (has_to_stay && was_named && !is_named)
            .then(|| format!("{output} has lost {}", object.name))
    })
}

fn printed_password(seen: &Evidence) -> Option<String> {
    let mut lines = seen.printed.lines();
    let leak = lines.find(|line| seen.history.secrets().any(|it| line.contains(it)))?;
    Some(format!("the password is printed: {}", leak.trim()))
}

fn missing_tfstate(seen: &Evidence) -> Option<String> {
    let is_due = seen.root.language == Language::Folder && seen.has_succeeded();
    let is_missing = is_due && !seen.calls.is_empty() && seen.after.published.is_none();
    is_missing.then(|| "there is no file of Terraform's".to_owned())
}
