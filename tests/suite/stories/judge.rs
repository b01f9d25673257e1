//! Checks the invariants after each command. It knows nothing of pravo's planner.

use super::address::changes_in;
use super::evidence::{Evidence, Object, Role, Verb};
use super::refusals;
use super::root::{Resource, Slot};
use super::script::{Command, Lifecycle, Route, Selection, Shape, Via};
use std::collections::BTreeSet;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Invariant {
    /// Each change was in a plan that the command has shown or was given.
    Announced,
    /// Each object has exactly one record, and each record its object.
    Recorded,
    /// No object is deleted before one that uses it and has to go too.
    InOrder,
    /// A partial apply changes only what it may, and none undoes the work of an open branch.
    Contained,
    /// No object is deleted that is protected, or only to be made again as it was.
    Warranted,
    /// After exit code 0, nothing is left to do or to report.
    Complete,
    /// The outputs name the current objects.
    Outputs,
    /// Terraform's file has what the records have.
    Published,
    /// A listing says of a stored plan what its apply does, and that is applied only once.
    OneVerdict,
    /// The objects that one command makes get the same ephemeral value.
    OnePassword,
    /// No sensitive value is printed.
    Hidden,
    /// A command is refused only for a reason that the story contains.
    NotRefused,
}

#[derive(Debug)]
pub(super) struct Violation {
    pub(super) invariant: Invariant,
    pub(super) what: String,
}

/// Returns a description if an invariant does not hold.
type Check = fn(&Evidence) -> Option<String>;

const CHECKS: [(Invariant, Check); 16] = [
    (Invariant::Hidden, printed_secret),
    (Invariant::Announced, unannounced_change),
    (Invariant::Recorded, unrecorded_object),
    (Invariant::Warranted, deleted_protected_object),
    (Invariant::Warranted, needless_replacement),
    (Invariant::Contained, change_outside_selection),
    (Invariant::Contained, undone_branch),
    (Invariant::InOrder, early_delete),
    (Invariant::OnePassword, second_password),
    (Invariant::OneVerdict, repeated_change),
    (Invariant::Complete, difference_from_text),
    (Invariant::Complete, work_left),
    (Invariant::Complete, missed_drift),
    (Invariant::Outputs, wrong_output),
    (Invariant::Published, stale_tfstate),
    (Invariant::NotRefused, refusals::needless),
];

/// Returns the first invariant that does not hold.
pub(super) fn judge(seen: &Evidence) -> Option<Violation> {
    CHECKS
        .into_iter()
        .find_map(|(invariant, check)| check(seen).map(|what| Violation { invariant, what }))
}

fn printed_secret(seen: &Evidence) -> Option<String> {
    let line = seen.printed.lines().find(|it| it.contains("hush-"))?;
    Some(format!("a secret is printed: {line}"))
}

fn unannounced_change(seen: &Evidence) -> Option<String> {
    let shown = Vec::from_iter(changes_in(seen.printed).chain(changes_in(seen.given_plan)));

    let is_announced = |verb: Verb, slot: Slot| {
        let words: &[&str] = match verb {
            Verb::Create => &["created", "replaced"],
            Verb::Update => &["updated"],
            Verb::Delete => &["destroyed", "replaced"],
        };
        let mut of_slot = shown.iter().filter(|it| it.0 == slot);
        of_slot.any(|(_, _, action)| words.iter().any(|it| action.contains(it)))
    };
    let is_plan = matches!(seen.role, Role::Look | Role::Recheck);
    let mut calls = seen.calls.iter();
    let call = calls.find(|it| is_plan || !is_announced(it.verb, it.object.slot()))?;
    Some(format!(
        "no plan shows: {:?} {}",
        call.verb, call.object.name
    ))
}

fn unrecorded_object(seen: &Evidence) -> Option<String> {
    seen.after.records.as_ref()?;
    let recorded = seen.after.recorded_ids();
    let ids = seen.after.objects.keys().chain(recorded.iter().copied());

    ids.filter(|it| !seen.history.parted.contains(*it))
        .find_map(|id| {
            let records = recorded.iter().filter(|it| **it == id).count();
            let objects = usize::from(seen.after.objects.contains_key(id));
            (records != objects)
                .then(|| format!("{id} has {records} records and {objects} objects"))
        })
}

/// Returns the block of an object that was the current one of an instance that the text has.
fn declaration_of<'a>(seen: &Evidence<'a>, object: &Object) -> Option<&'a Resource> {
    let slot = object.slot();
    let resource = seen.root.resources.get(&slot.number)?;
    let is_declared = seen.root.slots(resource, "").contains(&slot)
        && !seen.history.relabelled.contains(&slot.number);
    (is_declared && seen.before.is_current(&object.id)).then_some(resource)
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
        let mut records = seen.before.each_record();
        let is_tainted = records.any(|it| it.tainted && it.attributes.id == object.id);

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

    // The users of a deleted object join the selection.
    let first_deleted = seen.tried(Verb::Delete).map(|it| it.slot().number).min();
    let may_be_user = |slot: &Slot| first_deleted.is_some_and(|it| it < slot.number);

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
    Some(format!(
        "not selected: {:?} {}",
        call.verb, call.object.name
    ))
}

/// A command that destroys, or that names something, may ask for just that.
fn undone_branch(seen: &Evidence) -> Option<String> {
    let is_unasked = seen.command.is_on_branch()
        || matches!(
            seen.command,
            Command::Whole | Command::Quick | Command::SkipUnmerged
        );
    let mut calls = seen.calls.iter().filter(|_| is_unasked);
    let call = calls.find(|it| seen.history.unmerged.contains(&it.object.id))?;
    Some(format!(
        "work of an open branch: {:?} {}",
        call.verb, call.object.name
    ))
}

fn early_delete(seen: &Evidence) -> Option<String> {
    let is_user_in_text = |user: &Object, used: &Object| {
        let ends = declaration_of(seen, user).zip(declaration_of(seen, used));
        user.slot().module_key() == used.slot().module_key()
            && ends.is_some_and(|(user, used)| {
                let mut edges = user.edges.iter();
                edges.any(|it| it.via == Via::DependsOn && it.to == used.number)
            })
    };

    let mut gone = BTreeSet::new();
    for call in seen.calls.iter().filter(|it| it.verb == Verb::Delete) {
        let used = &call.object;
        if call.has_ended {
            gone.insert(&used.id);
            continue;
        }

        // The change that decides a loop or a provider's configuration can't wait for a round.
        if used.slot().number == 0 && seen.root.has_rounds() {
            continue;
        }
        for user in seen.tried(Verb::Delete).filter(|it| !gone.contains(&it.id)) {
            let how = match (user.holds(used), is_user_in_text(user, used)) {
                (true, _) => "holds its id",
                (false, true) => "has it in depends_on",
                (false, false) => continue,
            };
            return Some(format!(
                "{} goes before {}, which {how}",
                used.name, user.name
            ));
        }
    }
    None
}

fn second_password(seen: &Evidence) -> Option<String> {
    let made = seen.tried(Verb::Create);
    let made = made.filter_map(|it| seen.after.objects.get(&it.id));
    let passwords = BTreeSet::from_iter(made.filter_map(|it| it.secret.as_ref()));
    (passwords.len() > 1).then(|| format!("the new objects have {passwords:?}"))
}

fn repeated_change(seen: &Evidence) -> Option<String> {
    let is_same_plan = seen.role == Role::Retry && seen.route != Route::Direct;
    let call = seen.calls.first().filter(|_| is_same_plan)?;
    Some(format!(
        "a retry does: {:?} {}",
        call.verb, call.object.name
    ))
}

/// Compares the records with the text. A plan need not have read what was done by hand.
fn difference_from_text(seen: &Evidence) -> Option<String> {
    if seen.role != Role::Apply || !seen.has_succeeded() || seen.history.has_open_branch {
        return None;
    }
    if seen.command == Command::Destroy {
        return Some(format!("{} is left", seen.after.each_record().next()?.addr));
    }
    if !seen.command.is_whole() {
        return None;
    }

    seen.after.records.as_ref()?;
    let records = seen.after.each_record();
    let mut left = Vec::from_iter(records.map(|it| &it.attributes));
    let first = left.iter().find(|it| it.slot().number == 0);
    let first_id = first.map_or("", |it| &it.id);

    for resource in seen.root.resources.values() {
        for Slot { number, key } in seen.root.slots(resource, first_id) {
            let name = format!("b{number}/{key}/g{}/", resource.generation);
            let fits = |object: &&Object| {
                let is_ignored = resource.lifecycle == Lifecycle::IgnoreChanges;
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

/// The work of an open branch counts as a change of `main`.
fn work_left(seen: &Evidence) -> Option<String> {
    let waits_for_branch = seen.command == Command::SkipUnmerged && seen.history.has_open_branch;
    let has_work = seen.role == Role::Recheck && seen.code == Some(2) && !waits_for_branch;
    let summary = seen.printed.lines().find(|it| it.starts_with("Plan:"));
    has_work.then(|| format!("the same command has work left: {summary:?}"))
}

fn missed_drift(seen: &Evidence) -> Option<String> {
    if seen.command != Command::Drift || !seen.has_succeeded() {
        return None;
    }
    let mut records = seen.before.each_record().filter(|it| !it.gone);
    let record = records.find(|record| {
        let object = seen.after.objects.get(&record.attributes.id);
        object.is_none_or(|it| it.note != record.attributes.note)
    })?;
    Some(format!("the drift of {} is not reported", record.addr))
}

fn wrong_output(seen: &Evidence) -> Option<String> {
    // A partial destroy leaves the outputs as they are, as OpenTofu does.
    if seen.role != Role::Apply || seen.command.is_destroy() || seen.code.is_none() {
        return None;
    }

    for record in seen.before.each_record() {
        let object = &record.attributes;
        let number = object.slot().number;
        let output = format!("o{number}");
        let Some(value) = seen.after.outputs.get(&output) else {
            continue;
        };

        let is_named = value.contains(&object.id);
        if seen.after.is_current(&object.id) {
            let earlier = seen.before.outputs.get(&output);
            let has_to_stay = declaration_of(seen, object).is_some()
                || seen.history.unmerged.contains(&object.id);
            if has_to_stay && !is_named && earlier.is_some_and(|it| it.contains(&object.id)) {
                return Some(format!("{output} has lost {}", object.name));
            }
            continue;
        }

        // After a failure, only an output whose one instance exists can be written.
        let has_one_instance = !seen.root.is_in_module(number)
            && declaration_of(seen, object).is_some_and(|it| it.shape == Shape::Single);
        let is_deposed = seen.after.recorded_ids().contains(&&object.id);
        if is_named && (seen.has_succeeded() || has_one_instance && is_deposed) {
            return Some(format!("{output} still names {}", object.name));
        }
    }
    None
}

fn stale_tfstate(seen: &Evidence) -> Option<String> {
    if seen.calls.is_empty() || seen.code.is_none() {
        return None;
    }
    let published = seen.after.published.as_ref()?;

    // The file has no form for a record whose object is known to be gone.
    let exists = |id: &&String| !seen.history.parted.contains(*id);
    let published = BTreeSet::from_iter(published.iter().filter(exists));
    let recorded = BTreeSet::from_iter(seen.after.recorded_ids().into_iter().filter(exists));
    let id = published.symmetric_difference(&recorded).next()?;
    Some(format!("the file and the records differ in {id}"))
}
