//! Outputs that two branches change by their keys.

use super::*;
use pravo_model::json;
use serde_json::json;

fn output(value: &serde_json::Value) -> OutputValue {
    let value = json::from_plain(value).unwrap();
    OutputValue {
        kind: json::infer_type(&value).ok(),
        value,
        sensitive: false,
    }
}

fn paths(versions: &[Option<&OutputValue>]) -> Vec<String> {
    differing(versions).iter().map(|it| it.join(".")).collect()
}

#[test]
fn only_maps_are_split() {
    let one = output(&json!({"a": {"x": 1, "y": 2}, "b": [1, 2], "c": 1}));
    let other = output(&json!({"a": {"x": 1, "y": 3}, "b": [1, 3], "d": {"z": 1}}));
    assert_eq!(paths(&[Some(&one), Some(&other)]), ["a.y", "b", "c", "d"]);
    assert_eq!(paths(&[Some(&one), None]), [""]);
    assert!(paths(&[Some(&one), Some(&one)]).is_empty());

    let hidden = OutputValue {
        sensitive: true,
        ..one.clone()
    };
    assert_eq!(paths(&[Some(&one), Some(&hidden)]), [""]);
}

#[test]
fn a_merge_keeps_the_keys_of_others_with_their_types() {
    let base = output(&json!({"sites": {"shop": 1, "old": 1}}));
    let own = output(&json!({"sites": {"shop": "two", "mail": [true]}}));
    let recorded = output(&json!({"sites": {"shop": 1, "old": 1, "blog": [1]}}));

    let written = |keys| WrittenPart {
        keys,
        is_edit: true,
    };
    let parts = Vec::from_iter(
        differing(&[Some(&base), Some(&own)])
            .into_iter()
            .map(written),
    );
    let expected = output(&json!({"sites": {"shop": "two", "mail": [true], "blog": [1]}}));
    assert_eq!(merged(Some(&recorded), Some(&own), &parts), Some(expected));
}

#[test]
fn an_id_shows_no_key() {
    let part = OutputPart::new("tokens", &["hunter2".to_owned()]);
    assert!(!part.id().contains("hunter2"));
    assert!(part.id().starts_with(&format!("{}/", part.around(0).id())));
}

#[test]
fn a_key_of_an_unknown_map_is_not_absent() {
    let value = Data::Map([("sites", Data::Unknown)].into_iter().collect());
    let keys = |path: &str| Vec::from_iter(path.split('.').map(str::to_owned));
    assert!(!is_known_at(&value, &keys("sites.shop")));
    assert!(is_known_at(&value, &keys("zones.shop")));
}
