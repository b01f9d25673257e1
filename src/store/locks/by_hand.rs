//! Releases locks for `state unlock`, and ends them for `state recover`.

use super::{Locker, lock_key, locked_by};
use crate::{Durability, Error, Versioned};
use pravo_model::{
    Address, Holder, LeaseStatus, Lock, LockKind, ProcessStatus, Record, TransactionId,
};
use std::sync::Arc;

/// A node whose lock was released.
#[derive(Clone, Debug, PartialEq)]
pub struct UnlockedNode {
    /// The node.
    pub addr: Address,
    /// The released lock, or `None` if it was unreadable.
    pub lock: Option<Box<Lock>>,
    /// If true, the lock was the only trace of a create that may have left an object.
    pub is_create_in_doubt: bool,
}

/// The result of trying to release a lock.
#[derive(Clone, Debug, PartialEq)]
pub enum UnlockOutcome {
    /// It is released.
    Released(UnlockedNode),
    /// Nobody held the node.
    Free,
    /// A running command holds it, so only force releases it.
    Live(Box<Lock>),
}

impl Locker {
    /// Releases the lock or reservation on a node. A live lock of another process needs force. An
    /// unreadable one does not, because no command can renew it either. If an apply left the lock,
    /// the record is marked so that the next plan refreshes it.
    ///
    /// # Errors
    /// Fails if the state can't be written, or another command took the lock in the meantime.
    pub async fn unlock(&self, addr: &Address, force: bool) -> Result<UnlockOutcome, Error> {
        let found = match self.state.lock(addr).await {
            Err(Error::Broken { .. }) => return self.unlock_broken(addr).await,
            found => found?,
        };
        let Some(found) = found else {
            return Ok(UnlockOutcome::Free);
        };
        let live = found.kind == LockKind::Lock && self.lease_status(&found) == LeaseStatus::Live;
        if live && !force {
            return Ok(UnlockOutcome::Live(Box::new(found.value)));
        }
        if let Some(released) = self.drop_lock(&found).await? {
            return Ok(UnlockOutcome::Released(released));
        }
        Err(self.state.conflict(&lock_key(addr)))
    }

    /// Releases all stale locks, those that can't be read, and expired reservations.
    ///
    /// # Errors
    /// A state that can't be read or written.
    pub async fn unlock_stale(&self) -> Result<Vec<UnlockedNode>, Error> {
        let mut released = Vec::new();
        let locks = self.state.list_locks().await?;
        for (key, error) in locks.unreadable {
            let Some(addr) = locked_by(&key) else {
                return Err(error);
            };
            if let UnlockOutcome::Released(unreadable) = self.unlock_broken(&addr).await? {
                released.push(unreadable);
            }
        }
        for found in locks.found {
            if self.lease_status(&found) == LeaseStatus::Stale {
                released.extend(self.drop_lock(&found).await?);
            }
        }
        Ok(released)
    }

    /// Makes the locks of an apply stale, unless its process is seen to run. Returns its holder if
    /// there were any.
    ///
    /// # Errors
    /// Fails if the state can't be read or written.
    pub async fn end_locks_of(&self, txn: &TransactionId) -> Result<Option<Arc<Holder>>, Error> {
        let mut locks = self.state.list_locks().await?.found;
        locks.retain(|lock| {
            lock.kind == LockKind::Lock
                && lock.txn.as_ref() == Some(txn)
                && self.process_status(&lock.holder) == ProcessStatus::Unknown
                && self.lease_status(lock) != LeaseStatus::Stale
        });

        for lock in &locks {
            // After a refusal somebody is using the lock, and it stays theirs.
            let (key, text) = (lock_key(&lock.addr), lock.ended().to_text());
            self.state
                .replace(&key, text, &lock.version, Durability::Synced)
                .await?;
        }
        Ok(locks.first().map(|lock| Arc::clone(&lock.holder)))
    }

    /// Deletes a lock, or returns `None` if it changed since it was read. The record of an apply
    /// that stopped is first marked to be read again.
    async fn drop_lock(&self, found: &Versioned<Lock>) -> Result<Option<UnlockedNode>, Error> {
        let mut is_create_in_doubt = false;
        if found.txn.is_some() {
            let record = self.readable_record(&found.addr).await?;
            // A lock without the start of its process is from a version that set no marks.
            is_create_in_doubt = self.is_create_in_doubt(found, record.as_deref()).await
                || record.is_none() && found.holder.pid_start.is_none();
            self.forget_refresh(record).await?;
        }
        let key = lock_key(&found.addr);
        let is_deleted = self.state.delete(&key, &found.version).await?;
        Ok(is_deleted.then(|| UnlockedNode {
            addr: found.addr.clone(),
            lock: Some(Box::new(found.value.clone())),
            is_create_in_doubt,
        }))
    }

    /// Returns `None` also for a damaged record, whose lock would otherwise prevent its repair.
    async fn readable_record(&self, addr: &Address) -> Result<Option<Versioned<Record>>, Error> {
        match self.state.record(addr).await {
            Err(error) if error.is_damage() => Ok(None),
            found => found,
        }
    }

    async fn forget_refresh(&self, record: Option<Versioned<Record>>) -> Result<(), Error> {
        let Some(stored) = record.filter(|stored| stored.refreshed_at.is_some()) else {
            return Ok(());
        };
        let mut record = stored.value;
        record.refreshed_at = None;
        record.updated_at = Some(self.clock.now());
        self.state
            .put_record(&record, Some(&stored.version))
            .await?;
        Ok(())
    }

    /// Removes an unreadable lock. An apply may have left it, so the record is always marked for a
    /// refresh.
    async fn unlock_broken(&self, addr: &Address) -> Result<UnlockOutcome, Error> {
        self.forget_refresh(self.readable_record(addr).await?)
            .await?;
        let key = lock_key(addr);
        let Some(object) = self.state.objects().get(&key).await? else {
            return Ok(UnlockOutcome::Free);
        };
        if !self.state.delete(&key, &object.version).await? {
            return Err(self.state.conflict(&key));
        }
        Ok(UnlockOutcome::Released(UnlockedNode {
            addr: addr.clone(),
            lock: None,
            is_create_in_doubt: false,
        }))
    }
}
