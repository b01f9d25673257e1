//! Puts changes that have the same facts into groups. A change is identified by its index.
//!
//! Everything here takes time in proportion to the number of facts.

use super::edits::Edit;
use super::outline::Phrase;
use std::cmp::Reverse;
use std::collections::{HashMap, HashSet};
use std::hash::Hash;

/// From this many groups on whose notes name instances of the same blocks, they become one.
const MANY_VARIANTS: usize = 4;

/// One thing that a summary says about a change.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(super) enum Fact {
    Edit(Edit),
    Note(Phrase),
    /// A note that continues the one before it.
    Continued(Phrase),
    /// A note that does not set a change apart in its family, and is dropped unless all have it.
    Background(Phrase),
}

/// A change with its facts.
pub(super) type Described = (usize, Vec<Fact>);

/// Changes of which the same can be said.
pub(super) struct Group {
    pub(super) members: Vec<usize>,
    pub(super) facts: Vec<Fact>,
}

/// Changes that have an edit in common, and may differ in others.
pub(super) struct Family {
    pub(super) shared: Vec<Fact>,
    /// The groups by their further facts.
    pub(super) groups: Vec<Group>,
}

impl Family {
    pub(super) fn members(&self) -> Vec<usize> {
        self.groups
            .iter()
            .flat_map(|it| &it.members)
            .copied()
            .collect()
    }
}

/// Collects the values of each key, in the order in which the keys first occur.
pub(super) fn by_key<K: Hash + Eq + Clone, V>(
    items: impl IntoIterator<Item = (K, V)>,
) -> Vec<(K, Vec<V>)> {
    let mut places = HashMap::new();
    let mut all = Vec::<(K, Vec<V>)>::new();
    for (key, value) in items {
        let place = *places.entry(key).or_insert_with_key(|key| {
            all.push((key.clone(), Vec::new()));
            all.len() - 1
        });
        all[place].1.push(value);
    }
    all
}

/// Groups changes by their facts. The largest group comes first.
pub(super) fn groups(changes: Vec<Described>) -> Vec<Group> {
    let equal = by_key(changes.into_iter().map(|(index, facts)| (facts, index)));
    let alike = equal.into_iter().map(|(facts, members)| {
        let without_keys = Vec::from_iter(facts.iter().map(Fact::without_keys));
        (without_keys, Group { members, facts })
    });

    let mut all = Vec::new();
    for (_, variants) in by_key(alike) {
        if variants.len() < MANY_VARIANTS {
            all.extend(variants);
        } else {
            all.push(merged(variants));
        }
    }
    all.sort_by_key(|it| Reverse(it.members.len()));
    all
}

/// Joins groups that differ only in the keys of their causes. A key stays if all have it.
fn merged(variants: Vec<Group>) -> Group {
    let mut all = Group {
        members: Vec::new(),
        facts: variants[0].facts.clone(),
    };
    for variant in variants {
        for (kept, own) in all.facts.iter_mut().zip(&variant.facts) {
            if kept != own {
                *kept = own.without_keys();
            }
        }
        all.members.extend(variant.members);
    }
    all
}

/// Puts each change with those that share its most widespread edit. The smallest family comes
/// first, because it is the one that a reader would miss.
pub(super) fn families(changes: Vec<Described>) -> Vec<Family> {
    // The second number breaks ties alike for all changes.
    let mut counts = HashMap::<&Fact, (usize, Reverse<usize>)>::new();
    for fact in changes
        .iter()
        .flat_map(|(_, facts)| facts)
        .filter(|it| it.is_plain_edit())
    {
        let first_seen = Reverse(counts.len());
        counts.entry(fact).or_insert((0, first_seen)).0 += 1;
    }
    let widest = |(_, facts): &Described| {
        let ranks = facts.iter().filter_map(|it| counts.get(it)).copied();
        ranks.max().filter(|(count, _)| *count > 1)
    };
    let keys = Vec::from_iter(changes.iter().map(widest));

    let mut all = Vec::new();
    for (key, members) in by_key(keys.into_iter().zip(changes)) {
        if key.is_some() {
            all.push(family(members));
            continue;
        }
        all.extend(groups(members).into_iter().map(|mut group| Family {
            shared: std::mem::take(&mut group.facts),
            groups: vec![group],
        }));
    }
    all.sort_by_cached_key(|it| it.members().len());
    all
}

/// Parts the facts of some changes into those that all have, and the others.
pub(super) fn family(mut members: Vec<Described>) -> Family {
    let mut shared = members[0].1.clone();
    for (_, facts) in &members {
        let own = HashSet::<&Fact>::from_iter(facts);
        shared.retain(|it| own.contains(it));
    }

    let is_shared = HashSet::<&Fact>::from_iter(&shared);
    for (_, facts) in &mut members {
        facts.retain(|it| !is_shared.contains(it) && !matches!(it, Fact::Background(_)));
    }
    let groups = groups(members);
    Family { shared, groups }
}

impl Fact {
    fn is_plain_edit(&self) -> bool {
        matches!(self, Self::Edit(edit) if edit.values.are_plain())
    }

    fn without_keys(&self) -> Self {
        match self {
            Self::Note(phrase) => Self::Note(phrase.without_keys()),
            Self::Continued(phrase) => Self::Continued(phrase.without_keys()),
            other => other.clone(),
        }
    }
}
