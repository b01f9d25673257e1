//! The attributes and helpers that the timestamp types share.

use super::moment::Moment;
use crate::kit::{Check, Draft, Fault, Field, Object, Presence};
use pravo_model::Data;

/// The names of the parts.
const PARTS: [&str; 7] = ["year", "month", "day", "hour", "minute", "second", "unix"];

const ABOUT: [&str; 7] = [
    "Its year.",
    "Its month, from 1.",
    "Its day of the month, from 1.",
    "Its hour.",
    "Its minute.",
    "Its second.",
    "Seconds from 1970 to it.",
];

/// The attributes, all computed.
pub(super) fn fields() -> impl Iterator<Item = Field> {
    let named = PARTS.into_iter().zip(ABOUT);
    named.map(|(name, about)| Field::integer(name, Presence::Computed).about(about))
}

/// Sets the parts of a moment.
pub(super) fn set(object: &mut Object, moment: Moment) {
    let civil = moment.civil();
    let values = [
        civil.year,
        civil.month,
        civil.day,
        civil.hour,
        civil.minute,
        civil.second,
        moment.unix,
    ];
    for (name, value) in PARTS.into_iter().zip(values) {
        object.set(name, value);
    }
}

/// An attribute that the configuration may set to a time in the form of RFC 3339.
pub(super) fn time_field(name: &'static str) -> Field {
    let is_time = |value: &Data, _: &Object| {
        Moment::of(value).is_none().then(|| {
            Fault::error(
                format!("{:?} is not a time", value.as_str().unwrap_or_default()),
                "It must have the form of RFC 3339, such as 2006-01-02T15:04:05Z.",
            )
        })
    };
    Field::text(name, Presence::OptionalComputed).check(Check::Rule(is_time))
}

/// The moment from which an existing object will count: the planned one, or the one before where
/// the configuration leaves it to the plugin. Nothing for a create and where it is not known yet.
pub(super) fn base(draft: &Draft<'_>, name: &str) -> Option<Moment> {
    let prior = draft.prior?;
    if *draft.config.get(name) == Data::Unknown {
        return None;
    }
    Moment::of(draft.planned.get(name)).or_else(|| Moment::of(prior.get(name)))
}

/// Returns true if one of these attributes changes in an update, and all of the configured ones are
/// known.
pub(super) fn changes(draft: &Draft<'_>, names: &[&str]) -> bool {
    let differs = |name: &&str| {
        let before = draft.prior.map(|prior| prior.get(name));
        before.is_some_and(|before| draft.planned.get(name) != before)
    };
    let open = |name: &&str| *draft.config.get(name) == Data::Unknown;
    names.iter().any(differs) && !names.iter().any(open)
}
