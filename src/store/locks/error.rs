//! The reasons why a lock can't be taken or kept.

use crate::Error;
use pravo_state::{Address, Holder, Lock};
use std::fmt;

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
                let host = holder.host.name();
                let who = holder.who();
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
