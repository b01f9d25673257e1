//! Cancels plans and applies from another thread.

use pravo_actors::Session;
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
    /// Lets no further provider call start. Calls in progress finish and are recorded, and then the
    /// operation returns an error. A token stays cancelled.
    pub fn cancel(&self) {
        let sessions = {
            let mut shared = self.shared();
            shared.is_cancelled = true;
            std::mem::take(&mut shared.sessions)
        };
        for session in sessions.iter().filter_map(Weak::upgrade) {
            session.interrupt();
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
