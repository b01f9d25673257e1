//! Writes a job into the mark: as the newest that has started, and as the last that has finished.

use super::JobOrder;
use pravo_model::newest::{FinishedJob, NumberedJob};
use pravo_model::{NewestJobMark, Time};

impl JobOrder<'_> {
    /// Returns true if the mark names this job as the newest.
    pub fn is_marked(self, newest: &NewestJobMark) -> bool {
        newest.commit.as_deref() == self.commit()
            && (!self.has_number() || newest.sequence.as_ref().is_some_and(|it| self.is_own(it)))
    }

    fn is_own(self, sequence: &NumberedJob) -> bool {
        self.holder.sequence == Some(sequence.number) && sequence.commit.as_deref() == self.commit()
    }

    /// Returns the mark with this job as the newest.
    pub(super) fn mark(self, old: &NewestJobMark, now: Time) -> NewestJobMark {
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
        let header = self.header();

        // Without this field, the mark would be taken for that of a finished job.
        let before_first = || FinishedJob {
            first_commit_at: header.time,
            ..FinishedJob::default()
        };
        NewestJobMark {
            commit,
            time: header.time,
            parents: header.parents.clone(),
            written: old.last_written(),
            // A hotfix from a laptop has no number. If it erased 42, a late job 41 would run again.
            sequence: own.or_else(|| old.sequence.clone()),
            finished: Some(old.last_finished().unwrap_or_else(before_first)),
            ..old.clone()
        }
    }

    /// Returns the mark with this job as the last finished one, unless a newer one has finished.
    #[must_use]
    pub fn finish(self, old: &NewestJobMark) -> NewestJobMark {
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
}
