//! Reads the locks of a state, and names their objects.

use super::migrate;
use crate::state::is_own;
use crate::{Error, Listing, Object, State, Version, Versioned, mutex};
use pravo_model::{Address, Lock, name};
use std::collections::BTreeMap;

/// The keys of locks, each with its version if that is known.
pub(super) type ListedLocks = BTreeMap<String, Option<Version>>;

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
        let listed = Vec::from_iter(self.listed_locks().await?);
        Ok(self.read_locks(&listed).await)
    }

    /// Lists the keys of all locks, with their versions if the backend tells them.
    pub(super) async fn listed_locks(&self) -> Result<ListedLocks, Error> {
        let listed = self
            .objects()
            .list_versions(super::LOCKS)
            .await?
            .into_iter();
        let own = listed.filter(|it| is_own(&it.key, super::LOCKS, ".lock"));
        Ok(own.map(|it| (it.key, it.version)).collect())
    }

    /// Reads locks. One that this command has read before in the listed version needs no request.
    pub(super) async fn read_locks(
        &self,
        listed: &[(String, Option<Version>)],
    ) -> Listing<Versioned<Lock>> {
        let parse = |key: &str, object| self.parse_lock(key, object, locked_by(key).as_ref());

        let (mut known, mut unknown) = (Vec::new(), Vec::new());
        for (key, version) in listed {
            let read = mutex::lock(&self.read_locks).get(key).cloned();
            let same = read.filter(|it| Some(&it.version) == version.as_ref());
            match same.and_then(|it| parse(key, it).ok()) {
                Some(lock) => known.push(lock),
                None => unknown.push(key.clone()),
            }
        }

        let read = |key: &str, object: Object| {
            mutex::lock(&self.read_locks).insert(key.to_owned(), object.clone());
            parse(key, object)
        };
        let mut locks = self.listing(&unknown, read).await;
        locks.found.extend(known);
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
            None => Lock::parse(&object.bytes).and_then(|lock| migrate::addressed(lock, addr)),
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
