//! The `time` provider, whose resources are fixed timestamps and waits.

mod functions;
mod moment;
mod offset;
mod parts;
mod rotating;
mod sleep;
mod statics;

use crate::kit::{Fault, Field, Plugin, Presence, Stop};

/// The release that this plugin behaves like.
pub(crate) const VERSION: &str = "0.14.0";

/// The plugin.
pub(crate) fn plugin() -> Plugin {
    let stop = Stop::default();
    Plugin::new("time", VERSION)
        .stopped_by(stop.clone())
        .resource("time_offset", offset::shape(), offset::Offset)
        .resource("time_rotating", rotating::shape(), rotating::Rotating)
        .resource("time_sleep", sleep::shape(), sleep::Sleep::new(stop))
        .resource("time_static", statics::shape(), statics::Static)
        .function("duration_parse", functions::DurationParse)
        .function("rfc3339_parse", functions::Rfc3339Parse)
        .function("unix_timestamp_parse", functions::UnixTimestampParse)
}

/// The map whose change makes a new object. Null and an empty map differ.
fn triggers() -> Field {
    Field::text_map("triggers", Presence::Optional)
        .replace()
        .about("Arbitrary strings. Changing them replaces the resource.")
}

/// Builds the error for an invalid import id.
fn bad_id(id: &str, expected: &str) -> Fault {
    Fault::error(
        format!("{id:?} cannot be imported"),
        format!("The identifier must be {expected}."),
    )
}

/// Splits an import ID into `N` parts, with `None` for an empty one. Returns `None` if the number
/// of parts is wrong, or if all are empty.
fn parts_of_id<const N: usize>(id: &str) -> Option<[Option<&str>; N]> {
    let parts: Vec<_> = id
        .split(',')
        .map(|part| Some(part).filter(|part| !part.is_empty()))
        .collect();
    let parts: [_; N] = parts.try_into().ok()?;
    parts.iter().any(Option::is_some).then_some(parts)
}
