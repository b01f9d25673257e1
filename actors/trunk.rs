//! Keeps the CI jobs of different commits in order when they apply to one state.
//!
//! Two jobs are ordered by git's ancestry. Their `-sequence` numbers decide only where git can't.
//! The state keeps a *mark*, [`NewestJobMark`], with the newest job that has started and the last
//! one that has finished. A job uses it in three steps:
//!
//! 1. [`JobOrder::give_way`] stops the job if the mark names a newer one.
//! 2. [`JobOrder::mark`] names this job in the mark, so that older jobs stop.
//! 3. [`JobOrder::finish`] records that its whole commit is applied. The next job finds the commits
//!    that it skips from there.
//!
//! # Invariants
//!
//! - An unattended job never undoes a newer commit, unless it has `-allow-older`.
//! - A job is superseded, and exits with 0, only if the other job's commit may contain its own.
//! - A job that finishes late never replaces a newer one as the last finished job.
//!
//! This module only computes. `planner/plan_run/others.rs` and `planner/apply_run/turn.rs` read
//! and write the mark. `docs/internals/decisions/0016-jobs-of-a-trunk.md` has the reasons.

mod commit_range;

pub use commit_range::{CommitRange, CommitRole};

use crate::codes;
use crate::run::{ErrorKind, RunError};
use pravo_model::newest::{FinishedJob, NumberedJob};
use pravo_model::transaction::short_hash;
use pravo_model::{Diagnostic, Holder, NewestJobMark, Time};
use pravo_store::RunningApply;
use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// The relation of another commit to the commit of this job.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CommitRelation {
    /// It is the same commit.
    Same,
    /// It is an ancestor.
    Older,
    /// It is a descendant.
    Newer,
    /// It is on another branch.
    Unrelated,
    /// The history that this job has does not tell.
    Unknown,
}

/// The history of a repository.
pub trait Ancestry: fmt::Debug + Send + Sync {
    /// Returns the relation of each of the `others` to the commit `own`, in their order.
    fn relations(&self, own: &str, others: &[&str]) -> Vec<CommitRelation>;

    /// Returns the parents and the time of the commit `own`, which even a shallow clone knows.
    fn header(&self, own: &str) -> CommitHeader;
}

/// The parents and the time of a commit.
#[derive(Clone, Debug, Default)]
pub struct CommitHeader {
    /// The hashes of its parents. The first is the commit before it on its branch.
    pub parents: Vec<String>,
    /// The time at which it was committed.
    pub time: Option<Time>,
}

/// The options for ordering a job among those of other commits.
#[derive(Clone, Debug)]
pub struct TrunkOptions {
    /// The history.
    pub ancestry: Arc<dyn Ancestry>,
    /// True with `-auto-approve`. The job then never undoes a newer commit, and the caller plans
    /// again whenever [`crate::Applied::plans_again`] asks for that.
    pub is_unattended: bool,
    /// `-allow-older`: this job counts as the newest.
    pub allows_older: bool,
    /// `-allow-skipped`: a conflict with a skipped commit is only a warning.
    pub allows_skipped: bool,
    /// True with `-replace`. That work is in no commit, so no newer job takes it over.
    pub replaces: bool,
}

/// Compares this job with others.
#[derive(Clone, Copy)]
pub(crate) struct JobOrder<'a> {
    pub(crate) trunk: &'a TrunkOptions,
    pub(crate) holder: &'a Holder,
}

/// Returns true if a job has a commit or a number, by which it can be compared with others.
pub(crate) fn is_ranked(holder: &Holder) -> bool {
    holder.commit.is_some() || holder.sequence.is_some()
}

impl<'a> JobOrder<'a> {
    pub(crate) fn has_number(self) -> bool {
        self.holder.sequence.is_some()
    }

    /// Returns true if the job applies the changes that no older job blocks before it waits.
    pub(crate) fn applies_in_parts(self, lock_timeout: Duration) -> bool {
        self.trunk.is_unattended && !lock_timeout.is_zero()
    }

    /// Returns true if a plan that undoes a newer commit is refused, and not just warned of.
    pub(crate) fn refuses_older(self) -> bool {
        self.trunk.is_unattended && !self.trunk.allows_older
    }

    fn commit(self) -> Option<&'a str> {
        self.holder.commit.as_ref().map(|it| it.hash.as_str())
    }

    fn header(self) -> CommitHeader {
        let header = self.commit().map(|own| self.trunk.ancestry.header(own));
        header.unwrap_or_default()
    }

    pub(crate) fn relations(self, commits: BTreeSet<&str>) -> BTreeMap<&str, CommitRelation> {
        let own = self.commit();
        let (same, others): (Vec<_>, Vec<_>) = commits.into_iter().partition(|it| Some(*it) == own);
        let found = match own {
            Some(own) if !others.is_empty() => self.trunk.ancestry.relations(own, &others),
            _ => vec![CommitRelation::Unknown; others.len()],
        };

        let same = same
            .into_iter()
            .map(|commit| (commit, CommitRelation::Same));
        same.chain(others.into_iter().zip(found)).collect()
    }

    pub(crate) fn relation(self, commit: Option<&str>) -> CommitRelation {
        let relations = self.relations(commit.into_iter().collect());
        relations
            .into_values()
            .next()
            .unwrap_or(CommitRelation::Unknown)
    }

    /// Compares another job with this one. Its number decides only what git can't.
    fn order(self, relation: CommitRelation, number: Option<u64>) -> Option<Ordering> {
        match relation {
            CommitRelation::Older => Some(Ordering::Less),
            CommitRelation::Newer => Some(Ordering::Greater),
            _ => Some(number?.cmp(&self.holder.sequence?)),
        }
    }

    fn is_older_than(self, finished: &FinishedJob) -> bool {
        let relation = self.relation(finished.commit.as_deref());
        self.order(relation, finished.number) == Some(Ordering::Greater)
    }

    /// Splits running applies into those of older jobs and the rest.
    pub(crate) fn split_older(
        self,
        applies: Vec<RunningApply>,
    ) -> (Vec<RunningApply>, Vec<RunningApply>) {
        let commits = applies
            .iter()
            .filter_map(|it| it.lock.holder.commit.clone());
        let commits = Vec::from_iter(commits.map(|it| it.hash));
        let relations = self.relations(commits.iter().map(String::as_str).collect());

        applies.into_iter().partition(|apply| {
            let holder = &apply.lock.holder;
            let relation = match &holder.commit {
                Some(commit) => relations[commit.hash.as_str()],
                None => CommitRelation::Unknown,
            };
            self.order(relation, holder.sequence) == Some(Ordering::Less)
        })
    }

    /// Returns true if the mark names this job as the newest.
    pub(crate) fn is_marked(self, newest: &NewestJobMark) -> bool {
        newest.commit.as_deref() == self.commit()
            && (!self.has_number() || newest.sequence.as_ref().is_some_and(|it| self.is_own(it)))
    }

    fn is_own(self, sequence: &NumberedJob) -> bool {
        self.holder.sequence == Some(sequence.number) && sequence.commit.as_deref() == self.commit()
    }

    /// Returns the mark with this job as the newest.
    pub(crate) fn mark(self, old: &NewestJobMark, now: Time) -> NewestJobMark {
        // A job marks itself before each part that it applies. The first time has to stay, because
        // `why_not_contained` compares it with the time of a commit.
        if self.is_marked(old) {
            return old.clone();
        }

        let commit = self.commit().map(str::to_owned);
        let own = self.holder.sequence.map(|number| NumberedJob {
            number,
            commit: commit.clone(),
            marked_at: Some(now),
        });

        // Without this field, the mark would be taken for that of a finished job.
        let before_first = || FinishedJob {
            first_commit_at: self.header().time,
            ..FinishedJob::default()
        };
        NewestJobMark {
            commit,
            // A hotfix from a laptop has no number. If it erased 42, a late job 41 would run again.
            sequence: own.or_else(|| old.sequence.clone()),
            finished: Some(old.last_finished().unwrap_or_else(before_first)),
            ..old.clone()
        }
    }

    /// Returns the mark with this job as the last finished one, unless a newer one has finished.
    pub(crate) fn finish(self, old: &NewestJobMark) -> NewestJobMark {
        let last = old.last_finished();

        // Job 41 may write this note after job 42 has finished. Going back to 41 would make the
        // next job treat the commit of 42 as skipped.
        if !self.is_marked(old) && last.as_ref().is_none_or(|it| self.is_older_than(it)) {
            return old.clone();
        }

        let mut new = old.clone();
        let mut finished = FinishedJob {
            commit: self.commit().map(str::to_owned),
            number: self.holder.sequence,
            ..FinishedJob::default()
        };
        if let Some(own) = self.holder.sequence {
            // This commit contains those of all lower numbers. After `-allow-older` the numbers may
            // have started again, so the higher ones mean nothing either.
            new.attempts
                .retain(|it| it.number > own && !self.trunk.allows_older);
        } else if let Some(last) = last.filter(|it| it.number.is_some()) {
            // An apply without a number has not checked the commits that it skipped. The next job
            // with a number must still look back to the last such job.
            finished.number = last.number;
            finished.commit_of_number = last.commit_of_number.or(last.commit);
        }
        new.finished = Some(finished);
        new
    }

    /// Fails if the mark has a higher number than this job.
    pub(crate) fn refuse_if_superseded(self, newest: &NewestJobMark) -> Result<(), RunError> {
        let (Some(own), Some(newer)) = (self.holder.sequence, &newest.sequence) else {
            return Ok(());
        };
        if newer.number <= own {
            return Ok(());
        }

        let commit = newer.commit.as_deref().map(short_hash);
        let of_commit = commit.map(|it| format!(" of commit {it}"));
        let other = format!("job {}{}", newer.number, of_commit.unwrap_or_default());

        // If this job exited with 0 here, no job would ever apply its commit.
        if let Some(reason) = self.why_not_contained(newer) {
            let summary = format!("job {own} has a lower number than {other}, but {reason}");
            let help = "if that number was too high, run the newest job once with -allow-older";
            return Err(job_order_error(
                Diagnostic::error(summary).with_help(help),
                codes::OLDER_COMMIT,
            ));
        }

        if self.trunk.replaces {
            let summary = format!(
                "job {own} is superseded by {other}, which does not take over its -replace"
            );
            let help = "run the newest commit with -replace";
            return Err(job_order_error(
                Diagnostic::error(summary).with_help(help),
                codes::OLDER_COMMIT,
            ));
        }

        let summary = format!("job {own} is superseded by {other}, which takes over its work");
        Err(job_order_error(
            Diagnostic::error(summary),
            codes::SUPERSEDED,
        ))
    }

    /// Says why the commit of another job can't contain that of this one, if that is certain.
    fn why_not_contained(self, other: &NumberedJob) -> Option<&'static str> {
        match self.relation(other.commit.as_deref()) {
            CommitRelation::Same | CommitRelation::Newer => None,
            CommitRelation::Older => Some("a newer commit"),
            CommitRelation::Unrelated => Some("a commit which that one does not contain"),
            CommitRelation::Unknown => {
                // A shallow clone has no history. But the other commit can't contain this one if it
                // is its parent, or if its job began before this commit was made.
                let CommitHeader { parents, time } = self.header();
                let is_child = other.commit.as_ref().is_some_and(|it| parents.contains(it));
                let is_younger = time.zip(other.marked_at).is_some_and(|(own, at)| own > at);
                (is_child || is_younger).then_some("a newer commit")
            }
        }
    }

    /// Fails if a newer job has started. Job 41 can get a runner after job 42 has finished, and its
    /// apply would then roll back the edits of 42. A person who confirms the plan only gets a
    /// warning about a newer commit.
    pub(crate) fn give_way(self, newest: &NewestJobMark) -> Result<(), RunError> {
        if self.trunk.allows_older {
            return Ok(());
        }
        self.refuse_if_superseded(newest)?;
        match self.behind(newest) {
            Some(summary) if self.refuses_older() => Err(older_commit(summary)),
            _ => Ok(()),
        }
    }

    /// Returns a warning if the mark has a newer commit than this job.
    pub(crate) fn behind(self, newest: &NewestJobMark) -> Option<String> {
        let commit = newest.commit.as_deref()?;
        (self.relation(Some(commit)) == CommitRelation::Newer).then(|| {
            let commit = short_hash(commit);
            format!("this plan may undo the newer commit {commit}, which has been applied since")
        })
    }
}

/// Returns true if `other` is a later commit than `own` of the same pull request. After an amend
/// or a rebase only their times tell.
pub(crate) fn is_later_push(ancestry: &dyn Ancestry, own: &str, other: &str) -> bool {
    match ancestry.relations(own, &[other])[..] {
        [CommitRelation::Newer] => true,
        [CommitRelation::Unrelated] => ancestry.header(other).time > ancestry.header(own).time,
        _ => false,
    }
}

/// Returns the error for an apply that would undo a newer commit.
pub fn older_commit(summary: String) -> RunError {
    let help = "apply the newest commit; to go back on purpose, pass -allow-older";
    job_order_error(
        Diagnostic::error(summary).with_help(help),
        codes::OLDER_COMMIT,
    )
}

/// Returns the error of a job that may not plan again in place of its saved plan, for these
/// reasons.
pub fn beyond_saved_plan(reasons: &[String]) -> RunError {
    let mut diagnostic =
        Diagnostic::error("saved plan is stale, and no new plan can stand in for it:");
    for reason in reasons {
        diagnostic.add_cause("- ", Diagnostic::error(reason));
    }
    job_order_error(
        diagnostic.with_help("run this job again, from its plan on"),
        codes::BEYOND_SAVED_PLAN,
    )
}

/// Returns the error of a job that has to stop for another. Planning again would not help.
pub(crate) fn job_order_error(diagnostic: Diagnostic, code: &'static str) -> RunError {
    RunError {
        error_kind: ErrorKind::Stale,
        diagnostics: vec![diagnostic.with_code(code)],
    }
}
