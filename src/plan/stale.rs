//! Checks if a plan is stale by comparing the revisions of records.

use crate::{Action, Change, Plan};
use pravo_model::record::{Revision, RevisionMatch};
use pravo_model::{Address, Mode, Record, Spelling};
use std::collections::{BTreeMap, HashMap, HashSet};

/// A record that is not as the plan expects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StaleRecord {
    /// The node.
    pub address: Address,
    /// The current revision.
    pub found: Revision,
    /// The revision that the plan was made against.
    pub expected: Revision,
    /// True if the plan only reads the record.
    pub read_only: bool,
}

impl StaleRecord {
    /// Returns the reason why the plan is stale, in the spelling of a root.
    pub fn text(&self, spelling: &Spelling) -> String {
        let address = spelling.of(&self.address);
        let mut text = if self.found.fit(&self.expected) == RevisionMatch::Recreated {
            format!("{address} was removed and created again since the plan was made")
        } else if self.found.count == self.expected.count {
            format!("another plan has moved a different record to {address}")
        } else {
            format!(
                "{address} changed in state (revision {}, plan expected {})",
                self.found.count, self.expected.count
            )
        };
        if self.read_only {
            text.push_str("; the plan reads it");
        }
        text
    }
}

/// Returns the revision of each record that a plan changes or reads.
pub fn expected(plan: &Plan) -> BTreeMap<&Address, &Revision> {
    plan.expects.iter().chain(&plan.reads).collect()
}

/// Returns the records that have changed since the plan was made, in the order of the
/// specification, then removed ones by address. `current` looks up a record in the state.
pub fn stale<'a>(
    plan: &Plan,
    current: impl Fn(&Address) -> Option<&'a Record>,
) -> Vec<StaleRecord> {
    stale_with(plan, plan.changes.iter(), current)
}

/// Like [`stale`], for a plan whose changes have been taken out of it.
pub fn stale_with<'a, 'c>(
    plan: &Plan,
    changes: impl Iterator<Item = &'c Change>,
    current: impl Fn(&Address) -> Option<&'a Record>,
) -> Vec<StaleRecord> {
    let mut found = Vec::new();
    let moved = changes.filter_map(|change| Some((&change.address, change.moved_from()?)));
    let homes: HashMap<&Address, &Address> = moved.collect();
    let check = |address: &Address, expected: &Revision, read_only: bool| {
        let record = current(address);
        let fits = match record {
            Some(record) => is_expected(record, expected, homes.get(address).copied()),
            None => expected.count == 0,
        };
        (!fits).then(|| StaleRecord {
            address: address.clone(),
            found: record.map_or_else(Revision::none, Record::at),
            expected: expected.clone(),
            read_only,
        })
    };
    found.extend(plan.expects.iter().filter_map(|(a, e)| check(a, e, false)));
    found.extend(plan.reads.iter().filter_map(|(a, e)| check(a, e, true)));
    let indexes: HashMap<&Address, usize> = plan
        .order
        .iter()
        .enumerate()
        .map(|(at, a)| (a, at))
        .collect();
    found.sort_by(|a, b| {
        let index = |s: &StaleRecord| indexes.get(&s.address).copied().unwrap_or(usize::MAX);
        (index(a), &a.address).cmp(&(index(b), &b.address))
    });
    found
}

/// Returns true if a record is the one that a plan was made from. `home` is the address that the
/// plan moves it from: another plan may have moved a record with an equal revision into its place.
fn is_expected(record: &Record, expected: &Revision, home: Option<&Address>) -> bool {
    let has_same_home = match (record.extras.moved_from.first(), home) {
        (Some(found), Some(home)) => found == home,
        (Some(_), None) => record.revision == expected.count,
        (None, _) => true,
    };
    has_same_home && record.fits(expected)
}

/// Finds records that have come to depend on an object that these changes of a plan destroy.
/// Returns one for each such object, by its address. `later` are the changes of a later part.
pub fn new_dependents<'a>(
    plan: &Plan,
    changes: impl Iterator<Item = &'a Change>,
    later: &[Address],
    records: impl Iterator<Item = &'a Record>,
) -> BTreeMap<&'a Address, &'a Address> {
    let ending: HashMap<&Address, &Change> = changes
        .filter(|change| change.destroys_object())
        .map(|change| (&change.address, change))
        .collect();
    // The dependents of a delete are the recorded ones. Those of a replacement are the declared
    // ones, which leaves out records with edges that this apply does not bring up to date.
    let unplanned: HashSet<&Address> = [later, &plan.postponed.held, &plan.postponed.left_out]
        .into_iter()
        .flatten()
        .collect();
    let mut found = BTreeMap::new();
    for record in records.filter(|record| !plan.expects.contains_key(&record.addr)) {
        let may_lag = record.mode == Mode::Data || unplanned.contains(&record.addr);
        for change in record.used().filter_map(|at| ending.get(at)) {
            let is_known = change.dependents.binary_search(&record.addr).is_ok()
                || change
                    .extras
                    .indirect_users
                    .binary_search(&record.addr)
                    .is_ok();
            if !(is_known || may_lag && change.action == Action::Replace) {
                found.entry(&change.address).or_insert(&record.addr);
            }
        }
    }
    found
}

#[cfg(test)]
mod tests;
