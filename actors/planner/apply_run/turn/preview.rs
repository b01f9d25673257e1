//! Takes the turn of a job whose plan has no actors: a preview of one of many roots, or a file.

use super::{claim_of, has_missed, note_finished, write_mark};
use crate::run::RunError;
use pravo_model::Time;
use pravo_model::policy::Rules;
use pravo_plan::Plan;
use pravo_store::{Locker, RunningApply};
use pravo_team::{JobOrder, TrunkOptions};

/// The turn of a job in one root that it has previewed.
pub struct PreviewedTurn<'a> {
    /// The way in which the job gets along with others.
    pub trunk: &'a TrunkOptions,
    /// The state, and the job as the holder of its locks.
    pub locker: &'a Locker,
    /// The preview.
    pub preview: &'a Plan,
}

impl PreviewedTurn<'_> {
    /// Marks the job as the newest. Returns true if an older one is running, or has been since the
    /// preview, so that the root has to be planned again. `rules` are the declared policies.
    ///
    /// # Errors
    /// Fails if a newer job has started, or if the state can't be read or written.
    pub async fn claim(&self, rules: &Rules, now: Time) -> Result<bool, RunError> {
        let Some(claim) = claim_of(self.job_order(), self.preview, None) else {
            return Ok(false);
        };
        Ok(write_mark(&claim, self.locker, now).await? && self.is_overtaken(rules).await?)
    }

    /// Like [`PreviewedTurn::claim`], without the mark.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub async fn is_overtaken(&self, rules: &Rules) -> Result<bool, RunError> {
        let Self {
            locker, preview, ..
        } = self;

        // The locks come first, so that an apply which ends in between shows in the records.
        let listing = locker.lock_listing().await?;
        let running = locker.running_applies(&listing);
        let (older, _) = self.job_order().split_older(running, RunningApply::holder);
        Ok(!older.is_empty()
            || has_missed(locker, rules, preview, listing).await?
            || self.has_newer_records().await?)
    }

    /// Returns true if somebody has written a record that the preview changes. An apply finds that
    /// by its locks, and a preview takes none.
    async fn has_newer_records(&self) -> Result<bool, RunError> {
        if !self.preview.has_changes() {
            return Ok(false);
        }

        let records = self.locker.state().records().await?;
        let mut changes = self.preview.changes.iter().filter(|it| it.needs_consent());
        Ok(changes.any(|change| {
            let expected = self.preview.expects.get(&change.address);
            records
                .get(&change.address)
                .zip(expected)
                .is_some_and(|(record, expected)| {
                    record.revision > expected.count || record.generation != expected.generation
                })
        }))
    }

    /// Notes that the job has nothing to do in this root.
    ///
    /// # Errors
    /// Fails if the mark can't be written.
    pub async fn finish(&self) -> Result<(), RunError> {
        note_finished(self.job_order(), self.locker, self.preview).await
    }

    fn job_order(&self) -> JobOrder<'_> {
        JobOrder {
            trunk: self.trunk,
            holder: self.locker.holder(),
        }
    }
}
