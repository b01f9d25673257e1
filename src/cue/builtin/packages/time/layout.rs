//! Formats times by a layout, which shows how `Mon Jan 2 15:04:05 MST 2006` would be written.

mod parse;

pub(super) use parse::parse;

use super::civil::Moment;
use Field::{
    Day, DayOfYear, HalfDay, Hour, Hour12, Minute, Month, Second, ShortYear, Weekday, Year,
};
use Style::{Name, Number, Offset, Zone};

/// A number that a time has.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Field {
    Year,
    ShortYear,
    Month,
    Day,
    DayOfYear,
    Weekday,
    HalfDay,
    Hour,
    Hour12,
    Minute,
    Second,
}

/// The meaning of a word of a layout. The word itself shows its width, padding and separators.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Style {
    Number(Field),
    /// The names of the values from 1 on, with spaces between them.
    Name(Field, &'static str),
    Offset,
    Zone,
    Fraction,
    Text,
}

const MONTHS: &str = "January February March April May June July August September October \
                      November December";
const WEEKDAYS: &str = "Sunday Monday Tuesday Wednesday Thursday Friday Saturday";

/// The words of layouts. The longest one that fits is taken.
const WORDS: &[(&[&str], Style)] = &[
    (&["2006"], Number(Year)),
    (&["06"], Number(ShortYear)),
    (&["1", "01"], Number(Month)),
    (&["2", "02", "_2"], Number(Day)),
    (&["002", "__2"], Number(DayOfYear)),
    (&["15"], Number(Hour)),
    (&["3", "03"], Number(Hour12)),
    (&["4", "04"], Number(Minute)),
    (&["5", "05"], Number(Second)),
    (&["Jan", "January"], Name(Month, MONTHS)),
    (&["Mon", "Monday"], Name(Weekday, WEEKDAYS)),
    (&["PM"], Name(HalfDay, "AM PM")),
    (&["pm"], Name(HalfDay, "am pm")),
    (&["-07", "-0700", "-07:00", "-070000", "-07:00:00"], Offset),
    (&["Z07", "Z0700", "Z07:00", "Z070000", "Z07:00:00"], Offset),
    (&["MST"], Zone),
];

impl Field {
    fn of(self, moment: &Moment) -> i64 {
        match self {
            Year => moment.year,
            ShortYear => moment.year.rem_euclid(100),
            Month => moment.month.into(),
            Day => moment.day.into(),
            DayOfYear => moment.day_of_year(),
            Weekday => moment.weekday() as i64 + 1,
            HalfDay => (moment.hour / 12 + 1).into(),
            Hour => moment.hour.into(),
            Hour12 => ((moment.hour + 11) % 12 + 1).into(),
            Minute => moment.minute.into(),
            Second => moment.second.into(),
        }
    }
}

/// Splits a layout. Any other character is a word of its own, and so is a run of spaces.
fn words(mut layout: &str) -> Vec<(&str, Style)> {
    let mut words = Vec::new();
    while let Some(first) = layout.chars().next() {
        let spaces = layout.len() - layout.trim_start_matches(' ').len();
        let (length, style) =
            first_word(layout).unwrap_or((first.len_utf8().max(spaces), Style::Text));
        words.push((&layout[..length], style));
        layout = &layout[length..];
    }
    words
}

fn first_word(layout: &str) -> Option<(usize, Style)> {
    if let Some(digits) = fraction_digits(layout) {
        let is_uniform = ['0', '9']
            .iter()
            .any(|it| digits.trim_matches(*it).is_empty());
        return is_uniform.then_some((digits.len() + 1, Style::Fraction));
    }

    let (word, style) = WORDS
        .iter()
        .flat_map(|(words, style)| words.iter().map(|word| (*word, *style)))
        .filter(|(word, _)| layout.starts_with(word))
        .max_by_key(|(word, _)| word.len())?;

    // `Janet` and `Month` are plain text, and `_2006` is an underscore and a year.
    let goes_on = layout[word.len()..].starts_with(|c: char| c.is_ascii_lowercase());
    let is_text = matches!(word, "Jan" | "Mon") && goes_on || layout.starts_with("_2006");
    (!is_text).then_some((word.len(), style))
}

fn leading_digits(text: &str) -> &str {
    &text[..text.bytes().take_while(u8::is_ascii_digit).count()]
}

fn fraction_digits(text: &str) -> Option<&str> {
    text.strip_prefix(['.', ','])
        .map(leading_digits)
        .filter(|it| !it.is_empty())
}

/// Returns each name with its value, abbreviated if the word is.
fn names(all: &'static str, word: &str) -> impl Iterator<Item = (&'static str, i64)> {
    let names = all.split(' ');
    names
        .map(move |name| if word.len() == 3 { &name[..3] } else { name })
        .zip(1..)
}

/// Returns the separator and the seconds of each pair of digits in a word such as `-07:00`.
fn offset_units(word: &str) -> impl Iterator<Item = (&'static str, i64)> {
    let colon = if word.contains(':') { ":" } else { "" };
    let pairs = word.bytes().filter(u8::is_ascii_digit).count() / 2;
    [("", 3600), (colon, 60), (colon, 1)]
        .into_iter()
        .take(pairs)
}

/// Returns the text of a time in a layout.
pub(super) fn format(moment: &Moment, layout: &str) -> String {
    words(layout)
        .into_iter()
        .map(|(word, style)| format_word(moment, word, style))
        .collect()
}

fn format_word(moment: &Moment, word: &str, style: Style) -> String {
    let width = word.len();
    match style {
        Style::Text => word.to_owned(),
        Number(Year) if moment.year < 0 => format!("{:05}", moment.year),
        Number(field) if word.starts_with('_') => format!("{:width$}", field.of(moment)),
        Number(field) => format!("{:0width$}", field.of(moment)),
        Name(field, all) => names(all, word)
            .filter(|it| it.1 == field.of(moment))
            .map(|it| it.0)
            .collect(),
        Zone if !moment.zone.is_empty() => moment.zone.clone(),
        Zone => format_word(moment, "-0700", Offset),
        Offset if word.starts_with('Z') && moment.offset == 0 => "Z".to_owned(),
        Offset => {
            let sign = if moment.offset < 0 { "-" } else { "+" };
            let pair = |(colon, unit)| format!("{colon}{:02}", moment.offset.abs() / unit % 60);
            format!("{sign}{}", String::from_iter(offset_units(word).map(pair)))
        }
        Style::Fraction => {
            let mut text = format!("{}{:09}", &word[..1], moment.nanosecond);
            text.truncate(width);
            if word.ends_with('9') {
                text.truncate(text.trim_end_matches(['0', '.', ',']).len());
            }
            text
        }
    }
}
