//! Finds the records outside of a plan that use an object which it destroys.

use super::{Coverage, Effect, Outside, PlannedChange, Tie, TieKind, Verdict, verdict};
use crate::usage::UsageGraph;
use pravo_model::{Address, Mode, Record};
use std::cell::LazyCell;
use std::collections::{BTreeMap, BTreeSet};

/// The records of a state, with the uses among them.
pub trait RecordedUses {
    /// Returns the record at an address.
    fn record(&self, address: &Address) -> Option<&Record>;

    /// Returns the nodes and groups that the objects of a record use, also through data sources.
    fn used_by<'a>(&'a self, record: &'a Record) -> BTreeSet<&'a Address>;

    /// Returns each group that a record names, with the records that are used through it.
    fn groups(&self) -> BTreeMap<Address, Vec<Address>>;

    /// Returns all uses, for a walk through any number of records.
    fn uses(&self) -> UsageGraph;
}

type Destroying<'a> = BTreeMap<&'a Address, &'a PlannedChange<'a>>;

/// Returns the uses of destroyed objects that the table does not simply allow.
///
/// Each such change and each such user is in a tie, but not every pair is, since there may be many
/// of both. A plan that destroys nothing does not look at any record.
pub fn ties(
    changes: &[PlannedChange<'_>],
    coverage: &Coverage,
    records: &impl RecordedUses,
) -> Vec<Tie> {
    let destroying = changes.iter().filter(|it| it.effect != Effect::Keeps);
    let destroying = Vec::from_iter(destroying);
    if destroying.is_empty() {
        return Vec::new();
    }

    let mut by_reason = BTreeMap::<Outside, Vec<&Record>>::new();
    for (address, outside) in coverage.iter() {
        let users = by_reason.entry(outside).or_default();
        users.extend(records.record(address));
    }

    let graph = LazyCell::new(|| records.uses());
    let mut ties = Vec::new();
    for (outside, users) in by_reason {
        let at_stake = |kind: TieKind| -> Destroying<'_> {
            let all = destroying.iter();
            let at_stake = all.filter(|it| verdict(kind, outside, it.effect) != Verdict::Allow);
            at_stake.map(|it| (it.address, *it)).collect()
        };
        ties.extend(direct(&at_stake(TieKind::Uses), &users, outside, records));

        for kind in [TieKind::UsesIndirectly, TieKind::UsesWhileProtected] {
            let counts = |user: &&&Record| {
                user.mode == Mode::Managed
                    && (kind == TieKind::UsesIndirectly || user.prevent_destroy)
            };
            let users = Vec::from_iter(users.iter().filter(counts).map(|it| &it.addr));
            let changes = at_stake(kind);
            if users.is_empty() || changes.is_empty() {
                continue;
            }

            let pairs = graph.pairs(users, changes.keys().copied());
            let tie = |(user, used)| changes[used].tie(kind, user, outside);
            ties.extend(pairs.into_iter().map(tie));
        }
    }
    ties
}

/// Finds the direct uses. An old object that has to stay keeps its own uses, so those count too.
fn direct(
    changes: &Destroying<'_>,
    users: &[&Record],
    outside: Outside,
    records: &impl RecordedUses,
) -> Vec<Tie> {
    if changes.is_empty() || users.is_empty() {
        return Vec::new();
    }

    let mut groups = records.groups();
    for members in groups.values_mut() {
        members.retain(|it| changes.contains_key(it));
    }

    let mut ties = Vec::new();
    let mut kept = BTreeSet::new();
    let mut open = Vec::from_iter(users.iter().rev().map(|it| (*it, *it)));
    while let Some((user, record)) = open.pop() {
        // A data source has no object to lose. Only its record would name one that is gone.
        let has_object = user.mode == Mode::Managed;

        for used in records.used_by(record) {
            // The first resource that uses a group is tied to all its members, and each other to
            // one.
            let named = match groups.get_mut(used) {
                Some(members) if has_object => {
                    let first = Vec::from_iter(members.first().cloned());
                    std::mem::replace(members, first)
                }
                Some(members) => members.clone(),
                None => vec![used.clone()],
            };

            for change in named.iter().filter_map(|it| changes.get(it)) {
                let is_deleted = change.effect == Effect::Deletes;
                if *change.address != user.addr && (has_object || is_deleted) {
                    ties.push(change.tie(TieKind::Uses, &user.addr, outside));
                }

                let stays_deposed = has_object
                    && verdict(TieKind::Uses, outside, change.effect) == Verdict::KeepOld;
                if (is_deleted || stays_deposed) && kept.insert(change.address) {
                    open.extend(records.record(change.address).map(|it| (user, it)));
                }
            }
        }
    }
    ties
}
