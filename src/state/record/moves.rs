//! Updates moved records, and the records that depend on them.

use super::{Mode, Record};
use crate::Address;
use std::collections::{BTreeMap, BTreeSet};

/// Records that move together.
#[derive(Clone, Debug)]
pub struct Moves {
    /// The new addresses, by the old ones.
    addresses: BTreeMap<Address, Address>,
    /// The same mapping as strings, including the enclosing structs that were renamed too.
    paths: BTreeMap<String, String>,
    is_confirmed: bool,
}

impl Moves {
    /// Returns moves that a person asked for, each from an old address to a new one.
    pub fn confirmed(moves: impl IntoIterator<Item = (Address, Address)>) -> Self {
        let addresses: BTreeMap<Address, Address> = moves.into_iter().collect();
        let mut paths = BTreeMap::new();
        for (from, to) in &addresses {
            let (mut from, mut to) = (from.steps(), to.steps());
            while !from.is_empty() && !to.is_empty() {
                let text = |steps| Address::from_steps(steps).to_string();
                paths.insert(text(&from), text(&to));
                if from.pop() != to.pop() {
                    break;
                }
            }
        }
        Self {
            addresses,
            paths,
            is_confirmed: true,
        }
    }

    /// Returns moves of a plan. Their records keep the old addresses until an apply writes them.
    pub fn planned(moves: impl IntoIterator<Item = (Address, Address)>) -> Self {
        Self {
            is_confirmed: false,
            ..Self::confirmed(moves)
        }
    }

    /// Returns the old and the new address of each move.
    pub fn iter(&self) -> impl Iterator<Item = (&Address, &Address)> {
        self.addresses.iter()
    }

    /// Returns true if a record stays where it is and depends on one that moves.
    pub fn is_followed_by(&self, record: &Record) -> bool {
        let moves = |address: &Address| self.addresses.contains_key(address);
        !moves(&record.addr) && record.all_dependencies().any(moves)
    }

    /// Returns a record with the new addresses in place of the old ones.
    pub fn apply(&self, record: &Record) -> Record {
        let mut next = record.clone();
        next.dependencies = self.follow(&record.dependencies).into();
        if !record.extras.also_uses.is_empty() {
            next.extras.also_uses = self.follow(&record.extras.also_uses);
        }
        for (at, old) in record.extras.deposed.iter().enumerate() {
            next.extras.deposed[at].dependencies = self.follow(&old.dependencies);
        }
        if !record.extras.triggers.is_empty() {
            next.extras.triggers = self.rename_triggers(&record.extras.triggers);
        }
        if let Some(to) = self.addresses.get(&record.addr) {
            (next.addr, next.name) = (to.clone(), to.name().into());
            let former = &mut next.extras.moved_from;
            match former.iter().position(|address| address == to) {
                _ if self.is_confirmed || record.mode == Mode::Data => former.clear(),
                Some(at) => former.truncate(at),
                None => former.push(record.addr.clone()),
            }
        }
        next
    }

    fn follow(&self, dependencies: &[Address]) -> Vec<Address> {
        let moved = dependencies
            .iter()
            .map(|address| self.addresses.get(address).unwrap_or(address));
        BTreeSet::from_iter(moved).into_iter().cloned().collect()
    }

    /// Adds the new name of each trigger. The old name stays until the next apply, because a value
    /// beside a moved resource may or may not have moved with it.
    fn rename_triggers(&self, triggers: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let mut all = triggers.clone();
        for (name, digest) in triggers {
            let paths: Vec<String> = name.split(" and ").map(|path| self.rename(path)).collect();
            let renamed = paths.join(" and ");
            if renamed != *name {
                all.insert(renamed, digest.clone());
            }
        }
        all
    }

    fn rename(&self, path: &str) -> String {
        let ends = path.rmatch_indices(['.', '[']).map(|(at, _)| at);
        let renamed = std::iter::once(path.len())
            .chain(ends)
            .find_map(|end| Some(format!("{}{}", self.paths.get(&path[..end])?, &path[end..])));
        renamed.unwrap_or_else(|| path.to_owned())
    }
}

impl Record {
    /// Returns its address, followed by those that plans have moved it from since the last apply.
    pub fn addresses(&self) -> impl Iterator<Item = &Address> {
        std::iter::once(&self.addr).chain(&self.extras.moved_from)
    }
}
