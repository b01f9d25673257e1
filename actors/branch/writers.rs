//! Finds the last write of a resource, an output or a policy, and says whose it is.
//!
//! A record names its writer. For all else only the log does, which `log.rs` searches.

use super::foreign::{Author, Undo};
use super::owner::Writer;
use pravo_model::branch::{BranchName, ConfigDigests, Edit};
use pravo_model::transaction::Commit;
use pravo_model::{Record, Time, Transaction, TransactionId};
use pravo_team::{Ancestry, CommitRelation};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The last write of something.
#[derive(Clone, Debug, Default)]
pub(super) struct LastWrite {
    pub(super) commit: Option<Commit>,
    pub(super) branch: Option<BranchWrite>,
    /// Its transaction, if no record names it.
    pub(super) logged_in: Option<TransactionId>,
}

/// The note of a write by a branch with a name.
#[derive(Clone, Debug)]
pub(super) struct BranchWrite {
    pub(super) name: BranchName,
    pub(super) time: Option<Time>,
    /// The commit at which the branch has left its base.
    pub(super) base: String,
    edit: Edit,
    /// The command that has to undo it, if an apply of the old text would not.
    pub(super) undo: Option<Undo>,
}

/// The commits by which a checkout tells its own writes and those of its base from all others.
pub(super) struct History {
    /// The commit of the base. For `-skip-unmerged` that is the one of the checkout, which is
    /// empty outside of git.
    pub(super) base: String,
    /// The commits that were made on the branch since then.
    pub(super) own_commits: BTreeSet<String>,
    pub(super) name: Option<BranchName>,
    /// The names that `-closed` gives.
    pub(super) closed: BTreeSet<String>,
    /// True if the base is the newest commit of the main branch.
    pub(super) is_of_main: bool,
    pub(super) ancestry: Arc<dyn Ancestry>,
}

impl LastWrite {
    /// Returns the write that has given a record its configuration.
    pub(super) fn of_record(record: &Record) -> Self {
        match record.branch_note() {
            Some(note) => Self {
                commit: Some(note.commit.clone()),
                branch: Some(BranchWrite {
                    name: note.branch.clone(),
                    time: record.applied_at.or(record.updated_at),
                    base: note.base.clone(),
                    edit: note.edit.clone(),
                    undo: match &note.moved_from {
                        Some(from) => Some(Undo::MoveTo(from.clone())),
                        None => (note.edit.before.is_none() && record.extras.is_imported)
                            .then_some(Undo::Forget),
                    },
                }),
                logged_in: None,
            },
            None => Self::of_commit(record.extras.commit.as_deref()),
        }
    }

    pub(super) fn of_commit(hash: Option<&str>) -> Self {
        let commit = hash.map(|hash| Commit {
            hash: hash.to_owned(),
            dirty: false,
        });
        Self {
            commit,
            ..Self::default()
        }
    }

    /// Returns the write of a transaction. `in_base` is the digest that the base of its branch has
    /// for the item, if the log notes that, and `recorded` is the one that the state has now.
    pub(super) fn of_transaction(
        transaction: &Transaction,
        in_base: Option<Option<String>>,
        recorded: Option<String>,
        is_forgotten: bool,
    ) -> Self {
        let side = |digest: Option<String>| digest.map(ConfigDigests::only);
        let mut branch = None;
        if let Some((edits, in_base)) = transaction.branch.as_ref().zip(in_base) {
            let edit = Edit::between(side(in_base), side(recorded));
            if edit.is_empty() {
                return Self::of_commit(Some(&edits.base));
            }
            branch = Some(BranchWrite {
                name: edits.branch.clone(),
                time: Some(transaction.started),
                base: edits.base.clone(),
                edit,
                undo: is_forgotten.then_some(Undo::Import),
            });
        }

        Self {
            commit: transaction.holder.commit.clone(),
            branch,
            logged_in: Some(transaction.id.clone()),
        }
    }
}

impl History {
    /// Returns the history of the main branch at its newest commit.
    pub(super) fn of_main(commit: String, ancestry: Arc<dyn Ancestry>) -> Self {
        Self {
            base: commit,
            own_commits: BTreeSet::new(),
            name: None,
            closed: BTreeSet::new(),
            is_of_main: true,
            ancestry,
        }
    }

    /// Asks git about the commits of many writes at once, so that [`History::writer`] need not.
    pub(super) fn look_up<'a>(&self, writes: impl Iterator<Item = &'a LastWrite>) {
        let commits = writes.filter_map(|it| Some(it.commit.as_ref()?.hash.as_str()));
        let is_new = |hash: &&str| *hash != self.base && !self.own_commits.contains(*hash);
        let commits = Vec::from_iter(BTreeSet::from_iter(commits.filter(is_new)));
        if !commits.is_empty() && !self.base.is_empty() {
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
            Some(branch) if self.closed.contains(&branch.name.name) => Writer::Closed,
            Some(branch) if self.has_name(&branch.name) => Writer::Own,
            Some(branch) => branch.seen_from(recorded, in_base),
            None if is_contained => Writer::Outside,
            None => Writer::Unnamed,
        }
    }

    /// Returns true if the checkout is that of a branch.
    pub(super) fn has_name(&self, branch: &BranchName) -> bool {
        self.name
            .as_ref()
            .is_some_and(|it| it.is_same_request(branch))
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
    pub(super) fn contains(&self, commit: &str) -> bool {
        commit == self.base
            || !self.base.is_empty()
                && self.ancestry.relations(&self.base, &[commit]) == [CommitRelation::Older]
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
