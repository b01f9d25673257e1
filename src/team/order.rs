//! Keeps the CI jobs of different commits in order when they apply to one state.
//!
//! Git and the parents of a commit order two jobs. Their `-sequence` numbers decide only where
//! those can't. The state keeps a *mark*, [`NewestJobMark`], which a job uses in three steps:
//!
//! 1. [`Claim::next_mark`] stops the job if the mark names a newer one. Otherwise it names this job
//!    in the mark, so that older jobs stop.
//! 2. [`Claim::check`] looks at the mark again, once the job holds its locks.
//! 3. [`JobOrder::finish`] records that its whole commit is applied. The next job finds the commits
//!    that it skips from there.
//!
//! # Invariants
//!
//! - A saved plan and an unattended job never undo a newer commit, unless they have `-allow-older`.
//! - A job is superseded, and exits with 0, only if the other job's commit may contain its own.
//! - A job that finishes late never replaces a newer one as the last finished job.
//!
//! `docs/internals/decisions/0016-jobs-of-a-trunk.md` has the reasons.

mod claim;
mod mark;
mod refusal;
mod standing;
#[cfg(test)]
mod tests;
mod verdict;

pub use claim::Claim;
pub use refusal::{Refusal, UndoneWork};

use crate::{Ancestry, CommitHeader, CommitRelation};
use pravo_model::newest::{FinishedJob, NumberedJob};
use pravo_model::{Holder, NewestJobMark};
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The options for ordering a job among those of other commits.
#[derive(Clone, Debug)]
pub struct TrunkOptions {
    /// The history.
    pub ancestry: Arc<dyn Ancestry>,
    /// True with `-auto-approve`. The job then never undoes a newer commit, and the caller plans
    /// again whenever an apply asks for that.
    pub is_unattended: bool,
    /// `-allow-older`: this job counts as the newest.
    pub allows_older: bool,
    /// `-allow-skipped`: a conflict with a skipped commit is only a warning.
    pub allows_skipped: bool,
    /// True with `-replace`. That work is in no commit, so no newer job takes it over.
    pub replaces: bool,
    /// The first plan of the job, which all its later plans share.
    pub first_plan: Arc<FirstPlan>,
}

/// The facts about the first plan of a job. Later plans see more, but their checkout is no newer.
#[derive(Debug, Default)]
pub struct FirstPlan {
    /// The last commit that had written when it read the mark, once it has done so.
    writer: OnceLock<Option<String>>,
    is_saved: bool,
    /// The commit of a saved plan. The checkout may have another with the same files, or none.
    commit: Option<String>,
}

impl FirstPlan {
    /// Describes a plan that was saved from this commit, and has seen this mark.
    pub fn saved(commit: Option<&str>, seen: &NewestJobMark) -> Self {
        let plan = Self {
            is_saved: true,
            commit: commit.map(str::to_owned),
            ..Self::default()
        };
        plan.note(seen);
        plan
    }

    /// Notes the mark that a plan has read, unless an earlier plan has done so.
    pub fn note(&self, seen: &NewestJobMark) {
        self.writer
            .get_or_init(|| seen.last_written().map(|it| it.hash));
    }
}

/// Compares this job with others.
#[derive(Clone, Copy)]
pub struct JobOrder<'a> {
    /// Its options.
    pub trunk: &'a TrunkOptions,
    /// Its commit and its number.
    pub holder: &'a Holder,
}

/// Returns true if a job has a commit or a number, by which it can be compared with others.
pub fn is_ranked(holder: &Holder) -> bool {
    holder.commit.is_some() || holder.sequence.is_some()
}

impl<'a> JobOrder<'a> {
    /// Returns true with `-sequence`.
    pub fn has_number(self) -> bool {
        self.holder.sequence.is_some()
    }

    /// Returns true if the job applies the changes that no older job blocks before it waits.
    pub fn applies_in_parts(self, lock_timeout: Duration) -> bool {
        self.trunk.is_unattended && !lock_timeout.is_zero()
    }

    /// Returns true if a plan that undoes a newer commit is refused, and not just warned of.
    pub fn refuses_older(self) -> bool {
        self.trunk.is_unattended && !self.trunk.allows_older
    }

    /// Returns true if this job, once it is marked in place of `old`, does the work of older jobs.
    ///
    /// Without `-sequence`, it has to be unattended and to descend from the marked commit. Any
    /// other plan is applied unchanged.
    pub fn takes_over_from(self, old: &NewestJobMark) -> bool {
        let follows = || self.relation(old.commit.as_deref()) == CommitRelation::Older;
        self.has_number() || self.trunk.is_unattended && follows()
    }

    /// Splits the work of other jobs into that of older ones and the rest.
    pub fn split_older<T>(self, all: Vec<T>, holder: fn(&T) -> &Holder) -> (Vec<T>, Vec<T>) {
        let commits = all.iter().filter_map(|it| holder(it).commit.clone());
        let commits = Vec::from_iter(commits.map(|it| it.hash));
        let relations = self.relations(commits.iter().map(String::as_str).collect());

        all.into_iter().partition(|work| {
            let holder = holder(work);
            let relation = match &holder.commit {
                Some(commit) => relations[commit.hash.as_str()],
                None => CommitRelation::Unknown,
            };
            self.order(relation, holder.sequence) == Some(Ordering::Less)
        })
    }

    /// Fails if the mark has a higher number than this job.
    ///
    /// # Errors
    /// Says if the other job takes over the work of this one.
    pub fn refuse_if_superseded(self, newest: &NewestJobMark) -> Result<(), Refusal> {
        let (Some(own), Some(other)) = (self.holder.sequence, &newest.sequence) else {
            return Ok(());
        };
        if other.number <= own {
            return Ok(());
        }

        // If this job exited with 0 although the other lacks its commit, no job would apply that.
        let other = other.clone();
        Err(match self.why_not_contained(&other) {
            Some(why) => Refusal::WrongNumber { own, other, why },
            None if self.trunk.replaces => Refusal::LostReplacement { own, other },
            None => Refusal::Superseded { own, other },
        })
    }

    pub(crate) fn commit(self) -> Option<&'a str> {
        self.holder.commit.as_ref().map(|it| it.hash.as_str())
    }

    pub(crate) fn header(self) -> CommitHeader {
        let header = self.commit().map(|own| self.trunk.ancestry.header(own));
        header.unwrap_or_default()
    }

    pub(crate) fn is_older_than(self, finished: &FinishedJob) -> bool {
        let relation = self.relation(finished.commit.as_deref());
        self.order(relation, finished.number) == Some(Ordering::Greater)
    }

    fn relations(self, commits: BTreeSet<&str>) -> BTreeMap<&str, CommitRelation> {
        let own = self.commit();
        let (same, others): (Vec<_>, Vec<_>) = commits.into_iter().partition(|it| Some(*it) == own);
        let found = match own {
            Some(own) if !others.is_empty() => self.trunk.ancestry.relations(own, &others),
            _ => vec![CommitRelation::Unknown; others.len()],
        };

        // Even a shallow clone knows the parents of its commit.
        let is_parent = |commit: &str| self.header().parents.iter().any(|it| it == commit);
        let others = others.into_iter().zip(found).map(|found| match found {
            (commit, CommitRelation::Unknown) if is_parent(commit) => {
                (commit, CommitRelation::Older)
            }
            found => found,
        });
        let same = same.into_iter().map(|it| (it, CommitRelation::Same));
        same.chain(others).collect()
    }

    fn relation(self, commit: Option<&str>) -> CommitRelation {
        let mut relations = self.relations(commit.into_iter().collect()).into_values();
        relations.next().unwrap_or(CommitRelation::Unknown)
    }

    /// Compares another job with this one. Its number decides only what git can't.
    fn order(self, relation: CommitRelation, number: Option<u64>) -> Option<Ordering> {
        match relation {
            CommitRelation::Older => Some(Ordering::Less),
            CommitRelation::Newer => Some(Ordering::Greater),
            CommitRelation::Same | CommitRelation::Unrelated | CommitRelation::Unknown => {
                Some(number?.cmp(&self.holder.sequence?))
            }
        }
    }

    /// Says why the commit of another job can't contain that of this one, if that is certain.
    fn why_not_contained(self, other: &NumberedJob) -> Option<&'static str> {
        match self.relation(other.commit.as_deref()) {
            CommitRelation::Same | CommitRelation::Newer => None,
            CommitRelation::Older => Some("a newer commit"),
            CommitRelation::Unrelated => Some("a commit which that one does not contain"),
            // The other commit can't contain this one if its job began before this one was made.
            CommitRelation::Unknown => {
                let times = self.header().time.zip(other.marked_at);
                let is_younger = times.is_some_and(|(own, marked_at)| own > marked_at);
                is_younger.then_some("a newer commit")
            }
        }
    }
}
