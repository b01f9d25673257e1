//! Finds the commits that a job skips: those before its own whose jobs have not run.

use crate::{JobOrder, TrunkOptions};
use pravo_model::newest::{FinishedJob, UnfinishedJob};
use pravo_model::{Holder, NewestJobMark};

/// The number of unfinished jobs that the mark remembers.
const KEPT_ATTEMPTS: usize = 64;

/// The history between the last finished job and this one.
pub struct CommitRange {
    /// The last finished job. It has neither a commit nor a number if there is none.
    pub finished: FinishedJob,
    /// True if every job before this one has run.
    pub is_next: bool,
    /// True if this job's commit merges a branch into a commit up to which every job has run.
    pub merges_drafts: bool,
    attempts: Vec<UnfinishedJob>,
}

/// Says how a job treats an earlier commit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommitRole {
    /// The commit may have a job that has not run.
    Skipped,
    /// Its job has run. Any move or forget that is left of it is followed, but it needs no proof.
    Attempted,
    /// It had no job, or one whose plan has failed.
    Ignored,
}

impl CommitRange {
    /// Returns the role of each of these commits, which come after their parents.
    pub fn roles(&self, commits: &[&str]) -> Vec<CommitRole> {
        let attempt = |commit: &str| {
            self.attempts
                .iter()
                .rfind(|it| it.commit.as_deref() == Some(commit))
        };
        let last_in_turn = commits
            .iter()
            .rposition(|it| attempt(it).is_some_and(|it| it.is_next));

        let role = |(index, commit): (usize, &&str)| match attempt(commit) {
            // Its plan failed in its turn, so a queue would have applied nothing of it either.
            Some(attempt) if attempt.is_broken => CommitRole::Ignored,
            Some(_) => CommitRole::Attempted,
            // A push of five commits starts one job. If the numbers have no gap up to a later
            // commit, this one never had a job of its own.
            None if self.is_next || Some(index) < last_in_turn => CommitRole::Ignored,
            None => CommitRole::Skipped,
        };
        commits.iter().enumerate().map(role).collect()
    }
}

impl TrunkOptions {
    /// Returns the history that the job of `holder` has to read, if there is any.
    pub fn commit_range(&self, holder: &Holder, newest: &NewestJobMark) -> Option<CommitRange> {
        let job_order = JobOrder {
            trunk: self,
            holder,
        };

        // With `-allow-older` a low number says nothing, since the numbers may have started again.
        if !self.allows_older && job_order.refuse_if_superseded(newest).is_err() {
            return None;
        }
        let commit_range = job_order.commit_range(newest);

        // A job that is in turn skips nothing, unless a failed apply before it has left moves
        // undone. And a job behind the last finished one has no commits between the two.
        let is_empty = commit_range.is_next && commit_range.attempts.iter().all(|it| it.is_broken);
        let is_late = || !self.allows_older && job_order.is_older_than(&commit_range.finished);
        (!is_empty && !is_late()).then_some(commit_range)
    }

    /// Returns the mark with a note that the job of `holder` has run.
    pub fn with_attempt(
        &self,
        holder: &Holder,
        old: &NewestJobMark,
        has_plan_failed: bool,
    ) -> NewestJobMark {
        let job_order = JobOrder {
            trunk: self,
            holder,
        };
        let commit_range = job_order.commit_range(old);
        let mut new = old.clone();

        // Nobody looks back beyond the last finished job, so an earlier attempt needs no note.
        let Some(number) = holder
            .sequence
            .filter(|it| Some(*it) > commit_range.finished.number)
        else {
            return new;
        };

        // A job that runs too early may fail just because the earlier commits are not applied.
        let is_next = commit_range.is_next || commit_range.merges_drafts;

        // If a first run has begun to apply, a second run whose plan fails must not hide that.
        let was_sound = old
            .attempts
            .iter()
            .any(|it| it.number == number && !it.is_broken);
        new.attempts.retain(|it| it.number != number);
        new.attempts.push(UnfinishedJob {
            number,
            commit: job_order.commit().map(str::to_owned),
            is_next,
            is_broken: has_plan_failed && is_next && !was_sound,
        });

        new.attempts.sort_by_key(|it| it.number);
        new.attempts
            .drain(..new.attempts.len().saturating_sub(KEPT_ATTEMPTS));
        new
    }
}

impl JobOrder<'_> {
    fn commit_range(self, newest: &NewestJobMark) -> CommitRange {
        let last = newest.last_finished().unwrap_or_default();
        let mut finished = last.clone();

        // Only a job with a number has checked what it skipped, so the range begins at the last of
        // those, even if somebody has applied by hand since.
        if self.has_number() {
            finished.commit = finished.commit_of_number.take().or(finished.commit);
        }
        let mut attempts = newest.attempts.clone();
        attempts.retain(|it| Some(it.number) < self.holder.sequence);

        // A job that failed in its turn has run, just as in a queue, so this one may follow it.
        let in_turn = attempts.iter().filter(|it| it.is_next);
        let mut jobs = Vec::from_iter(in_turn.map(|it| (it.commit.as_deref(), Some(it.number))));
        jobs.extend([&last, &finished].map(|it| (it.commit.as_deref(), it.number)));

        let parents = self.header().parents;
        let first_parent = parents.first().map(String::as_str);
        let is_next = jobs
            .iter()
            .any(|(commit, number)| self.follows(*commit, *number, &parents));
        let merges_drafts =
            parents.len() > 1 && jobs.iter().any(|(commit, _)| *commit == first_parent);
        CommitRange {
            finished,
            is_next,
            merges_drafts,
            attempts,
        }
    }

    /// Returns true if there can be no job between another one and this one.
    fn follows(self, commit: Option<&str>, number: Option<u64>, parents: &[String]) -> bool {
        let numbers = number.zip(self.holder.sequence);
        match (commit, self.commit(), numbers) {
            (.., Some((last, own))) if last.checked_add(1) == Some(own) => true,
            // Numbers may have gaps, as on GitLab. A merge commit does not count here, because the
            // commits of its other parent may have had jobs.
            (Some(last), Some(own), _) => last == own || parents == [last],
            // Without git, a number that is not higher is a job that is run again.
            (.., Some((last, own))) => own <= last,
            // Nothing comes before the first commit of a repository.
            _ => parents.is_empty(),
        }
    }
}
