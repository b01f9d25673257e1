//! Compares the objects of a saved plan with those that a later refresh has found.

use crate::drift::is_alike;
use crate::ignored::configured;
use crate::propose::inside;
use pravo_model::{Block, Data};

/// Returns a planned object as it would be if the plan had started from `new` in place of `old`.
/// What the plan leaves as it is takes the new value, and what is unknown stays so.
///
/// Returns `None` if the plan changes a value that differs, because its reviewer has seen another
/// change then.
pub fn rebase(planned: &Data, old: &Data, new: &Data) -> Option<Data> {
    if planned.means(old) {
        return Some(new.clone());
    }
    if is_alike(old, new) || *planned == Data::Unknown {
        return Some(planned.clone());
    }

    match (planned, old, new) {
        (Data::Map(planned), Data::Map(was), Data::Map(is)) if was.keys().eq(is.keys()) => {
            let removes_difference = was
                .iter()
                .any(|(name, it)| !planned.contains_key(name) && !it.means(inside(new, name)));
            let entries = planned.iter().map(|(name, it)| {
                let part = rebase(it, inside(old, name), inside(new, name))?;
                Some((name.to_owned(), part))
            });
            entries
                .collect::<Option<_>>()
                .filter(|_| !removes_difference)
                .map(Data::Map)
        }
        (Data::List(planned), Data::List(old), Data::List(new))
            if planned.len() == old.len() && old.len() == new.len() =>
        {
            let items = planned.iter().zip(old).zip(new);
            let items = items.map(|((planned, old), new)| rebase(planned, old, new));
            items.collect::<Option<_>>().map(Data::List)
        }
        _ => None,
    }
}

/// Returns a recorded object with unknown values wherever its plan had them.
pub fn as_far_as_planned(object: &Data, planned: &Data) -> Data {
    match (object, planned) {
        // Older providers record an empty value where they have planned null.
        _ if is_alike(object, planned) || *planned.untyped() == Data::Unknown => planned.clone(),
        (Data::Map(entries), Data::Map(_)) => {
            let part = |(name, it): (&str, &Data)| {
                (
                    name.to_owned(),
                    as_far_as_planned(it, inside(planned, name)),
                )
            };
            Data::Map(entries.iter().map(part).collect())
        }
        (Data::List(items), Data::List(planned)) if items.len() == planned.len() => {
            let pairs = items.iter().zip(planned);
            Data::List(
                pairs
                    .map(|(it, planned)| as_far_as_planned(it, planned))
                    .collect(),
            )
        }
        _ => object.clone(),
    }
}

/// Returns true if a planned object has each known value that a configuration sets.
pub fn has_known_parts(planned: &Data, config: &Data) -> bool {
    match (planned.untyped(), config.untyped()) {
        (_, Data::Null | Data::Unknown) => true,
        (planned @ Data::Map(_), Data::Map(entries)) => entries
            .iter()
            .all(|(name, it)| has_known_parts(inside(planned, name), it)),
        // The elements of a set may have changed places.
        (Data::List(planned), Data::List(items)) => {
            let is_planned = |item| planned.iter().any(|it| has_known_parts(it, item));
            planned.len() == items.len() && items.iter().all(is_planned)
        }
        (planned, config) => is_alike(planned, config),
    }
}

/// Returns the arguments in which two objects differ. What only the provider sets does not count.
pub fn differing_arguments(block: &Block, old: &Data, new: &Data) -> Vec<String> {
    let [old, new] = [old, new].map(|it| configured(block, it));
    let mut names = crate::decide::differing(&old, &new);
    names.retain(|name| !is_alike(inside(&old, name), inside(&new, name)));
    names
}

/// Returns true if an argument differs in a part that a plan leaves unknown. Nothing then shows
/// whether the apply would keep that difference.
pub fn differs_in_unknown_argument(block: &Block, planned: &Data, old: &Data, new: &Data) -> bool {
    let [planned, old, new] = [planned, old, new].map(|it| configured(block, it));
    differs_where_unknown(&planned, &old, &new)
}

fn differs_where_unknown(planned: &Data, old: &Data, new: &Data) -> bool {
    match (planned, old, new) {
        _ if planned.is_wholly_known() || is_alike(old, new) => false,
        (Data::Map(parts), ..) => parts
            .iter()
            .any(|(name, it)| differs_where_unknown(it, inside(old, name), inside(new, name))),
        (Data::List(planned), Data::List(old), Data::List(new))
            if planned.len() == old.len() && old.len() == new.len() =>
        {
            let mut items = planned.iter().zip(old).zip(new);
            items.any(|((planned, old), new)| differs_where_unknown(planned, old, new))
        }
        _ => true,
    }
}

#[cfg(test)]
mod tests;
