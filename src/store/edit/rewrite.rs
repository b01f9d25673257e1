//! Edits that change a field of records, and leave them at their addresses.

use super::Edit;
use crate::{Error, LockError, Locker, Versioned};
use pravo_model::{Action, Record, TransactionKind};

impl Locker {
    /// Changes the provider of records as they were read. Nothing else of them changes.
    ///
    /// # Errors
    /// Fails if a node is locked, if a record was written meanwhile, or if the state can't be
    /// written.
    pub async fn replace_provider(
        &self,
        records: &[Versioned<Record>],
        source: &str,
    ) -> Result<(), LockError> {
        let addrs = records.iter().map(|stored| stored.addr.clone()).collect();
        let (mut edit, open) = Edit::begin(self, &addrs, TransactionKind::Edit).await?;
        let change = |record: &mut Record| record.origin_mut().provider = source.into();
        let done = edit
            .rewrite(records, &Action::ReplaceProvider, change)
            .await;
        edit.end(open, done, &format!("given to {source}")).await
    }

    /// Marks a record as tainted, so that the next plan replaces its object.
    ///
    /// # Errors
    /// See [`Locker::replace_provider`].
    pub async fn taint(&self, stored: Versioned<Record>) -> Result<(), LockError> {
        let addrs = [stored.addr.clone()].into();
        let (mut edit, open) = Edit::begin(self, &addrs, TransactionKind::Edit).await?;
        let change = |record: &mut Record| {
            record.tainted = true;
            record.config_hash.clear();
        };
        let done = edit.rewrite(&[stored], &Action::Taint, change).await;
        edit.end(open, done, "tainted").await
    }

    /// Accepts what reads have found: records without any object are removed, and the others no
    /// longer name drifted attributes. They stay marked, so the next plan still looks at them. With
    /// `keeps_revisions`, those make no saved plan stale.
    ///
    /// # Errors
    /// See [`Locker::replace_provider`].
    pub async fn accept_drift(
        &self,
        records: Vec<Versioned<Record>>,
        keeps_revisions: bool,
    ) -> Result<(), LockError> {
        let addrs = records.iter().map(|stored| stored.addr.clone()).collect();
        let (gone, changed): (Vec<_>, Vec<_>) = records
            .into_iter()
            .partition(|it| it.gone && it.extras.deposed.is_empty());

        let (mut edit, open) = Edit::begin(self, &addrs, TransactionKind::Edit).await?;
        let done = async {
            let change = |record: &mut Record| {
                record.extras.drifted_in.clear();
                record.revision -= u64::from(keeps_revisions);
            };
            let count = edit.rewrite(&changed, &Action::Refresh, change).await?;
            Ok(count + edit.remove(&gone).await?)
        };
        let done = done.await;
        edit.end(open, done, "refreshed").await
    }

    /// Takes the tainted mark off a record. Its object may be half made, so the next plan reads it
    /// and compares it with the configuration.
    ///
    /// # Errors
    /// See [`Locker::replace_provider`].
    pub async fn untaint(&self, stored: Versioned<Record>) -> Result<(), LockError> {
        let addrs = [stored.addr.clone()].into();
        let (mut edit, open) = Edit::begin(self, &addrs, TransactionKind::Edit).await?;
        let change = |record: &mut Record| {
            record.tainted = false;
            record.refreshed_at = None;
            record.config_hash.clear();
        };
        let done = edit.rewrite(&[stored], &Action::Untaint, change).await;
        edit.end(open, done, "untainted").await
    }
}

impl Edit {
    async fn rewrite(
        &mut self,
        records: &[Versioned<Record>],
        action: &Action,
        change: impl Fn(&mut Record),
    ) -> Result<usize, Error> {
        for stored in records {
            let mut next = self.next(stored);
            change(&mut next);
            let state = self.locker.state();
            state.put_record(&next, Some(&stored.version)).await?;
            self.note(&stored.addr, action.clone(), stored.revision, next.revision);
        }
        Ok(records.len())
    }
}
