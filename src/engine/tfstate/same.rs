//! Tells if two state files differ only in their form.

use serde_json::{Map, Value};
use std::collections::BTreeMap;

/// Returns true if the `present` file says all that a `new` one would say, and nothing else.
///
/// The order does not count, nor does a field that one tool leaves out where the other writes its
/// default. Terraform also marks what a schema calls sensitive, and before 1.12 it keeps no
/// identity.
pub(crate) fn has_same_contents(present: &str, new: &str) -> bool {
    let Some((present, new)) = contents(present).zip(contents(new)) else {
        return false;
    };

    let is_same = |(mut present, mut new): (Value, Value)| {
        let [marks, new_marks] = [&mut present, &mut new].map(take_marks);
        present == new && new_marks.iter().all(|it| marks.contains(it))
    };
    present.keys().eq(new.keys()) && present.into_values().zip(new.into_values()).all(is_same)
}

fn take_marks(object: &mut Value) -> Vec<Value> {
    match object
        .as_object_mut()
        .and_then(|it| it.remove("sensitive_attributes"))
    {
        Some(Value::Array(paths)) => paths,
        _ => Vec::new(),
    }
}

/// Returns the outputs and the objects, each by a text that names it.
fn contents(text: &str) -> Option<BTreeMap<String, Value>> {
    let mut file: Map<String, Value> = pravo_model::json::from_str(text).ok()?;
    let mut found = BTreeMap::new();

    if let Some(Value::Object(outputs)) = file.remove("outputs") {
        found.extend(
            outputs
                .into_iter()
                .map(|(name, it)| (name, without_defaults(it))),
        );
    }
    for resource in file.get_mut("resources")?.as_array_mut()? {
        for object in std::mem::take(resource.get_mut("instances")?.as_array_mut()?) {
            let block = ["module", "mode", "type", "name", "provider"].map(|it| &resource[it]);
            let name = format!("{block:?} {} {}", object["index_key"], object["deposed"]);
            found.insert(name, without_defaults(object));
        }
    }
    Some(found)
}

fn without_defaults(mut object: Value) -> Value {
    if let Value::Object(fields) = &mut object {
        fields.retain(|name, value| match &**name {
            "sensitive" => *value != false,
            "identity" | "identity_schema_version" => false,
            "dependencies" => value.as_array().is_some_and(|it| !it.is_empty()),
            _ => true,
        });
    }
    object
}
