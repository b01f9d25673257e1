//! Finds the running applies that conflict with an [`ApplyIntent`].

use super::all::LOCK_GRACE_PERIOD;
use super::{ApplyIntent, LockError, Locker, lock_key};
use pravo_model::transaction::ApplyScope;
use pravo_model::{Address, LeaseStatus, Lock, Status, TransactionId};
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::time::Instant;

/// The pause between two attempts to read the transaction of an apply that is still taking its
/// locks.
const PAUSE: Duration = Duration::from_millis(200);

impl Locker {
    /// Fails if a running apply conflicts with an intent. The `own` locks are not read.
    ///
    /// # Errors
    /// Names the first lock of such an apply, or one that can't be read.
    pub async fn refuse_conflicts(
        &self,
        intent: &ApplyIntent,
        own: impl Iterator<Item = &Address>,
    ) -> Result<(), LockError> {
        self.refuse_conflicts_within(LOCK_GRACE_PERIOD, intent, own)
            .await
    }

    /// Like [`Locker::refuse_conflicts`]. An apply that builds on too many records to name them in
    /// its locks gets some time to begin, and to list them in its transaction.
    pub(super) async fn refuse_conflicts_within(
        &self,
        timeout: Duration,
        intent: &ApplyIntent,
        own: impl Iterator<Item = &Address>,
    ) -> Result<(), LockError> {
        let mut keys = self.state.listed_locks().await?;
        for addr in own {
            keys.remove(&lock_key(addr));
        }
        let used = Vec::from_iter(
            intent
                .uses
                .iter()
                .filter_map(|addr| keys.remove_entry(&lock_key(addr))),
        );
        let listing = self.lock_listing_of(keys).await;

        let mut others = self.state.read_locks(&used).await;
        others.append(listing.read);
        let mut suspects = others.into_whole()?;
        suspects.retain(|lock| {
            intent.conflicts_with(lock) && self.lease_status(lock) != LeaseStatus::Stale
        });
        suspects.sort_by(|a, b| a.addr.cmp(&b.addr));

        let mut scopes = listing.scopes;
        let deadline = Instant::now() + timeout;
        let wildcards = suspects
            .iter()
            .filter(|lock| ApplyIntent::has_wildcard_scope(lock));
        for txn in BTreeSet::from_iter(wildcards.filter_map(|lock| lock.txn.as_ref())) {
            if !scopes.contains_key(txn)
                && let Some(scope) = self.wait_for_scope(txn, deadline).await
            {
                scopes.insert(txn.clone(), scope);
            }
        }

        scopes.retain(|_, scope| intent.is_compatible_with(scope));
        let is_cleared = |lock: &Lock| {
            lock.txn
                .as_ref()
                .is_some_and(|txn| scopes.contains_key(txn))
        };
        self.refuse_if_live(suspects, |lock| !is_cleared(lock))
    }

    /// Returns the list of an apply. It is empty once the apply has succeeded, because its records
    /// then show what it did.
    async fn wait_for_scope(&self, txn: &TransactionId, deadline: Instant) -> Option<ApplyScope> {
        loop {
            match self.state.transaction(txn).await.ok()? {
                Some(transaction) if transaction.status == Status::Running => {
                    return transaction.scope;
                }
                Some(transaction) => {
                    return (transaction.status == Status::Applied).then(ApplyScope::default);
                }
                None if Instant::now() >= deadline => return None,
                None => tokio::time::sleep(PAUSE).await,
            }
        }
    }
}
