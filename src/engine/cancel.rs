//! Cancels plans and applies from another thread.

use pravo_actors::{Interrupt, Session};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

/// Cancels the plans and applies that were given a clone of it.
#[derive(Clone, Default)]
pub struct CancelToken(Arc<Mutex<Shared>>);

#[derive(Default)]
struct Shared {
    is_cancelled: bool,
    sessions: Vec<Weak<Session>>,
}

impl CancelToken {
    /// Stops as Ctrl-C does: no further provider call starts, and the providers are asked to break
    /// off the calls in progress. Their results are recorded, and then the operation returns an
    /// error. A token stays cancelled.
    pub fn cancel(&self) {
        self.stop(Interrupt::StopCalls);
    }

    /// Like [`CancelToken::cancel`], but the changes in progress run to their end, however long
    /// that takes.
    pub fn cancel_after_running_calls(&self) {
        self.stop(Interrupt::FinishCalls);
    }

    fn stop(&self, how: Interrupt) {
        let sessions = {
            let mut shared = self.shared();
            shared.is_cancelled = true;
            shared.sessions.clone()
        };
        for session in sessions.iter().filter_map(Weak::upgrade) {
            session.interrupt_with(how);
        }
    }

    /// Returns true if the token has been cancelled.
    pub fn is_cancelled(&self) -> bool {
        self.shared().is_cancelled
    }

    /// Lets the token cancel a session. Returns false if it is cancelled already.
    pub(crate) fn attach(&self, session: &Arc<Session>) -> bool {
        let mut shared = self.shared();
        shared.sessions.retain(|other| other.strong_count() > 0);
        shared.sessions.push(Arc::downgrade(session));
        !shared.is_cancelled
    }

    fn shared(&self) -> MutexGuard<'_, Shared> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl fmt::Debug for CancelToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_cancelled = self.shared().is_cancelled;
        f.debug_tuple("CancelToken").field(&is_cancelled).finish()
    }
}
