//! Takes, renews, releases and reclaims locks and reservations.
//!
//! A lock is an object with a random nonce. It is created only if none exists, and is taken over,
//! renewed and released only if it is unchanged since it was read. So exactly one of several racing
//! commands wins, and a former holder can't change it.

mod all;
mod by_hand;
mod conflicts;
mod intent;
mod legacy;
mod marks;
mod of_plan;
mod one;
mod survey;
#[cfg(test)]
mod tests;

pub use by_hand::{Released, Unlocked};
pub use intent::Intent;
pub use survey::Survey;

use crate::{Error, Listing, Object, Processes, State, Version, Versioned, mutex};
use pravo_state::{
    Address, ClockAndRng, Holder, Liveness, Lock, LockKind, Standing, Status, TransactionId, hash,
    name,
};
use std::collections::BTreeSet;
use std::fmt;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The interval at which a running command renews its locks.
pub const RENEW_EVERY: Duration = Duration::from_secs(120);

/// The maximum age of a lock's last confirmation when a provider is called.
pub const CONFIRM_WITHIN: Duration = Duration::from_secs(300);

/// The options for taking locks.
#[derive(Clone, Debug, Default)]
pub struct Purpose {
    /// The transaction that will write the nodes. `None` for the brief locks of a plan.
    pub txn: Option<TransactionId>,
    /// The locks of stopped applies that may be taken over.
    pub inherit: Inherit,
    /// The time to keep trying while another command holds a lock.
    pub timeout: Duration,
    /// Set on an interrupt, after which no more locks are taken.
    pub stopped: Arc<AtomicBool>,
    /// The dependencies and destroys that the apply announces to other applies.
    pub intent: Arc<Intent>,
}

impl Purpose {
    pub(crate) fn is_stopped(&self) -> bool {
        self.stopped.load(Ordering::Relaxed)
    }
}

/// Selects the stale locks of stopped applies that may be taken over.
#[derive(Clone, Debug, Default)]
pub enum Inherit {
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
    /// The transaction of an apply that stopped while it held this node.
    pub fn inherited(&self) -> Option<&TransactionId> {
        self.previous.as_ref()?.txn.as_ref()
    }
}

/// Says what to restore when a lock is released.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The node was applied. Nothing is restored, and a reservation ends.
    Done,
    /// A plan wrote the node. A reservation is restored, but the lock of a stopped apply is not.
    Written,
    /// Nothing was done. A reservation or the lock of a stopped apply is restored.
    Nothing,
}

/// The reason why locks could not be taken.
#[derive(Debug)]
pub enum LockError {
    /// Another command holds a lock.
    Held {
        /// The lock of the smallest address that is held.
        lock: Box<Lock>,
        /// The number of other needed nodes that are locked too.
        others: usize,
    },
    /// An apply that stopped left its lock on a node, and the plan does not know of it.
    Left {
        /// The lock that it left.
        lock: Box<Lock>,
    },
    /// The state could not be read or written.
    State(Error),
}

impl fmt::Display for LockError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Held { lock, others } => {
                f.write_str(&lock.refusal())?;
                match others {
                    0 => Ok(()),
                    1 => f.write_str("; 1 other node is held as well"),
                    others => write!(f, "; {others} other nodes are held as well"),
                }
            }
            Self::Left { lock } => {
                let addr = &lock.addr;
                write!(f, "{addr} was left locked by an apply that stopped")?;
                match &lock.txn {
                    Some(txn) => write!(f, " (txn {txn})"),
                    None => Ok(()),
                }
            }
            Self::State(error) => error.fmt(f),
        }
    }
}

impl std::error::Error for LockError {}

impl From<Error> for LockError {
    fn from(error: Error) -> Self {
        Self::State(error)
    }
}

/// The reason why a held lock can no longer be relied on.
#[derive(Debug)]
pub enum LockLost {
    /// The lock is gone, or belongs to another command.
    Lost {
        /// The node.
        addr: Address,
        /// The lock that is there now.
        by: Option<Box<Lock>>,
    },
    /// The state did not respond, so it is unknown if the lock is still held.
    Unconfirmed(Error),
}

impl fmt::Display for LockLost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Lost { addr, by: None } => write!(f, "lock lost: {addr} is not held any more"),
            Self::Lost { addr, by: Some(by) } => {
                let holder = by.holder.escaped();
                let Holder { command, pid, .. } = &holder;
                let (host, who) = (holder.host.name(), holder.who());
                write!(
                    f,
                    "lock lost: {addr} is now held by {command} (pid {pid} on {host}, {who})"
                )
            }
            Self::Unconfirmed(error) => write!(f, "the locks cannot be confirmed: {error}"),
        }
    }
}

impl std::error::Error for LockLost {}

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
    journals: Arc<Mutex<legacy::Journals>>,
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

    /// Returns the holder, including the details of this process.
    pub fn holder(&self) -> &Holder {
        &self.holder
    }

    /// Returns the state whose nodes are locked.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// Returns the status of a lock, checking its process if that is on this machine.
    pub fn standing(&self, lock: &Lock) -> Standing {
        if lock.kind == LockKind::Lock && mutex::lock(&self.given_up).contains(&lock.nonce) {
            return Standing::Stale;
        }
        lock.standing(self.liveness(&lock.holder), self.clock.now())
    }

    /// Fails if a held lock blocks an operation on the whole state.
    ///
    /// # Errors
    /// Names the first such lock, or one that can't be read.
    pub async fn refuse_if_held(&self, hinders: impl Fn(&Lock) -> bool) -> Result<(), LockError> {
        self.refuse_if_live(self.state.locks().await?, hinders)
    }

    fn refuse_if_live(
        &self,
        locks: Vec<Versioned<Lock>>,
        hinders: impl Fn(&Lock) -> bool,
    ) -> Result<(), LockError> {
        let locks = locks.into_iter();
        let mut live = locks.filter(|lock| hinders(lock) && self.standing(lock) != Standing::Stale);
        match live.next() {
            Some(lock) => Err(LockError::Held {
                lock: Box::new(lock.value),
                others: live.count(),
            }),
            None => Ok(()),
        }
    }

    /// Checks if the process of a holder is running.
    pub fn liveness(&self, holder: &Holder) -> Liveness {
        let Holder {
            host,
            pid,
            pid_start,
            ..
        } = holder;
        self.processes.liveness(host, *pid, pid_start.as_deref())
    }

    /// Returns true if the node is reserved for another actor.
    pub fn is_reserved_by_other(&self, lock: &Lock) -> bool {
        lock.kind == LockKind::Reservation
            && !lock.is_reserved_by(self.holder.who())
            && self.standing(lock) != Standing::Stale
    }

    /// Returns true if a transaction is recorded as running, but has neither a live lock in `locks`
    /// nor a running process.
    pub fn is_interrupted(
        &self,
        transaction: &pravo_state::Transaction,
        locks: &[Versioned<Lock>],
    ) -> bool {
        if transaction.status != Status::Running {
            return false;
        }
        let mut own = locks
            .iter()
            .filter(|lock| lock.txn.as_ref() == Some(&transaction.id));
        if own.any(|lock| self.standing(lock) != Standing::Stale) {
            return false;
        }
        let liveness = self.liveness(&transaction.holder);
        transaction.is_interrupted(liveness, self.clock.now())
    }

    /// Returns the stopped apply that a lock names. The lock is either its own, or one that took
    /// its lock over.
    pub fn trace<'a>(&self, lock: &'a Lock) -> Option<&'a TransactionId> {
        let left = lock.kind == LockKind::Reservation || self.standing(lock) == Standing::Stale;
        lock.txn.as_ref().filter(|_| left)
    }

    pub(crate) fn nonce(&self) -> String {
        hash::hex(&self.clock.random())
    }
}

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
        Ok(self.read_locks(&self.keys("locks/", ".lock").await?).await)
    }

    async fn read_locks(&self, keys: &[String]) -> Listing<Versioned<Lock>> {
        let read = |key: &str, object| self.parse_lock(key, object, locked_by(key).as_ref());
        let mut locks = self.listing(keys, read).await;
        locks.found.sort_by(|a, b| a.addr.cmp(&b.addr));
        locks
    }

    /// Reads the lock on a node, whose address may not be known from a shortened key.
    fn parse_lock(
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
fn locked_by(key: &str) -> Option<Address> {
    name::decode(key.strip_prefix("locks/")?.strip_suffix(".lock")?)
}

fn lock_key(addr: &Address) -> String {
    ["locks/", &name::encode(addr), ".lock"].concat()
}
