//! Stops a run from starting new work, after an interrupt or a fatal error.

use crate::run::RunError;
use pravo_plan::order::Outage;
use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use tokio::sync::watch;

/// Shared by the actors of one run, on their one thread.
#[derive(Default)]
pub(crate) struct Cancellation {
    interrupted: Cell<bool>,
    calls_stopped: watch::Sender<bool>,
    error: RefCell<Option<RunError>>,
    /// True after an interrupt or a fatal error. Other threads read it.
    set: Arc<AtomicBool>,
    /// The error after which an apply only finishes the outages that have begun.
    winding_down: RefCell<Option<RunError>>,
    begun_outages: RefCell<HashSet<Outage>>,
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

    /// Records an error that ends an apply, although its locks and its state are sound. Stopping at
    /// once would leave objects destroyed whose replacements have nothing to do with the error.
    pub(crate) fn wind_down(&self, error: RunError) {
        self.winding_down.borrow_mut().get_or_insert(error);
    }

    /// Records that an object is about to be destroyed before its replacement exists.
    pub(crate) fn begin_outage(&self, outage: Outage) {
        self.begun_outages.borrow_mut().insert(outage);
    }

    /// Returns true if a step of an apply must not start, given the outage that it is a part of.
    pub(crate) fn stops_step(&self, outage: Option<Outage>) -> bool {
        let has_begun = outage.is_some_and(|it| self.begun_outages.borrow().contains(&it));
        self.is_set() || self.winding_down.borrow().is_some() && !has_begun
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
        self.calls_stopped.send_replace(true);
    }

    /// Returns true if they were asked to, so that a failed call may have done half of its work.
    pub(crate) fn are_calls_stopped(&self) -> bool {
        *self.calls_stopped.borrow()
    }

    /// Waits until they are asked to.
    pub(crate) async fn calls_stopped(&self) {
        // The sender is a part of `self`, so it outlives the wait.
        drop(self.calls_stopped.subscribe().wait_for(|it| *it).await);
    }

    /// Returns true if the user interrupted the run.
    pub(crate) fn is_interrupted(&self) -> bool {
        self.interrupted.get()
    }

    /// Returns the error that ended the run, if any.
    pub(crate) fn error(&self) -> Option<RunError> {
        let error = self.error.borrow().clone();
        error.or_else(|| self.winding_down.borrow().clone())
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
