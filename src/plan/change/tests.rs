//! Tests for the format of a change in a saved plan.

use super::Change;
use serde_json::Value;

/// A change as the releases before [`super::ChangeExtras`] saved it.
const SAVED: &str = r#"{
    "address": "a", "mode": "Managed", "type_name": "thing", "action": "replace", "provider": "p",
    "reasons": [
        {"specification_changed": ["h1", "h2"]},
        {"lock_left": ["t", "who", "host"]},
        {"normalised": [[{"Attribute": "x"}], "1", "2"]}
    ],
    "requires_replace": [[{"Attribute": "disks"}, {"Index": 2}]],
    "before": null, "after": null,
    "write_only_set": [[{"Attribute": "key"}]],
    "sensitive": [[{"Attribute": "tags"}, {"Key": "k"}]], "sensitive_before": [],
    "read": null, "refreshed": true, "drifted": false, "gone": false, "removed": false,
    "dependencies": ["b"], "dependents": ["c"], "order": "create_first",
    "deposed": ["old", null], "imported": "id", "heir": "d", "warnings": ["w"], "applied": null
}"#;

#[test]
fn a_change_of_an_earlier_release_keeps_all_its_fields() {
    let change: Change = serde_json::from_str(SAVED).unwrap();
    assert_eq!(change.extras.requires_replace[0].to_string(), "disks[2]");
    assert_eq!(change.dependencies[0].as_str(), "b");
    assert_eq!(change.dependents[0].as_str(), "c");

    // The edges are written into the table of the file.
    let mut saved: Value = serde_json::from_str(SAVED).unwrap();
    let fields = saved.as_object_mut().unwrap();
    fields.retain(|name, _| !name.starts_with("depend"));
    assert_eq!(serde_json::to_value(&change).unwrap(), saved);
}
