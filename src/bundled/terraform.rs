//! The built-in provider of OpenTofu and Terraform, with `terraform_data`.

mod store;

use crate::kit::{Draft, Fault, Faults, Field, Object, Plugin, Presence, Resource, Shape};
use crate::secure;
use pravo_model::{Data, Type, json};
use serde_json::Value;

/// The built-in provider has no releases of its own.
pub(crate) const VERSION: &str = "1.0.0";

/// The plugin.
pub(crate) fn plugin() -> Plugin {
    Plugin::new("terraform", VERSION).resource("terraform_data", shape(), TerraformData)
}

/// The name and the version of the plugin whose `terraform_data` has the block `store`.
pub const WITH_STORE: (&str, &str) = ("terraform@1.16", "1.16.0");

pub(crate) fn plugin_with_store() -> Plugin {
    let Shape {
        about, mut fields, ..
    } = shape();
    fields.push(store::field());
    Plugin::new("terraform", WITH_STORE.1).resource(
        "terraform_data",
        Shape::new(about, fields),
        TerraformData,
    )
}

struct TerraformData;

fn shape() -> Shape {
    let any = |name, presence| Field::of_type(name, Type::Dynamic, presence);
    Shape::new(
        "A resource that only keeps a value in the state.",
        vec![
            any("input", Presence::Optional).about("Any value to keep."),
            any("output", Presence::Computed).about("The input, once it is applied."),
            any("triggers_replace", Presence::Optional)
                .replace()
                .about("Any value; a change of it replaces the resource."),
            Field::text("id", Presence::Computed)
                .keep()
                .about("A random UUID."),
        ],
    )
}

fn with_output(planned: Object) -> Object {
    let input = planned.get("input").clone();
    planned.with("output", input)
}

/// Returns true if a configured value equals a recorded one but for its type. CUE has only tuples
/// and objects, where OpenTofu also records lists, sets and maps.
fn has_same_value(recorded: &Data, configured: &Data) -> bool {
    let (Data::Dynamic(kind, recorded), Data::Dynamic(own, configured)) = (recorded, configured)
    else {
        return false;
    };
    !has_collection(own) && with_sorted_sets(kind, recorded) == with_sorted_sets(kind, configured)
}

fn has_collection(kind: &Type) -> bool {
    match kind {
        Type::List(_) | Type::Set(_) | Type::Map(_) => true,
        Type::Tuple(kinds) => kinds.iter().any(has_collection),
        Type::Object(kinds, _) => kinds.values().any(has_collection),
        Type::Bool | Type::Number | Type::String | Type::Dynamic => false,
    }
}

fn with_sorted_sets(kind: &Type, value: &Data) -> Data {
    let part = |kind: Option<&Type>, value| with_sorted_sets(kind.unwrap_or(&Type::Dynamic), value);
    match (kind, value) {
        (Type::List(inner) | Type::Set(inner), Data::List(items)) => {
            let mut items = Vec::from_iter(items.iter().map(|item| part(Some(inner), item)));
            if matches!(kind, Type::Set(_)) {
                items.sort();
            }
            Data::List(items)
        }
        (Type::Tuple(kinds), Data::List(items)) => {
            let items = items.iter().enumerate();
            Data::List(items.map(|(at, item)| part(kinds.get(at), item)).collect())
        }
        (Type::Map(inner), Data::Map(entries)) => {
            let entry = |(name, value)| (name, part(Some(inner), value));
            Data::Map(entries.iter().map(entry).collect())
        }
        (Type::Object(kinds, _), Data::Map(entries)) => {
            let entry = |(name, value)| (name, part(kinds.get(name), value));
            Data::Map(entries.iter().map(entry).collect())
        }
        _ => value.clone(),
    }
}

impl Resource for TerraformData {
    fn plan(&self, draft: &mut Draft<'_>) -> Result<(), Faults> {
        store::plan(draft);

        let before = |name| draft.prior.map_or(&Data::Null, |prior| prior.get(name));
        for name in ["input", "triggers_replace"] {
            if has_same_value(before(name), draft.planned.get(name)) {
                draft.planned.set(name, before(name).clone());
            }
        }

        let output = match draft.planned.get("input") {
            input if input == before("input") => before("output").clone(),
            input if draft.prior.is_none() && input.means(&Data::Null) => input.clone(),
            Data::Dynamic(kind, _) if !kind.has_dynamic() => {
                Data::Dynamic(kind.clone(), Data::Unknown.into())
            }
            _ => return Ok(()),
        };
        draft.planned.set("output", output);
        Ok(())
    }

    fn take_write_only(&self, config: &Data, planned: &mut Data) {
        store::fill(config, planned);
    }

    fn create(&self, planned: Object) -> Result<Object, Faults> {
        let mut bytes = [0; 16];
        bytes.copy_from_slice(&secure::bytes(16)?);
        let id = uuid::Uuid::from_bytes(bytes).to_string();
        Ok(with_output(planned).with("id", id))
    }

    fn update(&self, _prior: &Object, planned: Object) -> Result<Object, Faults> {
        Ok(with_output(planned))
    }

    fn import(&self, id: &str) -> Result<Object, Faults> {
        Ok(Object::default().with("id", id))
    }

    fn convert(&self, kind: &str, recorded: &Value) -> Result<Option<Object>, Faults> {
        if kind != "null_resource" {
            return Ok(None);
        }
        let unfit = |error: json::Error| {
            Fault::error("The recorded null_resource is damaged", error.to_string())
        };
        let mut triggers = json::from_plain(&recorded["triggers"]).map_err(unfit)?;
        if !triggers.is_null() {
            let kind = json::infer_type(&triggers).map_err(unfit)?;
            triggers = Data::Dynamic(kind.into(), triggers.into());
        }
        let id = json::from_plain(&recorded["id"]).map_err(unfit)?;
        let object = Object::default().with("id", id);
        Ok(Some(object.with("triggers_replace", triggers)))
    }
}
