//! Stores a state, and manages its locks. Start with [`State`] and [`Locker`].
//!
//! - [`ObjectStore`] is the interface of a backend: objects by key, with conditional writes.
//!   [`DirStore`] is a directory, and [`MemoryStore`] keeps nothing. Every backend must pass
//!   [`conformance`].
//! - [`State`] reads and writes the metadata, records, outputs and transactions. [`State::verify`]
//!   checks them against the log.
//! - [`Locker`] takes, renews and releases locks and reservations, and makes manual edits such as
//!   [`Locker::move_records`].
//! - [`plans`] handles stored plans, their claims and their garbage collection.
//! - [`RetryBudget`] lets an apply wait for a backend that is down, and [`recovery`] saves writes
//!   that failed to a file.
//! - [`Processes`] checks if the process behind a lock is still running.

mod backoff;
pub mod cache;
pub mod conformance;
mod copy;
mod dir;
mod edit;
mod error;
mod locks;
mod memory;
mod mutex;
mod objects;
pub mod plans;
mod process;
pub mod recovery;
mod retry_budget;
mod seal;
mod state;
#[cfg(test)]
mod testing;

pub use backoff::Backoff;
pub use copy::{CopyReport, Overwrite};
pub use dir::{DirStore, IndexOptions};
pub use edit::moves;
pub use edit::take_over::TakenOver;
pub use error::Error;
pub use locks::{
    Admission, ApplyIntent, CONFIRM_WITHIN, HeldLock, InheritLocks, JoinOutcome, ListEntry,
    LockError, LockListing, LockLost, LockOptions, Locker, RENEW_EVERY, ReleaseMode, RunningApply,
    SharedLock, StoppedJobs, UnlockOutcome, UnlockedNode,
};
pub use memory::{Fault, MemoryStore};
pub use objects::{
    Durability, IndexedRecords, ListedObject, Object, ObjectStore, StoreFuture, Version,
    WriteOutcome,
};
pub use process::{Processes, SystemProcesses};
pub use retry_budget::{Retry, RetryBudget, SHORT_WAIT, Waiter};
pub use seal::Seal;
pub use state::{
    APPLIED, History, Listing, LogCursor, META, NEWEST, OUTPUTS, OpenTransaction, PLANS, POLICIES,
    Problem, RECORDS, Records, SealUnchanged, State, VerifyFinding, VerifyReport, Versioned,
    address_of, read_meta,
};

use std::pin::{Pin, pin};

/// Runs a future to completion on the calling thread, for callers without a runtime.
///
/// # Errors
/// Fails if the runtime can't be created.
pub fn block_on<F: Future>(work: F) -> std::io::Result<F::Output> {
    let mut output = None;
    run_to_end(pin!(async { output = Some(work.await) }))?;
    Ok(output.expect("the future ran to its end"))
}

/// The part of [`block_on`] that is not generic, so that tokio's scheduler is compiled only once.
fn run_to_end(work: Pin<&mut dyn Future<Output = ()>>) -> std::io::Result<()> {
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .build()?;
    runtime.block_on(work);
    Ok(())
}
