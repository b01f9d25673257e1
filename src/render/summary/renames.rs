//! Pairs each destroy with a create of the same type that looks like its new name.

use super::groups::by_key;
use super::{edits, stands_alone};
use pravo_model::{Address, Data};
use pravo_plan::{Action, Change};
use std::collections::{HashMap, HashSet};

/// The number of pairs of one type above which their values are not compared.
const MAX_PAIRS: usize = 1_000_000;

/// Returns the index of each such create by that of its destroy.
pub(super) fn find(changes: &[Change]) -> HashMap<usize, usize> {
    let is_candidate = |change: &Change| match change.action {
        Action::Create => !stands_alone(change),
        action => action == Action::Delete,
    };
    let candidates = changes
        .iter()
        .enumerate()
        .filter(|(_, it)| is_candidate(it));
    let by_type = by_key(candidates.map(|(index, it)| ((&it.type_name, &it.provider), index)));

    let mut pairs = HashMap::new();
    for (_, members) in by_type {
        let is_create = |index: &usize| changes[*index].action == Action::Create;
        let (mut creates, mut destroys): (Vec<_>, Vec<_>) =
            members.into_iter().partition(is_create);

        let known = of_planner(changes, &destroys, &creates);
        let taken = HashSet::<&usize>::from_iter(known.values());
        destroys.retain(|it| !known.contains_key(it));
        creates.retain(|it| !taken.contains(it));
        pairs.extend(known);

        // The planner compares hashes, which unknown arguments and Terraform's file do not give.
        if destroys.len() * creates.len() <= MAX_PAIRS {
            for destroy in destroys {
                let is_same =
                    |create: &usize| has_same_arguments(&changes[destroy], &changes[*create]);
                let place = creates.iter().position(is_same);
                pairs.extend(place.map(|it| (destroy, creates.remove(it))));
            }
        }
    }
    pairs
}

/// Returns the pairs that the planner has found by their configurations or their names.
fn of_planner(changes: &[Change], destroys: &[usize], creates: &[usize]) -> HashMap<usize, usize> {
    let creates = creates.iter().map(|it| (&changes[*it].address, *it));
    let mut creates = HashMap::<&Address, usize>::from_iter(creates);

    let pair = |destroy: &usize| {
        let successor = changes[*destroy].extras.successor.as_ref()?;
        Some((*destroy, creates.remove(successor)?))
    };
    destroys.iter().filter_map(pair).collect()
}

/// Returns true if a new object has some text of an old one, and no known value that differs.
/// Secrets are not compared.
fn has_same_arguments(destroy: &Change, create: &Change) -> bool {
    let (Some(old), Some(Data::Map(new))) = (&destroy.before, create.after.as_deref()) else {
        return false;
    };
    let is_secret = |name: &str| {
        let mut paths = create
            .extras
            .sensitive
            .iter()
            .chain(&destroy.extras.sensitive_before);
        create.schema.attribute(name).is_some_and(|it| it.sensitive)
            || paths.any(|path| edits::names(path).next().is_none_or(|it| it == name))
    };

    // Most pairs differ in a text, which is quick to see.
    let is_text = |value: &Data| value.untyped().as_str().is_some_and(|it| !it.is_empty());
    let is_equal = |name: &str, value: &Data| old.get(name).is_some_and(|it| it.means(value));
    let shown = || {
        new.iter()
            .filter(|(name, value)| has_text(value) && !is_secret(name))
    };
    shown().all(|(name, value)| !is_text(value) || is_equal(name, value))
        && shown().any(|(name, value)| is_equal(name, value))
        && edits::between(destroy, create)
            .iter()
            .all(|it| !it.values.are_plain())
}

/// Returns true if a value is or contains a string that is not empty.
fn has_text(value: &Data) -> bool {
    match value.untyped() {
        Data::String(text) => !text.is_empty(),
        Data::List(items) => items.iter().any(has_text),
        Data::Map(entries) => entries.values().any(has_text),
        _ => false,
    }
}
