//! Matches the elements of a changed list or set, so that an edited element shows as one change.

use super::strings::{is_long, json_value};
use crate::diff::{Pair, plain};
use pravo_model::Data;
use similar::{Algorithm, DiffTag, capture_diff_slices};
use std::collections::HashSet;

/// The maximum number of pairs of a removed and an added element that are compared for similarity.
const MAX_COMPARISONS: usize = 2500;

/// An element with its index in its own list.
type Element<'a> = (usize, &'a Data);

/// An element before and after, with its index: the new one, unless it is removed.
pub(crate) type Matched<'a> = (usize, Pair<'a>);

/// Matches the elements of a list along the longest common subsequence. Between equal elements, a
/// removed and an added one count as one change if there is something to compare inside them.
pub(crate) fn of_list<'a>(before: &'a [Data], after: &'a [Data]) -> Vec<Matched<'a>> {
    let mut matched = Vec::new();
    for op in capture_diff_slices(Algorithm::Myers, before, after) {
        let added: Vec<Element<'a>> = op.new_range().map(|at| (at, &after[at])).collect();
        if op.tag() == DiffTag::Equal {
            matched.extend(added.iter().map(|new| edit(Some(new.1), *new)));
            continue;
        }
        let removed: Vec<Element<'a>> = op.old_range().map(|at| (at, &before[at])).collect();
        match_in_order(&removed, &added, &mut matched);
    }
    matched
}

fn match_in_order<'a>(removed: &[Element<'a>], added: &[Element<'a>], out: &mut Vec<Matched<'a>>) {
    let mut waiting = Vec::new();
    let mut next = 0;
    for (position, new) in added.iter().enumerate() {
        let partner = if removed.len() == added.len() {
            is_comparable(removed[position].1, new.1).then_some(position)
        } else if removed.len() * added.len() <= MAX_COMPARISONS {
            best_partner(&removed[next..], &added[position..]).map(|at| next + at)
        } else {
            None
        };
        let Some(partner) = partner else {
            waiting.push(edit(None, *new));
            continue;
        };
        out.extend(removed[next..partner].iter().map(removal));
        out.append(&mut waiting);
        out.push(edit(Some(removed[partner].1), *new));
        next = partner + 1;
    }
    out.extend(removed[next..].iter().map(removal));
    out.append(&mut waiting);
}

/// Returns the position of the removed element that has most in common with the first added one,
/// unless a later added one has more in common with it.
fn best_partner(removed: &[Element<'_>], added: &[Element<'_>]) -> Option<usize> {
    let (new, later) = added.split_first()?;
    let scores = removed.iter().map(|old| similarity(old.1, new.1));
    let (at, score) = scores.enumerate().rev().max_by_key(|(_, score)| *score)?;
    let is_better = |other: &Element<'_>| similarity(removed[at].1, other.1) > score;
    (score > 0 && !later.iter().any(is_better)).then_some(at)
}

/// Matches the elements of a set by content, removed ones first. An element in which only JSON or
/// multi-line strings were edited counts as one change.
pub(crate) fn of_set<'a>(before: &'a [Data], after: &'a [Data]) -> Vec<Matched<'a>> {
    let (old, new): (HashSet<&Data>, HashSet<&Data>) =
        (before.iter().collect(), after.iter().collect());
    let removed = before.iter().enumerate();
    let mut removed: Vec<Element<'a>> = removed.filter(|(_, item)| !new.contains(item)).collect();
    let compares = removed.len() * new.difference(&old).count() <= MAX_COMPARISONS;
    let mut rest = Vec::new();
    for (index, item) in after.iter().enumerate() {
        let partner = if old.contains(item) {
            Some(item)
        } else if compares {
            take_edited(&mut removed, item)
        } else {
            None
        };
        rest.push(edit(partner, (index, item)));
    }
    removed.iter().map(removal).chain(rest).collect()
}

/// Takes the removed element that is most like an added one and differs only in long strings.
fn take_edited<'a>(removed: &mut Vec<Element<'a>>, new: &Data) -> Option<&'a Data> {
    let candidates = removed.iter().enumerate();
    let candidates = candidates.filter(|(_, old)| differs_only_in_long_strings(old.1, new));
    let scores = candidates.map(|(at, old)| (at, similarity(old.1, new)));
    let (at, score) = scores.max_by_key(|(_, score)| *score)?;
    (score > 0).then(|| removed.remove(at).1)
}

fn removal<'a>((index, item): &Element<'a>) -> Matched<'a> {
    let (before, after) = (Some(*item), None);
    (*index, Pair { before, after })
}

fn edit<'a>(before: Option<&'a Data>, (index, item): Element<'a>) -> Matched<'a> {
    let after = Some(item);
    (index, Pair { before, after })
}

/// Returns true if a diff of two values shows their parts instead of `old -> new`.
fn is_comparable(old: &Data, new: &Data) -> bool {
    match (plain(old), plain(new)) {
        (Data::Map(_), Data::Map(_)) | (Data::List(_), Data::List(_)) => true,
        (Data::String(old), Data::String(new)) => {
            [old, new].iter().all(|it| it.contains('\n') || is_long(it))
        }
        _ => false,
    }
}

fn differs_only_in_long_strings(old: &Data, new: &Data) -> bool {
    match (plain(old), plain(new)) {
        (Data::Map(old), Data::Map(new)) => {
            let mut values = old.values().zip(new.values());
            old.keys().eq(new.keys()) && values.all(|(a, b)| differs_only_in_long_strings(a, b))
        }
        (Data::List(old), Data::List(new)) => {
            let mut items = old.iter().zip(new);
            old.len() == new.len() && items.all(|(a, b)| differs_only_in_long_strings(a, b))
        }
        // A provider may compute other attributes of an element anew when one changes.
        (_, Data::Unknown) => true,
        (old, new) => old == new || is_comparable(old, new),
    }
}

/// Counts the scalars and lines that two values have in common.
fn similarity(old: &Data, new: &Data) -> usize {
    if !is_comparable(old, new) {
        return usize::from(old == new && !old.is_null());
    }
    match (plain(old), plain(new)) {
        (Data::Map(old), new) => {
            let shared = old.iter();
            let shared = shared.filter_map(|(name, old)| Some(similarity(old, new.get(name)?)));
            shared.sum()
        }
        (Data::List(old), Data::List(new)) => {
            old.iter().zip(new).map(|(a, b)| similarity(a, b)).sum()
        }
        (Data::String(old), Data::String(new)) => match json_value(old).zip(json_value(new)) {
            Some((old, new)) => similarity(&old, &new),
            None => {
                let old: HashSet<&str> = old.lines().collect();
                new.lines().filter(|line| old.contains(line)).count()
            }
        },
        _ => 0,
    }
}
