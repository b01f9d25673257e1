//! Lets the host cancel calls that are waiting.

use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

/// A signal that cancels waiting calls. Clones share it.
#[derive(Clone, Default)]
pub struct Stop(Arc<(Mutex<u64>, Condvar)>);

impl Stop {
    /// Ends the waits that go on now; later ones are not concerned.
    pub fn signal(&self) {
        let (reported, wakes) = &*self.0;
        *reported.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        wakes.notify_all();
    }

    /// Waits for a duration. Returns false if it was cancelled.
    pub fn wait(&self, duration: Duration) -> bool {
        let (reported, wakes) = &*self.0;
        let reported = reported.lock().unwrap_or_else(PoisonError::into_inner);
        let before = *reported;
        let waited = wakes.wait_timeout_while(reported, duration, |now| *now == before);
        waited.unwrap_or_else(PoisonError::into_inner).1.timed_out()
    }
}
