//! The one loop that tries a plan or an apply again within `-lock-timeout`.

use crate::cancel::CancelToken;
use crate::error::Error;
use pravo_actors::codes;
use std::time::{Duration, Instant};

const FIRST_PAUSE: Duration = Duration::from_millis(250);

/// An attempt may cost as much as a plan, so a long wait makes few.
const LONGEST_PAUSE: Duration = Duration::from_secs(15);

/// The time after which a pause notices that it was cancelled.
const CANCEL_CHECK: Duration = Duration::from_millis(50);

/// The work of one attempt.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum AttemptScope {
    /// It makes a plan, or applies a saved one.
    OneStep,
    /// It makes a new plan and applies that, so it may succeed where the last plan was stale.
    PlanAndApply,
}

/// Says if and when a failed attempt is repeated.
#[derive(Debug)]
enum Retry {
    Now,
    AfterPause,
    Never,
}

/// Repeats an attempt for as long as that can help and the timeout lasts. Each attempt is given the
/// time that is left.
pub(crate) fn within<T>(
    timeout: Duration,
    cancel: &CancelToken,
    kind: AttemptScope,
    mut attempt: impl FnMut(Duration) -> Result<T, Error>,
) -> Result<T, Error> {
    let started = Instant::now();
    let left = || timeout.saturating_sub(started.elapsed());
    let mut pause = FIRST_PAUSE;
    loop {
        let given = left();
        let error = match attempt(given) {
            Err(error) => error,
            result => return result,
        };

        let retry = after(&error, kind, given, left());
        tracing::debug!(
            exit_code = error.exit_code(),
            ?retry,
            "an attempt has failed"
        );
        match retry {
            Retry::Now => {}
            Retry::AfterPause => {
                sleep(pause.min(left()), cancel)?;
                pause = (pause * 2).min(LONGEST_PAUSE);
            }
            Retry::Never => return Err(error),
        }
    }
}

/// Decides what follows an attempt that was `given` some time to wait, and has some `left`.
fn after(error: &Error, kind: AttemptScope, given: Duration, left: Duration) -> Retry {
    let final_codes = [
        codes::SUPERSEDED,
        codes::OLDER_COMMIT,
        codes::SKIPPED_COMMIT,
        codes::NEEDS_REBASE,
        codes::BEYOND_SAVED_PLAN,
    ];
    let has_given_way = final_codes.iter().any(|code| error.has_code(code));
    match error {
        // An attempt that has waited to the end for its locks still gets its new plan.
        Error::Stale(_)
            if kind == AttemptScope::PlanAndApply && !given.is_zero() && !has_given_way =>
        {
            Retry::Now
        }
        Error::Locked(_) if !left.is_zero() => Retry::AfterPause,
        _ => Retry::Never,
    }
}

/// Sleeps, unless the command is cancelled.
pub(crate) fn sleep(span: Duration, cancel: &CancelToken) -> Result<(), Error> {
    let end = Instant::now() + span;
    while Instant::now() < end {
        if cancel.is_cancelled() {
            return Err(Error::failed("cancelled; nothing was changed"));
        }
        std::thread::sleep(CANCEL_CHECK);
    }
    Ok(())
}
