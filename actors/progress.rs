//! Emits the events of a run: operations as they start and end, and warnings.

use crate::cancellation::Cancellation;
use crate::diagnostics::about;
use crate::evaluator::client::EvaluatorClient;
use crossbeam_channel::Sender;
use pravo_model::{Address, Diagnostic, Event, Operation, Spelling};
use std::cell::RefCell;
use std::collections::HashSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

pub(crate) struct Progress {
    events: Sender<Event>,
    pub(crate) spelling: Arc<Spelling>,
    /// Knows the secrets that an `id` must not show.
    evaluator: EvaluatorClient,
    cancellation: Rc<Cancellation>,
    /// The warnings of providers that were emitted.
    warned: RefCell<HashSet<String>>,
}

impl Progress {
    pub(crate) fn new(
        events: Sender<Event>,
        spelling: Arc<Spelling>,
        evaluator: EvaluatorClient,
        cancellation: Rc<Cancellation>,
    ) -> Self {
        Self {
            events,
            spelling,
            evaluator,
            cancellation,
            warned: RefCell::default(),
        }
    }

    pub(crate) fn emit(&self, event: Event) {
        if self.events.send(event).is_err() {
            tracing::trace!("nobody listens to events");
        }
    }

    /// Emits the warnings of a provider about a node. A provider repeats them in each call, so each
    /// is emitted once.
    pub(crate) fn warn(&self, address: &Address, warnings: Vec<Diagnostic>) {
        for warning in warnings {
            let diagnostic = about(address, warning, &self.spelling);
            let text = format!("{}\n{}", diagnostic.summary, diagnostic.detail);
            if self.warned.borrow_mut().insert(text) {
                let addr = Some(address.clone());
                self.emit(Event::Diagnosed { addr, diagnostic });
            }
        }
    }

    /// Emits the errors of the data source in a `check` block as a warning.
    pub(crate) fn warn_of_failed_check(&self, address: &Address, error: &crate::run::RunError) {
        let warning = Diagnostic::warning("its check is skipped, because it can't be read");
        self.warn(address, vec![warning.with_causes(&error.diagnostics)]);
    }

    /// Awaits a call, counting it as running, and emits progress events if it takes long.
    pub(crate) async fn with_heartbeat<T>(
        &self,
        addr: &Address,
        operation: Operation,
        work: impl Future<Output = T>,
    ) -> T {
        let _running = self.cancellation.count();
        let started = std::time::Instant::now();
        let mut work = std::pin::pin!(work);
        let mut beat = Duration::from_secs(10);
        loop {
            let next = tokio::time::sleep(beat.saturating_sub(started.elapsed()));
            tokio::select! {
                biased;
                result = &mut work => return result,
                () = next => {
                    self.emit(Event::Progressed { addr: addr.clone(), operation, elapsed: beat });
                    beat = next_beat(beat);
                }
            }
        }
    }

    /// Runs a call that users see, and emits its start, progress and end.
    pub(crate) async fn observed<T, E>(
        &self,
        addr: &Address,
        operation: Operation,
        id: Option<String>,
        work: impl Future<Output = Result<T, E>>,
        id_of: impl FnOnce(&T) -> Option<String>,
    ) -> Result<T, E> {
        let id = self.evaluator.visible_id(addr, id).await;
        let started = std::time::Instant::now();
        self.emit(Event::Started {
            addr: addr.clone(),
            operation,
            id,
        });
        let result = self.with_heartbeat(addr, operation, work).await;
        let elapsed = started.elapsed();
        match &result {
            Ok(value) => {
                let id = self.evaluator.visible_id(addr, id_of(value)).await;
                self.emit(Event::Completed {
                    addr: addr.clone(),
                    operation,
                    elapsed,
                    id,
                });
            }
            Err(_) => self.emit(Event::Failed {
                addr: addr.clone(),
                operation,
                elapsed,
            }),
        }
        result
    }
}

/// Returns the time of the next progress event: 10, 30 and 60 seconds after the start, then every
/// minute.
fn next_beat(beat: Duration) -> Duration {
    match beat.as_secs() {
        10 => Duration::from_secs(30),
        30 => Duration::from_secs(60),
        seconds => Duration::from_secs(seconds + 60),
    }
}

#[cfg(test)]
mod tests;
