//! Lists the locks of a state without reading every lock of a running apply.
//!
//! The transaction of such an apply lists its locks. This module reads a growing sample, and when
//! it meets a live apply for the second time, it skips all that the apply lists. Reservations, the
//! locks of stopped applies and those that no transaction lists are all read.

use super::read::ListedLocks;
use super::{Locker, lock_key};
use crate::{Error, Listing, Version, Versioned};
use pravo_model::transaction::ApplyScope;
use pravo_model::{LeaseStatus, Lock, LockKind, TransactionId};
use std::collections::BTreeMap;

/// Up to this number of locks, all are read.
const FEW: usize = 32;

/// The locks of a state.
#[derive(Debug)]
pub struct LockListing {
    /// The locks that were read, by address. Every holder has at least one among them.
    pub read: Listing<Versioned<Lock>>,
    /// The other locks of running applies, each made from one of the same apply that was read.
    pub skipped: Vec<Lock>,
    /// The lists of those applies.
    pub(super) scopes: BTreeMap<TransactionId, ApplyScope>,
}

impl Locker {
    /// Lists all locks and reservations.
    ///
    /// # Errors
    /// Fails if the locks can't be listed.
    pub async fn lock_listing(&self) -> Result<LockListing, Error> {
        Ok(self.lock_listing_of(self.state.listed_locks().await?).await)
    }

    pub(super) async fn lock_listing_of(&self, mut unread: ListedLocks) -> LockListing {
        let mut listing = LockListing {
            read: Listing::default(),
            skipped: Vec::new(),
            scopes: BTreeMap::new(),
        };
        let mut times_met = BTreeMap::<TransactionId, usize>::new();
        let mut sample_size = 2;

        while !unread.is_empty() {
            let sample = self
                .state
                .read_locks(&take_sample(&mut unread, sample_size))
                .await;
            for lock in sample
                .found
                .iter()
                .filter(|lock| lock.kind == LockKind::Lock)
            {
                let Some(txn) = &lock.txn else { continue };
                let times = times_met.entry(txn.clone()).or_default();
                *times += 1;

                if *times == 2
                    && unread.len() > FEW
                    && let Some(scope) = self.scope_of(lock).await
                {
                    let skipped = scope
                        .holds
                        .iter()
                        .filter(|addr| unread.remove(&lock_key(addr)).is_some());
                    listing.skipped.extend(skipped.map(|addr| Lock {
                        addr: addr.clone(),
                        ..lock.value.clone()
                    }));
                    listing.scopes.insert(txn.clone(), scope);
                }
            }
            listing.read.append(sample);
            sample_size *= 4;
        }

        listing.read.found.sort_by(|a, b| a.addr.cmp(&b.addr));
        listing
    }

    /// Returns the list of the live apply that holds a lock, if that can be read.
    async fn scope_of(&self, lock: &Lock) -> Option<ApplyScope> {
        if self.lease_status(lock) == LeaseStatus::Stale {
            return None;
        }
        let transaction = self.state.transaction(lock.txn.as_ref()?).await.ok()??;

        // The lock of a plan names a stopped apply if it has taken that apply's lock over.
        let process = &transaction.holder;
        let is_holder = process.host == lock.holder.host
            && process.pid == lock.holder.pid
            && process.pid_start == lock.holder.pid_start;
        transaction.scope.filter(|_| is_holder)
    }
}

/// Takes out about `size` keys that are evenly spread, or all of them if they are few.
fn take_sample(keys: &mut ListedLocks, size: usize) -> Vec<(String, Option<Version>)> {
    let step = if keys.len() <= FEW {
        1
    } else {
        keys.len().div_ceil(size)
    };
    let sample = Vec::from_iter(keys.keys().skip(step / 2).step_by(step).cloned());
    sample
        .iter()
        .filter_map(|key| keys.remove_entry(key))
        .collect()
}
