//! Finds in the log the work of a branch that no record names: its deletes, outputs and policies.

use pravo_model::{Action, Address, Transaction};
use std::collections::{BTreeMap, BTreeSet};

/// All that a commit of the branch was the last to write.
#[derive(Debug, Default)]
pub struct BranchWrites {
    pub(super) nodes: BTreeSet<Address>,
    pub(super) outputs: BTreeSet<String>,
    pub(super) policies: BTreeSet<Address>,
}

impl BranchWrites {
    /// Finds the work of some commits in a log, which has the newest transaction first.
    pub fn by(commits: &BTreeSet<String>, log: &[Transaction]) -> Self {
        let mut nodes = BTreeMap::new();
        let mut outputs = BTreeMap::new();
        let mut policies = BTreeMap::new();

        for transaction in log.iter().rev() {
            let commit = transaction.holder.commit.as_ref();
            let is_own = commit.is_some_and(|it| commits.contains(&it.hash));
            outputs.extend(transaction.outputs.iter().map(|name| (name, is_own)));

            for change in &transaction.changes {
                match change.action {
                    Action::Policy => policies.insert(&change.addr, is_own),
                    Action::Read | Action::Refresh | Action::Drift | Action::Edges => None,
                    _ => nodes.insert(&change.addr, is_own),
                };
            }
        }

        Self {
            nodes: own(nodes),
            outputs: own(outputs),
            policies: own(policies),
        }
    }
}

fn own<T: Clone + Ord>(last: BTreeMap<&T, bool>) -> BTreeSet<T> {
    let own = last.into_iter().filter(|(_, is_own)| *is_own);
    own.map(|(key, _)| key.clone()).collect()
}
