//! Takes, renews and releases a single lock.

use super::{
    HeldLock, InheritLocks, LockError, LockLost, LockOptions, Locker, RENEW_EVERY, ReleaseMode,
    lock_key,
};
use crate::{Durability, Error, Version, Versioned, WriteOutcome, mutex};
use pravo_model::{Address, LeaseStatus, Lock, LockKind};

/// The number of retries when a lock changes between a read and a write.
const ROUNDS: usize = 16;

impl Locker {
    /// Takes the lock of one node for a single write.
    ///
    /// # Errors
    /// Fails if the node is locked, or the state can't be written.
    pub async fn acquire(
        &self,
        addr: &Address,
        options: &LockOptions,
    ) -> Result<HeldLock, LockError> {
        let nonce = self.nonce();
        let taken = self.take(addr, &nonce, options).await;
        tracing::debug!(%addr, is_taken = taken.is_ok(), "asked for a lock");
        if let Err(LockError::State(_)) = taken {
            mutex::lock(&self.given_up).insert(nonce);
        }
        taken
    }

    async fn take(
        &self,
        addr: &Address,
        nonce: &str,
        options: &LockOptions,
    ) -> Result<HeldLock, LockError> {
        let mut seen = None;
        for _ in 0..ROUNDS {
            let lock = self.draft(addr, nonce, options);
            let key = lock_key(addr);
            let free = self
                .state
                .create(&key, lock.to_text(), Durability::Unsynced);
            if let WriteOutcome::Done(version) = free.await? {
                let previous = None;
                return Ok(HeldLock {
                    lock,
                    previous,
                    version,
                });
            }
            let Some(found) = self.state.lock(addr).await? else {
                continue;
            };
            let may_take = self.may_take(&found, options);
            // Its holder may have released it and exited since it was read.
            if may_take.is_err()
                && self
                    .state
                    .lock(addr)
                    .await?
                    .is_none_or(|now| now.nonce != found.nonce)
            {
                continue;
            }
            if !may_take? {
                return Err(held(found.value));
            }
            if let Some(held) = self.take_over(&found, nonce, options).await? {
                return Ok(held);
            }
            seen = Some(found.value);
        }
        match seen {
            Some(lock) => Err(held(lock)),
            None => Err(LockError::State(Error::Busy {
                file: self.state.shown(&lock_key(addr)),
            })),
        }
    }

    /// Returns true if an existing lock may be replaced, because it is stale or is this actor's
    /// reservation.
    fn may_take(&self, found: &Lock, options: &LockOptions) -> Result<bool, LockError> {
        let own = found.is_reserved_for(&self.holder);
        if !own && self.lease_status(found) != LeaseStatus::Stale {
            return Ok(false);
        }
        match (&found.txn, &options.inherit) {
            _ if found.addr.is_family() => Ok(true),
            (Some(txn), InheritLocks::Only(known)) if !known.contains(txn) => {
                Err(LockError::Left {
                    lock: Box::new(found.clone()),
                })
            }
            _ => Ok(true),
        }
    }

    /// Replaces such a lock. Returns `None` if another command was faster. If a stopped apply left
    /// it, the new lock keeps that transaction until the node is finished.
    async fn take_over(
        &self,
        found: &Versioned<Lock>,
        nonce: &str,
        options: &LockOptions,
    ) -> Result<Option<HeldLock>, LockError> {
        let mut lock = self.draft(&found.addr, nonce, options);
        if options.txn.is_none() {
            lock.txn = found.txn.clone();
            // A plan or a reservation must not wipe out the mark of a create.
            lock.rest = found.rest.clone();
            std::sync::Arc::make_mut(&mut lock.rest)
                .retain(|name, _| !super::ApplyIntent::is_field(name));
        } else {
            self.inherit_mark(found, &mut lock).await?;
        }
        let key = lock_key(&found.addr);
        let (text, durability) = (lock.to_text(), Durability::Synced);
        let written = self.state.replace(&key, text, &found.version, durability);
        Ok(match written.await? {
            WriteOutcome::Done(version) => Some(HeldLock {
                lock,
                previous: Some(Box::new(found.value.clone())),
                version,
            }),
            WriteOutcome::Refused => None,
        })
    }

    fn draft(&self, addr: &Address, nonce: &str, options: &LockOptions) -> Lock {
        let now = self.clock.now();
        let mut lock = Lock {
            addr: addr.clone(),
            holder: self.holder.clone(),
            nonce: nonce.to_owned(),
            since: now,
            kind: LockKind::Lock,
            expires: None,
            renewed_at: Some(now),
            txn: options.txn.clone(),
            rest: Default::default(),
        };
        options.intent.announce(&mut lock);
        lock
    }

    /// Overwrites a lock of this command. Only a lock with create marks is synced to disk; any
    /// other is stale after a power cut anyway.
    async fn rewrite(&self, lock: &Lock, version: &Version) -> Result<WriteOutcome, Error> {
        let (key, text) = (lock_key(&lock.addr), lock.to_text());
        let durability = if lock
            .rest
            .keys()
            .all(|name| super::ApplyIntent::is_field(name))
        {
            Durability::Unsynced
        } else {
            Durability::Synced
        };
        self.state.replace(&key, text, version, durability).await
    }

    /// Renews a lock. If the response is lost, it reads the lock back and compares the nonce.
    ///
    /// # Errors
    /// Fails if the lock is lost, or if that can't be determined.
    pub async fn renew(&self, held: &mut HeldLock) -> Result<(), LockLost> {
        loop {
            let now = self.clock.now();
            let renewed = Lock {
                renewed_at: Some(now),
                ..held.lock.clone()
            };
            self.rewrite_held(held, renewed).await?;

            // A write that has waited out an outage stores an old time, by which others would go.
            if self.clock.now().since(now) < RENEW_EVERY {
                return Ok(());
            }
        }
    }

    /// Leaves a lock behind as the trace of an unknown outcome. It is stale at once, on every
    /// machine, so it blocks nobody.
    ///
    /// # Errors
    /// Fails if the state can't be written.
    pub async fn leave(&self, mut held: HeldLock) -> Result<(), Error> {
        let ended = held.lock.ended();
        match self.rewrite_held(&mut held, ended).await {
            Ok(()) | Err(LockLost::Lost { .. }) => Ok(()),
            Err(LockLost::Unconfirmed(error)) => Err(error),
        }
    }

    async fn rewrite_held(&self, held: &mut HeldLock, lock: Lock) -> Result<(), LockLost> {
        let addr = held.lock.addr.clone();
        for _ in 0..2 {
            let written = self.rewrite(&lock, &held.version);
            match written.await.map_err(LockLost::Unconfirmed)? {
                WriteOutcome::Done(version) => {
                    held.lock = lock;
                    held.version = version;
                    return Ok(());
                }
                WriteOutcome::Refused => {
                    let found = self
                        .state
                        .lock(&addr)
                        .await
                        .map_err(LockLost::Unconfirmed)?;
                    match found {
                        Some(found) if found.nonce == held.lock.nonce => {
                            held.version = found.version;
                        }
                        other => {
                            let by = other.map(|stored| Box::new(stored.value));
                            return Err(LockLost::Lost { addr, by });
                        }
                    }
                }
            }
        }
        Err(LockLost::Lost { addr, by: None })
    }

    /// Releases a lock, unless another command has taken it over.
    ///
    /// # Errors
    /// Fails if the state can't be written. The lock is then stale for this command, and for others
    /// once this process has exited.
    pub async fn release(&self, held: HeldLock, release_mode: ReleaseMode) -> Result<(), Error> {
        let released = self.give_back(&held, release_mode).await;
        if released.is_err() {
            mutex::lock(&self.given_up).insert(held.lock.nonce);
        }
        released
    }

    async fn give_back(&self, held: &HeldLock, release_mode: ReleaseMode) -> Result<(), Error> {
        let key = lock_key(&held.lock.addr);
        let restored = self.restored(held, release_mode);
        let mut version = held.version.clone();
        for _ in 0..2 {
            let done = match &restored {
                Some(lock) => {
                    let (text, durability) = (lock.to_text(), Durability::Synced);
                    let written = self.state.replace(&key, text, &version, durability);
                    matches!(written.await?, WriteOutcome::Done(_))
                }
                None => self.state.delete(&key, &version).await?,
            };
            if done {
                return Ok(());
            }
            // Either a renewal succeeded without a response, or another command has the lock.
            match self.state.lock(&held.lock.addr).await? {
                Some(found) if found.nonce == held.lock.nonce => version = found.version,
                _ => return Ok(()),
            }
        }
        Ok(())
    }

    /// Returns the earlier lock that has to be restored, if any.
    pub(super) fn restored(&self, held: &HeldLock, release_mode: ReleaseMode) -> Option<Lock> {
        let previous = held.previous.as_deref().filter(|it| !it.addr.is_family())?;
        let keep = match (release_mode, previous.kind) {
            (ReleaseMode::Done, _) | (ReleaseMode::Written, LockKind::Lock) => false,
            (ReleaseMode::Nothing, _) if previous.txn.is_some() => true,
            (_, LockKind::Reservation) => self.lease_status(previous) != LeaseStatus::Stale,
            (ReleaseMode::Nothing, LockKind::Lock) => false,
        };
        keep.then(|| previous.clone())
    }
}

fn held(lock: Lock) -> LockError {
    LockError::Held {
        lock: Box::new(lock),
        others: 0,
    }
}
