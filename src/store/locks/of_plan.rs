//! Reservations that belong to a stored plan.

use super::{Locker, lock_key};
use crate::{Durability, Error};
use pravo_model::{Holder, LockKind};
use std::sync::Arc;

impl Locker {
    /// Returns a locker for a stored plan. Its reservations belong to the plan, and it may take
    /// over those that do.
    pub fn for_plan(&self, id: &str) -> Self {
        let holder = Holder {
            plan: Some(id.to_owned()),
            ..self.holder().clone()
        };
        Self {
            holder: Arc::new(holder),
            ..self.clone()
        }
    }

    /// Ends the reservations of a plan. One that has been replaced in the meantime is left alone.
    ///
    /// # Errors
    /// A state that can't be read or written.
    pub async fn end_reservations(&self, id: &str) -> Result<(), Error> {
        for mut stored in self.lock_listing().await?.read.found {
            if stored.kind != LockKind::Reservation || stored.holder.plan.as_deref() != Some(id) {
                continue;
            }
            let key = lock_key(&stored.addr);
            if stored.txn.is_none() {
                self.state.delete(&key, &stored.version).await?;
                continue;
            }
            // It also holds the trace of a stopped apply, which the next plan has to find.
            stored.value.expires = Some(stored.since);
            let (text, durability) = (stored.to_text(), Durability::Synced);
            let _ = self
                .state
                .replace(&key, text, &stored.version, durability)
                .await?;
        }
        Ok(())
    }
}
