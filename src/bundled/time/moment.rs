//! A moment in time with the offset of its zone, in the form of RFC 3339 and with the calendar of
//! Go's standard library, whose years have no end.

use crate::kit::Fault;
use jiff::Timestamp;
use pravo_model::Data;
use std::fmt;

const DAY: i64 = 86_400;

/// The years that arithmetic may come to.
const MAX_YEAR: i64 = 1_000_000_000;

/// A moment. What is left of a second is dropped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Moment {
    /// Seconds since 1970 in UTC.
    pub(super) unix: i64,
    /// Nanoseconds after that second.
    nanos: i64,
    /// Seconds that its zone is ahead of UTC.
    offset: i64,
}

/// A moment as a clock and a calendar of its zone show it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Civil {
    pub(super) year: i64,
    pub(super) month: i64,
    pub(super) day: i64,
    pub(super) hour: i64,
    pub(super) minute: i64,
    pub(super) second: i64,
    /// Days since 1 January 1970.
    days: i64,
}

impl Moment {
    /// The present, in UTC.
    pub(super) fn now() -> Self {
        let now = Timestamp::now();
        Self {
            unix: now.as_second(),
            nanos: i64::from(now.subsec_nanosecond()),
            offset: 0,
        }
    }

    /// Returns true if it is in the past.
    pub(super) fn is_past(self) -> bool {
        let now = Self::now();
        (self.unix, self.nanos) < (now.unix, now.nanos)
    }

    /// A number of seconds since 1970, in UTC; `None` if it is too far away.
    pub(super) fn from_unix(unix: i64) -> Option<Self> {
        let moment = Self {
            unix,
            nanos: 0,
            offset: 0,
        };
        (unix.unsigned_abs() < MAX_YEAR as u64 * 366 * DAY as u64).then_some(moment)
    }

    /// Reads a text of RFC 3339 as released plugins do: an hour may have one digit, a comma may
    /// stand for the point, an offset may be as large as 24:60.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let mut reader = Reader(text);
        let year = reader.number(4)?;
        let month = reader.after("-")?.number(2)?;
        let day = reader.after("-")?.number(2)?;
        reader.after("T")?;
        let hour = reader.number(2).or_else(|| reader.number(1))?;
        let minute = reader.after(":")?.number(2)?;
        let second = reader.after(":")?.number(2)?;
        let nanos = reader.fraction();
        let offset = reader.offset()?;
        let fits = (1..=12).contains(&month)
            && (1..=days_in(year, month)).contains(&day)
            && hour < 24
            && minute < 60
            && second < 60;
        let days = days_of(year, month, day);
        (fits && reader.0.is_empty()).then_some(Self {
            unix: days * DAY + hour * 3600 + minute * 60 + second - offset,
            nanos,
            offset,
        })
    }

    /// Reads an attribute; `None` if it is null, unknown or no time.
    pub(super) fn of(value: &Data) -> Option<Self> {
        value.as_str().and_then(Self::parse)
    }

    /// Returns its date and time in its own zone.
    pub(super) fn civil(self) -> Civil {
        let local = self.unix + self.offset;
        let (days, rest) = (local.div_euclid(DAY), local.rem_euclid(DAY));
        let (year, month, day) = date_of(days);
        Civil {
            year,
            month,
            day,
            hour: rest / 3600,
            minute: rest / 60 % 60,
            second: rest % 60,
            days,
        }
    }

    /// Adds nanoseconds.
    pub(super) fn plus(self, nanos: i64) -> Self {
        const SECOND: i64 = 1_000_000_000;
        let sum = self.nanos + nanos.rem_euclid(SECOND);
        Self {
            unix: self.unix + nanos.div_euclid(SECOND) + sum / SECOND,
            nanos: sum % SECOND,
            ..self
        }
    }

    /// Adds years, months and days by the calendar. A day that the month lacks overflows into the
    /// next month.
    ///
    /// # Errors
    /// Fails if the result is out of range.
    pub(super) fn plus_date(self, years: i64, months: i64, days: i64) -> Result<Self, Fault> {
        let civil = self.civil();
        let far = || {
            Fault::error(
                "The time is too far away",
                format!("Its year must be within {MAX_YEAR} of 0."),
            )
        };
        let months = (civil.month - 1).checked_add(months).ok_or_else(far)?;
        let year = civil
            .year
            .checked_add(years)
            .and_then(|year| year.checked_add(months.div_euclid(12)))
            .filter(|year| year.abs() <= MAX_YEAR)
            .ok_or_else(far)?;
        let first = days_of(year, months.rem_euclid(12) + 1, 1);
        let day = (first + civil.day - 1)
            .checked_add(days)
            .filter(|day| day.abs() <= MAX_YEAR * 366)
            .ok_or_else(far)?;
        Ok(Self {
            unix: self.unix + (day - civil.days) * DAY,
            ..self
        })
    }

    /// The text of the moment, in the spelling of a text that is the same but for its fraction and
    /// the way it writes an offset of zero.
    pub(super) fn spelled(self, given: &Data) -> Data {
        match Self::of(given) {
            Some(same) if same.to_string() == self.to_string() => given.clone(),
            _ => self.to_string().into(),
        }
    }
}

impl Civil {
    /// Returns the day of the year, from 1.
    pub(super) fn day_of_year(self) -> i64 {
        self.days - days_of(self.year, 1, 1) + 1
    }

    /// Returns the day of the week; 0 is Sunday.
    pub(super) fn weekday(self) -> i64 {
        (self.days + 4).rem_euclid(7)
    }

    /// Returns the year and the week of ISO 8601: a week belongs to the year of its Thursday.
    pub(super) fn iso_week(self) -> (i64, i64) {
        let thursday = self.days - (self.weekday() + 6) % 7 + 3;
        let (year, ..) = date_of(thursday);
        (year, (thursday - days_of(year, 1, 1)) / 7 + 1)
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let civil = self.civil();
        let sign = if civil.year < 0 { "-" } else { "" };
        write!(
            f,
            "{sign}{:04}-{:02}-{:02}T{:02}:{:02}:{:02}",
            civil.year.abs(),
            civil.month,
            civil.day,
            civil.hour,
            civil.minute,
            civil.second
        )?;
        if self.offset == 0 {
            return f.write_str("Z");
        }
        let sign = if self.offset < 0 { '-' } else { '+' };
        let minutes = self.offset.abs() / 60;
        write!(f, "{sign}{:02}:{:02}", minutes / 60, minutes % 60)
    }
}

/// Returns the days from 1 January 1970 to a date of the Gregorian calendar. Years are counted from
/// March, so that the leap day is the last one, and in eras of 400, which have as many days each.
fn days_of(year: i64, month: i64, day: i64) -> i64 {
    let year = if month > 2 { year } else { year - 1 };
    let (era, of_era) = (year.div_euclid(400), year.rem_euclid(400));
    let of_year = (153 * ((month + 9) % 12) + 2) / 5 + day - 1;
    era * 146_097 + of_era * 365 + of_era / 4 - of_era / 100 + of_year - 719_468
}

/// Returns the year, month and day that are so many days after 1 January 1970.
fn date_of(days: i64) -> (i64, i64, i64) {
    let days = days + 719_468;
    let (era, of_era) = (days.div_euclid(146_097), days.rem_euclid(146_097));
    let year = (of_era - of_era / 1460 + of_era / 36_524 - of_era / 146_096) / 365;
    let of_year = of_era - (365 * year + year / 4 - year / 100);
    let march = (5 * of_year + 2) / 153;
    let month = (march + 2) % 12 + 1;
    let year = year + era * 400 + i64::from(month <= 2);
    (year, month, of_year - (153 * march + 2) / 5 + 1)
}

fn days_in(year: i64, month: i64) -> i64 {
    match month {
        12 => 31,
        _ => days_of(year, month + 1, 1) - days_of(year, month, 1),
    }
}

/// A cursor over a text that is being parsed.
struct Reader<'a>(&'a str);

impl Reader<'_> {
    /// A number of so many digits.
    fn number(&mut self, digits: usize) -> Option<i64> {
        let (number, rest) = self.0.split_at_checked(digits)?;
        let number = number
            .bytes()
            .all(|b| b.is_ascii_digit())
            .then(|| number.parse().ok())??;
        self.0 = rest;
        Some(number)
    }

    /// The same after this text.
    fn after(&mut self, text: &str) -> Option<&mut Self> {
        self.0 = self.0.strip_prefix(text)?;
        Some(self)
    }

    /// Returns the nanoseconds of a fraction of a second; 0 without one.
    fn fraction(&mut self) -> i64 {
        let Some(rest) = self.0.strip_prefix(['.', ',']) else {
            return 0;
        };
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        if digits == 0 {
            return 0;
        }
        self.0 = &rest[digits..];
        let nanos = rest[..digits].bytes().chain([b'0'; 9]).take(9);
        nanos.fold(0, |sum, digit| sum * 10 + i64::from(digit - b'0'))
    }

    /// Returns the seconds that a zone is ahead of UTC.
    fn offset(&mut self) -> Option<i64> {
        if self.after("Z").is_some() {
            return Some(0);
        }
        let sign = if self.after("-").is_some() {
            -1
        } else {
            self.after("+")?;
            1
        };
        let hours = self.number(2).filter(|hours| *hours <= 24)?;
        let minutes = self
            .after(":")?
            .number(2)
            .filter(|minutes| *minutes <= 60)?;
        Some(sign * (hours * 3600 + minutes * 60))
    }
}

#[cfg(test)]
mod tests;
