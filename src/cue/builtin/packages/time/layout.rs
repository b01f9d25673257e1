//! Go's layouts: a reference time whose parts stand for those of the value.
//!
//! Contains code ported from Go (BSD-3-Clause), with changes. See `NOTICE`.

mod parse;

pub(super) use parse::parse;

use super::civil::Moment;

/// A part of a layout.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Element {
    LongMonth,
    Month,
    NumMonth,
    ZeroMonth,
    LongWeekday,
    Weekday,
    Day,
    UnderDay,
    ZeroDay,
    UnderYearDay,
    ZeroYearDay,
    Hour,
    Hour12,
    ZeroHour12,
    Minute,
    ZeroMinute,
    Second,
    ZeroSecond,
    LongYear,
    Year,
    UpperPm,
    LowerPm,
    ZoneName,
    /// A numeric zone: `Z` for none, colons, how many fields.
    Zone {
        utc: bool,
        colon: bool,
        fields: u8,
    },
    /// Fraction digits after a point or comma; nines drop trailing zeros.
    Fraction {
        digits: usize,
        nines: bool,
    },
}

const MONTHS: [&str; 12] = [
    "January",
    "February",
    "March",
    "April",
    "May",
    "June",
    "July",
    "August",
    "September",
    "October",
    "November",
    "December",
];
const DAYS: [&str; 7] = [
    "Sunday",
    "Monday",
    "Tuesday",
    "Wednesday",
    "Thursday",
    "Friday",
    "Saturday",
];

/// Parts by their text; those that begin like another one stand before it.
const TEXTS: &[(&str, Element)] = &[
    ("January", Element::LongMonth),
    ("Jan", Element::Month),
    ("Monday", Element::LongWeekday),
    ("Mon", Element::Weekday),
    ("MST", Element::ZoneName),
    ("002", Element::ZeroYearDay),
    ("01", Element::ZeroMonth),
    ("02", Element::ZeroDay),
    ("03", Element::ZeroHour12),
    ("04", Element::ZeroMinute),
    ("05", Element::ZeroSecond),
    ("06", Element::Year),
    ("15", Element::Hour),
    ("2006", Element::LongYear),
    ("__2", Element::UnderYearDay),
    ("_2", Element::UnderDay),
    ("PM", Element::UpperPm),
    ("pm", Element::LowerPm),
    (
        "-07:00:00",
        Element::Zone {
            utc: false,
            colon: true,
            fields: 3,
        },
    ),
    (
        "-070000",
        Element::Zone {
            utc: false,
            colon: false,
            fields: 3,
        },
    ),
    (
        "-07:00",
        Element::Zone {
            utc: false,
            colon: true,
            fields: 2,
        },
    ),
    (
        "-0700",
        Element::Zone {
            utc: false,
            colon: false,
            fields: 2,
        },
    ),
    (
        "-07",
        Element::Zone {
            utc: false,
            colon: false,
            fields: 1,
        },
    ),
    (
        "Z07:00:00",
        Element::Zone {
            utc: true,
            colon: true,
            fields: 3,
        },
    ),
    (
        "Z070000",
        Element::Zone {
            utc: true,
            colon: false,
            fields: 3,
        },
    ),
    (
        "Z07:00",
        Element::Zone {
            utc: true,
            colon: true,
            fields: 2,
        },
    ),
    (
        "Z0700",
        Element::Zone {
            utc: true,
            colon: false,
            fields: 2,
        },
    ),
    (
        "Z07",
        Element::Zone {
            utc: true,
            colon: false,
            fields: 1,
        },
    ),
    ("1", Element::NumMonth),
    ("2", Element::Day),
    ("3", Element::Hour12),
    ("4", Element::Minute),
    ("5", Element::Second),
];

/// Returns the part a string starts with, and its length.
fn part_at(text: &str) -> Option<(Element, usize)> {
    if text.starts_with(['.', ',']) {
        let digit = text[1..]
            .chars()
            .next()
            .filter(|c| matches!(c, '0' | '9'))?;
        let digits = text[1..].chars().take_while(|c| *c == digit).count();
        let ends = !text[1 + digits..].starts_with(|c: char| c.is_ascii_digit());
        let part = Element::Fraction {
            digits,
            nines: digit == '9',
        };
        return ends.then_some((part, digits + 1));
    }
    // `_2006` is an underscore and a year
    if text.starts_with("_2006") {
        return None;
    }
    let (word, part) = TEXTS.iter().find(|(word, _)| text.starts_with(word))?;
    let lower_follows = text[word.len()..].starts_with(|c: char| c.is_ascii_lowercase());
    if *word == "Jan" && lower_follows {
        return None;
    }
    Some((*part, word.len()))
}

/// Text before the next part, the part with its text, and the rest.
fn next_part(layout: &str) -> (&str, Option<(Element, &str)>, &str) {
    for (i, _) in layout.char_indices() {
        if let Some((part, length)) = part_at(&layout[i..]) {
            let end = i + length;
            return (&layout[..i], Some((part, &layout[i..end])), &layout[end..]);
        }
    }
    (layout, None, "")
}

/// Returns the text of a time in a layout.
pub(super) fn format(m: &Moment, layout: &str) -> String {
    let mut out = String::new();
    let mut rest = layout;
    loop {
        let (prefix, part, after) = next_part(rest);
        out.push_str(prefix);
        let Some((part, text)) = part else {
            return out;
        };
        push(&mut out, m, part, text);
        rest = after;
    }
}

fn push(out: &mut String, m: &Moment, part: Element, text: &str) {
    let hour12 = if m.hour.is_multiple_of(12) {
        12
    } else {
        m.hour % 12
    };
    let short = |name: &str| name[..3].to_owned();
    let month = MONTHS[(m.month.clamp(1, 12) - 1) as usize];
    let shown = match part {
        Element::LongMonth => month.to_owned(),
        Element::Month => short(month),
        Element::NumMonth => m.month.to_string(),
        Element::ZeroMonth => format!("{:02}", m.month),
        Element::LongWeekday => DAYS[m.weekday()].to_owned(),
        Element::Weekday => short(DAYS[m.weekday()]),
        Element::Day => m.day.to_string(),
        Element::UnderDay => format!("{:2}", m.day),
        Element::ZeroDay => format!("{:02}", m.day),
        Element::UnderYearDay => format!("{:3}", m.day_of_year()),
        Element::ZeroYearDay => format!("{:03}", m.day_of_year()),
        Element::Hour => format!("{:02}", m.hour),
        Element::Hour12 => hour12.to_string(),
        Element::ZeroHour12 => format!("{hour12:02}"),
        Element::Minute => m.minute.to_string(),
        Element::ZeroMinute => format!("{:02}", m.minute),
        Element::Second => m.second.to_string(),
        Element::ZeroSecond => format!("{:02}", m.second),
        Element::LongYear if m.year < 0 => format!("-{:04}", -m.year),
        Element::LongYear => format!("{:04}", m.year),
        Element::Year => format!("{:02}", m.year.rem_euclid(100)),
        Element::UpperPm => if m.hour >= 12 { "PM" } else { "AM" }.to_owned(),
        Element::LowerPm => if m.hour >= 12 { "pm" } else { "am" }.to_owned(),
        Element::ZoneName if !m.zone.is_empty() => m.zone.clone(),
        Element::ZoneName => {
            numeric_zone(m.offset, false, if m.offset % 3600 == 0 { 1 } else { 2 })
        }
        Element::Zone { utc: true, .. } if m.offset == 0 => "Z".to_owned(),
        Element::Zone { colon, fields, .. } => numeric_zone(m.offset, colon, fields),
        Element::Fraction { digits, nines } => {
            let all = format!("{:09}", m.nanosecond);
            let cut = all.get(..digits.min(9)).unwrap_or(&all);
            let cut = if nines {
                cut.trim_end_matches('0')
            } else {
                cut
            };
            if cut.is_empty() {
                String::new()
            } else {
                format!("{}{cut}", &text[..1])
            }
        }
    };
    out.push_str(&shown);
}

fn numeric_zone(offset: i64, colon: bool, fields: u8) -> String {
    let (sign, offset) = if offset < 0 {
        ('-', -offset)
    } else {
        ('+', offset)
    };
    let parts = [offset / 3600, offset / 60 % 60, offset % 60];
    let texts: Vec<String> = parts
        .iter()
        .take(fields.into())
        .map(|p| format!("{p:02}"))
        .collect();
    format!("{sign}{}", texts.join(if colon { ":" } else { "" }))
}
