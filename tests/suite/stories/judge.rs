//! Checks the invariants as far as that needs the text of the root, or the provider's cloud.
//! `support/judge` checks the rest, as it does for every other test.

use super::address::slot_of;
use super::evidence::{Evidence, Role};
use super::refusals;
use super::root::{Resource, Slot};
use super::script::{Command, Language, Lifecycle, Route, Selection, Shape, Via};
use crate::support::judge::{Invariant, Object, Verb, Violation, outdated_output, violations};
use std::collections::BTreeSet;

/// Returns a description if an invariant does not hold.
type Check = fn(&Evidence) -> Option<String>;

const CHECKS: &[(Invariant, Check)] = &[
    (Invariant::Announced, dropped_replacement),
    (Invariant::Recorded, unrecorded_object),
    (Invariant::Recorded, unnamed_loss),
    (Invariant::Warranted, deleted_protected_object),
    (Invariant::Warranted, needless_replacement),
    (Invariant::Contained, change_outside_selection),
    (Invariant::Contained, undone_branch),
    (Invariant::InOrder, early_delete),
    (Invariant::OnePassword, second_password),
    (Invariant::Complete, difference_from_text),
    (Invariant::Complete, missed_drift),
    (Invariant::Outputs, output_of_deposed_object),
    (Invariant::Outputs, output_left_by_a_part),
    (Invariant::Outputs, lost_output),
    (Invariant::Published, missing_tfstate),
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
    if !matches!(seen.code, Some(0 | 2)) {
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
    let slot = object.slot();
    let resource = seen.root.block_of(&slot)?;
    let has_same_label = !seen.history.relabelled.contains(&slot.number);
    (has_same_label && seen.before.current(&object.id).is_some()).then_some(resource)
}

fn deleted_protected_object(seen: &Evidence) -> Option<String> {
    let is_protected = |object: &&Object| {
        declaration_of(seen, object).is_some_and(|it| it.lifecycle == Lifecycle::PreventDestroy)
    };
    let object = seen.tried(Verb::Delete).find(is_protected)?;
    Some(format!("{} is protected, but deleted", object.name))
}

fn needless_replacement(seen: &Evidence) -> Option<String> {
    let has_reason = |object: &Object, resource: &Resource| {
        let is_named = matches!(
            seen.command,
            Command::ReplaceFlag(it) if seen.root.at(it).number == resource.number
        );
        let mut records = seen.before.records.iter();
        let is_tainted = records.any(|it| it.is_tainted && it.attributes.id == object.id);

        // OpenTofu too replaces an object whose name is only known after the apply.
        let mut in_name = resource.edges.iter().filter(|it| it.is_in_name);
        let may_be_unknown =
            in_name.any(|it| it.via == Via::DataSource || it.via == Via::Reference && it.to != 0);
        is_named || is_tainted || may_be_unknown || resource.has(Via::Trigger)
    };

    let mut deleted = seen.tried(Verb::Delete);
    let object = deleted.find(|old| {
        seen.tried(Verb::Create).any(|new| new.name == old.name)
            && declaration_of(seen, old).is_some_and(|it| !has_reason(old, it))
    })?;
    Some(format!("{} is deleted and made again", object.name))
}

fn change_outside_selection(seen: &Evidence) -> Option<String> {
    let selection = seen.command.selection()?;
    let named = seen.root.selected(selection);
    let needed = seen.root.with_needs(named.clone());
    let module_key = match selection {
        Selection::ModuleInstance => "mb",
        Selection::Block(_) | Selection::FirstInstance(_) => "ma",
    };
    let is_in_other_instance = |slot: &Slot| slot.module_key().is_some_and(|it| it != module_key);

    // The users of a deleted object join the selection, with all that they need. A kill may come
    // before the delete.
    let planned = seen
        .shown()
        .into_iter()
        .filter(|it| it.action.contains("destroyed"));
    let planned = planned.filter_map(|it| slot_of(it.address));
    let deleted = seen.tried(Verb::Delete).map(Object::slot).chain(planned);
    let first_deleted = deleted.map(|it| it.number).min();
    let numbers = seen.root.resources.keys().copied();
    let users = numbers.filter(|number| first_deleted.is_some_and(|it| it < *number));
    let of_users = seen.root.with_needs(users.collect());
    let may_be_user = |slot: &Slot| {
        first_deleted.is_some_and(|it| it < slot.number) || of_users.contains(&slot.number)
    };

    let is_allowed = |slot: Slot| match (seen.command, selection) {
        (Command::Exclude(_), Selection::FirstInstance(_)) => true,
        // The old address of a renamed block is not the one that was named.
        (Command::Exclude(_), _) if seen.history.relabelled.contains(&slot.number) => true,
        (Command::Exclude(_), _) => !named.contains(&slot.number) || is_in_other_instance(&slot),
        (Command::DestroyTarget(_), _) => {
            let is_beside = seen.root.is_in_module(*named.first().unwrap());
            named.first() <= Some(&slot.number) && !(is_beside && is_in_other_instance(&slot))
        }
        _ => needed.contains(&slot.number) || may_be_user(&slot),
    };
    let call = seen.calls.iter().find(|it| !is_allowed(it.object.slot()))?;
    Some(if is_in_other_instance(&call.object.slot()) {
        format!("not selected, and in another instance of the module: {call}")
    } else {
        format!("not selected: {call}")
    })
}

/// A command that destroys, or that names something, may ask to undo a branch.
fn leaves_branches_alone(seen: &Evidence) -> bool {
    seen.command.is_on_branch()
        || matches!(
            seen.command,
            Command::Whole | Command::Quick | Command::SkipUnmerged
        )
}

/// Returns true if the text has the instance of an object, with the same literal values.
fn is_as_declared(seen: &Evidence, object: &Object) -> bool {
    seen.root.block_of(&object.slot()).is_some_and(|it| {
        object.name.contains(&format!("/g{}/", it.generation))
            && object.note == format!("n{}", it.note)
    })
}

fn undone_branch(seen: &Evidence) -> Option<String> {
    // Two branches may make the same edit, and its object then belongs to both.
    let is_shared = |id: &String| {
        let object = seen.before.objects.get(id);
        seen.command.is_on_branch() && object.is_some_and(|it| is_as_declared(seen, it))
    };
    let is_of_others = |id| seen.history.unmerged.contains(id) && !is_shared(id);

    let mut calls = seen.calls.iter().filter(|_| leaves_branches_alone(seen));
    let call = calls.find(|it| is_of_others(&it.object.id))?;
    Some(format!("work of an open branch: {call}"))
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
        user.slot().module_key() == used.slot().module_key()
            && ends.is_some_and(|(user, used)| {
                let mut edges = user.edges.iter();
                edges.any(|it| counts(it.via) && it.to == used.number)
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

/// Compares the records with the text. A plan need not have read what was done by hand.
fn difference_from_text(seen: &Evidence) -> Option<String> {
    if seen.role != Role::Apply || !seen.has_succeeded() || seen.history.has_open_branch {
        return None;
    }
    if seen.command == Command::Destroy {
        return Some(format!("{} is left", seen.after.records.first()?.addr));
    }
    if !seen.command.is_whole() {
        return None;
    }

    let records = seen.after.records.iter();
    let mut left = Vec::from_iter(records.map(|it| &it.attributes));
    let first = left.iter().find(|it| it.slot().number == 0);
    let first_id = first.map_or("", |it| &it.id);

    for resource in seen.root.resources.values() {
        for Slot { number, key } in seen.root.slots(resource, first_id) {
            let name = format!("b{number}/{key}/g{}/", resource.generation);
            let fits = |object: &&Object| {
                // A colleague's plan may have recorded a change by hand after this plan was made.
                let is_news = seen.history.is_overtaken && object.note == "by hand";
                let is_ignored = is_news || resource.lifecycle == Lifecycle::IgnoreChanges;
                object.name.starts_with(&name)
                    && (is_ignored || object.note == format!("n{}", resource.note))
            };
            let Some(index) = left.iter().position(fits) else {
                return Some(format!("{name} is not as the text says"));
            };
            left.remove(index);
        }
    }
    Some(format!("{} is not in the text", left.first()?.name))
}

fn missed_drift(seen: &Evidence) -> Option<String> {
    if seen.command != Command::Drift || !seen.has_succeeded() {
        return None;
    }
    let mut records = seen
        .before
        .records
        .iter()
        .filter(|it| !it.is_gone && seen.read.contains(&it.attributes.id));
    let record = records.find(|record| {
        let object = seen.after.objects.get(&record.attributes.id);
        object.is_none_or(|it| it.note != record.attributes.note)
    })?;

    let declared = declaration_of(seen, &record.attributes);
    let is_ignored = declared.is_some_and(|it| it.lifecycle == Lifecycle::IgnoreChanges)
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
    if seen.role != Role::Apply || seen.command.is_destroy() || seen.code.is_none() {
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
    let records = seen.after.records.iter().filter(|record| {
        let resource = seen.root.resources.get(&record.attributes.slot().number);
        !record.is_gone && resource.is_some_and(|it| record.addr.contains(&it.label))
    });
    let slots = Vec::from_iter(records.map(|it| it.attributes.slot()));
    let first = seen
        .after
        .records
        .iter()
        .find(|it| it.attributes.slot().number == 0);

    let exists = |resource: &Resource| {
        let first_id = first.map_or("", |it| &it.attributes.id);
        let wanted = seen.root.slots(resource, first_id);
        wanted.iter().all(|it| slots.contains(it))
    };

    outdated_output(seen, |output| {
        let number = output.trim_start_matches('o').parse().unwrap();
        let mut resources = seen.root.resources.values();

        // In CUE, an output over the instances of a module counts as reading all that is in them.
        let reads_all = seen.root.language == Language::Cue && seen.root.is_in_module(number);

        // A list has no keys by which branches could share it, and the warning says so.
        let mut warnings = seen.printed.lines().filter(|it| it.contains("output"));
        let has_other_branch = seen.history.has_open_branch || !seen.history.squashed.is_empty();
        let is_left_to_others = has_other_branch
            && warnings
                .any(|it| it.contains(&format!("output.{output}")) || it.ends_with("left alone"));

        !is_left_to_others
            && seen.root.resources.get(&number).is_some_and(exists)
            && (!reads_all || resources.all(|it| !seen.root.is_in_module(it.number) || exists(it)))
    })
}

fn lost_output(seen: &Evidence) -> Option<String> {
    if seen.role != Role::Apply || seen.command.is_destroy() {
        return None;
    }

    seen.after.records.iter().find_map(|record| {
        let object = &record.attributes;
        let output = format!("o{}", object.slot().number);
        let was_named = seen.before.outputs.get(&output)?.contains(&object.id);
        let is_named = seen.after.outputs.get(&output)?.contains(&object.id);

        // The text may have removed its block, and have given the output to a new one.
        let resource = seen.root.resources.get(&object.slot().number);
        let is_of_new_block = resource.is_some_and(|it| !record.addr.contains(&it.label));

        // A branch that only changes an object has not put it into the output, so `main` may take
        // it out.
        let is_of_branch = seen.history.unmerged.contains(&object.id)
            && !seen.history.declared_by_main.contains(&object.id)
            && leaves_branches_alone(seen)
            && !is_of_new_block;
        let has_to_stay = declaration_of(seen, object).is_some() || is_of_branch;
        (has_to_stay && was_named && !is_named)
            .then(|| format!("{output} has lost {}", object.name))
    })
}

fn missing_tfstate(seen: &Evidence) -> Option<String> {
    let is_due = seen.root.language == Language::Folder && seen.has_succeeded();
    let is_missing = is_due && !seen.calls.is_empty() && seen.after.published.is_none();
    is_missing.then(|| "there is no file of Terraform's".to_owned())
}
