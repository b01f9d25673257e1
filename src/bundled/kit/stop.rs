//! Lets the host cancel calls that are waiting.

use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::Duration;

/// A signal that cancels waiting calls. Clones share it.
#[derive(Clone, Default)]
pub struct Stop(Arc<(Mutex<u64>, Condvar)>);

impl Stop {
    /// Ends the waits that go on now; later ones are not concerned.
    pub fn signal(&self) {
        let (told, wakes) = &*self.0;
        *told.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        wakes.notify_all();
    }

    /// Waits for a duration. Returns false if it was cancelled.
    pub fn wait(&self, duration: Duration) -> bool {
        let (told, wakes) = &*self.0;
        let told = told.lock().unwrap_or_else(PoisonError::into_inner);
        let before = *told;
        let waited = wakes.wait_timeout_while(told, duration, |now| *now == before);
        waited.unwrap_or_else(PoisonError::into_inner).1.timed_out()
    }
}
