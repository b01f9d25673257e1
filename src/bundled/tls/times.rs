//! The validity periods of certificates.

use super::key::not_made;
use crate::kit::Fault;
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp};
use std::time::Duration;
use x509_cert::der::asn1::{GeneralizedTime, UtcTime};
use x509_cert::time::{Time, Validity};

/// Adds hours, which may be negative.
///
/// # Errors
/// Fails if the result is out of range.
pub(super) fn later(start: Timestamp, hours: i64) -> Result<Timestamp, Fault> {
    let seconds = hours.checked_mul(3600).map(SignedDuration::from_secs);
    seconds
        .and_then(|seconds| start.checked_add(seconds).ok())
        .ok_or_else(|| {
            Fault::error(
                format!("{hours} hours are too many"),
                "The calendar ends with the year 9999.",
            )
        })
}

/// Builds the validity period of a certificate.
///
/// # Errors
/// Fails if a certificate can't express it.
pub(super) fn validity(start: Timestamp, end: Timestamp) -> Result<Validity, Fault> {
    Ok(Validity::new(time(start)?, time(end)?))
}

/// A time before 2050 has a form of its own.
fn time(moment: Timestamp) -> Result<Time, Fault> {
    let seconds = Duration::from_secs(u64::try_from(moment.as_second()).map_err(not_made)?);
    UtcTime::from_unix_duration(seconds)
        .map(Time::UtcTime)
        .or_else(|_| GeneralizedTime::from_unix_duration(seconds).map(Time::GeneralTime))
        .map_err(not_made)
}

/// A time of a certificate in UTC.
pub(super) fn describe(time: Time) -> String {
    time.to_date_time().to_string()
}

/// A time in the zone of this machine, with as much of a second as there is.
pub(super) fn local(moment: Timestamp) -> String {
    let zoned = moment.to_zoned_datetime(TimeZone::system());
    let zone = if zoned.offset().is_zero() { "Z" } else { "%:z" };
    zoned
        .strftime(&format!("%Y-%m-%dT%H:%M:%S%.f{zone}"))
        .to_string()
}
