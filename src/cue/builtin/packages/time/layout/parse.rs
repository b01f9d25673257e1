//! Parses a time by a layout.
//!
//! Contains code ported from Go (BSD-3-Clause), with changes. See `NOTICE`.

use super::super::civil::{Moment, days_in, is_leap};
use super::{DAYS, Element, MONTHS, next_part};
use crate::text::quote::quote_go;
use std::fmt;

/// The reason why a string does not match a time layout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ParseError {
    layout: String,
    value: String,
    element: String,
    rest: String,
    message: String,
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let value = quote_go(&self.value);
        if self.message.is_empty() {
            return write!(
                f,
                "parsing time {value} as {}: cannot parse {} as {}",
                quote_go(&self.layout),
                quote_go(&self.rest),
                quote_go(&self.element)
            );
        }
        write!(f, "parsing time {value}{}", self.message)
    }
}

/// The fields that were read so far.
struct Reading {
    year: i64,
    month: Option<u32>,
    day: Option<u32>,
    year_day: Option<u32>,
    hour: u32,
    minute: u32,
    second: u32,
    nanosecond: u32,
    pm: Option<bool>,
    offset: Option<i64>,
    zone: Option<String>,
}

/// The reason why a part is invalid: wrong syntax, or a number out of range.
enum Fault {
    Text,
    Range(&'static str),
}

/// Reads a time.
pub(crate) fn parse(value: &str, layout: &str) -> Result<Moment, ParseError> {
    let fail = |element: &str, rest: &str, message: String| ParseError {
        layout: layout.to_owned(),
        value: value.to_owned(),
        element: element.to_owned(),
        rest: rest.to_owned(),
        message,
    };
    let mut r = Reading {
        year: 0,
        month: None,
        day: None,
        year_day: None,
        hour: 0,
        minute: 0,
        second: 0,
        nanosecond: 0,
        pm: None,
        offset: None,
        zone: None,
    };
    let (mut rest, mut pattern) = (value, layout);
    loop {
        let (prefix, part, after) = next_part(pattern);
        rest = match skip(rest, prefix) {
            Ok(rest) => rest,
            Err(rest) => return Err(fail(prefix, rest, String::new())),
        };
        let Some((part, element)) = part else {
            if !rest.is_empty() {
                let message = format!(": extra text: {}", quote_go(rest));
                return Err(fail("", rest, message));
            }
            break;
        };
        let hold = rest;
        let next = next_part(after).1.map(|(p, _)| p);
        match r.part(part, rest, next) {
            Ok(left) => rest = left,
            Err(Fault::Text) => return Err(fail(element, hold, String::new())),
            Err(Fault::Range(what)) => {
                return Err(fail(element, rest, format!(": {what} out of range")));
            }
        }
        pattern = after;
    }
    r.finish()
        .map_err(|what| fail("", value, format!(": {what} out of range")))
}

/// Returns the value without the text of the layout; spaces match any number of spaces.
fn skip<'a>(value: &'a str, prefix: &str) -> Result<&'a str, &'a str> {
    let (mut value, mut prefix) = (value, prefix);
    while let Some(c) = prefix.chars().next() {
        if c == ' ' {
            if !value.is_empty() && !value.starts_with(' ') {
                return Err(value);
            }
            prefix = prefix.trim_start_matches(' ');
            value = value.trim_start_matches(' ');
            continue;
        }
        match value.strip_prefix(c) {
            Some(rest) => value = rest,
            None => return Err(value),
        }
        prefix = &prefix[c.len_utf8()..];
    }
    Ok(value)
}

/// One or two digits, or exactly two.
fn number(text: &str, fixed: bool) -> Result<(u32, &str), Fault> {
    let digit = |i: usize| text.as_bytes().get(i).filter(|b| b.is_ascii_digit());
    match (digit(0), digit(1)) {
        (Some(a), Some(b)) => Ok((u32::from(a - b'0') * 10 + u32::from(b - b'0'), &text[2..])),
        (Some(a), None) if !fixed => Ok((u32::from(a - b'0'), &text[1..])),
        _ => Err(Fault::Text),
    }
}

fn named<'a>(
    names: &[&str],
    length: Option<usize>,
    text: &'a str,
) -> Result<(usize, &'a str), Fault> {
    for (i, name) in names.iter().enumerate() {
        let name = length.map_or(*name, |l| &name[..l]);
        let head = text.get(..name.len());
        if head.is_some_and(|h| h.eq_ignore_ascii_case(name)) {
            return Ok((i, &text[name.len()..]));
        }
    }
    Err(Fault::Text)
}

impl Reading {
    fn part<'a>(
        &mut self,
        part: Element,
        text: &'a str,
        next: Option<Element>,
    ) -> Result<&'a str, Fault> {
        let in_range = |value: u32, range: std::ops::RangeInclusive<u32>, what| {
            if range.contains(&value) {
                Ok(value)
            } else {
                Err(Fault::Range(what))
            }
        };
        Ok(match part {
            Element::LongYear => {
                let head = text
                    .get(..4)
                    .filter(|t| t.bytes().all(|b| b.is_ascii_digit()));
                self.year = head.ok_or(Fault::Text)?.parse().map_err(|_| Fault::Text)?;
                &text[4..]
            }
            Element::Year => {
                let (value, rest) = number(text, true)?;
                self.year = i64::from(value) + if value >= 69 { 1900 } else { 2000 };
                rest
            }
            Element::LongMonth | Element::Month => {
                let length = (part == Element::Month).then_some(3);
                let (i, rest) = named(&MONTHS, length, text)?;
                self.month = Some(i as u32 + 1);
                rest
            }
            Element::NumMonth | Element::ZeroMonth => {
                let (value, rest) = number(text, part == Element::ZeroMonth)?;
                self.month = Some(in_range(value, 1..=12, "month")?);
                rest
            }
            Element::LongWeekday => named(&DAYS, None, text)?.1,
            Element::Weekday => named(&DAYS, Some(3), text)?.1,
            Element::Day | Element::UnderDay | Element::ZeroDay => {
                let text = if part == Element::UnderDay {
                    text.strip_prefix(' ').unwrap_or(text)
                } else {
                    text
                };
                let (value, rest) = number(text, part == Element::ZeroDay)?;
                self.day = Some(value);
                rest
            }
            Element::UnderYearDay | Element::ZeroYearDay => self.read_year_day(part, text)?,
            Element::Hour => {
                let (value, rest) = number(text, false)?;
                self.hour = in_range(value, 0..=23, "hour")?;
                rest
            }
            Element::Hour12 | Element::ZeroHour12 => {
                let (value, rest) = number(text, part == Element::ZeroHour12)?;
                self.hour = in_range(value, 0..=12, "hour")?;
                rest
            }
            Element::Minute | Element::ZeroMinute => {
                let (value, rest) = number(text, part == Element::ZeroMinute)?;
                self.minute = in_range(value, 0..=59, "minute")?;
                rest
            }
            Element::Second | Element::ZeroSecond => self.read_second(part, text, next)?,
            Element::UpperPm => self.read_half(text, "AM", "PM")?,
            Element::LowerPm => self.read_half(text, "am", "pm")?,
            Element::ZoneName => self.read_zone_name(text)?,
            Element::Zone { utc, colon, fields } => self.read_zone(text, utc, colon, fields)?,
            Element::Fraction { digits, nines } => self.read_fraction(text, digits, nines)?,
        })
    }

    fn read_half<'a>(&mut self, text: &'a str, am: &str, pm: &str) -> Result<&'a str, Fault> {
        let head = text.get(..2).ok_or(Fault::Text)?;
        if head != am && head != pm {
            return Err(Fault::Text);
        }
        self.pm = Some(head == pm);
        Ok(&text[2..])
    }

    fn read_year_day<'a>(&mut self, part: Element, text: &'a str) -> Result<&'a str, Fault> {
        let text = if part == Element::UnderYearDay {
            text.trim_start_matches(' ')
        } else {
            text
        };
        let length = text.bytes().take(3).take_while(u8::is_ascii_digit).count();
        if length == 0 || (part == Element::ZeroYearDay && length < 3) {
            return Err(Fault::Text);
        }
        self.year_day = text[..length].parse().ok();
        Ok(&text[length..])
    }

    /// Returns a fraction may follow the seconds although the layout has none.
    fn read_second<'a>(
        &mut self,
        part: Element,
        text: &'a str,
        next: Option<Element>,
    ) -> Result<&'a str, Fault> {
        let (value, rest) = number(text, part == Element::ZeroSecond)?;
        if value > 59 {
            return Err(Fault::Range("second"));
        }
        self.second = value;
        let fraction = rest.starts_with(['.', ','])
            && rest[1..].starts_with(|c: char| c.is_ascii_digit())
            && !matches!(next, Some(Element::Fraction { .. }));
        if !fraction {
            return Ok(rest);
        }
        let length = rest[1..].bytes().take_while(u8::is_ascii_digit).count();
        self.nanosecond = nanos(&rest[1..=length]);
        Ok(&rest[length + 1..])
    }

    fn read_fraction<'a>(
        &mut self,
        text: &'a str,
        digits: usize,
        nines: bool,
    ) -> Result<&'a str, Fault> {
        if nines {
            let starts =
                text.starts_with(['.', ',']) && text[1..].starts_with(|c: char| c.is_ascii_digit());
            if !starts {
                return Ok(text);
            }
            let length = text[1..].bytes().take_while(u8::is_ascii_digit).count();
            self.nanosecond = nanos(&text[1..=length]);
            return Ok(&text[length + 1..]);
        }
        let body = text.strip_prefix(['.', ',']).ok_or(Fault::Text)?;
        let part = body
            .get(..digits)
            .filter(|t| t.bytes().all(|b| b.is_ascii_digit()));
        self.nanosecond = nanos(part.ok_or(Fault::Text)?);
        Ok(&body[digits..])
    }

    fn read_zone<'a>(
        &mut self,
        text: &'a str,
        utc: bool,
        colon: bool,
        fields: u8,
    ) -> Result<&'a str, Fault> {
        if utc && let Some(rest) = text.strip_prefix('Z') {
            self.offset = Some(0);
            self.zone = Some("UTC".into());
            return Ok(rest);
        }
        let sign = match text.as_bytes().first() {
            Some(b'+') => 1,
            Some(b'-') => -1,
            _ => return Err(Fault::Text),
        };
        let mut rest = &text[1..];
        let mut values = [0u32; 3];
        for (i, value) in values.iter_mut().enumerate().take(fields.into()) {
            if i > 0 && colon {
                rest = rest.strip_prefix(':').ok_or(Fault::Text)?;
            }
            (*value, rest) = number(rest, true)?;
        }
        if values[0] > 24 {
            return Err(Fault::Range("time zone offset hour"));
        }
        if values[1] > 60 {
            return Err(Fault::Range("time zone offset minute"));
        }
        if values[2] > 60 {
            return Err(Fault::Range("time zone offset second"));
        }
        let seconds =
            i64::from(values[0]) * 3600 + i64::from(values[1]) * 60 + i64::from(values[2]);
        self.offset = Some(sign * seconds);
        Ok(rest)
    }

    fn read_zone_name<'a>(&mut self, text: &'a str) -> Result<&'a str, Fault> {
        if let Some(rest) = text.strip_prefix("UTC") {
            self.offset = Some(0);
            self.zone = Some("UTC".into());
            return Ok(rest);
        }
        if let Some(rest) = text.strip_prefix("GMT") {
            let length = rest.strip_prefix(['+', '-']).map_or(0, |d| {
                d.bytes().take(2).take_while(u8::is_ascii_digit).count() + 1
            });
            let hours: i64 = rest[..length].parse().unwrap_or(0);
            self.offset = Some(hours * 3600);
            self.zone = Some(text[..3 + length].to_owned());
            return Ok(&rest[length..]);
        }
        let letters = text.bytes().take_while(u8::is_ascii_uppercase).count();
        if !(3..=5).contains(&letters) {
            return Err(Fault::Text);
        }
        self.zone = Some(text[..letters].to_owned());
        Ok(&text[letters..])
    }

    fn finish(self) -> Result<Moment, &'static str> {
        let hour = match self.pm {
            Some(true) if self.hour < 12 => self.hour + 12,
            Some(false) if self.hour == 12 => 0,
            _ => self.hour,
        };
        let (mut month, mut day) = (self.month.unwrap_or(1), self.day.unwrap_or(1));
        if let Some(of_year) = self.year_day {
            if of_year < 1 || of_year > 365 + u32::from(is_leap(self.year)) {
                return Err("day-of-year");
            }
            if self.month.is_none() {
                (month, day) = (1, of_year);
                while day > days_in(month, self.year) {
                    day -= days_in(month, self.year);
                    month += 1;
                }
            }
        }
        if day < 1 || day > days_in(month, self.year) {
            return Err("day");
        }
        let offset = self.offset.unwrap_or(0);
        let zone = match (self.zone, offset) {
            (Some(zone), _) => zone,
            (None, 0) => "UTC".into(),
            (None, _) => String::new(),
        };
        Ok(Moment {
            year: self.year,
            month,
            day,
            hour,
            minute: self.minute,
            second: self.second,
            nanosecond: self.nanosecond,
            offset,
            zone,
        })
    }
}

/// Nanoseconds of fraction digits; those beyond the ninth count for nothing.
fn nanos(digits: &str) -> u32 {
    let mut out = 0;
    for i in 0..9 {
        out = out * 10 + digits.as_bytes().get(i).map_or(0, |b| u32::from(b - b'0'));
    }
    out
}
