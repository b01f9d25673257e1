//! `time_offset`: a moment some time after another one.

use super::moment::Moment;
use super::parts::{self, time_field};
use super::{bad_id, parts_of_id, triggers};
use crate::kit::{Draft, Fault, Faults, Field, Object, Presence, Resource, Shape};
use pravo_model::{Data, Entries};

/// The attributes that say how much later, in the order of an import's identifier.
const OFFSETS: [&str; 6] = [
    "offset_years",
    "offset_months",
    "offset_days",
    "offset_hours",
    "offset_minutes",
    "offset_seconds",
];

/// The behaviour.
pub(super) struct Offset;

/// The attributes.
pub(super) fn shape() -> Shape {
    let mut fields = vec![
        triggers(),
        time_field("base_rfc3339")
            .about("The moment to count from; the present when it is not set."),
        Field::text("rfc3339", Presence::Computed).about("The moment that is so much later."),
        Field::text("id", Presence::Computed).about("The moment to count from."),
    ];
    fields.extend(OFFSETS.map(|name| {
        Field::integer(name, Presence::Optional)
            .about("How much later in this unit; less than 0 is earlier.")
    }));
    fields.extend(parts::fields());
    Shape::new("A moment some time after another one.", fields).any_of(&OFFSETS)
}

impl Resource for Offset {
    fn plan(&self, draft: &mut Draft<'_>) -> Result<(), Faults> {
        if let Some(base) = parts::base(draft, "base_rfc3339")
            && parts::changes(draft, &OFFSETS)
        {
            draft.planned = counted(draft.planned.clone(), base)?;
        }
        Ok(())
    }

    fn create(&self, planned: Object) -> Result<Object, Faults> {
        let base = Moment::of(planned.get("base_rfc3339")).unwrap_or_else(Moment::now);
        Ok(counted(planned, base)?)
    }

    fn update(&self, prior: &Object, planned: Object) -> Result<Object, Faults> {
        let base = Moment::of(planned.get("base_rfc3339"))
            .or_else(|| Moment::of(prior.get("base_rfc3339")));
        Ok(counted(planned, base.unwrap_or_else(Moment::now))?)
    }

    fn import(&self, id: &str) -> Result<Object, Faults> {
        let wrong = || {
            bad_id(
                id,
                "BASE,YEARS,MONTHS,DAYS,HOURS,MINUTES,SECONDS, where parts after the first may be \
                 empty but not all of them",
            )
        };
        let [base, offsets @ ..] = parts_of_id::<7>(id).ok_or_else(wrong)?;
        let base = base.and_then(Moment::parse).ok_or_else(wrong)?;
        let mut object = Object::default().with("triggers", Data::Map(Entries::new()));
        for (name, offset) in OFFSETS.into_iter().zip(offsets) {
            if let Some(offset) = offset {
                object.set(name, offset.parse::<i64>().map_err(|_| wrong())?);
            }
        }
        if offsets.iter().all(Option::is_none) {
            return Err(wrong().into());
        }
        Ok(counted(object, base)?)
    }
}

/// Counts from a moment, days first: the order matters where a month is too short.
fn counted(mut object: Object, base: Moment) -> Result<Object, Fault> {
    let offset = |name: &str| object.integer(name).unwrap_or(0);
    let later = base
        .plus_date(0, 0, offset("offset_days"))?
        .plus(offset("offset_hours").wrapping_mul(3_600_000_000_000))
        .plus(offset("offset_minutes").wrapping_mul(60_000_000_000))
        .plus_date(0, offset("offset_months"), 0)?
        .plus(offset("offset_seconds").wrapping_mul(1_000_000_000))
        .plus_date(offset("offset_years"), 0, 0)?;
    let spelled = base.spelled(object.get("base_rfc3339"));
    object.set("base_rfc3339", spelled);
    object.set("id", base.to_string());
    object.set("rfc3339", later.to_string());
    parts::set(&mut object, later);
    Ok(object)
}
