//! The functions: times and durations taken apart.

use super::moment::Moment;
use crate::kit::{Function, FunctionError};
use pravo_cue::builtin::parse_duration;
use pravo_model::schema::{Function as Signature, Parameter};
use pravo_model::{Data, Entries, Number, Type};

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

const WEEKDAYS: [&str; 7] = [
    "Sunday",
    "Monday",
    "Tuesday",
    "Wednesday",
    "Thursday",
    "Friday",
    "Saturday",
];

/// The numbers that both functions for times answer.
const NUMBERS: [&str; 10] = [
    "year", "year_day", "day", "month", "weekday", "hour", "minute", "second", "iso_year",
    "iso_week",
];

/// `duration_parse`.
pub(super) struct DurationParse;

/// `rfc3339_parse`.
pub(super) struct Rfc3339Parse;

/// `unix_timestamp_parse`.
pub(super) struct UnixTimestampParse;

impl Function for DurationParse {
    fn signature(&self) -> Signature {
        let units = [
            "hours",
            "minutes",
            "seconds",
            "milliseconds",
            "microseconds",
            "nanoseconds",
        ];
        signature(
            "A duration in each unit.",
            "duration",
            Type::String,
            "Such as `1h30m`.",
            units.map(|unit| (unit, Type::Number)),
        )
    }

    fn call(&self, arguments: &[Data]) -> Result<Data, FunctionError> {
        let text = arguments.first().and_then(Data::as_str).unwrap_or_default();
        let nanos = parse_duration(text)
            .ok_or_else(|| refused(format!("{text:?} is not a duration such as 1h30m")))?;
        let whole = |unit: i64| Data::from(nanos / unit);
        let exact = |unit: i64| {
            let value = (nanos / unit) as f64 + (nanos % unit) as f64 / unit as f64;
            Number::from_f64(value).map_or(Data::Null, Data::Number)
        };
        Ok(object([
            ("hours", exact(3_600_000_000_000)),
            ("minutes", exact(60_000_000_000)),
            ("seconds", exact(1_000_000_000)),
            ("milliseconds", whole(1_000_000)),
            ("microseconds", whole(1_000)),
            ("nanoseconds", whole(1)),
        ]))
    }
}

impl Function for Rfc3339Parse {
    fn signature(&self) -> Signature {
        signature(
            "The parts of a time, in its own zone.",
            "timestamp",
            Type::String,
            "A time of RFC 3339.",
            time_attributes().chain([("unix", Type::Number)]),
        )
    }

    fn call(&self, arguments: &[Data]) -> Result<Data, FunctionError> {
        let text = arguments.first().and_then(Data::as_str).unwrap_or_default();
        let moment = Moment::parse(text).ok_or_else(|| {
            refused(format!(
                "{text:?} is not a time such as 2006-01-02T15:04:05Z"
            ))
        })?;
        Ok(taken_apart(moment, ("unix", moment.unix.into())))
    }
}

impl Function for UnixTimestampParse {
    fn signature(&self) -> Signature {
        signature(
            "The parts of a time, in UTC.",
            "unix_timestamp",
            Type::Number,
            "Seconds since 1970.",
            time_attributes().chain([("rfc3339", Type::String)]),
        )
    }

    fn call(&self, arguments: &[Data]) -> Result<Data, FunctionError> {
        let seconds = match arguments.first() {
            Some(Data::Number(number)) => number.as_i64(),
            _ => None,
        };
        let moment = seconds.and_then(Moment::from_unix).ok_or_else(|| {
            refused("a time is a whole number of seconds within a billion years of 1970".into())
        })?;
        Ok(taken_apart(moment, ("rfc3339", moment.to_string().into())))
    }
}

fn refused(text: String) -> FunctionError {
    FunctionError {
        text,
        argument: Some(0),
    }
}

fn signature(
    summary: &str,
    name: &str,
    kind: Type,
    about: &str,
    result: impl IntoIterator<Item = (&'static str, Type)>,
) -> Signature {
    let result = result
        .into_iter()
        .map(|(name, kind)| (name.to_owned(), kind));
    Signature {
        parameters: vec![Parameter {
            name: name.into(),
            kind,
            allow_null: false,
            allow_unknown: false,
            description: about.into(),
        }],
        variadic: None,
        result: Type::Object(result.collect(), Vec::new()),
        summary: summary.into(),
    }
}

fn time_attributes() -> impl Iterator<Item = (&'static str, Type)> {
    let texts = ["month_name", "weekday_name"].map(|name| (name, Type::String));
    NUMBERS
        .map(|name| (name, Type::Number))
        .into_iter()
        .chain(texts)
}

fn taken_apart(moment: Moment, further: (&str, Data)) -> Data {
    let civil = moment.civil();
    let (iso_year, iso_week) = civil.iso_week();
    let values = [
        civil.year,
        civil.day_of_year(),
        civil.day,
        civil.month,
        civil.weekday(),
        civil.hour,
        civil.minute,
        civil.second,
        iso_year,
        iso_week,
    ];
    let numbers = NUMBERS.into_iter().zip(values.map(Data::from));
    let name = |names: &[&str], index: i64| Data::from(names[index as usize]);
    object(numbers.chain([
        ("month_name", name(&MONTHS, civil.month - 1)),
        ("weekday_name", name(&WEEKDAYS, civil.weekday())),
        further,
    ]))
}

fn object<'a>(entries: impl IntoIterator<Item = (&'a str, Data)>) -> Data {
    let entries = entries
        .into_iter()
        .map(|(name, value)| (name.to_owned(), value));
    Data::Map(Entries::from_iter(entries))
}
