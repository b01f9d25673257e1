//! The interface to the clock and to random numbers.

use crate::Time;

/// Provides the current time and random bytes. It is passed in so that tests can control both.
pub trait ClockAndRng: Send + Sync + 'static {
    /// Returns the current time.
    fn now(&self) -> Time;

    /// Returns sixteen cryptographically secure random bytes.
    fn random(&self) -> [u8; 16];
}
