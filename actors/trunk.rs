//! Tells which of two jobs on one state is the newer, by their numbers or else by their commits.
//!
//! Read next: `planner/plan_run/others.rs` and `planner/apply_run/turn.rs` act on the answer, and
//! `docs/internals/decisions/0016-jobs-of-a-trunk.md` says why that is enough.

use crate::codes;
use crate::run::{ErrorKind, RunError};
use pravo_state::newest::Sequence;
use pravo_state::transaction::short_hash;
use pravo_state::{Diagnostic, Holder, Newest};
use pravo_store::RunningApply;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

/// The place of another commit in the history of this job's own.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Relation {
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
    fn relations(&self, own: &str, others: &[&str]) -> Vec<Relation>;
}

/// The way in which a plan and its apply get along with the jobs of other commits.
#[derive(Clone, Debug)]
pub struct Trunk {
    /// The history.
    pub ancestry: Arc<dyn Ancestry>,
    /// True if nobody reads the plan. It then never undoes a newer commit, and the caller plans
    /// again whenever [`crate::Applied::plans_again`] asks for that.
    pub is_unattended: bool,
    /// True if this job counts as the newest, whatever has come before it.
    pub allows_older: bool,
}

/// The place of this job among the others.
#[derive(Clone, Copy)]
pub(crate) struct Rank<'a> {
    pub(crate) trunk: &'a Trunk,
    pub(crate) holder: &'a Holder,
}

/// Returns true if a job has a commit or a number, by which it can be compared with others.
pub(crate) fn is_ranked(holder: &Holder) -> bool {
    holder.commit.is_some() || holder.sequence.is_some()
}

impl<'a> Rank<'a> {
    pub(crate) fn has_number(self) -> bool {
        self.holder.sequence.is_some()
    }

    /// Returns true if the job applies what is free, and waits for the rest.
    pub(crate) fn splits(self, lock_timeout: Duration) -> bool {
        self.trunk.is_unattended && !lock_timeout.is_zero()
    }

    /// Returns true if a plan that undoes a newer commit is refused, and not just warned of.
    pub(crate) fn refuses_older(self) -> bool {
        self.trunk.is_unattended && !self.trunk.allows_older && !self.has_number()
    }

    fn commit(self) -> Option<&'a str> {
        self.holder.commit.as_ref().map(|it| it.hash.as_str())
    }

    pub(crate) fn relations(self, commits: BTreeSet<&str>) -> BTreeMap<&str, Relation> {
        let own = self.commit();
        let (same, others): (Vec<_>, Vec<_>) = commits.into_iter().partition(|it| Some(*it) == own);
        let found = match own {
            Some(own) if !others.is_empty() => self.trunk.ancestry.relations(own, &others),
            _ => vec![Relation::Unknown; others.len()],
        };

        let same = same.into_iter().map(|commit| (commit, Relation::Same));
        same.chain(others.into_iter().zip(found)).collect()
    }

    pub(crate) fn relation(self, commit: Option<&str>) -> Relation {
        let relations = self.relations(commit.into_iter().collect());
        relations.into_values().next().unwrap_or(Relation::Unknown)
    }

    /// Splits running applies into those of older jobs and the rest.
    pub(crate) fn split_older(
        self,
        applies: Vec<RunningApply>,
    ) -> (Vec<RunningApply>, Vec<RunningApply>) {
        let holders = Vec::from_iter(applies.iter().map(|it| Arc::clone(&it.lock.holder)));
        let numbers = |holder: &Holder| holder.sequence.zip(self.holder.sequence);
        let unnumbered = holders.iter().filter(|it| numbers(it).is_none());
        let commits = unnumbered.filter_map(|it| Some(it.commit.as_ref()?.hash.as_str()));
        let relations = self.relations(commits.collect());

        applies.into_iter().partition(|apply| {
            let holder = &apply.lock.holder;
            match (numbers(holder), &holder.commit) {
                (Some((theirs, own)), _) => theirs < own,
                (None, Some(commit)) => relations[commit.hash.as_str()] == Relation::Older,
                (None, None) => false,
            }
        })
    }

    /// Returns the mark with this job as the newest.
    pub(crate) fn mark(self, old: &Newest) -> Newest {
        let commit = self.commit().map(str::to_owned);
        let own = self.holder.sequence.map(|number| Sequence {
            number,
            commit: commit.clone(),
        });
        Newest {
            commit,
            sequence: own.or_else(|| old.sequence.clone()),
        }
    }

    /// Fails if the mark has a higher number than this job.
    pub(crate) fn refuse_if_superseded(self, newest: &Newest) -> Result<(), RunError> {
        let (Some(own), Some(newer)) = (self.holder.sequence, &newest.sequence) else {
            return Ok(());
        };
        if newer.number <= own {
            return Ok(());
        }

        let commit = newer.commit.as_deref().map(short_hash);
        let of_commit = commit.map(|it| format!(" of commit {it}"));
        let other = format!("job {}{}", newer.number, of_commit.unwrap_or_default());

        // To give way would lose this commit and all that follow, while every job succeeds.
        if self.relation(newer.commit.as_deref()) == Relation::Older {
            let summary = format!("job {own} has a lower number than {other}, but a newer commit");
            let help = "if that number was too high, run the newest job once with -allow-older";
            return Err(given_way(
                Diagnostic::error(summary).with_help(help),
                codes::OLDER_COMMIT,
            ));
        }

        let summary = format!("job {own} is superseded by {other}, which takes over its work");
        Err(given_way(Diagnostic::error(summary), codes::SUPERSEDED))
    }

    /// Returns a sentence about the commit of the mark, if that is newer than this job's.
    pub(crate) fn behind(self, newest: &Newest) -> Option<String> {
        let commit = newest.commit.as_deref().filter(|_| !self.has_number())?;
        (self.relation(Some(commit)) == Relation::Newer).then(|| {
            let commit = short_hash(commit);
            format!("this plan may undo the newer commit {commit}, which has been applied since")
        })
    }
}

/// Returns the error for an apply that would undo a newer commit.
pub(crate) fn older_commit(sentence: String) -> RunError {
    let help = "apply the newest commit; to go back on purpose, pass -allow-older";
    given_way(
        Diagnostic::error(sentence).with_help(help),
        codes::OLDER_COMMIT,
    )
}

/// Returns the error of a job that gives way to the work of another. No new plan would mend it.
pub(crate) fn given_way(diagnostic: Diagnostic, code: &'static str) -> RunError {
    RunError {
        error_kind: ErrorKind::Stale,
        diagnostics: vec![diagnostic.with_code(code)],
    }
}
