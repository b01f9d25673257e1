//! Pairs each destroy with a create of the same type that looks like its new name.

use super::groups::by_key;
use super::{edits, stands_alone};
use pravo_model::{Address, Data};
use pravo_plan::{Action, Change};
use std::collections::{HashMap, HashSet};

/// The number of old objects with which a new one is compared.
const MAX_COMPARED: usize = 4;

/// A string somewhere in an object, with the name of the argument that it lies in.
type Text<'a> = (&'a str, &'a str);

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
        pairs.extend(by_values(changes, &destroys, &creates));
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

/// Pairs a new object with an old one that has its rarest text, and no known value that differs.
fn by_values(changes: &[Change], destroys: &[usize], creates: &[usize]) -> HashMap<usize, usize> {
    let mut owners = HashMap::<Text<'_>, Vec<usize>>::new();
    for &destroy in destroys.iter().filter(|_| !creates.is_empty()) {
        let change = &changes[destroy];
        for text in texts(change, change.before.as_deref()) {
            owners.entry(text).or_default().push(destroy);
        }
    }

    let mut pairs = HashMap::new();
    for &create in creates.iter().filter(|_| !destroys.is_empty()) {
        let change = &changes[create];
        let count = |text: &Text<'_>| owners.get(text).map_or(0, Vec::len);
        let rarest = telling_texts(change).into_iter().min_by_key(count);
        let Some(candidates) = rarest.and_then(|it| owners.get_mut(&it)) else {
            continue;
        };

        let is_same = |destroy: &usize| {
            let edits = || edits::between(&changes[*destroy], change);
            !pairs.contains_key(destroy) && edits().iter().all(|it| !it.values.are_plain())
        };
        if let Some(place) = candidates.iter().take(MAX_COMPARED).position(is_same) {
            pairs.insert(candidates.remove(place), create);
        }
    }
    pairs
}

/// Returns the texts of a new object that may show which old one it is. While an argument is
/// unknown, an optional setting does not, since it may be a default.
fn telling_texts(create: &Change) -> Vec<Text<'_>> {
    let is_unknown = |name: &str| {
        let value = create.after.as_ref().and_then(|it| it.get(name));
        value.is_some_and(|it| !it.is_wholly_known())
    };
    let mut attributes = create.schema.attributes.iter();
    let has_unknown = attributes.any(|it| !it.computed && is_unknown(&it.name));

    let tells = |name: &str| match create.schema.attribute(name) {
        _ if name.contains("name") || name == "tags" => true,
        Some(attribute) => attribute.required || !attribute.computed && !has_unknown,
        None => !has_unknown,
    };
    let mut texts = texts(create, create.after.as_deref());
    texts.retain(|(name, _)| tells(name));
    texts
}

/// Returns the texts of an object of a change. Secrets are left out, and so are never compared.
fn texts<'a>(change: &'a Change, object: Option<&'a Data>) -> Vec<Text<'a>> {
    let Some(Data::Map(arguments)) = object else {
        return Vec::new();
    };
    let is_secret = |name: &str| {
        let mut paths = change
            .extras
            .sensitive
            .iter()
            .chain(&change.extras.sensitive_before);
        change.schema.attribute(name).is_some_and(|it| it.sensitive)
            || paths.any(|path| edits::names(path).next().is_none_or(|it| it == name))
    };

    let mut texts = Vec::new();
    let mut open = Vec::from_iter(arguments.iter().filter(|(name, _)| !is_secret(name)));
    while let Some((name, value)) = open.pop() {
        match value.untyped() {
            Data::String(text) if !text.is_empty() => texts.push((name, text.as_str())),
            Data::List(items) => open.extend(items.iter().map(|it| (name, it))),
            Data::Map(entries) => open.extend(entries.values().map(|it| (name, it))),
            _ => {}
        }
    }
    texts.sort_unstable();
    texts.dedup();
    texts
}
