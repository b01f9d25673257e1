//! Tests for `ignore_changes`.

use super::*;
use crate::schema_for_tests::{attribute, block, list, nested, object, text};
use pravo_model::schema::{Nesting, Type};

fn schema() -> Block {
    let map = AttributeKind::Value(Type::Map(Box::new(Type::String)));
    block(
        vec![
            text("etag", "c"),
            text("name", "o"),
            attribute("tags", "o", map.clone()),
            attribute("tags_all", "oc", map),
        ],
        vec![nested(
            "rule",
            Nesting::List,
            vec![text("id", "c"), text("port", "o"), text("why", "o")],
        )],
    )
}

fn paths(texts: &[&str]) -> Vec<Path> {
    let located = texts.iter().map(|text| {
        let path = Path::parse(text).unwrap();
        schema().locate(&path).unwrap()
    });
    located.collect()
}

fn tags(entries: &[(&str, &str)]) -> Data {
    let entries: Vec<(&str, Data)> = entries.iter().map(|(k, v)| (*k, (*v).into())).collect();
    object(&entries)
}

fn rule(id: Data, port: &str, why: &str) -> Data {
    object(&[("id", id), ("port", port.into()), ("why", why.into())])
}

#[test]
fn the_object_keeps_its_value_at_ignored_paths_and_nowhere_else() {
    let of = |name: &str, tags: Data, rules: &[Data]| {
        let entries = [
            ("etag", Data::Null),
            ("name", name.into()),
            ("tags", tags),
            ("tags_all", Data::Null),
            ("rule", list(rules)),
        ];
        object(&entries)
    };
    let theirs = [rule("r1".into(), "81", "new")];
    let prior = of("b", tags(&[("owner", "eve"), ("env", "x")]), &theirs);
    let ours = [rule(Data::Null, "80", "old"), rule(Data::Null, "443", "")];
    let config = of("a", tags(&[("owner", "ann"), ("env", "y")]), &ours);
    let kept = |texts: &[&str]| IgnoreRule::Cue.keep(&schema(), &prior, &config, &paths(texts));
    assert_eq!(kept(&[]), config);
    assert_eq!(
        kept(&["name", "tags.owner", "rule[0].port"]),
        of(
            "b",
            tags(&[("owner", "eve"), ("env", "y")]),
            &[rule(Data::Null, "81", "old"), rule(Data::Null, "443", "")]
        )
    );
    // What only the provider sets never comes into a configuration.
    let whole = of(
        "a",
        config.get("tags").unwrap().clone(),
        &[rule(Data::Null, "81", "new")],
    );
    assert_eq!(kept(&["rule", "rule[7].port"]), whole);
    assert_eq!(
        IgnoreRule::Cue.keep(&schema(), &Data::Null, &config, &paths(&["name"])),
        config
    );
}

#[test]
fn an_ignored_entry_comes_and_goes_with_the_object() {
    let with = |tags: Data| object(&[("tags", tags)]);
    let ignored = paths(&["tags.owner"]);
    let cases = [
        (
            tags(&[("owner", "eve")]),
            Data::Null,
            tags(&[("owner", "eve")]),
        ),
        (tags(&[("env", "x")]), tags(&[("owner", "ann")]), tags(&[])),
        (Data::Null, tags(&[("owner", "ann")]), Data::Null),
        (Data::Null, Data::Null, Data::Null),
        (
            Data::Null,
            tags(&[("owner", "ann"), ("env", "y")]),
            tags(&[("env", "y")]),
        ),
    ];
    for (prior, config, expected) in cases {
        let kept = IgnoreRule::Cue.keep(&schema(), &with(prior), &with(config), &ignored);
        assert_eq!(kept, with(expected));
    }
}

#[test]
fn drift_is_ignored_only_where_nothing_else_drifted() {
    let recorded = object(&[
        ("etag", "1".into()),
        ("name", "a".into()),
        ("tags", tags(&[("owner", "ann")])),
        ("tags_all", tags(&[("owner", "ann")])),
        ("rule", list(&[])),
    ]);
    let config = object(&[("name", "a".into()), ("tags", tags(&[("owner", "ann")]))]);
    let is_ignored = |changes: &[(&str, Data)], texts: &[&str]| {
        let Data::Map(mut read) = recorded.clone() else {
            unreachable!()
        };
        for (name, value) in changes {
            read.insert((*name).to_owned(), value.clone());
        }
        let objects = (&recorded, &Data::Map(read));
        differs_only_there(
            &schema(),
            objects.0,
            objects.1,
            Some(&config),
            &paths(texts),
        )
    };
    let eve = || tags(&[("owner", "eve")]);
    let new = ("etag", Data::from("2"));
    assert!(is_ignored(&[("tags", eve())], &["tags.owner"]));
    assert!(is_ignored(
        &[("tags", eve()), ("tags_all", eve()), new.clone()],
        &["tags"]
    ));
    assert!(!is_ignored(&[("tags", eve())], &["name"]));
    assert!(!is_ignored(
        &[("tags", eve()), ("name", "b".into())],
        &["tags"]
    ));
    assert!(!is_ignored(std::slice::from_ref(&new), &["tags"]));
    assert!(!is_ignored(std::slice::from_ref(&new), &[]));
    let all = ["name", "tags", "tags_all", "rule"];
    assert!(is_ignored(&[new, ("name", "b".into())], &all));
}
