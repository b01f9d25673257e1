//! Objects that exist already, asked for from plugins that answer well and badly.

use crate::support::estate::Estate;
use crate::support::world::text;
use serde_json::json;
use std::fs;

const IMPORTED: &str = "a: $test.#Resource.test_thing & {name: \"x\", $import: \"x\"}";

#[test]
fn an_object_is_asked_for_and_read_before_it_is_planned_and_never_upgraded() {
    let estate = Estate::new("6", IMPORTED);
    assert!(estate.plan().contains("1 imported."));
    let log = estate.log();
    let calls: Vec<&str> = log
        .iter()
        .filter_map(|line| line["call"].as_str())
        .collect();
    let expected = ["schema", "prepare", "configure", "read", "validate", "plan"];
    assert_eq!(calls, expected);
    let read = &estate.asked("read")[0];
    assert_eq!(read["private"], json!(b"imported".to_vec()));
    assert_eq!(estate.record("a").unwrap()["revision"], 1);
}

#[test]
fn an_answer_that_is_not_one_object_is_an_error_and_no_record() {
    for (rule, reported) in [
        (json!({"call": "import", "count": 0}), "gave 0 objects"),
        (json!({"call": "import", "count": 2}), "gave 2 objects"),
        (json!({"call": "import", "state": "null"}), "gave no object"),
        (
            json!({"call": "import", "error": "no such ID"}),
            "can't import \"x\": no such ID",
        ),
        (
            json!({"call": "read", "state": "null"}),
            "no test_thing with the ID \"x\"",
        ),
    ] {
        let mut estate = Estate::new("6", IMPORTED);
        estate.rules = json!([rule]);
        let output = estate.run(&["plan"]);
        let printed = text(&output.stderr);
        assert_eq!(output.status.code(), Some(1), "{printed}");
        assert!(printed.contains(reported), "{printed}");
        assert!(estate.record("a").is_none() && estate.asked("plan").is_empty());
    }
}

#[test]
fn an_object_that_can_not_be_planned_is_recorded_and_that_is_said() {
    let mut estate = Estate::new("6", "a: $test.#Resource.test_thing & {name: \"x\"}");
    estate.rules = json!([{"call": "plan", "error": "out of order"}]);
    let output = estate.run(&["import", "a", "x"]);
    assert!(text(&output.stdout).contains("Imported a."));
    let reported = text(&output.stderr);
    assert!(reported.contains("what the next apply does with it is not known"));
    assert!(reported.contains("out of order"), "{reported}");
    assert!(estate.record("a").is_some());
}

#[test]
fn a_written_configuration_plans_to_no_change_and_holds_no_secret() {
    let mut estate = Estate::new("6", "a: $test.#Resource.test_thing");
    estate.rules = json!([{"call": "read", "set": {
        "id": "made-x", "token": "hush", "note": "", "size": 3, "mode": "m", "names": ["x", "y"],
        "tags": {"a b": "1", "_h": "2"}, "any": "two\nlines",
        "b_group": {"made": "g"}, "b_list": [{"value": "v", "made": "z"}],
        "b_map": {"k y": {"value": "q", "made": "z"}},
    }}]);
    let printed = estate.ok(&["import", "a", "x", "-generate", "a.cue"]);
    assert!(
        printed.contains("The next apply will leave it as it is."),
        "{printed}"
    );
    let path = estate.world.dir.join("a.cue");
    let written = fs::read_to_string(&path).unwrap();
    assert!(
        written.contains("Left to set, as it is sensitive: token"),
        "{written}"
    );
    assert!(
        !written.contains("hush") && !written.contains("made"),
        "{written}"
    );
    fs::write(&path, format!("{written}\na: token: \"hush\"\n")).unwrap();
    let plan = estate.plan();
    assert!(
        plan.contains("# a (test_thing) was imported as \"x\""),
        "{plan}"
    );
}

#[test]
fn a_written_configuration_has_what_the_provider_would_pick_anew() {
    let mut estate = Estate::new("6", "a: $test.#Resource.test_thing");
    estate.rules = json!([{"call": "read", "set": {"id": "x-1", "mode": "fast", "note": ""}}]);
    estate.ok(&["import", "a", "x", "-generate", "a.cue"]);
    let written = estate.world.read("a.cue");
    assert!(written.contains("mode: \"fast\""), "{written}");
    assert!(!written.contains("x-1"), "{written}");
}

#[test]
fn a_required_attribute_that_the_provider_does_not_return_is_named() {
    let mut estate = Estate::new("6", "a: $test.#Resource.test_thing");
    estate.rules = json!([{"call": "read", "set": {"name": null}}]);
    let printed = estate.ends(0, "import a x -generate a.cue");
    assert!(printed.contains("a.name is required, but"), "{printed}");
    assert!(
        estate
            .world
            .read("a.cue")
            .contains("did not return it: name")
    );
}

#[test]
fn an_object_is_imported_by_its_identity() {
    let text =
        |identity| format!("a: $test.#Resource.test_thing & {{name: \"x\", $import: {identity}}}");
    for protocol in ["5", "6"] {
        let estate = Estate::new(protocol, &text("{id: 41}"));
        assert!(estate.plan().contains("imported as \"id=41\""));
        assert_eq!(
            estate.record("a").unwrap()["attributes"]["name"],
            "identity 41"
        );
        assert!(estate.plan().contains("imported as \"id=41\""));
    }
    for (identity, reported) in [
        (
            "{ide: 41}",
            "ide is not known; the identity of a test_thing has id",
        ),
        ("{id: [41]}", "the identity"),
    ] {
        let estate = Estate::new("6", &text(identity));
        crate::support::world::has(&estate.ends(1, "plan"), reported);
        assert!(estate.record("a").is_none());
    }
}

#[test]
fn a_resource_that_is_imported_can_be_replaced_by_the_same_command() {
    let estate = Estate::new("6", IMPORTED);
    estate.ok(&["apply", "-auto-approve", "-replace", "a"]);
    assert_eq!(estate.deeds(), ["delete x", "create x"]);
}
