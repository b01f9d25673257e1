//! Decides how long the requests of an apply are tried while its backend is down.
//!
//! Other commands give up after half a minute, since they can simply be run again. An apply has
//! results that exist nowhere else, so it keeps trying for as long as its locks last.

use crate::mutex;
use pravo_model::Time;
use pravo_model::holder::STALE_AFTER;
use pravo_model::time::brief_span;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The time for which a request may fail before the user hears of it. It is also all the time that
/// is left after an interrupt, or once a request has been given up.
pub const SHORT_WAIT: Duration = Duration::from_secs(4);

/// The time between two messages about one wait.
const REMIND_EVERY: Duration = Duration::from_secs(60);

/// The command on whose behalf requests wait.
pub trait Waiter: Send + Sync {
    /// Returns true if the user has asked it to stop.
    fn is_interrupted(&self) -> bool;

    /// Shows the user a message about the wait.
    fn tell(&self, message: String);
}

/// The answer to a failure that may pass.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retry {
    /// No apply is running, so the backend's own limit holds.
    AsUsual,
    /// The request is sent again, however often it has failed.
    Again,
    /// The request fails.
    GiveUp,
}

/// Shared by all backends of one operation. It has no effect until a command watches or
/// begins it.
#[derive(Clone, Default)]
pub struct RetryBudget(Arc<Mutex<Option<Wait>>>);

/// Says how far a command has come.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Stage {
    Planning,
    Applying,
    /// An apply has begun to call its providers.
    HasResults,
}

struct Wait {
    waiter: Arc<dyn Waiter>,
    stage: Stage,
    /// The first failure since a backend last answered.
    down_since: Option<Time>,
    /// The time of the last message, unless the end of that wait has been told.
    told_at: Option<Time>,
    /// Without this, the log and each lock would wait another ten minutes.
    has_given_up: bool,
}

impl Wait {
    fn is_in_a_hurry(&self) -> bool {
        self.has_given_up || self.waiter.is_interrupted()
    }
}

impl RetryBudget {
    /// Shows the waits of a plan, and lets an interrupt end them. The backends' own limits hold.
    pub fn watch(&self, waiter: Arc<dyn Waiter>) {
        self.start(waiter, Stage::Planning);
    }

    /// Lets requests wait from now on.
    pub fn begin(&self, waiter: Arc<dyn Waiter>) {
        self.start(waiter, Stage::Applying);
    }

    /// Notes that the apply is about to change objects.
    pub fn expect_results(&self) {
        if let Some(wait) = mutex::lock(&self.0)
            .as_mut()
            .filter(|it| it.stage == Stage::Applying)
        {
            wait.stage = Stage::HasResults;
        }
    }

    /// Returns true if an apply may have results, for which even a full store is worth a wait.
    pub fn has_results(&self) -> bool {
        let guard = mutex::lock(&self.0);
        guard
            .as_ref()
            .is_some_and(|it| it.stage == Stage::HasResults)
    }

    fn start(&self, waiter: Arc<dyn Waiter>, stage: Stage) {
        *mutex::lock(&self.0) = Some(Wait {
            waiter,
            stage,
            down_since: None,
            told_at: None,
            has_given_up: false,
        });
    }

    /// Lets the backends' own limits hold again.
    pub fn end(&self) {
        mutex::lock(&self.0).take();
    }

    /// Decides about a request that was first sent at `sent_at`, and has just failed with
    /// `problem`.
    pub fn after_failure(&self, sent_at: Time, now: Time, problem: &str) -> Retry {
        let mut guard = mutex::lock(&self.0);
        let Some(wait) = guard.as_mut() else {
            return Retry::AsUsual;
        };

        // One request may keep failing while others are answered.
        let since = sent_at.min(*wait.down_since.get_or_insert(sent_at));
        let waited = now.since(since);
        let (retry, limit) = match wait.stage {
            Stage::Planning => (Retry::AsUsual, String::new()),
            Stage::Applying | Stage::HasResults => {
                let left = brief_span(STALE_AFTER.saturating_sub(waited));
                (Retry::Again, format!(", for at most {left} more"))
            }
        };
        if waited < SHORT_WAIT {
            return retry;
        }
        if waited >= STALE_AFTER || wait.is_in_a_hurry() {
            wait.has_given_up = true;
            return Retry::GiveUp;
        }

        if wait.told_at.is_none_or(|it| now.since(it) >= REMIND_EVERY) {
            wait.told_at = Some(now);
            let waiter = Arc::clone(&wait.waiter);
            drop(guard);
            waiter.tell(format!("Waiting for the state{limit}: {problem}."));
        }
        retry
    }

    /// Notes that a request has been answered, perhaps only `after_failure`.
    pub fn note_answer(&self, after_failure: bool) {
        let mut guard = mutex::lock(&self.0);
        let Some(wait) = guard.as_mut() else {
            return;
        };

        wait.down_since = None;
        if after_failure && wait.told_at.take().is_some() {
            let waiter = Arc::clone(&wait.waiter);
            drop(guard);
            waiter.tell("The state answers again.".to_owned());
        }
    }

    /// Returns true if the last request of an apply has failed. Its locks are then in doubt.
    pub fn is_waiting(&self) -> bool {
        let guard = mutex::lock(&self.0);
        guard.as_ref().is_some_and(|it| it.down_since.is_some())
    }

    /// Returns true if an apply wants to end, and its backend is known to be down. A request then
    /// gets only [`SHORT_WAIT`] for its answer.
    pub fn has_run_out(&self) -> bool {
        let guard = mutex::lock(&self.0);
        guard
            .as_ref()
            .is_some_and(|it| it.down_since.is_some() && it.is_in_a_hurry())
    }
}

impl std::fmt::Debug for RetryBudget {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("RetryBudget")
    }
}

#[cfg(test)]
mod tests;
