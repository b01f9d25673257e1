//! Tests for deriving configurations.

use super::*;
use crate::schema_for_tests::{block, list, nested, object, text};
use pravo_model::schema::Nesting;

fn schema() -> Block {
    let secret = Attribute {
        sensitive: true,
        ..text("password", "o")
    };
    let rule = vec![text("port", "r"), text("id", "c"), secret.clone()];
    block(
        vec![
            text("id", "c"),
            text("name", "r"),
            text("note", "o"),
            text("mode", "oc"),
            secret,
        ],
        vec![
            nested("rule", Nesting::List, rule),
            nested("timeouts", Nesting::Single, vec![text("create", "o")]),
        ],
    )
}

fn server() -> Data {
    let rule = [("port", "80"), ("id", "r1"), ("password", "deep")];
    let rule = object(&rule.map(|(name, value)| (name, value.into())));
    object(&[
        ("id", "i-1".into()),
        ("name", "web".into()),
        ("note", "".into()),
        ("mode", "auto".into()),
        ("password", "hush".into()),
        ("rule", list(&[rule])),
        ("timeouts", Data::Null),
    ])
}

#[test]
fn a_longer_configuration_names_more_and_none_what_only_the_provider_sets() {
    let named = configurations(&schema(), &server()).map(|config| {
        let (shown, _) = written(&schema(), &config);
        let Data::Map(entries) = shown else {
            unreachable!()
        };
        entries.keys().collect::<Vec<_>>().join(" ")
    });
    assert_eq!(
        named,
        ["name rule", "name note rule", "mode name note rule"]
    );
}

#[test]
fn secrets_are_named_and_not_written() {
    let [config, ..] = configurations(&schema(), &server());
    assert_eq!(config.get("password"), Some(&"hush".into()));
    let (shown, secrets) = written(&schema(), &config);
    let secrets: Vec<String> = secrets.iter().map(ToString::to_string).collect();
    assert_eq!(secrets, ["password", "rule[0].password"]);
    let rule = object(&[("port", "80".into())]);
    let expected = object(&[("name", "web".into()), ("rule", list(&[rule]))]);
    assert_eq!(shown, expected);
}

#[test]
fn a_draft_offers_what_the_provider_would_pick_but_no_identifiers() {
    let names = ["arn", "id", "name", "prefix", "tags", "tags_all"];
    let spec = vec![text("replicas", "oc"), text("paused", "o")];
    let schema = block(
        names.map(|name| text(name, "oc")).into(),
        vec![nested("spec", Nesting::List, spec)],
    );
    let spec = object(&[("replicas", 0.into()), ("paused", false.into())]);
    let mut values = names
        .map(|name| (name, name.replace("prefix", "").into()))
        .to_vec();
    values.push(("spec", list(&[spec])));
    let draft = ConfigDraft::new(&schema, &object(&values));
    assert_eq!(draft.computed(), ["name", "spec.replicas", "tags"]);
    assert_eq!(draft.blank(), ["spec.paused"]);
    let (shown, _) = written(&schema, &draft.with(&["spec.replicas".into()]).config());
    let spec = object(&[("replicas", 0.into())]);
    assert_eq!(shown, object(&[("spec", list(&[spec]))]));
}

#[test]
fn a_document_that_only_a_computed_attribute_holds_becomes_the_required_one() {
    let dynamic = |name, flags| Attribute {
        kind: AttributeKind::Value(pravo_model::Type::Dynamic),
        ..text(name, flags)
    };
    let attributes = vec![dynamic("manifest", "r"), dynamic("object", "oc")];
    let schema = block(attributes, Vec::new());
    let unset = object(&[("owner", Data::Null)]);
    let document = object(&[("kind", "Job".into()), ("metadata", unset)]);
    let imported = object(&[("manifest", Data::Null), ("object", document)]);
    assert_eq!(missing(&schema, &imported), ["manifest"]);
    let draft = ConfigDraft::new(&schema, &imported);
    assert!(draft.computed().is_empty() && missing(&schema, &draft.config()).is_empty());
    let manifest = pravo_model::json::to_plain(draft.config().get("manifest").unwrap()).unwrap();
    assert_eq!(manifest.to_string(), r#"{"kind":"Job"}"#);
}

#[test]
fn the_distance_counts_changed_scalars_wherever_their_element_moved() {
    let rule = |port: i64| object(&[("port", port.into()), ("open", true.into())]);
    let before = list(&[rule(1), rule(2)]);
    assert_eq!(distance(&before, &before), 0);
    assert_eq!(distance(&before, &list(&[rule(2), rule(1)])), 1);
    assert_eq!(distance(&before, &list(&[rule(2), rule(3)])), 3);
}
