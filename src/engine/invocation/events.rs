//! Sends the events and warnings of an operation to the project's listener.

use super::Invocation;
use crate::error::Error;
use crate::platform;
use pravo_model::{Diagnostic, Event, Severity};
use std::sync::{MutexGuard, PoisonError};
use std::time::{Duration, Instant};

impl Invocation {
    /// Passes an event to the listener.
    pub(crate) fn emit(&self, event: &Event) {
        if let Event::Diagnosed { diagnostic, .. } = event
            && diagnostic.severity == Severity::Warning
            && let Some(collected) = &mut *self.collected()
        {
            collected.push(diagnostic.clone());
        }
        if let Some(listener) = &self.options.listener {
            listener(event);
        }
    }

    /// Emits a warning of one line.
    pub(crate) fn warn(&self, line: &str) {
        self.report(Diagnostic::warning(line));
    }

    /// Emits a warning about the state, which one operation may open more than once.
    pub(crate) fn warn_once(&self, text: String) {
        if self.is_new(&text) {
            self.warn(&text);
        }
    }

    /// Says once who holds a lock, if there is time to try again. The advice of the error is left
    /// out.
    pub(crate) fn announce_wait(&self, error: &Error, time_left: Duration) {
        if let Error::Locked(errors) = error
            && let Some(reason) = errors.first().map(|it| &it.summary)
            && !time_left.is_zero()
            && self.is_new(reason)
        {
            let message = format!("Waiting, because {reason}.");
            self.emit(&Event::Waiting { message });
        }
    }

    fn is_new(&self, text: &str) -> bool {
        self.warned
            .lock()
            .map_or(true, |mut said| said.insert(text.to_owned()))
    }

    /// Warns of errors that do not end the command.
    pub(crate) fn warn_of_errors(&self, summary: &str, reasons: &[Diagnostic]) {
        self.report(Diagnostic::warning(summary).with_causes(reasons));
    }

    /// Emits a diagnostic that does not end the operation.
    pub(crate) fn report(&self, diagnostic: Diagnostic) {
        let addr = None;
        self.emit(&Event::Diagnosed { addr, diagnostic });
    }

    /// Does work that emits nothing, and emits [`Event::Busy`] while it lasts.
    pub(crate) fn while_busy<T>(&self, doing: &'static str, work: impl FnOnce() -> T) -> T {
        let Some(interval) = self.options.busy_interval else {
            return work();
        };
        let started = Instant::now();
        let tick = || {
            let elapsed = started.elapsed();
            self.emit(&Event::Busy { doing, elapsed });
        };
        platform::with_ticks(interval, tick, work)
    }

    /// Keeps a copy of each warning from now on, whoever emits it.
    pub(crate) fn start_collecting_warnings(&self) {
        *self.collected() = Some(Vec::new());
    }

    /// Returns the warnings since [`Invocation::start_collecting_warnings`].
    pub(crate) fn stop_collecting_warnings(&self) -> Vec<Diagnostic> {
        self.collected().take().unwrap_or_default()
    }

    fn collected(&self) -> MutexGuard<'_, Option<Vec<Diagnostic>>> {
        self.collected
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the warnings that were collected since the last call.
    pub(crate) fn take_warnings(&self) -> Vec<Diagnostic> {
        self.collected()
            .as_mut()
            .map(std::mem::take)
            .unwrap_or_default()
    }
}
