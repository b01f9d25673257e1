//! Timestamps and durations, in the text form that states, plans and flags share.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;
use std::num::NonZeroU64;
use std::time::Duration;

/// A timestamp in UTC, to the millisecond. Its text is RFC 3339 with `Z`, such as
/// `2026-01-01T00:00:00Z`; milliseconds are written only when they are not zero.
///
/// Only the engine reads the clock. Everything else takes `now` as a parameter.
#[derive(Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Time(
    /// Milliseconds since `i64::MIN`. Never zero, so that an optional time takes one word.
    NonZeroU64,
);

impl Time {
    /// The start of 1970.
    pub const EPOCH: Self = Self::at(0);

    /// The latest timestamp whose text can be parsed again, late in the year 9999.
    const LAST: Self = Self::at(253_402_207_200_000);

    const fn at(unix_ms: i64) -> Self {
        Self(NonZeroU64::new(unix_ms.abs_diff(i64::MIN)).expect("no time is that early"))
    }

    /// Converts milliseconds since 1970. Returns `None` for a time after the year 9999.
    pub fn from_unix_ms(milliseconds: i64) -> Option<Self> {
        jiff::Timestamp::from_millisecond(milliseconds)
            .is_ok()
            .then(|| Self::at(milliseconds))
    }

    /// Returns the milliseconds since the start of 1970.
    pub fn unix_ms(self) -> i64 {
        i64::MIN.wrapping_add_unsigned(self.0.get())
    }

    /// Parses an RFC 3339 timestamp with any offset, truncated to milliseconds.
    ///
    /// # Errors
    /// Fails if the text is not a timestamp.
    pub fn parse(text: &str) -> Result<Self, String> {
        let time: jiff::Timestamp = text
            .parse()
            .map_err(|_| format!("{text:?} is not a time"))?;
        Self::from_unix_ms(time.as_millisecond()).ok_or_else(|| format!("{text:?} is not a time"))
    }

    /// Returns the time since `earlier`, or zero if that is later.
    pub fn since(self, earlier: Self) -> Duration {
        let milliseconds = self.unix_ms().saturating_sub(earlier.unix_ms());
        Duration::from_millis(u64::try_from(milliseconds).unwrap_or(0))
    }
}

impl std::ops::Add<Duration> for Time {
    type Output = Self;

    /// Adds a duration, saturating at the end of the year 9999.
    fn add(self, span: Duration) -> Self {
        let span = i64::try_from(span.as_millis()).unwrap_or(i64::MAX);
        Self::at(self.unix_ms().saturating_add(span)).min(Self::LAST)
    }
}

impl From<std::time::SystemTime> for Time {
    fn from(time: std::time::SystemTime) -> Self {
        let milliseconds = match time.duration_since(std::time::UNIX_EPOCH) {
            Ok(span) => i64::try_from(span.as_millis()).unwrap_or(i64::MAX),
            Err(before) => -i64::try_from(before.duration().as_millis()).unwrap_or(i64::MAX),
        };
        let limit = jiff::Timestamp::MAX.as_millisecond();
        Self::from_unix_ms(milliseconds.clamp(-limit, limit)).unwrap_or(Self::LAST)
    }
}

impl fmt::Display for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = jiff::Timestamp::from_millisecond(self.unix_ms()).map_err(|_| fmt::Error)?;
        if self.unix_ms() % 1000 == 0 {
            write!(f, "{time:.0}")
        } else {
            write!(f, "{time:.3}")
        }
    }
}

impl fmt::Debug for Time {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Time({})", self.unix_ms())
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        Self::parse(&text).map_err(serde::de::Error::custom)
    }
}

/// The letter and the seconds of each unit of a duration, largest first.
const UNITS: [(char, u64); 5] = [
    ('w', 604_800),
    ('d', 86_400),
    ('h', 3600),
    ('m', 60),
    ('s', 1),
];

/// Parses a duration such as `15m`, `1h`, `7d` or `1h30m`. The units are `w`, `d`, `h`, `m` and
/// `s`.
///
/// # Errors
/// Fails if the text is invalid, or the seconds do not fit in 64 bits.
pub fn parse_span(text: &str) -> Result<Duration, String> {
    let seconds = seconds_in(text).and_then(|it| u64::try_from(it).ok());
    seconds.map(Duration::from_secs).ok_or_else(|| {
        format!("{text:?} is not a duration: want one such as \"15m\", \"1h\" or \"7d\"")
    })
}

/// Like [`parse_span`], but gives seconds, and the largest number for a duration that is longer.
pub fn saturating_seconds(text: &str) -> Option<u64> {
    seconds_in(text).map(|it| u64::try_from(it).unwrap_or(u64::MAX))
}

fn seconds_in(text: &str) -> Option<u128> {
    let mut total: u128 = 0;
    let mut count: Option<u128> = None;
    for character in text.chars() {
        if let Some(digit) = character.to_digit(10) {
            let tens = count.unwrap_or(0).saturating_mul(10);
            count = Some(tens.saturating_add(digit.into()));
        } else {
            let (_, size) = UNITS.iter().find(|(letter, _)| *letter == character)?;
            total = total.saturating_add(count.take()?.saturating_mul((*size).into()));
        }
    }
    (count.is_none() && !text.is_empty()).then_some(total)
}

/// Formats a duration in its largest unit, rounded down: `3s`, `4m`, `2h`, `5d`.
pub fn brief_span(span: Duration) -> String {
    let seconds = span.as_secs();
    let (letter, size) = UNITS[1..]
        .iter()
        .find(|(_, size)| seconds >= *size)
        .unwrap_or(&UNITS[4]);
    format!("{}{letter}", seconds / size)
}

#[cfg(test)]
mod tests;
