//! Tests for diagnostics and their tokens.

use super::tokens::{Kind, tokens};
use super::{Diagnostic, Label, Position, few};
use crate::Address;
use serde_json::json;

fn position(line: u32) -> Position {
    Position {
        file: "./a.cue".into(),
        line,
        column: 1,
    }
}

#[test]
fn more_addresses_than_a_message_holds_are_counted() {
    let names = ["a", "b", "c"].map(|name| Address::parse(name).unwrap());
    for (count, want) in [(0, ""), (2, "a, b"), (3, "a, b and 1 more")] {
        assert_eq!(few(&names[..count], 2), want);
    }
}

#[test]
fn a_secret_is_masked_in_every_part() {
    let mut mistake = Diagnostic::error("found hunter2").with_path(vec!["hunter2".to_owned()]);
    mistake.attribute = Some("tags.hunter2".to_owned());
    mistake.add_span(Label::new(position(1), None).with_text("is hunter2"));
    mistake.add_command("for hunter2, run", "import a hunter2");
    mistake.add_cause("- ", mistake.clone());
    let mut group = Diagnostic::group("evaluating .:", "hunter2", vec![mistake]);

    group.map_texts(&|text| text.replace("hunter2", "(sensitive)"));
    assert!(!format!("{group:?}").contains("hunter2"));
}

#[test]
fn masking_keeps_positions_and_sees_secrets_of_several_lines() {
    let mut error = Diagnostic::error("wrong");
    error.detail = "1234\nfirst\nsecond".to_owned();
    error.add_position(position(1234));

    error.map_texts(&|text| text.replace("1234", "*").replace("first\nsecond", "*"));
    assert_eq!(error.detail, "*\n*\n    ./a.cue:1234:1");
}

#[test]
fn json_has_the_parts_as_fields_and_no_empty_ones() {
    let error = Diagnostic::error("too long")
        .with_code("conflict")
        .with_path(vec!["a".to_owned()])
        .at(Some(&position(2)))
        .with_help("cut it");
    let start = json!({"file": "./a.cue", "line": 2, "column": 1});
    let want = json!({
        "severity": "error", "summary": "a: too long", "detail": "    ./a.cue:2:1\n  cut it",
        "position": start, "code": "conflict", "path": ["a"], "message": "too long",
        "labels": [{"start": start}], "help": [{"text": "cut it"}],
    });
    assert_eq!(error.to_json(), want);
    assert_eq!(error.notes().count(), 0);
}

#[test]
fn a_string_is_one_token_in_each_of_its_forms() {
    let strings = [
        r#""a\"b""#,
        r#""a\(f(")"))b""#,
        r##"#"a"\"#"##,
        "'é'",
        "\"\"\"\n\"\n\"\"\"",
        "<<-EOT\n\"\n EOT",
        "\"open",
    ];
    for string in strings {
        let text = format!("a: {string}\nb");
        let found = Vec::from_iter(tokens(&text));
        assert_eq!((found[2].kind, found[2].text), (Kind::String, string));
        assert_eq!(found.len(), 5, "{string}");
    }
}

proptest::proptest! {
    #![proptest_config(proptest::test_runner::Config {
        rng_seed: proptest::test_runner::RngSeed::Fixed(1),
        failure_persistence: None,
        ..Default::default()
    })]

    #[test]
    fn tokens_cover_any_text(text in r##"["'#\\()<@/*é\n aE1.-]{0,30}"##) {
        let joined = String::from_iter(tokens(&text).map(|token| token.text));
        proptest::prop_assert_eq!(joined.replace(' ', ""), text.replace(' ', ""));
    }
}
