//! Says what a plan expects of the records. [`Expectations`] compares them.

use crate::{Action, Change, Plan};
use pravo_model::record::{Expectations, ExpectedDestroy, ExpectedDetails, Revision, StaleRecord};
use pravo_model::{Address, Record};
use std::collections::{BTreeMap, HashMap};

impl Plan {
    /// Returns what the plan expects of the records.
    pub fn expectations(&self) -> Expectations {
        self.expectations_of(self.changes.iter(), &[])
    }

    /// Like [`Plan::expectations`], for a plan whose changes have been taken out of it. `later` are
    /// the changes of a later part.
    pub fn expectations_of<'a>(
        &self,
        changes: impl Iterator<Item = &'a Change>,
        later: &[Address],
    ) -> Expectations {
        let mut expected = Expectations {
            changes: self.expects.clone(),
            reads: self.reads.clone(),
            details: self.carried_details(),
        };

        let details = &mut expected.details;
        let answers = self
            .own_answers
            .iter()
            .filter(|it| it.extras.is_carried_answer);
        details.answers = answers.map(|it| it.address.clone()).collect();
        for change in changes {
            let address = &change.address;

            // If a change depends on a mere refresh, that record is among the reads too.
            if change.is_mere_refresh() {
                expected.changes.remove(address);
            }
            if change.extras.is_carried_answer {
                details.answers.insert(address.clone());
            }
            if let Some(home) = change.moved_from() {
                details.homes.insert(address.clone(), home.clone());
            }
            if change.destroys_object() {
                details.destroys.insert(address.clone(), destroy_of(change));
            }
        }

        if !details.destroys.is_empty() {
            let coverage = self.coverage(later);
            details.unplanned = coverage.iter().map(|(it, _)| it.clone()).collect();
            details.known_edges = self.known_edges.clone();
        }
        expected
    }

    fn carried_details(&self) -> ExpectedDetails {
        let is_named = |it: &Address| self.expects.contains_key(it) || self.reads.contains_key(it);
        let refreshes = self.carried.refreshes.iter().filter(|it| is_named(it.0));
        let imports = self.carried.imports.iter();
        let identities = self.evaluation.as_ref().map(|it| it.identities.clone());

        ExpectedDetails {
            moves: self.carried.moves.clone(),
            imports: imports
                .map(|(address, it)| (address.clone(), Some(it.import_digest())))
                .collect(),
            refreshed: refreshes
                .map(|(address, it)| (address.clone(), it.record.digest_without_refresh()))
                .collect(),
            identities: identities.unwrap_or_default(),
            ..ExpectedDetails::default()
        }
    }

    /// Returns the records that make the plan stale, in the order of the specification, then
    /// removed ones by address.
    pub fn conflicts<'a>(
        &self,
        expected: &Expectations,
        current: impl Fn(&Address) -> Option<&'a Record>,
    ) -> Vec<StaleRecord> {
        let indexes: HashMap<&Address, usize> = self.order.iter().zip(0..).collect();
        let index = |it: &StaleRecord| indexes.get(&it.address).copied().unwrap_or(usize::MAX);

        let mut found = expected.conflicts(current);
        found.sort_by(|a, b| (index(a), &a.address).cmp(&(index(b), &b.address)));
        found
    }
}

fn destroy_of(change: &Change) -> ExpectedDestroy {
    let users = change.dependents.iter();
    ExpectedDestroy {
        is_replaced: change.action == Action::Replace,
        users: users
            .chain(&change.extras.indirect_users)
            .cloned()
            .collect(),
    }
}

/// Returns the revision of each record that a plan changes, reads or merely refreshes.
pub fn expected(plan: &Plan) -> BTreeMap<&Address, &Revision> {
    plan.expects.iter().chain(&plan.reads).collect()
}

/// Returns the records that anybody has changed since the plan was made, whatever their values.
pub fn stale<'a>(
    plan: &Plan,
    current: impl Fn(&Address) -> Option<&'a Record>,
) -> Vec<StaleRecord> {
    plan.conflicts(&plan.expectations().by_revisions(), current)
}

/// Returns the records that [`stale`] lets pass although a refresh has raised their revisions, and
/// has found other values than the plan.
pub fn refreshed_otherwise<'a>(
    plan: &Plan,
    current: impl Fn(&Address) -> Option<&'a Record>,
) -> Vec<&'a Record> {
    let differing = expected(plan)
        .into_iter()
        .filter_map(|(address, expected)| {
            let (own, record) = (plan.carried.refreshes.get(address)?, current(address)?);
            let differs =
                !record.fits(expected) && record.object_digest() != own.record.object_digest();
            differs.then_some(record)
        });
    differing.collect()
}

#[cfg(test)]
mod tests;
