//! Reads a time by a layout. The words fill in a table of fields, which then has to give a date.

use super::super::civil::{Moment, days_of};
use super::Field::{
    self, Day, DayOfYear, HalfDay, Hour, Hour12, Minute, Month, Second, ShortYear, Year,
};
use super::{Style, fraction_digits, leading_digits, names, offset_units, words};
use crate::text::quote::quote_go;
use std::collections::BTreeMap;

#[derive(Default)]
struct Scanner<'a> {
    rest: &'a str,
    fields: BTreeMap<Field, i64>,
    /// The digits of the fraction of a second.
    fraction: &'a str,
    offset: i64,
    /// True after `Z` or `UTC`, which win over any offset.
    is_utc: bool,
}

pub(crate) fn parse(text: &str, layout: &str) -> Result<Moment, String> {
    let mut scanner = Scanner {
        rest: text,
        ..Scanner::default()
    };
    let words = words(layout);

    for (index, &(word, style)) in words.iter().enumerate() {
        let before = scanner.rest;
        let mismatch = || format!("{} does not fit {}", quote_go(before), quote_go(word));
        scanner.word(word, style).ok_or_else(mismatch)?;

        // Seconds may have a fraction although the layout shows none.
        let mut later = words[index + 1..].iter().map(|it| it.1);
        if style == Style::Number(Second)
            && later.find(|it| *it != Style::Text) != Some(Style::Fraction)
        {
            scanner.word(".9", Style::Fraction);
        }
    }

    if !scanner.rest.is_empty() {
        return Err(format!("{} is left over", quote_go(scanner.rest)));
    }
    scanner
        .moment()
        .ok_or_else(|| "there is no such day".to_owned())
}

impl<'a> Scanner<'a> {
    fn take(&mut self, length: usize) -> Option<&'a str> {
        let (taken, rest) = self.rest.split_at_checked(length)?;
        self.rest = rest;
        Some(taken)
    }

    fn eat(&mut self, text: &str) -> bool {
        self.rest.starts_with(text) && self.take(text.len()).is_some()
    }

    fn digits(&mut self, min: usize, max: usize) -> Option<i64> {
        let length = self
            .rest
            .bytes()
            .take(max)
            .take_while(u8::is_ascii_digit)
            .count();
        self.take(length).filter(|it| it.len() >= min)?.parse().ok()
    }

    fn word(&mut self, word: &str, style: Style) -> Option<()> {
        match style {
            Style::Text if word.starts_with(' ') && (self.rest.is_empty() || self.eat(" ")) => {
                self.rest = self.rest.trim_start_matches(' ');
            }
            Style::Text => self.rest = self.rest.strip_prefix(word)?,
            Style::Number(field) => self.number(word, field)?,
            Style::Name(field, all) => {
                let (name, value) = names(all, word).find(|(name, _)| {
                    let found = self.rest.get(..name.len()).unwrap_or_default();
                    found == *name || field != HalfDay && found.eq_ignore_ascii_case(name)
                })?;
                self.take(name.len());
                let known = self.fields.entry(field).or_default();
                *known = if field == HalfDay {
                    *known | value
                } else {
                    value
                };
            }
            Style::Fraction if word.ends_with('0') => {
                let digits = self.take(word.len())?.strip_prefix(['.', ','])?;
                self.fraction = digits.get(..digits.len().min(9))?;
                self.fraction.parse::<i32>().ok().filter(|it| *it >= 0)?;
            }
            Style::Fraction => {
                if let Some(digits) = fraction_digits(self.rest) {
                    self.fraction = &digits[..digits.len().min(9)];
                    self.take(digits.len() + 1);
                }
            }
            Style::Offset if word.starts_with('Z') && self.eat("Z") => self.is_utc = true,
            Style::Offset => self.offset = self.numeric_offset(word)?,
            Style::Zone if self.eat("UTC") => self.is_utc = true,
            Style::Zone => self.rest = &self.rest[abbreviation_length(self.rest)?..],
        }
        Some(())
    }

    fn number(&mut self, word: &str, field: Field) -> Option<()> {
        for _ in word.matches('_') {
            self.eat(" ");
        }
        let min = if word.starts_with('0') || field == Year {
            word.len()
        } else {
            1
        };
        let value = match field {
            ShortYear => self.take(2)?.parse().ok()?,
            _ => self.digits(min, word.len().max(2))?,
        };

        match (field, value) {
            (Month, 0 | 13..) | (Hour, 24..) | (Hour12, 13..) | (Minute | Second, 60..) => {
                return None;
            }
            (ShortYear, ..69) => self.fields.insert(Year, 2000 + value),
            (ShortYear, _) => self.fields.insert(Year, 1900 + value),
            (Hour12, _) => self.fields.insert(Hour, value),
            _ => self.fields.insert(field, value),
        };
        Some(())
    }

    fn numeric_offset(&mut self, word: &str) -> Option<i64> {
        let sign = if self.eat("-") {
            -1
        } else {
            self.eat("+").then_some(1)?
        };
        let mut seconds = 0;
        for ((colon, unit), max) in offset_units(word).zip([24, 60, 60]) {
            self.rest = self.rest.strip_prefix(colon)?;
            seconds += unit * self.digits(2, 2).filter(|it| *it <= max)?;
        }
        Some(sign * seconds)
    }

    /// Counts the days that the fields give. The date exists if it has those same fields.
    fn moment(&self) -> Option<Moment> {
        let get = |field, default| self.fields.get(&field).copied().unwrap_or(default);
        let days = match self.fields.get(&DayOfYear) {
            Some(day) => days_of(get(Year, 0), 1, 1) + day - 1,
            None => days_of(get(Year, 0), get(Month, 1) as u32, 1) + get(Day, 1) - 1,
        };

        // AM is 1 and PM is 2. A layout may have both.
        let hour = match (get(Hour, 0), get(HalfDay, 0)) {
            (hour @ ..12, 2 | 3) => hour + 12,
            (12, 1 | 3) => 0,
            (hour, _) => hour,
        };
        let seconds = ((days * 24 + hour) * 60 + get(Minute, 0)) * 60 + get(Second, 0);
        let nanosecond = format!("{:0<9}", self.fraction).parse::<i32>().ok()?;

        let mut moment = Moment::from_unix(seconds, nanosecond.unsigned_abs());
        if !self.is_utc && self.offset != 0 {
            moment.offset = self.offset;
            moment.zone.clear();
        }
        let agrees = |field: &Field| {
            self.fields
                .get(field)
                .is_none_or(|it| *it == field.of(&moment))
        };
        [Month, Day, DayOfYear].iter().all(agrees).then_some(moment)
    }
}

/// Returns the length of a zone such as `CEST`, `GMT+3` or `-03`. It does not move the time.
fn abbreviation_length(text: &str) -> Option<usize> {
    let signed_hours = |text: &str| {
        let digits = leading_digits(text.strip_prefix(['+', '-'])?);
        (digits.parse::<u8>().ok()? < 24).then_some(digits.len() + 1)
    };

    match &text[..text.bytes().take_while(u8::is_ascii_uppercase).count()] {
        "" if text.len() > 2 => signed_hours(text),
        name if name.starts_with("GMT") => Some(3 + signed_hours(&text[3..]).unwrap_or(0)),
        name if name.len() == 3 || name == "WITA" => Some(name.len()),
        name if matches!(name.len(), 4 | 5) && name.ends_with('T') => Some(name.len()),
        _ => matches!(text.get(..4), Some("ChST" | "MeST")).then_some(4),
    }
}
