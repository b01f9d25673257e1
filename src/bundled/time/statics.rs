//! `time_static`: the moment at which it was made, or a given one.

use super::moment::Moment;
use super::parts::{self, time_field};
use super::{bad_id, triggers};
use crate::kit::{Draft, Faults, Field, Object, Presence, Resource, Shape};
use pravo_model::{Data, Entries};

/// The behaviour.
pub(super) struct Static;

/// The attributes.
pub(super) fn shape() -> Shape {
    let mut fields = vec![
        triggers(),
        time_field("rfc3339")
            .replace()
            .about("The moment; the present when it is not set."),
        Field::text("id", Presence::Computed)
            .keep()
            .about("The same."),
    ];
    fields.extend(parts::fields());
    Shape::new("A timestamp that stays the same once created.", fields)
}

impl Resource for Static {
    fn plan(&self, draft: &mut Draft<'_>) -> Result<(), Faults> {
        let given = draft.planned.get("rfc3339").clone();
        if draft.prior.is_none()
            && let Some(moment) = Moment::of(&given)
        {
            draft.planned.set("id", given);
            parts::set(&mut draft.planned, moment);
        }
        Ok(())
    }

    fn create(&self, planned: Object) -> Result<Object, Faults> {
        let moment = Moment::of(planned.get("rfc3339")).unwrap_or_else(Moment::now);
        Ok(made(planned, moment))
    }

    fn import(&self, id: &str) -> Result<Object, Faults> {
        let moment =
            Moment::parse(id).ok_or_else(|| bad_id(id, "a time such as 2006-01-02T15:04:05Z"))?;
        let triggers = Data::Map(Entries::new());
        Ok(made(Object::default().with("triggers", triggers), moment))
    }
}

fn made(mut object: Object, moment: Moment) -> Object {
    for name in ["rfc3339", "id"] {
        let text = moment.spelled(object.get(name));
        object.set(name, text);
    }
    parts::set(&mut object, moment);
    object
}
