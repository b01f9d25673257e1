//! Finds successors: objects that are destroyed at one address and created again at another.

use pravo_model::{Address, Step};
use std::collections::{BTreeMap, HashMap, HashSet};

/// The type and configuration of an object. Two objects that agree in them may be the same file,
/// bucket or database.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct ObjectSpec<'a> {
    /// The source of the provider.
    pub provider: &'a str,
    /// The resource type.
    pub type_name: &'a str,
    /// The hash of the configuration, or the object's name if the name alone identifies it.
    pub config_hash: &'a str,
}

/// The objects that a plan destroys and creates for one node.
#[derive(Clone, Copy, Debug)]
pub struct ObjectChange<'a> {
    /// The node.
    pub address: &'a Address,
    /// The object that is destroyed.
    pub old: Option<ObjectSpec<'a>>,
    /// The object that is created. `None` if its configuration is not fully known.
    pub new: Option<ObjectSpec<'a>>,
}

/// Two nodes, of which one destroys an object and the other creates one with the same
/// configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Successor {
    /// The index of the node that destroys the old object.
    pub old: usize,
    /// The index of the node that creates the new one.
    pub new: usize,
    /// True if this looks like a rename: no other node has that configuration, or none has as
    /// similar an address.
    pub renamed: bool,
}

/// Finds a successor for each destroyed object whose configuration is created elsewhere, in the
/// order of the given indexes. Each gets only one, because thousands of objects may be alike.
pub fn successors<'a>(
    changes: impl IntoIterator<Item = (usize, ObjectChange<'a>)>,
) -> Vec<Successor> {
    let mut alike: HashMap<ObjectSpec<'_>, (Vec<usize>, Vec<usize>)> = HashMap::new();
    // An object that is replaced at its own address is ordered already.
    let moving = changes
        .into_iter()
        .filter(|(_, change)| change.old != change.new);
    let (indexes, changes): (Vec<usize>, Vec<ObjectChange<'a>>) = moving.unzip();
    let moving = || changes.iter().enumerate();
    if moving().all(|(_, change)| change.new.is_none()) {
        return Vec::new();
    }
    for (at, change) in moving() {
        if let Some(old) = change.old {
            alike.entry(old).or_default().0.push(at);
        }
    }
    for (at, change) in moving() {
        if let Some((_, new)) = change.new.and_then(|new| alike.get_mut(&new)) {
            new.push(at);
        }
    }
    let mut successors = Vec::new();
    for (mut old, mut new) in alike.into_values() {
        old.sort_by_key(|at| changes[*at].address);
        new.sort_by_key(|at| changes[*at].address);
        let near = near(&changes, &old, &new);
        let free = |at: &&usize| !near.iter().any(|pair| pair.1 == **at);
        let mut free = new.iter().filter(free);
        for old in old {
            let near = near.iter().find(|pair| pair.0 == old);
            let successor = near.map(|pair| &pair.1);
            if let Some(new) = successor.or_else(|| free.next()).or(new.last()) {
                successors.push(Successor {
                    old: indexes[old],
                    new: indexes[*new],
                    renamed: successor.is_some(),
                });
            }
        }
    }
    successors.sort_by_key(|successor| successor.old);
    successors
}

/// Pairs old and new nodes if they are the only ones whose addresses differ in just one step, or
/// that share the last step. A single old and a single new node are always paired.
fn near(changes: &[ObjectChange<'_>], old: &[usize], new: &[usize]) -> Vec<(usize, usize)> {
    if let ([old], [new]) = (old, new) {
        return vec![(*old, *new)];
    }
    let mut sharing: BTreeMap<Shared, (Vec<usize>, Vec<usize>)> = BTreeMap::new();
    for at in old {
        for shared in without_one(changes[*at].address) {
            sharing.entry(shared).or_default().0.push(*at);
        }
    }
    for at in new {
        for shared in without_one(changes[*at].address) {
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

/// The index of a step, and the address without that step.
type Shared = (usize, Vec<Step>);

/// Returns the address without each of its steps in turn, and finally its last step alone.
fn without_one(address: &Address) -> Vec<Shared> {
    let steps = address.steps();
    let mut found: Vec<Shared> = (0..steps.len())
        .map(|at| (at, [&steps[..at], &steps[at + 1..]].concat()))
        .collect();
    found.extend(steps.last().map(|name| (usize::MAX, vec![name.clone()])));
    found
}
