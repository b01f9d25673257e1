//! The evidence that makes two records the same object, different objects, or unknown.

use super::Sameness::{Different, Same, Unknown};
use super::{Candidate, DeposedPair, compare};
use pravo_model::json::from_plain;
use pravo_model::{Address, Attributes, Block, Mode, Record, SecretOrigins};
use serde_json::{Value, json};
use std::sync::Arc;

/// Makes a record with the `id` "guest" from words such as `imported arn=a`.
fn record(address: &str, words: &str) -> Record {
    let mut record = Record::new(Address::parse(address).unwrap(), Mode::Managed, "user");
    record.origin_mut().provider_version = "1.0.0".into();
    let mut attributes = json!({"id": "guest"});

    for word in words.split_whitespace() {
        let (name, value) = word.split_once('=').unwrap_or((word, ""));
        match name {
            "imported" => record.extras.is_imported = true,
            "importing" => record.extras.imported = Some("guest".into()),
            "gone" => record.gone = true,
            "type" => record.origin_mut().type_name = value.into(),
            "alias" => record.origin_mut().provider_key = value.into(),
            "config" => record.extras.provider_config.digest = Some(value.into()),
            "token" => {
                record.extras.provider_config.secrets = Some(Arc::new(SecretOrigins {
                    origins: [("token".to_owned(), vec![value.to_owned()])].into(),
                    is_computed: value == "literal",
                }));
            }
            "identity" => {
                let name = Some(value).filter(|it| *it != "null");
                record.extras.identity = Some(kept(&json!({"name": name})));
            }
            "uid" => attributes["metadata"] = json!([{"uid": value}]),
            _ => attributes[name] = value.into(),
        }
    }
    record.attributes = kept(&attributes);
    record
}

fn kept(value: &Value) -> Attributes {
    serde_json::from_str(&value.to_string()).unwrap()
}

#[test]
fn two_records_with_one_id_are_the_same_different_or_unknown() {
    for (removed, other, wanted) in [
        ("", "", Different),
        ("", "imported", Same),
        ("imported", "", Same),
        ("", "imported gone", Different),
        ("arn=a", "imported arn=b", Different),
        ("uid=1", "imported uid=2", Different),
        ("uid=1", "imported uid=", Same),
        ("uid=1 identity=a", "imported uid=2 identity=a", Different),
        ("identity=a", "imported identity=b", Different),
        // One provider, whose configuration was edited in between.
        ("config=a", "imported config=b", Same),
        // Two providers.
        ("", "imported alias=b", Same),
        ("", "imported alias=b config=b", Different),
        ("", "importing alias=b config=b", Unknown),
        ("token=a", "imported alias=b token=b", Different),
        ("token=literal", "imported alias=b token=literal", Unknown),
        ("arn=a", "imported alias=b config=b arn=a", Same),
        ("identity=a", "imported alias=b config=b identity=a", Same),
        (
            "identity=null",
            "imported alias=b config=b identity=null",
            Different,
        ),
        // Two types.
        ("", "importing type=b", Unknown),
        ("", "imported type=b", Different),
        ("arn=a", "importing type=b arn=a", Same),
        ("arn=a", "importing type=b arn=b", Different),
    ] {
        let candidate = Candidate {
            record: &record("old", removed),
            block: Some(&Block::default()),
            is_declared: true,
        };
        let found = compare(candidate, &record("new", other));
        assert_eq!(found, wanted, "{removed} | {other}");
    }
}

#[test]
fn an_old_object_that_is_found_in_its_own_region_is_not_the_new_one() {
    let in_region = |it| from_plain(&json!({"id": "deploy", "region": it})).unwrap();
    let (old, new) = (in_region("us"), in_region("eu"));
    let is_one_if_found = |found| {
        let pair = DeposedPair {
            old: &old,
            found,
            new: &new,
            identities: None,
            is_same_instance: true,
        };
        pair.is_one_object(&Block::default())
    };

    assert!(!is_one_if_found(&old));
    assert!(is_one_if_found(&new));
}
