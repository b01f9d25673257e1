//! Updates moved records, and the records that depend on them.

use super::{Mode, Record, Revision, RevisionMatch};
use crate::{Address, Groups};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The mark on a record that is being moved. It stays only if the command is killed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PendingMove {
    /// The new address.
    pub to: Address,
    /// True if a person asked for the move, and false if a plan makes it.
    pub confirmed: bool,
}

/// The addresses that a record has had since anything but the move of a plan last changed it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MoveHistory {
    /// The first revision at each address.
    since: BTreeMap<Address, u64>,
    /// The revision that the last move wrote. Any other change ends the history.
    until: u64,
    /// The old address, if an apply has made the move. No later plan takes that back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    applied_from: Option<Address>,
}

impl MoveHistory {
    /// Returns the addresses.
    pub fn addresses(&self) -> impl Iterator<Item = &Address> {
        self.since.keys()
    }

    /// Returns the old address, if an apply has made the move.
    pub fn applied_from(&self) -> Option<&Address> {
        self.applied_from.as_ref()
    }
}

/// Records that move together.
#[derive(Clone, Debug)]
pub struct MoveBatch {
    /// The new addresses, by the old ones.
    addresses: BTreeMap<Address, Address>,
    /// The same mapping as strings, including the enclosing structs that were renamed too.
    paths: BTreeMap<String, String>,
    /// The new names of the groups that move as a whole.
    groups: BTreeMap<Address, Address>,
    is_confirmed: bool,
}

impl MoveBatch {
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
            groups: BTreeMap::new(),
            is_confirmed: true,
        }
    }

    /// Also renames each group that these records depend on, if all its members move together.
    #[must_use]
    pub fn with_groups<'a>(mut self, records: impl Iterator<Item = &'a Record> + Clone) -> Self {
        let groups = Groups::among(records.clone().flat_map(Record::all_dependencies));
        for (group, members) in groups.members(records.map(|it| &it.addr)) {
            let takes_all = |renamed: &Address| {
                let new = Groups::among([renamed]);
                let mut moved = members.iter().map(|it| self.addresses.get(*it));
                moved.all(|to| to.is_some_and(|it| new.contains(it)))
            };
            let renamed = group.renamed_groups(&self.paths).find(takes_all);
            self.groups.extend(renamed.map(|it| (group.clone(), it)));
        }
        self
    }

    /// Returns moves of a plan. Their records keep the old addresses until an apply writes them.
    pub fn planned(moves: impl IntoIterator<Item = (Address, Address)>) -> Self {
        Self {
            is_confirmed: false,
            ..Self::confirmed(moves)
        }
    }

    /// Returns true if a person has asked for these moves.
    pub fn is_confirmed(&self) -> bool {
        self.is_confirmed
    }

    /// Returns the old and the new address of each move.
    pub fn iter(&self) -> impl Iterator<Item = (&Address, &Address)> {
        self.addresses.iter()
    }

    /// Returns the mark for a record that is about to move.
    pub fn pending_move(&self, from: &Address) -> Option<PendingMove> {
        Some(PendingMove {
            to: self.addresses.get(from)?.clone(),
            confirmed: self.is_confirmed,
        })
    }

    /// Returns the history of moves for the next revision of a record that these moves change.
    pub fn move_history(&self, record: &Record) -> Option<MoveHistory> {
        if self.is_confirmed {
            return None;
        }
        let mut move_history = record.move_history().cloned().unwrap_or_default();
        move_history
            .since
            .entry(record.addr.clone())
            .or_insert(record.revision);
        move_history.until = record.revision + 1;
        Some(move_history)
    }

    /// Like [`MoveBatch::move_history`], for the moves that an apply makes. Its plan still fits the
    /// records afterwards, so it can be applied again after a failure, or in further parts.
    pub fn move_history_of_apply(&self, record: &Record) -> MoveHistory {
        let mut move_history = record.move_history().cloned().unwrap_or_default();
        let first = *move_history
            .since
            .get(&record.addr)
            .unwrap_or(&record.revision);
        if self.is_confirmed && self.addresses.contains_key(&record.addr) {
            move_history.since.clear();
            move_history.applied_from = Some(record.addr.clone());
        }

        move_history
            .since
            .insert(self.new_name(&record.addr).clone(), first);
        move_history.until = record.revision + 1;
        move_history
    }

    /// Returns true if a record stays where it is and depends on one that moves.
    pub fn is_followed_by(&self, record: &Record) -> bool {
        let moves = |address: &Address| self.addresses.contains_key(address);
        !moves(&record.addr)
            && (record.all_dependencies().any(moves)
                || !self
                    .leaving(&Groups::among(record.all_dependencies()))
                    .is_empty())
    }

    /// Returns a record with the new addresses in place of the old ones.
    pub fn apply(&self, record: &Record) -> Record {
        let mut next = record.clone();
        // A list that stays as it is stays shared with other records.
        if record.dependencies.iter().any(|it| self.new_name(it) != it) {
            next.dependencies = self.follow(&record.dependencies).into();
        }
        let groups = Groups::among(record.used().map(|it| self.new_name(it)));
        if !record.extras.also_uses.is_empty() || !groups.is_empty() {
            next.extras.also_uses = self.follow_beside(&groups, &record.extras.also_uses).into();
        }
        for (at, old) in record.extras.deposed.iter().enumerate() {
            let groups = Groups::among(old.dependencies.iter().map(|it| self.new_name(it)));
            next.extras.deposed[at].dependencies = self.follow_beside(&groups, &old.dependencies);
        }
        if !record.extras.triggers.is_empty() {
            next.extras.triggers = self.rename_triggers(&record.extras.triggers);
        }
        if let Some(to) = self.addresses.get(&record.addr) {
            (next.addr, next.name) = (to.clone(), to.name().into());
            next.extras.pending_move = None;
            let former = &mut next.extras.moved_from;
            match former.iter().position(|address| address == to) {
                _ if self.is_confirmed || record.mode == Mode::Data => former.clear(),
                Some(at) => former.truncate(at),
                None => former.push(record.addr.clone()),
            }
        }
        next
    }

    /// Returns the name of a record or a group after the moves.
    fn new_name<'a>(&'a self, address: &'a Address) -> &'a Address {
        let moved = self.addresses.get(address);
        moved.or(self.groups.get(address)).unwrap_or(address)
    }

    fn follow(&self, dependencies: &[Address]) -> Vec<Address> {
        let moved = dependencies.iter().map(|it| self.new_name(it));
        BTreeSet::from_iter(moved).into_iter().cloned().collect()
    }

    /// Like [`MoveBatch::follow`], for an object that also uses groups. The list gains the records
    /// that leave them, and loses those that move into them.
    fn follow_beside(&self, groups: &Groups<'_>, used: &[Address]) -> Vec<Address> {
        let mut all = BTreeSet::from_iter(self.leaving(groups));
        for address in used {
            match self.addresses.get(address) {
                Some(to) if groups.contains(to) && !groups.contains(address) => {}
                _ => all.extend([self.new_name(address)]),
            }
        }
        all.into_iter().cloned().collect()
    }

    /// Returns the new addresses of the records that move out of some groups.
    fn leaving(&self, groups: &Groups<'_>) -> Vec<&Address> {
        if groups.is_empty() {
            return Vec::new();
        }

        let leaving = self
            .iter()
            .filter(|(from, to)| groups.contains(from) && !groups.contains(to));
        leaving.map(|(_, to)| to).collect()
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
    /// Returns its history of moves, if the move of a plan was the last thing to change it.
    pub fn move_history(&self) -> Option<&MoveHistory> {
        let move_history = self.extras.move_history.as_deref();
        move_history.filter(|move_history| move_history.until == self.revision)
    }

    /// Returns its old address, if an apply has moved it and has not changed it otherwise.
    pub fn moved_by_apply_from(&self) -> Option<&Address> {
        self.move_history()?.applied_from()
    }

    /// Returns true if it has this revision, or had it here before plans moved it or what it uses.
    pub fn fits(&self, expected: &Revision) -> bool {
        self.at().compare_to(expected) == RevisionMatch::Same || self.was_at(&self.addr, expected)
    }

    /// Returns true if it had this address and revision, and only moves of plans changed it since.
    pub fn was_at(&self, address: &Address, expected: &Revision) -> bool {
        let since = self
            .move_history()
            .and_then(|move_history| move_history.since.get(address));
        since.is_some_and(|since| (*since..self.revision).contains(&expected.count))
            && self.at().compare_to(expected) != RevisionMatch::Recreated
    }

    /// Returns its address, followed by those that plans have moved it from since the last apply.
    pub fn addresses(&self) -> impl Iterator<Item = &Address> {
        std::iter::once(&self.addr).chain(&self.extras.moved_from)
    }
}
