//! The functions on times, which are strings in the form of RFC 3339.

use super::{Call, STRING, Table};
use crate::error::{Error, Result};
use crate::number::Number;
use crate::value::Value;
use jiff::SignedDuration;
use jiff::civil::{DateTime, date};
use pravo_model::{Time, Type};
use std::fmt;

const EPOCH: DateTime = date(1970, 1, 1).at(0, 0, 0, 0);

pub(super) fn define(table: &mut Table) {
    table.add("formatdate", &[STRING, STRING], Type::String, format_date);
    table.add("timeadd", &[STRING, STRING], Type::String, |call| {
        let span = pravo_cue::builtin::parse_duration(call.string(1)?)
            .map(SignedDuration::from_nanos)
            .ok_or_else(|| Error::argument(1, "want a duration such as \"1h30m\""))?;
        Moment::of_argument(call, 0)?.plus(span)
    });
    table.add("timecmp", &[STRING, STRING], Type::Number, |call| {
        let first = Moment::of_argument(call, 0)?.since_epoch();
        let second = Moment::of_argument(call, 1)?.since_epoch();
        Ok(Number::from(first.cmp(&second) as i64).into())
    });
    table
        .add("timestamp", &[], Type::String, |call| {
            timestamp(call.scope.host().now())
        })
        .impure();
    table.add("plantimestamp", &[], Type::String, |call| {
        timestamp(call.scope.plan_time())
    });
}

fn timestamp(time: Time) -> Result<Value> {
    let epoch = Moment {
        local: EPOCH,
        offset_minutes: 0,
    };
    epoch.plus(SignedDuration::from_millis(time.unix_ms()))
}

/// A time with the offset that it was written in.
pub(super) struct Moment {
    local: DateTime,
    offset_minutes: i64,
}

impl Moment {
    fn of_argument(call: &Call<'_>, at: usize) -> Result<Self> {
        Self::parse(call.string(at)?)
            .ok_or_else(|| Error::argument(at, "want a time such as \"2030-01-31T12:00:00Z\""))
    }

    /// Reads RFC 3339. The library alone would also take the other forms of ISO 8601.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let (local, zone) = text.split_at(text.rfind(['Z', '+', '-'])?);
        let shape = |text: &str| text.replace(|c: char| c.is_ascii_digit(), "0");
        let (whole, fraction) = local.split_once('.').unwrap_or((local, "0"));
        if shape(whole) != "0000-00-00T00:00:00"
            || whole.ends_with("60")
            || fraction.parse::<u128>().is_err()
        {
            return None;
        }

        let offset_minutes = match shape(zone).as_str() {
            "Z" => 0,
            "+00:00" | "-00:00" => {
                let hours = zone[1..3].parse::<i64>().ok().filter(|it| *it < 24)?;
                let minutes = zone[4..].parse::<i64>().ok().filter(|it| *it < 60)?;
                (hours * 60 + minutes) * if zone.starts_with('-') { -1 } else { 1 }
            }
            _ => return None,
        };
        Some(Self {
            local: format!("{whole}.{fraction:.9}").parse().ok()?,
            offset_minutes,
        })
    }

    fn since_epoch(&self) -> SignedDuration {
        self.local.duration_since(EPOCH) - SignedDuration::from_mins(self.offset_minutes)
    }

    fn plus(&self, span: SignedDuration) -> Result<Value> {
        let local = self
            .local
            .checked_add(span)
            .map_err(|_| Error::invalid("the result is past the year 9999"))?;
        Ok(Self { local, ..*self }.to_string().into())
    }

    /// Formats the offset. `utc` is the word for an offset of zero, if there is one.
    fn zone(&self, separator: &str, utc: Option<&str>) -> String {
        let sign = if self.offset_minutes < 0 { '-' } else { '+' };
        match (self.offset_minutes.abs(), utc) {
            (0, Some(word)) => word.to_owned(),
            (minutes, _) => format!("{sign}{:02}{separator}{:02}", minutes / 60, minutes % 60),
        }
    }

    /// Formats the part that a run of letters in `formatdate` stands for.
    fn part(&self, letters: &str) -> Option<String> {
        let directive = match letters {
            "YYYY" => "%Y",
            "YY" => return Some(format!("{:02}", self.local.year() % 100)),
            "MMMM" => "%B",
            "MMM" => "%b",
            "MM" => "%m",
            "M" => "%-m",
            "DD" => "%d",
            "D" => "%-d",
            "EEEE" => "%A",
            "EEE" => "%a",
            "hh" => "%H",
            "h" => "%-H",
            "HH" => "%I",
            "H" => "%-I",
            "AA" => "%p",
            "aa" => "%P",
            "mm" => "%M",
            "m" => "%-M",
            "ss" => "%S",
            "s" => "%-S",
            "ZZZZZ" => return Some(self.zone(":", None)),
            "ZZZZ" => return Some(self.zone("", None)),
            "ZZZ" => return Some(self.zone("", Some("UTC"))),
            "Z" => return Some(self.zone(":", Some("Z"))),
            _ => return None,
        };
        Some(self.local.strftime(directive).to_string())
    }
}

impl fmt::Display for Moment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:.0}{}", self.local, self.zone(":", Some("Z")))
    }
}

fn format_date(call: &Call<'_>) -> Result<Value> {
    let moment = Moment::of_argument(call, 1)?;
    let wrong = || {
        Error::argument(0, "this is not a valid format")
            .with_help("put plain letters in single quotes")
    };

    let mut out = String::new();
    let mut is_quoted = false;
    let mut rest = call.string(0)?;
    while let Some(first) = rest.chars().next() {
        let (run, after) = rest.split_at(rest.find(|c| c != first).unwrap_or(rest.len()));
        if first == '\'' {
            // Two quotes stand for one.
            out.push_str(&run[..run.len() / 2]);
            is_quoted ^= run.len() % 2 == 1;
        } else if first.is_ascii_alphabetic() && !is_quoted {
            out.push_str(&moment.part(run).ok_or_else(wrong)?);
        } else {
            out.push_str(run);
        }
        rest = after;
    }
    if is_quoted {
        Err(wrong())
    } else {
        Ok(out.into())
    }
}
