//! Takes, renews, releases and reclaims locks and reservations.
//!
//! Each resource has one lock object. A command that writes has one [`Locker`]. A plan or a
//! `state` command locks a resource for a single write. An apply goes through these steps:
//!
//! 1. It takes the locks of all resources that it will write, or none (`locks/all.rs`).
//! 2. It checks that no other apply destroys what it uses, or the reverse (`locks/intent.rs`).
//! 3. It renews each lock every [`RENEW_EVERY`] (`locks/one.rs`), and marks a lock just before it
//!    creates the object (`locks/marks.rs`).
//! 4. It releases the locks.
//!
//! A lock is *stale* if its process is gone or has stopped renewing it. Any command may then take
//! it over. A *reservation* is a lock without a process, which lasts until a fixed time.
//!
//! # Invariants
//!
//! - A lock has a random nonce, and every write to it is conditional. So exactly one of several
//!   racing commands wins, and a former holder can't change it.
//! - The stale lock of an apply is the only evidence of its unfinished work. A command that takes
//!   it over and leaves the resource alone puts it back.
//!
//! An apply also locks the *families* of the types that it changes. Such a lock is evidence of
//! nothing, so a stale one is simply taken over.
//!
//! Terraform's lock on its state file is another matter; see `locks/shared.rs`.

mod all;
mod by_hand;
mod conflicts;
mod error;
mod intent;
mod listing;
mod marks;
mod migrate;
mod of_plan;
mod one;
mod read;
mod running;
mod shared;
#[cfg(test)]
mod tests;
mod wait;

pub use by_hand::{UnlockOutcome, UnlockedNode};
pub use error::{LockError, LockLost};
pub use intent::ApplyIntent;
pub use listing::LockListing;
pub use running::RunningApply;
pub use shared::{Admission, JoinOutcome, ListEntry, SharedLock, StoppedJobs};

use crate::{Processes, State, Version, Versioned, mutex};
use pravo_model::{
    ClockAndRng, Holder, LeaseStatus, Lock, LockKind, ProcessStatus, Status, TransactionId, hash,
};
use read::{lock_key, locked_by};
use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The directory of the locks.
pub(crate) const LOCKS: &str = "locks/";

/// The interval at which a running command renews its locks.
pub const RENEW_EVERY: Duration = Duration::from_secs(120);

/// The maximum age of a lock's last confirmation when a provider is called.
pub const CONFIRM_WITHIN: Duration = Duration::from_secs(300);

/// Takes and releases the locks of one command. Cloning it is cheap.
#[derive(Clone)]
pub struct Locker {
    state: State,
    pub(crate) processes: Arc<dyn Processes>,
    pub(crate) clock: Arc<dyn ClockAndRng>,
    holder: Arc<Holder>,
    /// The nonces of this command's locks that may still exist, because the state failed while they
    /// were taken or released. They are treated as stale although this process is alive.
    given_up: Arc<Mutex<BTreeSet<String>>>,
    /// The journals of creates that were read, for the locks that refer to one.
    journals: Arc<Mutex<migrate::Journals>>,
}

impl Locker {
    /// Creates a locker for a state that is open for writing. The holder gets the host, id and
    /// start time of this process.
    pub fn new(
        state: State,
        processes: Arc<dyn Processes>,
        clock: Arc<dyn ClockAndRng>,
        holder: Holder,
    ) -> Self {
        let pid = std::process::id();
        let holder = Holder {
            host: processes.host(),
            pid,
            pid_start: processes.start_of(pid).filter(|start| !start.is_empty()),
            ..holder
        };

        Self {
            state,
            processes,
            clock,
            holder: Arc::new(holder),
            given_up: Arc::default(),
            journals: Arc::default(),
        }
    }

    /// Returns the time by its clock.
    pub fn now(&self) -> pravo_model::Time {
        self.clock.now()
    }

    /// Returns the holder, including the details of this process.
    pub fn holder(&self) -> &Holder {
        &self.holder
    }

    /// Returns the state whose nodes are locked.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns the status of a lock, checking its process if that is on this machine.
    pub fn lease_status(&self, lock: &Lock) -> LeaseStatus {
        // This process is alive, so a lock that it has left behind itself would look held.
        if lock.kind == LockKind::Lock && mutex::lock(&self.given_up).contains(&lock.nonce) {
            return LeaseStatus::Stale;
        }
        lock.lease_status(self.process_status(&lock.holder), self.clock.now())
    }

    /// Fails if a held lock blocks an operation on the whole state.
    ///
    /// # Errors
    /// Names the first such lock, or one that can't be read.
    pub async fn refuse_if_held(&self, blocks: impl Fn(&Lock) -> bool) -> Result<(), LockError> {
        self.refuse_if_live(self.state.locks().await?, blocks)
    }

    /// Fails if one of `locks` blocks an operation and is not stale.
    fn refuse_if_live(
        &self,
        locks: Vec<Versioned<Lock>>,
        blocks: impl Fn(&Lock) -> bool,
    ) -> Result<(), LockError> {
        let mut live = locks
            .into_iter()
            .filter(|lock| blocks(lock) && self.lease_status(lock) != LeaseStatus::Stale);

        match live.next() {
            Some(lock) => Err(LockError::Held {
                lock: Box::new(lock.value),
                others: live.count(),
            }),
            None => Ok(()),
        }
    }

    /// Checks if the process of a holder is running.
    pub fn process_status(&self, holder: &Holder) -> ProcessStatus {
        let Holder {
            host,
            pid,
            pid_start,
            ..
        } = holder;
        self.processes
            .process_status(host, *pid, pid_start.as_deref())
    }

    /// Returns true if the node is reserved for another actor.
    pub fn is_reserved_by_other(&self, lock: &Lock) -> bool {
        lock.kind == LockKind::Reservation
            && !lock.is_reserved_by(self.holder.who())
            && self.lease_status(lock) != LeaseStatus::Stale
    }

    /// Returns true if a transaction is recorded as running, but has neither a live lock in `locks`
    /// nor a running process.
    pub fn is_interrupted(
        &self,
        transaction: &pravo_model::Transaction,
        locks: &[Versioned<Lock>],
    ) -> bool {
        if transaction.status != Status::Running {
            return false;
        }

        let mut own_locks = locks
            .iter()
            .filter(|lock| lock.txn.as_ref() == Some(&transaction.id));
        if own_locks.any(|lock| self.lease_status(lock) != LeaseStatus::Stale) {
            return false;
        }

        let process_status = self.process_status(&transaction.holder);
        transaction.is_interrupted(process_status, self.clock.now())
    }

    /// Returns the stopped apply that a lock names. The lock is either its own, or one that took
    /// its lock over.
    pub fn stopped_apply_of<'a>(&self, lock: &'a Lock) -> Option<&'a TransactionId> {
        let is_left_behind =
            lock.kind == LockKind::Reservation || self.lease_status(lock) == LeaseStatus::Stale;
        if is_left_behind && !lock.addr.is_family() {
            lock.txn.as_ref()
        } else {
            None
        }
    }

    /// Returns a new random nonce.
    pub(crate) fn nonce(&self) -> String {
        hash::hex(&self.clock.random())
    }
}

/// The options for taking locks.
#[derive(Clone, Debug, Default)]
pub struct LockOptions {
    /// The transaction that will write the nodes. `None` for the brief locks of a plan.
    pub txn: Option<TransactionId>,
    /// The locks of stopped applies that may be taken over.
    pub inherit: InheritLocks,
    /// The time to keep trying while another command holds a lock.
    pub timeout: Duration,
    /// The time to wait for the lock of a family, if that is longer.
    pub family_timeout: Duration,
    /// Set on an interrupt, after which no more locks are taken.
    pub stopped: Arc<AtomicBool>,
    /// The dependencies and destroys that the apply announces to other applies.
    pub intent: Arc<ApplyIntent>,
}

impl LockOptions {
    pub(crate) fn is_stopped(&self) -> bool {
        self.stopped.load(Ordering::Relaxed)
    }
}

/// Selects the stale locks of stopped applies that may be taken over.
#[derive(Clone, Debug, Default)]
pub enum InheritLocks {
    /// All of them.
    #[default]
    Any,
    /// Those of the transactions that the plan warns of.
    Only(BTreeSet<TransactionId>),
}

/// A lock that this command holds.
#[derive(Clone, Debug, PartialEq)]
pub struct HeldLock {
    /// The lock as it was last written.
    pub lock: Lock,
    /// The lock that it replaced: a reservation of the same actor, or the lock of a dead command.
    pub previous: Option<Box<Lock>>,
    version: Version,
}

impl HeldLock {
    /// Returns the transaction of an apply that stopped while it held this node.
    pub fn inherited(&self) -> Option<&TransactionId> {
        self.previous.as_ref()?.txn.as_ref()
    }
}

/// Says what to restore when a lock is released.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReleaseMode {
    /// The node was applied. Nothing is restored, and a reservation ends.
    Done,
    /// A plan or a failed change wrote the node. A reservation is restored, but the lock of a
    /// stopped apply is not.
    Written,
    /// Nothing was done. A reservation or the lock of a stopped apply is restored.
    Nothing,
}
