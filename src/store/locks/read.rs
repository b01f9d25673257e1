//! Reads the locks of a state, and names their objects.

use super::legacy;
use crate::{Error, Listing, Object, State, Versioned};
use pravo_model::{Address, Lock, name};

impl State {
    /// Returns the lock or reservation on a node; `None` if it is free.
    ///
    /// # Errors
    /// Fails if the lock is unreadable or damaged. `state unlock` removes such a lock.
    pub async fn lock(&self, addr: &Address) -> Result<Option<Versioned<Lock>>, Error> {
        let key = lock_key(addr);
        let Some(object) = self.objects().get(&key).await? else {
            return Ok(None);
        };

        let stored = self.parse_lock(&key, object, Some(addr))?;
        if stored.addr != *addr {
            return Err(self.misplaced(&key, &stored.addr, addr));
        }
        Ok(Some(stored))
    }

    /// Returns all locks and reservations, by address.
    ///
    /// # Errors
    /// See [`State::lock`].
    pub async fn locks(&self) -> Result<Vec<Versioned<Lock>>, Error> {
        self.list_locks().await?.into_whole()
    }

    /// Returns all locks and reservations that can be read, by address, and those that can't.
    ///
    /// # Errors
    /// Fails if the backend can't be read.
    pub async fn list_locks(&self) -> Result<Listing<Versioned<Lock>>, Error> {
        Ok(self
            .read_locks(&self.keys(super::LOCKS, ".lock").await?)
            .await)
    }

    pub(super) async fn read_locks(&self, keys: &[String]) -> Listing<Versioned<Lock>> {
        let read = |key: &str, object| self.parse_lock(key, object, locked_by(key).as_ref());
        let mut locks = self.listing(keys, read).await;
        locks.found.sort_by(|a, b| a.addr.cmp(&b.addr));
        locks
    }

    /// Reads the lock on a node, whose address may not be known from a shortened key.
    pub(super) fn parse_lock(
        &self,
        key: &str,
        object: Object,
        addr: Option<&Address>,
    ) -> Result<Versioned<Lock>, Error> {
        let is_blank = object.bytes.iter().all(|byte| *byte == 0);
        let value = match addr.filter(|_| is_blank) {
            Some(addr) => Ok(Lock::lost(addr.clone())),
            None => Lock::parse(&object.bytes).and_then(|lock| legacy::addressed(lock, addr)),
        };

        match value {
            Ok(value) => Ok(Versioned {
                value,
                version: object.version,
            }),
            Err(problem) => {
                let command = match addr {
                    Some(addr) => format!("pravo state unlock '{addr}'"),
                    None => "pravo state unlock".to_owned(),
                };
                let problem = format!("{problem}; remove that lock with: {command}");
                Err(self.broken(key, problem))
            }
        }
    }
}

/// Returns the address whose lock has that key; `None` if the key was shortened.
pub(super) fn locked_by(key: &str) -> Option<Address> {
    name::decode(key.strip_prefix(super::LOCKS)?.strip_suffix(".lock")?)
}

pub(super) fn lock_key(addr: &Address) -> String {
    [super::LOCKS, &name::encode(addr), ".lock"].concat()
}
