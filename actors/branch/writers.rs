//! Finds the last write of a resource, an output or a policy, and says whose it is.
//!
//! A record names its writer. For all else only the log does, which is read backwards.

use super::Item;
use super::foreign::{Author, Undo};
use super::owner::Writer;
use crate::run::RunError;
use crate::trunk::{Ancestry, CommitRelation};
use pravo_model::branch::{BranchName, ConfigDigests, Edit};
use pravo_model::transaction::Commit;
use pravo_model::{Action, Record, Status, Transaction};
use pravo_store::State;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

/// The number of transactions that are read first. Each further read takes twice as many.
const FIRST_READ: usize = 8;

/// The last write of something.
#[derive(Clone, Debug, Default)]
pub(super) struct LastWrite {
    pub(super) commit: Option<Commit>,
    pub(super) branch: Option<BranchWrite>,
}

/// The note of a write by a branch with a name.
#[derive(Clone, Debug)]
pub(super) struct BranchWrite {
    name: BranchName,
    /// The commit at which the branch has left its base.
    base: String,
    edit: Edit,
    /// The command that has to undo it, if an apply of the old text would not.
    pub(super) undo: Option<Undo>,
}

/// The commits by which a checkout tells its own writes and those of its base from all others.
pub(super) struct History {
    /// The commit of the base. For `-skip-unmerged` that is the one of the checkout.
    pub(super) base: String,
    /// The commits that were made on the branch since then.
    pub(super) own_commits: BTreeSet<String>,
    pub(super) name: Option<BranchName>,
    /// True if the base is the newest commit of the main branch.
    pub(super) is_of_main: bool,
    pub(super) ancestry: Arc<dyn Ancestry>,
}

/// The result of a search in the log.
pub(super) struct LoggedWrites {
    pub(super) found: BTreeMap<Item, LastWrite>,
    /// True if the search has ended at its limit, so that the others may have older writes.
    pub(super) is_cut_short: bool,
}

impl LastWrite {
    /// Returns the write that has given a record its configuration.
    pub(super) fn of_record(record: &Record) -> Self {
        match record.branch_note() {
            Some(note) => Self {
                commit: Some(note.commit.clone()),
                branch: Some(BranchWrite {
                    name: note.branch.clone(),
                    base: note.base.clone(),
                    edit: note.edit.clone(),
                    undo: match &note.moved_from {
                        Some(from) => Some(Undo::MoveTo(from.clone())),
                        None => (note.edit.before.is_none() && record.extras.is_imported)
                            .then_some(Undo::Forget),
                    },
                }),
            },
            None => Self::of_commit(record.extras.commit.as_deref()),
        }
    }

    fn of_commit(hash: Option<&str>) -> Self {
        let commit = hash.map(|hash| Commit {
            hash: hash.to_owned(),
            dirty: false,
        });
        Self {
            commit,
            branch: None,
        }
    }

    /// Returns the write of a transaction. `in_base` is the digest that the base of its branch has
    /// for the item, if the log notes that, and `recorded` is the one that the state has now.
    fn of_transaction(
        transaction: &Transaction,
        item: &Item,
        in_base: Option<&Option<String>>,
        recorded: Option<String>,
    ) -> Self {
        let side = |digest: Option<String>| digest.map(ConfigDigests::only);
        let mut branch = None;
        if let Some((edits, in_base)) = transaction.branch.as_ref().zip(in_base) {
            let edit = Edit::between(side(in_base.clone()), side(recorded));
            if edit.is_empty() {
                return Self::of_commit(Some(&edits.base));
            }
            let is_forgotten = item.node().is_some_and(|it| edits.forgotten.contains(it));
            branch = Some(BranchWrite {
                name: edits.branch.clone(),
                base: edits.base.clone(),
                edit,
                undo: is_forgotten.then_some(Undo::Import),
            });
        }

        let commit = transaction.holder.commit.clone();
        Self { commit, branch }
    }
}

/// Returns the records that a transaction has removed, and the outputs and policies that it has
/// written. Each comes with the digest that the base of its branch has, if the log notes that.
fn items_of(transaction: &Transaction) -> BTreeMap<Item, Option<&Option<String>>> {
    let mut items = BTreeMap::new();
    if transaction.status == Status::Rejected {
        return items;
    }

    let outputs = transaction.outputs.iter();
    items.extend(outputs.map(|name| (Item::Output(name.clone()), None)));
    for change in &transaction.changes {
        if change.action == Action::Policy {
            items.insert(Item::Policy(change.addr.clone()), None);
        } else if change.before_revision > 0 && change.after_revision == 0 {
            items.insert(Item::Node(change.addr.clone()), None);
        }
    }

    // These are logged before the first change, so they are known even if the apply is killed.
    if let Some(edits) = &transaction.branch {
        for (address, in_base) in &edits.removed {
            items.insert(Item::Node(address.clone()), Some(in_base));
        }
        for (name, in_base) in &edits.outputs {
            items.insert(Item::Output(name.clone()), Some(in_base));
        }
        for (address, in_base) in &edits.policies {
            items.insert(Item::Policy(address.clone()), Some(in_base));
        }
    }
    items
}

impl History {
    /// Returns the history of the main branch at its newest commit.
    pub(super) fn of_main(commit: String, ancestry: Arc<dyn Ancestry>) -> Self {
        Self {
            base: commit,
            own_commits: BTreeSet::new(),
            name: None,
            is_of_main: true,
            ancestry,
        }
    }

    /// Asks git about the commits of many writes at once, so that [`History::writer`] need not.
    pub(super) fn look_up<'a>(&self, writes: impl Iterator<Item = &'a LastWrite>) {
        let commits = writes.filter_map(|it| Some(it.commit.as_ref()?.hash.as_str()));
        let is_new = |hash: &&str| *hash != self.base && !self.own_commits.contains(*hash);
        let commits = Vec::from_iter(BTreeSet::from_iter(commits.filter(is_new)));
        if !commits.is_empty() {
            self.ancestry.relations(&self.base, &commits);
        }
    }

    /// Says whose a write is. The configurations are those of the state and of the base, and are
    /// `None` where it lacks the item.
    pub(super) fn writer(
        &self,
        write: &LastWrite,
        recorded: Option<&ConfigDigests>,
        in_base: Option<&ConfigDigests>,
    ) -> Writer {
        let Some(commit) = &write.commit else {
            return Writer::Outside;
        };
        if self.own_commits.contains(&commit.hash) {
            return Writer::Own;
        }

        let is_contained = self.contains(&commit.hash);
        match &write.branch {
            _ if is_contained && !commit.dirty => Writer::Base,
            Some(branch) if Some(&branch.name) == self.name.as_ref() => Writer::Own,
            Some(branch) => branch.seen_from(recorded, in_base),
            None if is_contained => Writer::Outside,
            None => Writer::Unnamed,
        }
    }

    /// Returns the author of a write, for messages.
    pub(super) fn author(&self, write: &LastWrite) -> Author {
        match (&write.branch, &write.commit) {
            (Some(BranchWrite { name, base, .. }), _) => {
                let is_stacked = self.is_of_main && !self.contains(base);
                Author::Branch(name.clone(), is_stacked.then(|| base.clone()))
            }
            (None, Some(commit)) => Author::Commit(commit.hash.clone()),
            (None, None) => Author::Unknown,
        }
    }

    /// Returns true if the base has a commit. One that the clone lacks counts like one of another
    /// branch, so the answer does not depend on which branches were fetched.
    fn contains(&self, commit: &str) -> bool {
        commit == self.base
            || self.ancestry.relations(&self.base, &[commit]) == [CommitRelation::Older]
    }
}

impl BranchWrite {
    /// Returns its writer as a checkout of another branch sees it.
    pub(super) fn seen_from(
        &self,
        recorded: Option<&ConfigDigests>,
        checkout: Option<&ConfigDigests>,
    ) -> Writer {
        Writer::Named(self.edit.status(recorded, checkout))
    }
}

/// Reads at most `limit` transactions, newest first, and stops once each of the `wanted` items has
/// its write. Each comes with the digest of what the state has for it.
pub(super) async fn search_log(
    state: &State,
    mut wanted: BTreeMap<Item, Option<String>>,
    limit: usize,
) -> Result<LoggedWrites, RunError> {
    let mut found = BTreeMap::new();
    let mut ids = Vec::new();
    if !wanted.is_empty() {
        ids = state.transaction_ids_after("").await?;
    }

    let mut rest = &ids[..ids.len().min(limit)];
    let mut count = FIRST_READ;
    while !rest.is_empty() && !wanted.is_empty() {
        let (next, older) = rest.split_at(count.min(rest.len()));
        for transaction in state.some_transactions(next).await.into_whole()? {
            for (item, in_base) in items_of(&transaction) {
                if let Some(recorded) = wanted.remove(&item) {
                    let write = LastWrite::of_transaction(&transaction, &item, in_base, recorded);
                    found.insert(item, write);
                }
            }
        }
        (rest, count) = (older, count * 2);
    }

    Ok(LoggedWrites {
        found,
        is_cut_short: ids.len() > limit && !wanted.is_empty(),
    })
}
