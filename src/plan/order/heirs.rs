//! Objects that are destroyed at one address and made anew at another.

use pravo_state::{Address, Step};
use std::collections::{BTreeMap, HashMap, HashSet};

/// What an object was made of. Where two agree in it, they may be one and the same file, bucket or
/// database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Making<'a> {
    /// The source of the provider.
    pub provider: &'a str,
    /// The provider's name of the type.
    pub kind: &'a str,
    /// The hash of the configuration; the name where objects of one name are one thing.
    pub config_hash: &'a str,
}

/// What a plan does with the objects of a node.
#[derive(Clone, Copy, Debug)]
pub struct Turn<'a> {
    /// The node.
    pub address: &'a Address,
    /// What the object that is destroyed was made of.
    pub old: Option<Making<'a>>,
    /// What the one that is made is made of; nothing where that is not wholly known.
    pub new: Option<Making<'a>>,
}

/// Two nodes, by their places: one loses an object, the other gets one of the same making.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Heir {
    /// Where the old object is destroyed.
    pub old: usize,
    /// Where the new one is made.
    pub new: usize,
    /// Whether the node looks renamed: no other has that making, or none whose address is as near.
    pub renamed: bool,
}

/// An heir for each object that is destroyed while others of the same making are made, in the order
/// of the places that come with the turns. There is one for each, not all for all: thousands may be
/// alike.
pub fn heirs<'a>(turns: impl IntoIterator<Item = (usize, Turn<'a>)>) -> Vec<Heir> {
    let mut alike: HashMap<Making<'_>, (Vec<usize>, Vec<usize>)> = HashMap::new();
    // An object that is made again as it was has its order already.
    let moving = turns.into_iter().filter(|(_, turn)| turn.old != turn.new);
    let (places, turns): (Vec<usize>, Vec<Turn<'a>>) = moving.unzip();
    let moving = || turns.iter().enumerate();
    if moving().all(|(_, turn)| turn.new.is_none()) {
        return Vec::new();
    }
    for (at, turn) in moving() {
        if let Some(old) = turn.old {
            alike.entry(old).or_default().0.push(at);
        }
    }
    for (at, turn) in moving() {
        if let Some((_, new)) = turn.new.and_then(|new| alike.get_mut(&new)) {
            new.push(at);
        }
    }
    let mut heirs = Vec::new();
    for (mut old, mut new) in alike.into_values() {
        old.sort_by_key(|at| turns[*at].address);
        new.sort_by_key(|at| turns[*at].address);
        let near = near(&turns, &old, &new);
        let free = |at: &&usize| !near.iter().any(|pair| pair.1 == **at);
        let mut free = new.iter().filter(free);
        for old in old {
            let near = near.iter().find(|pair| pair.0 == old);
            let heir = near.map(|pair| &pair.1);
            if let Some(new) = heir.or_else(|| free.next()).or(new.last()) {
                heirs.push(Heir {
                    old: places[old],
                    new: places[*new],
                    renamed: heir.is_some(),
                });
            }
        }
    }
    heirs.sort_by_key(|heir| heir.old);
    heirs
}

/// Pairs of nodes, an old one and a new one, whose addresses differ in one step where no other pair
/// does, or that alone share the last one. Where there is one of each they are a pair anyway.
fn near(turns: &[Turn<'_>], old: &[usize], new: &[usize]) -> Vec<(usize, usize)> {
    if let ([old], [new]) = (old, new) {
        return vec![(*old, *new)];
    }
    let mut sharing: BTreeMap<Shared, (Vec<usize>, Vec<usize>)> = BTreeMap::new();
    for at in old {
        for shared in without_one(turns[*at].address) {
            sharing.entry(shared).or_default().0.push(*at);
        }
    }
    for at in new {
        for shared in without_one(turns[*at].address) {
            if let Some((_, new)) = sharing.get_mut(&shared) {
                new.push(*at);
            }
        }
    }
    let mut pairs = Vec::new();
    let (mut old, mut new) = (HashSet::new(), HashSet::new());
    for (one, other) in sharing.into_values() {
        if let ([one], [other]) = (&one[..], &other[..])
            && !old.contains(one)
            && !new.contains(other)
        {
            old.insert(*one);
            new.insert(*other);
            pairs.push((*one, *other));
        }
    }
    pairs
}

/// What is left of an address without one step, and the place of that.
type Shared = (usize, Vec<Step>);

/// An address without each of its steps; last its name alone.
fn without_one(address: &Address) -> Vec<Shared> {
    let steps = address.steps();
    let mut found: Vec<Shared> = (0..steps.len())
        .map(|at| (at, [&steps[..at], &steps[at + 1..]].concat()))
        .collect();
    found.extend(steps.last().map(|name| (usize::MAX, vec![name.clone()])));
    found
}
