//! Marks a lock right before its object is created. If the apply is killed, the mark is the only
//! trace of an object that may exist.

use super::{HeldLock, LockLost, Locker};
use pravo_model::{Lock, Record};
use std::sync::Arc;

/// The field of a lock that says that its object is being created.
const CREATING: &str = "creating";

/// Returns true if the lock has the mark of a create.
fn is_marked(lock: &Lock) -> bool {
    lock.rest.get(CREATING) == Some(&true.into())
}

fn mark(lock: &mut Lock) {
    Arc::make_mut(&mut lock.rest).insert(CREATING.to_owned(), true.into());
}

impl HeldLock {
    /// Returns true if the lock has the mark of a create.
    pub fn has_create_mark(&self) -> bool {
        is_marked(&self.lock)
    }

    /// Leaves the mark out of later renewals. Call it once the object is recorded.
    pub fn clear_create_mark(&mut self) {
        Arc::make_mut(&mut self.lock.rest).shift_remove(CREATING);
    }
}

impl Locker {
    /// Marks and renews the lock of a node whose object is about to be created. The mark outlives
    /// a power cut.
    ///
    /// # Errors
    /// Fails if the lock is lost, or if the state does not confirm the write.
    pub async fn mark_create(&self, held: &mut HeldLock) -> Result<(), LockLost> {
        mark(&mut held.lock);
        self.renew(held).await
    }

    /// Copies the mark of `old` to the lock that replaces it, if that create is in doubt. The new
    /// holder may be killed too, before it has dealt with the node.
    pub(super) async fn inherit_mark(
        &self,
        old: &Lock,
        new: &mut Lock,
    ) -> Result<(), crate::Error> {
        if is_marked(old) {
            let record = self.state.record(&old.addr).await?;
            if self.is_create_in_doubt(old, record.as_deref()).await {
                mark(new);
            }
        }
        Ok(())
    }

    /// Returns true if the stopped apply that left `lock` began a create whose result is not in
    /// `record`. The lock then has to stay until an apply or a person deals with it.
    pub async fn is_create_in_doubt(&self, lock: &Lock, record: Option<&Record>) -> bool {
        let Some(txn) = lock.txn.as_ref().filter(|_| is_marked(lock)) else {
            return false;
        };
        // The mark stays for a while after the object is recorded. A create over the record of a
        // gone object keeps the generation.
        let is_recorded = |record: &Record| {
            record.generation.as_ref() == Some(txn)
                || record.txn.as_ref() == Some(txn) && record.refreshed_at.is_some()
        };
        !record.is_some_and(is_recorded) && !self.is_cleared_by_journal(lock, txn).await
    }
}
