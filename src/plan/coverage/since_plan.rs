//! Finds the records that have come to use an object since a plan decided to destroy it.
//!
//! The apply of a plan, `show` and the listing of stored plans all ask here, so they give one
//! verdict.

use super::uses::{self, RecordedUses};
use super::{Coverage, Effect, Outside, PlannedChange};
use crate::Action;
use crate::usage::{UsageGraph, through_groups, through_records};
use pravo_model::record::Expectations;
use pravo_model::{Address, Mode, Record};
use std::collections::{BTreeMap, BTreeSet};

/// Returns a new user for each object that a plan destroys and that has one.
///
/// `has_edge` says if the text of the plan lets a node depend on an address. Only an edge that the
/// text lacks can be new, since the plan has a change for each record that had such an edge.
pub fn new_users<'a>(
    expected: &Expectations,
    records: impl Iterator<Item = &'a Record> + Clone,
    has_edge: impl Fn(&Address, &Address) -> bool,
) -> BTreeMap<Address, Address> {
    let details = &expected.details;
    if details.destroys.is_empty() {
        return BTreeMap::new();
    }

    let has_new_edge = |record: &Record| {
        record.mode == Mode::Managed
            && !record.is_taken_over()
            && !details.unplanned.contains(&record.addr)
            && !record
                .dependencies
                .iter()
                .all(|it| has_edge(&record.addr, it))
    };
    let unchanged = records.clone();
    let unchanged = unchanged.filter(|it| !expected.changes.contains_key(&it.addr));
    let new = unchanged.filter(|it| has_new_edge(it) || names_destroyed_object(expected, it));

    let mut coverage = Coverage::default();
    coverage.leave_out(new.map(|it| &it.addr), Outside::NewSincePlan);
    if coverage.is_whole() {
        return BTreeMap::new();
    }

    let changes = Vec::from_iter(details.destroys.iter().map(|(address, destroy)| {
        if destroy.is_replaced {
            PlannedChange::with_effect(address, Action::Replace, Effect::Replaces)
        } else {
            PlannedChange::with_effect(address, Action::Delete, Effect::Deletes)
        }
    }));
    let records = ByAddress(records.map(|it| (&it.addr, it)).collect());

    // The direct users come first, and are the ones to name.
    let mut found = BTreeMap::new();
    for tie in uses::ties(&changes, &coverage, &records) {
        found.entry(tie.changed).or_insert(tie.other);
    }
    found.retain(|used, _| records.0.contains_key(used));
    found
}

/// Returns true if a record names an object that is destroyed, and the plan does not know that.
fn names_destroyed_object(expected: &Expectations, record: &Record) -> bool {
    let details = &expected.details;

    // The known users of a delete are the recorded ones. Those of a replacement are the declared
    // ones, which leaves out records whose edges lag behind.
    let may_lag = record.mode == Mode::Data || details.unplanned.contains(&record.addr);
    let mut destroyed = record.used().filter_map(|it| details.destroys.get(it));
    destroyed.any(|it| !(it.users.contains(&record.addr) || may_lag && it.is_replaced))
}

/// Records without a text, whose uses are only the recorded ones.
struct ByAddress<'a>(BTreeMap<&'a Address, &'a Record>);

impl RecordedUses for ByAddress<'_> {
    fn record(&self, address: &Address) -> Option<&Record> {
        self.0.get(address).copied()
    }

    fn used_by<'a>(&'a self, record: &'a Record) -> BTreeSet<&'a Address> {
        through_records(record.all_dependencies(), |node| self.record(node))
    }

    fn groups(&self) -> BTreeMap<Address, Vec<Address>> {
        through_groups(self.0.values().copied())
    }

    fn uses(&self) -> UsageGraph {
        UsageGraph::new(self.0.values().map(|it| (&it.addr, it.all_dependencies())))
    }
}
