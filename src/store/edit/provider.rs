//! Gives records another provider source, for a provider that has a new name.

use super::Edit;
use crate::{Error, LockError, Locker, Versioned};
use pravo_state::{Action, Record, TransactionKind};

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
        let done = edit.replace_provider(records, source).await;
        edit.end(open, done, &format!("given to {source}")).await
    }
}

impl Edit {
    async fn replace_provider(
        &mut self,
        records: &[Versioned<Record>],
        source: &str,
    ) -> Result<usize, Error> {
        for stored in records {
            let mut next = self.next(stored);
            next.origin_mut().provider = source.into();
            let state = self.locker.state();
            state.put_record(&next, Some(&stored.version)).await?;
            self.note(
                &stored.addr,
                Action::ReplaceProvider,
                stored.revision,
                next.revision,
            );
        }
        Ok(records.len())
    }
}
