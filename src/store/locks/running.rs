//! Finds the applies that are running, and waits for them.

use super::all::LOCK_GRACE_PERIOD;
use super::{LockListing, Locker, lock_key};
use crate::Error;
use pravo_model::text::one_line;
use pravo_model::transaction::{ApplyScope, ForcedChanges, short_hash};
use pravo_model::{Address, LeaseStatus, Lock, LockKind, TransactionId};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::time::Duration;
use tokio::time::Instant;

/// The pause between two checks of an apply that is still taking its locks.
const PAUSE: Duration = Duration::from_millis(100);

/// An apply that holds locks.
#[derive(Clone, Debug)]
pub struct RunningApply {
    /// Its transaction.
    pub txn: TransactionId,
    /// One of its locks.
    pub lock: Lock,
    /// The nodes that it holds.
    pub nodes: BTreeSet<Address>,
    /// The addresses of the families that it holds.
    pub families: BTreeSet<Address>,
}

/// Formats it as `the apply of commit HASH (WHO on HOST)`.
impl RunningApply {
    /// Returns the job that runs it.
    pub fn holder(&self) -> &pravo_model::Holder {
        &self.lock.holder
    }
}

impl fmt::Display for RunningApply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let holder = &self.lock.holder;
        match &holder.commit {
            Some(commit) => write!(f, "the apply of commit {}", short_hash(&commit.hash))?,
            None => f.write_str("another apply")?,
        }

        let who = one_line(holder.who());
        write!(f, " ({who} on {})", one_line(holder.host.name()))
    }
}

impl Locker {
    /// Returns the applies that hold the live locks of a listing, the oldest first.
    pub fn running_applies(&self, listing: &LockListing) -> Vec<RunningApply> {
        let read = listing.read.found.iter().map(|stored| &stored.value);
        let mut by_txn = BTreeMap::new();
        for lock in read.chain(&listing.skipped) {
            let Some(txn) = lock.txn.as_ref().filter(|_| lock.kind == LockKind::Lock) else {
                continue;
            };

            // The lock of a plan names a stopped apply too, if it has taken one of its locks over.
            let process = (txn, lock.holder.host.as_str(), lock.holder.pid);
            let apply = by_txn.entry(process).or_insert_with(|| RunningApply {
                txn: txn.clone(),
                lock: lock.clone(),
                nodes: BTreeSet::new(),
                families: BTreeSet::new(),
            });
            if lock.addr.is_family() {
                apply.families.insert(lock.addr.clone());
            } else {
                apply.nodes.insert(lock.addr.clone());
            }
        }

        let mut applies = Vec::from_iter(by_txn.into_values());
        // One that has no node yet, or none any more, is not at work.
        applies
            .retain(|it| !it.nodes.is_empty() && self.lease_status(&it.lock) != LeaseStatus::Stale);
        applies
    }

    /// Returns what an apply changes only because of `-replace`, once it has begun.
    ///
    /// # Errors
    /// Fails if its transaction can't be read.
    pub async fn renewal_of(&self, apply: &RunningApply) -> Result<Option<ForcedChanges>, Error> {
        Ok(self.scope_of_apply(apply).await?.and_then(|it| it.renewal))
    }

    /// Returns the nodes that an apply concerns, from its beginning to its end.
    ///
    /// # Errors
    /// Fails if its transaction can't be read.
    pub async fn scope_of_apply(&self, apply: &RunningApply) -> Result<Option<ApplyScope>, Error> {
        let transaction = self.state.transaction(&apply.txn).await?;
        Ok(transaction.and_then(|it| it.scope))
    }

    /// Returns those of the applies that still hold their locks.
    ///
    /// # Errors
    /// Fails if a lock can't be read.
    pub async fn still_running(
        &self,
        applies: &[RunningApply],
    ) -> Result<Vec<RunningApply>, Error> {
        let keys = Vec::from_iter(applies.iter().map(|it| (lock_key(&it.lock.addr), None)));
        let locks = self.state.read_locks(&keys).await.into_whole()?;
        let live = locks
            .iter()
            .filter(|it| self.lease_status(it) != LeaseStatus::Stale);
        let nonces = BTreeSet::from_iter(live.map(|it| &it.nonce));

        let running = applies.iter().filter(|it| nonces.contains(&it.lock.nonce));
        Ok(running.cloned().collect())
    }

    /// Gives applies that are still taking their locks a moment to begin or to give up. Returns
    /// those that have not given up.
    ///
    /// # Errors
    /// Fails if a lock can't be read.
    pub async fn once_begun(&self, applies: Vec<RunningApply>) -> Result<Vec<RunningApply>, Error> {
        let deadline = Instant::now() + LOCK_GRACE_PERIOD;
        let mut running = Vec::new();
        for apply in applies {
            let mut left = vec![apply];
            while let [apply] = &left[..]
                && Instant::now() < deadline
                && !self.has_begun(&apply.lock).await
            {
                tokio::time::sleep(PAUSE).await;
                left = self.still_running(&left).await?;
            }
            running.extend(left);
        }
        Ok(running)
    }
}
