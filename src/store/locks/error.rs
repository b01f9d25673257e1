//! The reasons why a lock can't be taken or kept.

use crate::Error;
use pravo_model::{Address, Holder, Lock, Spelling};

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

impl LockError {
    /// Returns the message, in the spelling of a root.
    pub fn text(&self, spelling: &Spelling) -> String {
        match self {
            Self::Held { lock, others } => {
                let refusal = lock.refusal(spelling);
                match others {
                    0 => refusal,
                    1 => format!(
                        "{refusal}; 1 other {} is held as well",
                        spelling.syntax.node()
                    ),
                    others => format!(
                        "{refusal}; {others} other {}s are held as well",
                        spelling.syntax.node()
                    ),
                }
            }
            Self::Left { lock } => {
                let addr = spelling.of(&lock.addr);
                let txn = lock.txn.as_ref().map(|txn| format!(" (txn {txn})"));
                format!(
                    "{addr} was left locked by an apply that stopped{}",
                    txn.unwrap_or_default()
                )
            }
            Self::State(error) => error.to_string(),
        }
    }
}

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

impl LockLost {
    /// Returns the message, in the spelling of a root.
    pub fn text(&self, spelling: &Spelling) -> String {
        match self {
            Self::Lost { addr, by: None } => {
                format!("lock lost: {} is not held any more", spelling.of(addr))
            }
            Self::Lost { addr, by: Some(by) } => {
                let addr = spelling.of(addr);
                let holder = by.holder.escaped();
                let Holder { command, pid, .. } = &holder;
                let host = holder.host.name();
                let who = holder.who();
                format!("lock lost: {addr} is now held by {command} (pid {pid} on {host}, {who})")
            }
            Self::Unconfirmed(error) => format!("the locks cannot be confirmed: {error}"),
        }
    }
}
