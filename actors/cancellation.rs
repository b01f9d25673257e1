//! Stops a run from starting new work, after an interrupt or a fatal error.

use crate::run::RunError;
use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// Shared by the actors of one run, on their one thread.
#[derive(Default)]
pub(crate) struct Cancellation {
    interrupted: Cell<bool>,
    calls_stopped: Cell<bool>,
    error: RefCell<Option<RunError>>,
    /// True after an interrupt or a fatal error. Other threads read it.
    set: Arc<AtomicBool>,
    running: Cell<usize>,
}

impl Cancellation {
    /// Records an interrupt by the user.
    pub(crate) fn interrupt(&self) {
        self.interrupted.set(true);
        self.set.store(true, Ordering::Relaxed);
    }

    /// Records an error that ends the whole run. Only the first one is kept.
    pub(crate) fn stop(&self, error: RunError) {
        self.error.borrow_mut().get_or_insert(error);
        self.set.store(true, Ordering::Relaxed);
    }

    /// Returns true if no new work may start.
    pub(crate) fn is_set(&self) -> bool {
        self.set.load(Ordering::Relaxed)
    }

    /// Returns the flag behind [`Self::is_set`], for other threads.
    pub(crate) fn flag(&self) -> Arc<AtomicBool> {
        Arc::clone(&self.set)
    }

    /// Records that the providers are asked to break off their calls.
    pub(crate) fn stop_calls(&self) {
        self.calls_stopped.set(true);
    }

    /// Returns true if they were asked to, so that a failed call may have done half of its work.
    pub(crate) fn are_calls_stopped(&self) -> bool {
        self.calls_stopped.get()
    }

    /// Returns true if the user interrupted the run.
    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupted.get()
    }

    /// Returns the error that ended the run, if any.
    pub(crate) fn error(&self) -> Option<RunError> {
        self.error.borrow().clone()
    }

    /// Returns the number of running operations.
    pub(crate) fn running(&self) -> usize {
        self.running.get()
    }

    /// Counts an operation as running until the returned guard is dropped.
    pub(crate) fn count(&self) -> OperationGuard<'_> {
        self.running.set(self.running.get() + 1);
        OperationGuard(self)
    }
}

/// A guard for a running operation.
pub(crate) struct OperationGuard<'a>(&'a Cancellation);

impl Drop for OperationGuard<'_> {
    fn drop(&mut self) {
        self.0.running.set(self.0.running.get() - 1);
    }
}
