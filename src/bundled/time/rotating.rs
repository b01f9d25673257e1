//! `time_rotating`: a moment that is replaced some time later.

use super::moment::Moment;
use super::parts::{self, time_field};
use super::{bad_id, parts_of_id, triggers};
use crate::kit::{
    Change, Check, Draft, Fault, Faults, Field, Modifier, Object, Presence, Resource, Shape,
};
use pravo_model::{Data, Entries};

/// The attributes that say when, the numbers in the order of an import's identifier.
const ROTATIONS: [&str; 6] = [
    "rotation_years",
    "rotation_months",
    "rotation_days",
    "rotation_hours",
    "rotation_minutes",
    "rotation_rfc3339",
];

/// The same attributes by precedence: if several are set, the first decides and the others are
/// ignored.
const PERIODS: [(&str, Period); 6] = [
    ("rotation_years", Period::Months(12)),
    ("rotation_rfc3339", Period::Until),
    ("rotation_months", Period::Months(1)),
    ("rotation_minutes", Period::Nanos(MINUTE)),
    ("rotation_hours", Period::Nanos(60 * MINUTE)),
    ("rotation_days", Period::Days),
];

/// A minute in nanoseconds.
const MINUTE: i64 = 60_000_000_000;

/// The unit of an attribute that says how long the object lasts.
#[derive(Clone, Copy)]
enum Period {
    Months(i64),
    Days,
    Nanos(i64),
    /// The attribute is the end itself.
    Until,
}

impl Period {
    /// Returns the end of a period that begins at `base`, or `None` if the attribute is not set.
    fn end(self, base: Moment, object: &Object, name: &str) -> Option<Result<Moment, Fault>> {
        let count = object.integer(name);
        Some(match self {
            Self::Months(unit) => base.plus_date(0, count?.saturating_mul(unit), 0),
            Self::Days => base.plus_date(0, 0, count?),
            Self::Nanos(unit) => Ok(base.plus(count?.wrapping_mul(unit))),
            Self::Until => Ok(Moment::of(object.get(name))?),
        })
    }
}

/// The behaviour.
pub(super) struct Rotating;

/// The attributes.
pub(super) fn shape() -> Shape {
    let outdated = |change: &Change<'_>| Moment::of(change.prior).is_some_and(Moment::is_past);
    let mut fields = vec![
        triggers(),
        time_field("rfc3339")
            .replace()
            .about("The moment to count from; the present when it is not set."),
        time_field("rotation_rfc3339")
            .modifier(Modifier::ReplaceIf(outdated))
            .about("The time at which the resource is replaced."),
        Field::text("id", Presence::Computed).about("The moment to count from."),
    ];
    fields.extend(ROTATIONS[..5].iter().map(|name| {
        Field::integer(name, Presence::Optional)
            .check(Check::AtLeast(1))
            .about("The time until the resource is replaced, in this unit.")
    }));
    fields.extend(parts::fields());
    Shape::new("A moment that is replaced some time later.", fields).any_of(&ROTATIONS)
}

impl Resource for Rotating {
    fn plan(&self, draft: &mut Draft<'_>) -> Result<(), Faults> {
        if let Some(base) = parts::base(draft, "rfc3339")
            && parts::changes(draft, &ROTATIONS)
        {
            draft.planned = rotated(draft.planned.clone(), base)?;
        }
        Ok(())
    }

    fn create(&self, planned: Object) -> Result<Object, Faults> {
        let base = Moment::of(planned.get("rfc3339")).unwrap_or_else(Moment::now);
        Ok(rotated(planned, base)?)
    }

    fn read(&self, state: Object) -> Result<Option<Object>, Faults> {
        let end = Moment::of(state.get("rotation_rfc3339"));
        Ok((!end.is_some_and(Moment::is_past)).then_some(state))
    }

    fn update(&self, _prior: &Object, planned: Object) -> Result<Object, Faults> {
        self.create(planned)
    }

    fn import(&self, id: &str) -> Result<Object, Faults> {
        let wrong = || {
            bad_id(
                id,
                "BASE,ROTATION with two times, or BASE,YEARS,MONTHS,DAYS,HOURS,MINUTES, where \
                 parts after the first may be empty but not all of them",
            )
        };
        let mut object = Object::default().with("triggers", Data::Map(Entries::new()));
        let base = if let Some([base, Some(end)]) = parts_of_id::<2>(id) {
            Moment::parse(end).ok_or_else(wrong)?;
            object.set("rotation_rfc3339", end);
            base
        } else {
            let [base, numbers @ ..] = parts_of_id::<6>(id).ok_or_else(wrong)?;
            if numbers.iter().all(Option::is_none) {
                return Err(wrong().into());
            }
            for (name, number) in ROTATIONS.into_iter().zip(numbers) {
                if let Some(number) = number {
                    object.set(name, number.parse::<i64>().map_err(|_| wrong())?);
                }
            }
            base
        };
        let base = base.and_then(Moment::parse).ok_or_else(wrong)?;
        Ok(rotated(object, base)?)
    }
}

/// Sets when the object is replaced.
fn rotated(mut object: Object, base: Moment) -> Result<Object, Fault> {
    let end = PERIODS
        .iter()
        .find_map(|(name, period)| period.end(base, &object, name))
        .unwrap_or(Ok(base))?;

    let spelled = base.spelled(object.get("rfc3339"));
    object.set("rfc3339", spelled);
    let spelled = end.spelled(object.get("rotation_rfc3339"));
    object.set("rotation_rfc3339", spelled);
    object.set("id", base.to_string());
    parts::set(&mut object, end);
    Ok(object)
}
