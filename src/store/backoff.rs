//! Spreads the writers of one object over time, after they have lost a race for it.

use crate::Error;
use std::hash::{BuildHasher, RandomState};
use std::time::{Duration, Instant};

/// The maximum number of races that one write may lose.
const ROUNDS: u32 = 200;

/// The limit of the first pause, as a multiple of one attempt. It doubles after each lost race.
const FIRST_ATTEMPTS: u32 = 4;

/// The longest pause, as a multiple of one attempt and as a time. Longer pauses save few requests,
/// and the last writers of a crowd would sleep on when the others have ended.
const MAX_ATTEMPTS: u32 = 16;
const LONGEST_PAUSE: Duration = Duration::from_secs(4);

/// The pauses between the attempts at one write.
pub struct Backoff {
    /// The object, as messages name it.
    file: String,
    lost: u32,
    attempt_began: Instant,
    /// The next pause is a random part of the time of so many attempts.
    attempts: u32,
}

impl Backoff {
    /// Begins the first attempt at writing an object.
    pub fn start(file: String) -> Self {
        Self {
            file,
            lost: 0,
            attempt_began: Instant::now(),
            attempts: FIRST_ATTEMPTS,
        }
    }

    /// Waits after a lost race.
    ///
    /// # Errors
    /// Returns [`Error::Busy`] if too many were lost.
    pub async fn pause(&mut self) -> Result<(), Error> {
        self.lost += 1;
        if self.lost >= ROUNDS {
            let file = self.file.clone();
            return Err(Error::Busy { file });
        }

        let longest = (self.attempt_began.elapsed() * self.attempts).min(LONGEST_PAUSE);
        tracing::debug!(?longest, "lost a race for an object, and pausing");
        let [random, ..] = RandomState::new()
            .hash_one(self.attempt_began)
            .to_le_bytes();
        tokio::time::sleep(longest * random.into() / u8::MAX.into()).await;

        self.attempts = (self.attempts * 2).min(MAX_ATTEMPTS);
        self.attempt_began = Instant::now();
        Ok(())
    }
}
