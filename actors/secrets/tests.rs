//! Tests for masking.

use super::Secrets;
use crate::testing::estate::attribute;
use pravo_model::{AttributeKind, Block, Data, Nesting};

fn known() -> Secrets {
    let secret = |name: &str| pravo_model::Attribute {
        sensitive: true,
        ..attribute(name, "o")
    };
    let inner = pravo_model::Attribute {
        kind: AttributeKind::Nested(Nesting::List, vec![secret("token")]),
        ..attribute("users", "o")
    };
    let block = Block {
        attributes: vec![
            attribute("name", "r"),
            inner,
            secret("password"),
            secret("pin"),
        ],
        ..Block::default()
    };
    let map = |entries: &[(&str, Data)]| {
        let entries = entries.iter().cloned();
        Data::Map(entries.map(|(k, v)| (k.to_owned(), v)).collect())
    };
    let object = map(&[
        ("name", "harmless".into()),
        ("password", "p@ss \"word\"".into()),
        ("pin", "42".into()),
        (
            "users",
            Data::List(vec![
                map(&[("token", "line one\nline two".into())]),
                map(&[("token", "<a&b>".into())]),
            ]),
        ),
    ]);
    let mut secrets = Secrets::default();
    secrets.take(&block, &object);
    secrets
}

#[test]
fn secrets_are_masked_in_each_form_and_nothing_else_is() {
    let secrets = known();
    let cases = [
        ("login p@ss \"word\" failed", "login (sensitive) failed"),
        (
            r#"{"password":"p@ss \"word\""}"#,
            r#"{"password":"(sensitive)"}"#,
        ),
        (
            "postgres://u:p%40ss%20%22word%22@host",
            "postgres://u:(sensitive)@host",
        ),
        ("?p=p%40ss+%22word%22&q", "?p=(sensitive)&q"),
        (r#"{"t":"\u003ca\u0026b\u003e"}"#, r#"{"t":"(sensitive)"}"#),
        ("bad token: line two", "bad token: (sensitive)"),
        ("the pin 42 of room 421", "the pin (sensitive) of room 421"),
        ("harmless is not found", "harmless is not found"),
        ("", ""),
    ];
    for (text, masked) in cases {
        assert_eq!(secrets.mask(text), masked);
    }
    assert_eq!(Secrets::default().mask("any"), "any");
}

#[test]
fn joined_secrets_are_masked_whatever_their_length() {
    let mut secrets = Secrets::default();
    secrets.join(&known());
    secrets.join(&Secrets::default());
    assert_eq!(secrets.mask("42, line one"), "(sensitive), (sensitive)");
}
