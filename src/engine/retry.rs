//! Waits within `-lock-timeout` for whatever refuses a command as locked.

use crate::cancel::CancelToken;
use crate::error::Error;
use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_millis(250);

/// An attempt may cost as much as a plan, so a long wait makes few.
const LONGEST_PAUSE: Duration = Duration::from_secs(15);

/// The time after which a pause notices that it was cancelled.
const CANCEL_CHECK: Duration = Duration::from_millis(50);

/// Repeats an attempt for as long as it fails with [`Error::Locked`] and the timeout lasts. Each
/// attempt is given the time that is left.
pub(crate) fn while_locked<T>(
    timeout: Duration,
    cancel: &CancelToken,
    mut attempt: impl FnMut(Duration) -> Result<T, Error>,
) -> Result<T, Error> {
    let started = Instant::now();
    let left = || timeout.saturating_sub(started.elapsed());
    let mut pause = FIRST_PAUSE;
    loop {
        match attempt(left()) {
            Err(Error::Locked(_)) if !left().is_zero() => {}
            result => return result,
        }

        let end = Instant::now() + pause.min(left());
        while Instant::now() < end {
            if cancel.is_cancelled() {
                return Err(Error::failed("cancelled; nothing was changed"));
            }
            std::thread::sleep(CANCEL_CHECK);
        }
        pause = (pause * 2).min(LONGEST_PAUSE);
    }
}
