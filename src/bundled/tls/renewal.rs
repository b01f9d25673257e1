//! The attributes and early renewal that both certificate types share.

use super::{times, uses};
use crate::kit::{Check, Draft, Field, Object, Presence};
use jiff::Timestamp;
use pravo_model::{AttributePath, Data};

/// The attributes.
pub(super) fn fields() -> Vec<Field> {
    let kept = |name| Field::text(name, Presence::Computed).keep();
    let flag = |name| {
        Field::flag(name, Presence::OptionalComputed)
            .default(false)
            .replace()
    };
    vec![
        uses::field(),
        Field::integer("validity_period_hours", Presence::Required)
            .check(Check::AtLeast(0))
            .replace()
            .about("How long the certificate is valid."),
        Field::integer("early_renewal_hours", Presence::OptionalComputed)
            .default(0)
            .check(Check::AtLeast(0))
            .about("The number of hours before expiry at which the certificate is renewed."),
        flag("is_ca_certificate").about("Whether it may sign others."),
        Field::integer("max_path_length", Presence::OptionalComputed)
            .check(Check::AtLeast(-1))
            .keep()
            .replace()
            .about("How many authorities may follow below it; -1 is any number."),
        flag("set_subject_key_id")
            .about("If true, the certificate includes its subject key identifier."),
        Field::flag("ready_for_renewal", Presence::Computed)
            .default(false)
            .about("True if the next apply renews the certificate."),
        kept("cert_pem").about("The certificate in PEM."),
        kept("validity_start_time").about("When it begins to be valid."),
        kept("validity_end_time").about("The time at which it expires."),
        kept("id").about("Its serial number."),
    ]
}

/// Asks for a new certificate when the time has come.
pub(super) fn plan(draft: &mut Draft<'_>) {
    let planned = &mut draft.planned;
    let hours = planned.integer("validity_period_hours");
    let early = planned.integer("early_renewal_hours");
    if hours == Some(0)
        || hours
            .zip(early)
            .is_some_and(|(hours, early)| early >= hours)
    {
        planned.set("ready_for_renewal", true);
    }
    if is_due(planned) {
        planned.set("ready_for_renewal", Data::Unknown);
        draft
            .requires_replace
            .push(AttributePath::attribute("ready_for_renewal"));
    }
}

/// Notes that the time has come.
pub(super) fn read(state: Object) -> Object {
    if is_due(&state) {
        state.with("ready_for_renewal", true)
    } else {
        state
    }
}

/// Returns true if a certificate expires within its early renewal period.
fn is_due(object: &Object) -> bool {
    let end = object.text("validity_end_time");
    let end = end.and_then(|end| end.parse::<Timestamp>().ok());
    let early = object.integer("early_renewal_hours").unwrap_or(0);
    end.is_some_and(|end| {
        // A time before the calendar begins has come.
        let due = times::later(end, early.saturating_neg());
        !due.is_ok_and(|due| due > Timestamp::now())
    })
}
