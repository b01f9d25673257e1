//! The calendar.

use jiff::ToSpan;
use jiff::civil::{Date, date};

const EPOCH: Date = date(1970, 1, 1);

// jiff ends with the year 9999, and CUE does not. But the calendar repeats, so one cycle is enough.
const CYCLE_YEARS: i64 = 400;
const CYCLE_DAYS: i64 = 146_097;

/// A time of day in a zone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Moment {
    pub(super) year: i64,
    /// From 1.
    pub(super) month: u32,
    /// From 1.
    pub(super) day: u32,
    pub(super) hour: u32,
    pub(super) minute: u32,
    pub(super) second: u32,
    pub(super) nanosecond: u32,
    /// Seconds east of Greenwich.
    pub(super) offset: i64,
    /// Abbreviation of the zone; empty if it has none.
    pub(super) zone: String,
}

/// Days since 1970 of a date. A month or day that is too large runs over into the next.
pub(super) fn days_of(year: i64, month: u32, day: u32) -> i64 {
    let years = year - i64::from(EPOCH.year());
    let months = years.rem_euclid(CYCLE_YEARS) * 12 + i64::from(month) - 1;
    let first_of_month = EPOCH.saturating_add(months.months());

    let in_cycle = first_of_month.duration_since(EPOCH).as_hours() / 24;
    years.div_euclid(CYCLE_YEARS) * CYCLE_DAYS + in_cycle + i64::from(day) - 1
}

fn date_of(days: i64) -> (i64, u32, u32) {
    let date = EPOCH.saturating_add(days.rem_euclid(CYCLE_DAYS).days());
    let year = days.div_euclid(CYCLE_DAYS) * CYCLE_YEARS + i64::from(date.year());
    (year, date.month() as u32, date.day() as u32)
}

impl Moment {
    pub(super) fn from_unix(seconds: i64, nanosecond: u32) -> Self {
        let days = seconds.div_euclid(86_400);
        let of_day = seconds.rem_euclid(86_400) as u32;
        let (year, month, day) = date_of(days);
        Self {
            year,
            month,
            day,
            hour: of_day / 3600,
            minute: of_day / 60 % 60,
            second: of_day % 60,
            nanosecond,
            offset: 0,
            zone: "UTC".into(),
        }
    }

    /// Seconds since 1970.
    pub(super) fn unix(&self) -> i64 {
        let days = days_of(self.year, self.month, self.day);
        let of_day = self.hour * 3600 + self.minute * 60 + self.second;
        days.wrapping_mul(86_400) + i64::from(of_day) - self.offset
    }

    pub(super) fn in_utc(&self) -> Self {
        Self::from_unix(self.unix(), self.nanosecond)
    }

    /// 0 is Sunday.
    pub(super) fn weekday(&self) -> usize {
        (days_of(self.year, self.month, self.day) + 4).rem_euclid(7) as usize
    }

    /// Day of the year, from 1.
    pub(super) fn day_of_year(&self) -> i64 {
        days_of(self.year, self.month, self.day) - days_of(self.year, 1, 1) + 1
    }
}
