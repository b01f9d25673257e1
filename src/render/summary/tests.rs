//! Summaries of plans that are far larger than a screen.

use super::Summary;
use crate::paint::Paint;
use crate::plan::fixtures::{change, empty_plan};
use pravo_model::json::from_plain;
use pravo_plan::causes::{Link, Through};
use pravo_plan::{Action, Change};
use serde_json::{Value, json};
use std::sync::Arc;

fn update(number: usize, before: &Value, after: &Value) -> Change {
    Change {
        before: Some(Arc::new(from_plain(before).unwrap())),
        after: Some(Arc::new(from_plain(after).unwrap())),
        ..change(&format!("vm.n{number}"), Action::Update)
    }
}

fn text_of(changes: impl Iterator<Item = Change>) -> String {
    let mut plan = empty_plan();
    plan.changes.extend(changes);
    Summary::of(&plan).to_text(Paint::default())
}

#[test]
fn an_edit_beside_a_widespread_one_stands_out() {
    let changes = (0..10_000).map(|number| {
        let size = if number == 77 { "large" } else { "small" };
        let zone = if number % 2 == 0 { number % 4 } else { 0 };
        update(
            number,
            &json!({"tags": {"env": "a"}, "size": "small", "zone": 0}),
            &json!({"tags": {"env": "b"}, "size": size, "zone": zone}),
        )
    });
    assert_eq!(
        text_of(changes),
        r#"Updates 10000 resources:
  ~ 10000 null_resource
      tags.env: "a" -> "b"
      of these, 2500 null_resource
          zone: 0 -> 2
      of these, vm.n77
          size: "small" -> "large"

"#
    );
}

#[test]
fn a_long_chain_of_effects_is_counted() {
    let changes = (0..10_000).map(|number| {
        let mut change = update(number, &json!({"size": 1}), &json!({"size": 2}));
        change
            .extras
            .links
            .extend(number.checked_sub(1).map(|cause| Link {
                from: update(cause, &json!({}), &json!({})).address,
                through: Through::Value,
                attributes: vec!["size".to_owned()],
            }));
        change
    });
    let text = text_of(changes);
    assert!(
        text.ends_with(
            "              affects ~ 9997 null_resource in size\n                  size: 1 -> 2\n\n"
        ),
        "{text}"
    );
}

#[test]
fn an_edit_names_the_value_inside_json_lists_and_long_text() {
    let long = |word: &str| format!("{}{word}{}", "x".repeat(100), "y".repeat(100));
    let rows = [
        (
            json!(r#"[{"image":"v1"}]"#),
            json!(r#"[{"image":"v2"}]"#),
            r#"a.image: "v1" -> "v2""#,
        ),
        (
            json!(r#"{"b": 1}"#),
            json!(r#"{"b":1}"#),
            "a: the same value in another form",
        ),
        (json!(["p"]), json!(["p", "q"]), r#"a: adds "q""#),
        (json!(["p"]), json!(["q", "p"]), r#"a[0]: adds "q""#),
        (
            json!(r#"{"b":null}"#),
            json!(r#"{"b":{}}"#),
            "a.b: null -> {}",
        ),
        (
            json!(r#"{"b":[],"c":1}"#),
            json!(r#"{"c":1}"#),
            "a: removes b: []",
        ),
        (
            json!([{"n": 1}, {"n": 2}]),
            json!([{"n": 1}, {"n": 3}]),
            "a[1].n: 2 -> 3",
        ),
        (json!([{"n": 1, "m": ""}]), json!([]), "a: removes {n: 1}"),
        (
            json!(long("old")),
            json!(long("new")),
            "a: …xxxxxxxxxxxxxxxxoldyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy… -> \
             …xxxxxxxxxxxxxxxxnewyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyyy… (145 characters not \
             shown, all as before)",
        ),
        (
            json!(r#"[{"name":"DEBUG","value":"off"}]"#),
            json!(r#"[{"name":"DEBUG","value":"on"}]"#),
            r#"a[name: "DEBUG"].value: "off" -> "on""#,
        ),
        (
            json!(r#"[{"port":22,"from":"office"}]"#),
            json!(r#"[{"port":22,"from":"anywhere"}]"#),
            r#"a[port: 22].from: "office" -> "anywhere""#,
        ),
        (
            json!(r#"{"port":80}"#),
            json!(r#"{"port":80,"selector":{}}"#),
            "a.selector: adds {}",
        ),
    ];
    for (before, after, expected) in rows {
        let change = update(0, &json!({"a": before}), &json!({"a": after}));
        assert_eq!(super::differences(&change), [expected]);
    }
}

#[test]
fn a_zero_that_a_new_object_lacks_is_no_edit() {
    let (before, after) = (
        json!({"port": 0, "size": 3}),
        json!({"port": null, "size": null}),
    );
    let change = update(0, &before, &after);
    assert_eq!(
        super::differences(&change),
        ["port: 0 -> null", "size: 3 -> null"]
    );

    let action = Action::Replace;
    assert_eq!(
        super::differences(&Change { action, ..change }),
        ["size: 3 -> null"]
    );
}

#[test]
fn a_few_resources_with_a_further_edit_are_named() {
    let changes = (0..20).map(|number| {
        let after = json!({"stage": "b", "public": number % 10 == 3});
        update(number, &json!({"stage": "a", "public": false}), &after)
    });
    let text = text_of(changes);
    assert!(
        text.contains("of these, vm.n3, vm.n13\n          public: false -> true"),
        "{text}"
    );
}
