//! Spreads the writers of one object over time, after they have lost a race for it.

use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

/// The factor by which the pauses grow. A crowd of any likely size has spread after three.
const GROWTH: u32 = 6;

/// The longest pause, as a multiple of one attempt and as a time.
const MAX_ATTEMPTS: u32 = 72;
const LONGEST_PAUSE: Duration = Duration::from_secs(15);

/// The pauses between the attempts at one write.
pub(crate) struct Backoff {
    attempt_began: Instant,
    /// The next pause is a random part of the time of so many attempts.
    attempts: u32,
}

impl Backoff {
    pub(crate) fn start() -> Self {
        Self {
            attempt_began: Instant::now(),
            attempts: GROWTH,
        }
    }

    pub(crate) async fn pause(&mut self) {
        let longest = (self.attempt_began.elapsed() * self.attempts).min(LONGEST_PAUSE);
        tracing::debug!(?longest, "lost a race for an object, and pausing");
        let [random, ..] = RandomState::new()
            .hash_one(self.attempt_began)
            .to_le_bytes();
        tokio::time::sleep(longest * random.into() / u8::MAX.into()).await;

        self.attempts = (self.attempts * GROWTH).min(MAX_ATTEMPTS);
        self.attempt_began = Instant::now();
    }
}
