//! `time_sleep`: a wait when it is made, when it is removed, or both.

use super::moment::Moment;
use super::{bad_id, parts_of_id, triggers};
use crate::kit::{Check, Fault, Faults, Field, Object, Presence, Resource, Shape, Stop};
use pravo_cue::builtin::parse_duration;
use pravo_model::{Data, Entries};
use std::time::Duration;

const DURATIONS: &[&str] = &["create_duration", "destroy_duration"];

/// The behaviour.
pub(super) struct Sleep(Stop);

/// The attributes.
pub(super) fn shape() -> Shape {
    let wait = |name| {
        Field::text(name, Presence::Optional)
            .check(Check::AnyOf(DURATIONS))
            .check(Check::Rule(one_unit))
    };
    Shape::new(
        "A wait.",
        vec![
            triggers(),
            wait("create_duration").about("The time to wait on create, such as `30s`."),
            wait("destroy_duration").about("How long to wait when it is removed, such as `30s`."),
            Field::text("id", Presence::Computed)
                .keep()
                .about("The time at which it was created."),
        ],
    )
}

/// A configured duration has one unit of these.
fn one_unit(value: &Data, _config: &Object) -> Option<Fault> {
    let text = value.as_str()?;
    let units = ["ms", "s", "m", "h"];
    let number = units.iter().find_map(|unit| text.strip_suffix(unit));
    let digits = |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
    let fits = number.is_some_and(|number| match number.split_once('.') {
        Some((whole, fraction)) => digits(whole) && digits(fraction),
        None => digits(number),
    });
    (!fits).then(|| {
        Fault::error(
            format!("{text:?} is not a duration"),
            "It must be a number followed by ms, s, m or h, such as 30s.",
        )
    })
}

impl Sleep {
    /// Creates the resource. A stop request ends its waits.
    pub(super) fn new(stop: Stop) -> Self {
        Self(stop)
    }

    fn wait(&self, object: &Object, name: &str) -> Result<(), Fault> {
        let Some(text) = object.text(name) else {
            return Ok(());
        };
        let nanos = parse_duration(text).ok_or_else(|| {
            Fault::error(
                format!("{text:?} is not a duration"),
                "It must be a number with a unit, such as 30s, and less than 292 years.",
            )
            .on(name)
        })?;
        // A wait of less than nothing is over at once.
        let wait = Duration::from_nanos(u64::try_from(nanos).unwrap_or(0));
        if wait.is_zero() || self.0.wait(wait) {
            return Ok(());
        }
        Err(Fault::error(
            "The wait was interrupted",
            format!("It should have taken {text}."),
        ))
    }
}

impl Resource for Sleep {
    fn create(&self, planned: Object) -> Result<Object, Faults> {
        self.wait(&planned, "create_duration")?;
        Ok(planned.with("id", Moment::now().to_string()))
    }

    fn delete(&self, prior: &Object) -> Result<(), Faults> {
        Ok(self.wait(prior, "destroy_duration")?)
    }

    fn import(&self, id: &str) -> Result<Object, Faults> {
        let wrong = || {
            bad_id(
                id,
                "CREATE,DESTROY with two durations, one of which may be empty",
            )
        };
        let durations = parts_of_id::<2>(id).ok_or_else(wrong)?;
        let mut object = Object::default()
            .with("triggers", Data::Map(Entries::new()))
            .with("id", Moment::now().to_string());
        for (name, text) in DURATIONS.iter().zip(durations) {
            if let Some(text) = text {
                parse_duration(text).ok_or_else(wrong)?;
                object.set(name, text);
            }
        }
        Ok(object)
    }
}

#[cfg(test)]
mod tests;
