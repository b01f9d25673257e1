//! What is written down of an object, and what is not.

use super::*;
use crate::schema_for_tests::{block, list, nested, object, text};
use pravo_state::schema::Nesting;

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
