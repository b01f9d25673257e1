//! Finds the authors of the resources that a plan removes. A checkout that never declared a
//! resource plans the same delete as one that dropped it on purpose, and only the user can tell
//! them apart.

use super::Plan;
use crate::{Action, Change};
use pravo_model::policy::Policies;
use pravo_model::transaction::Authorship;
use pravo_model::{Address, Spelling, Time, TransactionId};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

/// Removing another actor's work causes a warning if the work is newer than this.
const RECENT: Duration = Duration::from_secs(7 * 24 * 3600);

/// The maximum number of addresses in one warning.
const MAX_NAMED: usize = 5;

impl Plan {
    /// Returns the transactions that created the undeclared resources and policies which the plan
    /// removes.
    pub fn removed_work(&self, policies: &Policies) -> BTreeSet<TransactionId> {
        let created = self.changes.iter().filter_map(|change| self.maker(change));
        let removed = self.policies.iter().filter(|change| change.after.is_none());
        let written = removed.filter_map(|change| Some(&policies.get(&change.addr)?.txn));
        created.chain(written).cloned().collect()
    }

    /// Notes who ran those transactions, and warns where that was not `actor` and is recent.
    pub fn note_authors(
        &mut self,
        policies: &Policies,
        authors: &BTreeMap<TransactionId, Authorship>,
        actor: &str,
        now: Time,
    ) {
        for index in 0..self.changes.len() {
            if let Some(author) = self
                .maker(&self.changes[index])
                .and_then(|t| authors.get(t))
                && !author.is_take_over
            {
                self.changes[index].extras.created = Some(author.clone());
            }
        }
        for change in self.policies.iter_mut().filter(|c| c.after.is_none()) {
            let policy = policies.get(&change.addr);
            change.written = policy.and_then(|policy| authors.get(&policy.txn)).cloned();
        }
        let resources = self.changes.iter();
        let resources = resources.filter_map(|c| Some((&c.address, c.extras.created.as_ref()?)));
        let spelling = self.spelling();
        let mut warnings = Vec::new();
        for (names, last) in recent_work(resources, actor, now, &spelling) {
            warnings.push(format!("destroys {names}, {} {last}", last.verb()));
        }
        let removed = self.policies.iter();
        let removed = removed.filter_map(|change| Some((&change.addr, change.written.as_ref()?)));
        for (names, last) in recent_work(removed, actor, now, &Spelling::default()) {
            warnings.push(format!("removes the policy {names}, written {last}"));
        }
        self.warnings.extend(warnings.iter().map(|warning| {
            format!("this plan {warning}; if your checkout is older than that, update it first")
        }));
    }

    /// Returns the transaction that created the record, if the change deletes an undeclared
    /// resource.
    fn maker(&self, change: &Change) -> Option<&TransactionId> {
        let is_undeclared = change.removed && change.action == Action::Delete && !self.is_destroy();
        let expected = self.expects.get(&change.address).filter(|_| is_undeclared);
        expected?.generation.as_ref()
    }
}

/// Returns, for each other actor with recent work, its addresses and the latest transaction.
fn recent_work<'a>(
    work: impl Iterator<Item = (&'a Address, &'a Authorship)>,
    actor: &str,
    now: Time,
    spelling: &Spelling,
) -> Vec<(String, &'a Authorship)> {
    let mut by_actor = BTreeMap::<&str, (Vec<&Address>, &Authorship)>::new();
    for (address, author) in work {
        if let (Some(by), Some(at)) = (&author.by, author.at)
            && by != actor
            && now.since(at) < RECENT
        {
            let (addresses, last) = by_actor.entry(by).or_insert((Vec::new(), author));
            addresses.push(address);
            if author.at > last.at {
                *last = author;
            }
        }
    }
    let all = by_actor.into_values();
    all.map(|(addresses, last)| (spelling.few(addresses, MAX_NAMED), last))
        .collect()
}
