//! A record that is read is also planned, and a changed provider configuration reaches its nodes.

use crate::support::estate::Estate;
use crate::support::things::{applied, edit, fresh};
use crate::support::world::has;
use serde_json::json;

/// Declares `x` and the data source `d` with a provider that has this configuration.
fn configure(estate: &Estate, config: &str) {
    let text = format!(
        "$settings: refresh: \"1h\"\n$own: test.#Provider & {{{config}}}\n\
         x: $own.#Resource.test_thing & {{name: \"x\"}}\n\
         d: $own.#Data.test_lookup & {{name: \"d\"}}"
    );
    estate.declare(&text);
    estate.forget();
}

fn applied_with(config: &str) -> Estate {
    let estate = fresh("");
    configure(&estate, config);
    estate.apply();
    estate
}

#[test]
fn a_change_that_only_the_provider_sees_is_planned_whenever_the_record_is_read() {
    let cases = [
        ("x: T", "plan -refresh=all"),
        ("x: T", "plan -refresh=expired"),
        ("x: T & {$lifecycle: refresh: \"always\"}", "plan"),
        ("x: T; y: T & {note: x.id}", "plan"),
    ];
    for (text, line) in cases {
        let mut estate = applied("x: T");
        edit(&estate, text);
        estate.rules = json!([{"call": "plan", "name": "x", "set": {"mode": "newer"}}]);
        let reported = estate.ends(0, line);
        has(&reported, "# x (test_thing) will be updated in place");
        assert!(!reported.contains("drifted"), "{reported}");
        let why = estate.ends(0, &line.replace("plan", "why x"));
        has(&why, "its provider plans a change although");
    }
}

#[test]
fn such_a_change_is_kept_when_an_input_turns_out_to_have_drifted() {
    let mut estate = applied("a: T; x: T & {note: a.id}");
    edit(
        &estate,
        "a: T; x: T & {note: a.id, $lifecycle: refresh: \"always\"}",
    );
    estate.rules = json!([
        {"call": "read", "name": "a", "set": {"mode": "moved"}},
        {"call": "plan", "name": "x", "set": {"mode": "newer"}},
    ]);
    has(&estate.plan(), "# x (test_thing) will be updated in place");
}

#[test]
fn a_read_record_for_which_nothing_is_planned_counts_as_skipped() {
    let mut estate = applied("x: T");
    estate.rules = json!([{"call": "plan", "warning": "an old field"}]);
    let reported = estate.ends(0, "plan -refresh=all");
    has(
        &reported,
        "planned 0 of 1, 1 unchanged and skipped, 1 refreshed.",
    );
    assert!(!reported.contains("Warning"), "{reported}");
    assert_eq!(estate.asked("plan").len(), 1);
}

#[test]
fn a_changed_provider_configuration_is_planned_until_it_is_applied() {
    let (none, one, two) = ("", "endpoint: \"one\"", "endpoint: \"two\"");
    for (before, after) in [(none, one), (one, two), (one, none)] {
        let mut estate = applied_with(before);
        configure(&estate, after);
        estate.rules = json!([
            {"call": "plan", "set": {"mode": "newer"}},
            {"call": "data", "set": {"answer": "elsewhere"}},
        ]);
        estate.ends(0, "drift --due");
        has(&estate.ends(0, "plan -refresh=false"), "1 to change");
        for _ in 0..2 {
            let reported = estate.plan();
            has(&reported, "1 to change");
            has(&reported, "# d (test_lookup) was read and differs");
        }
        estate.apply();
        estate.forget();
        has(&estate.plan(), "2 within refresh age");
        assert!(estate.log().is_empty());
    }
}

#[test]
fn a_provider_configuration_that_changes_nothing_is_read_once() {
    let estate = applied_with("");
    configure(&estate, "endpoint: \"one\"");
    has(&estate.plan(), "2 unchanged and skipped, 2 refreshed.");
    has(&estate.plan(), "2 unchanged and skipped, 2 within");
}

#[test]
fn a_difference_under_another_provider_configuration_leaves_no_trace() {
    let differences = [
        (
            json!({"call": "read", "set": {"note": "other"}}),
            "1 to change",
        ),
        (
            json!({"call": "read", "state": "null"}),
            "x is not found with the changed",
        ),
    ];
    for (rule, planned) in differences {
        let mut estate = applied_with("endpoint: \"one\"");
        let record = estate.record("x");
        configure(&estate, "endpoint: \"two\"");
        estate.rules = json!([rule]);
        let reported = estate.ends(0, "plan");
        has(&reported, planned);
        assert!(!reported.contains("drifted"), "{reported}");
        has(
            &estate.ends(2, "drift -changes-only"),
            "is not recorded as drift",
        );
        estate.ends(2, "drift");
        assert_eq!(estate.record("x"), record);
        configure(&estate, "endpoint: \"one\"");
        estate.rules = json!([]);
        estate.ends(0, "plan -detailed-exitcode");
    }
}

#[test]
fn a_record_marked_gone_is_read_again_before_it_is_created_or_forgotten() {
    let kept = "$settings: refresh: \"1h\"; x: T";
    for (text, deeds) in [
        (kept, &[][..]),
        ("$settings: refresh: \"1h\"", &["delete x"]),
    ] {
        let mut estate = applied(kept);
        estate.rules = json!([{"call": "read", "state": "null"}]);
        estate.ends(2, "drift");
        estate.rules = json!([]);
        edit(&estate, text);
        estate.apply();
        assert_eq!(estate.deeds(), deeds);
    }
}

#[test]
fn a_saved_plan_does_not_create_an_object_that_is_there_after_all() {
    let mut estate = applied("x: T");
    estate.rules = json!([{"call": "read", "state": "null"}]);
    estate.ends(0, "plan -refresh=all -out p");
    estate.rules = json!([]);
    has(
        &estate.ends(3, "apply p"),
        "found its object gone, but it exists",
    );
    assert!(estate.deeds().is_empty());
}

#[test]
fn an_empty_value_that_was_removed_is_drift() {
    for set in [json!({"tags": {"a": "1"}}), json!({"note": null})] {
        let mut estate = applied("x: T & {note: \"\", tags: {a: \"1\", b: \"\"}}");
        estate.rules = json!([{"call": "read", "set": set}]);
        has(&estate.ends(2, "drift -changes-only"), "  x: update\n");
    }
}

#[test]
fn drift_for_which_nothing_would_be_changed_is_listed_apart() {
    let mut estate = applied("x: T; y: T; z: T & {note: y.mode}");
    let moved = |name| json!({"call": "read", "name": name, "set": {"mode": "moved"}});
    estate.rules = json!([moved("x")]);
    let apart = "Nothing would be changed for these:\n  x: no-op\n";
    has(&estate.ends(2, "drift"), apart);
    let reported = estate.ends(0, "drift -changes-only");
    has(&reported, "No drift that needs a change.");
    has(&reported, apart);
    estate.rules = json!([moved("x"), moved("y")]);
    let reported = estate.ends(2, "drift -changes-only");
    has(&reported, "changed outside pravo:\n  y: no-op\n");
    has(&reported, apart);
}

#[test]
fn a_provider_configuration_that_only_an_apply_makes_known_is_planned_afterwards() {
    let mut estate = applied_with("endpoint: \"one\"");
    configure(
        &estate,
        "endpoint: base.id}\nbase: $test.#Resource.test_thing & {name: \"base\"",
    );
    estate.ends(0, "plan -out p");
    estate.ends(3, "apply p");
    estate.rules = json!([{"call": "plan", "name": "x", "set": {"mode": "newer"}}]);
    has(&estate.plan(), "# x (test_thing) will be updated in place");
}

#[test]
fn only_an_unset_attribute_reads_as_null() {
    let read = r#"a: T & {tags: owner: "x", names: ["y"]}; bare: T; _key: "team""#;
    let estate = applied(read);
    for (value, code) in [
        ("a.tags.team", 6),
        ("a.tags[_key]", 6),
        ("a.names[1]", 6),
        ("bare.tags.team", 6),
        ("*a.tags.team | null", 0),
        ("a.note, tags: bare.tags", 0),
    ] {
        edit(&estate, &format!("{read}; b: T & {{note: {value}}}"));
        assert_eq!(estate.run(&["plan"]).status.code(), Some(code), "{value}");
    }
}

#[test]
fn a_cycle_of_typed_fields_waits_for_the_value_that_breaks_it() {
    let estate = applied(
        "#Range: {from: int, size: *10 | int, to: from + size, from: to - size}
        a: T; _ports: #Range & {to: len(a.id) * 0 + 110}; b: T & {size: _ports.from}",
    );
    assert_eq!(estate.record("b").unwrap()["attributes"]["size"], 100);
}

#[test]
fn the_age_of_a_data_source_ends_when_another_apply_changes_its_dependency() {
    let text = |note: &str| {
        format!(
            r#"$settings: refresh: "1h"; db: T & {{note: "{note}"}}
            found: L & {{name: "db", $depends_on: [db]}}"#
        )
    };
    let estate = applied(&text("one"));
    edit(&estate, &text("two"));
    estate.ends(0, "apply -auto-approve -only db");

    has(&estate.ends(0, "plan"), "found: Reading");
    assert!(!estate.ends(0, "plan").contains("found: Reading"));
}
