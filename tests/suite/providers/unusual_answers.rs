//! Answers of providers that have troubled users of other tools.

use crate::support::estate::{Estate, Judged};
use crate::support::things::{applied, edit, fresh, spelt_out};
use crate::support::world::has;
use serde_json::{Value, json};

#[test]
fn an_empty_list_and_null_stay_different_and_the_object_is_kept() {
    for (short, sent, answer) in [
        ("a: T & {names: []}", json!([]), Value::Null),
        ("a: T", Value::Null, json!([])),
    ] {
        let mut estate = fresh(short);
        estate.rules = json!([{"call": "apply", "set": {"names": answer}}]);
        let reported = estate.fail();
        for part in ["Error: a", "acme/test", "names", "null", "[]"] {
            has(&reported, part);
        }
        assert_eq!(estate.asked("apply")[0]["config"]["names"], sent);
        assert_eq!(estate.record("a").unwrap()["attributes"]["names"], answer);
    }
}

#[test]
fn an_older_plugin_may_plan_a_list_with_one_unknown_as_unknown() {
    for (planned, legacy, code) in [
        (json!({"$unknown": true}), true, 0),
        (Value::Null, false, 1),
    ] {
        let mut estate = Estate::new("5", &spelt_out("p: T; a: T & {names: [\"v\", p.id]}"));
        estate.rules = json!([
            {"call": "plan", "name": "a", "times": 1, "legacy": legacy, "set": {"names": planned}},
        ]);
        has(&estate.ends(code, "apply -auto-approve"), "names");
        let wanted = estate
            .record("p")
            .map(|p| json!(["v", p["attributes"]["id"]]));
        assert_eq!(
            estate.record("a").map(|a| a["attributes"]["names"].clone()),
            wanted
        );
    }
}

#[test]
fn an_element_of_a_set_keeps_its_computed_value_when_another_changes() {
    let short = |second| format!("a: T & {{n_set: [{{value: \"red\"}}, {{value: \"{second}\"}}]}}");
    let estate = applied(&short("blue"));
    edit(&estate, &short("green"));
    estate.plan();
    let proposed = estate.asked("plan")[0]["proposed"]["n_set"]
        .as_array()
        .unwrap()
        .clone();
    assert_eq!(proposed.len(), 2);
    assert!(
        proposed
            .iter()
            .all(|item| item["made"].is_string() == (item["value"] == "red")),
        "{proposed:?}"
    );
}

#[test]
fn large_numbers_keep_their_digits_through_a_saved_plan() {
    let whole = [
        1_i128 << 63,
        1 << 64,
        1 << 65,
        -(1 << 63),
        (1 << 63) - 1,
        (1 << 53) + 1,
    ];
    let mut numbers = whole.map(|number| number.to_string()).to_vec();
    numbers.extend(["340282366920938463463374607431768211456", "0.1"].map(String::from));
    let short: String = numbers
        .iter()
        .enumerate()
        .map(|(n, size)| format!("t{n}: T & {{size: {size}}};"))
        .collect();
    let estate = fresh(&format!("{short}t8: T & {{size: 3.4028234663852886e+38}}"));
    numbers.push(format!("34028234663852886{:022}", 0));
    estate.ends(0, "plan -out p");
    estate.ends(0, "apply p");
    let shown = estate.ends(0, "show p");
    for (n, digits) in numbers.iter().enumerate() {
        has(&shown, &format!(" {digits}\n"));
        assert_eq!(
            estate.record(&format!("t{n}")).unwrap()["attributes"]["size"].to_string(),
            *digits
        );
    }
    estate.ends(0, "plan -full -detailed-exitcode");
}

#[test]
fn a_whole_number_has_no_fraction() {
    let mut estate = Estate::new(
        "5",
        &spelt_out(r#"a: T; b: T & {size: 3.0}; o: #Output & {value: [a.size, "\(a.size)"]}"#),
    );
    estate.rules = json!([{"call": "plan", "name": "a", "legacy": true, "set": {"size": 3.0}}]);
    estate.apply();
    assert_eq!(estate.json("output o").to_string(), r#"[3,"3"]"#);
    estate.world.write(
        "main.cue",
        estate.world.read("main.cue").replace("3.0", "3"),
    );
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn a_value_that_is_planned_otherwise_at_apply_stops_its_node_alone() {
    let mut estate = fresh("a: T; b: T & {note: a.id}");
    estate.rules = json!([
        {"call": "plan", "name": "b", "times": 1, "set": {"mode": "old"}},
        {"call": "plan", "name": "b", "set": {"mode": "new"}},
    ]);
    has(
        &estate.ends(3, "apply -auto-approve"),
        r#"b: the provider now plans mode: "new", the plan has "old""#,
    );
    assert_eq!(estate.deeds(), ["create a"]);
    estate.rules = json!([]);
    estate.apply();
}

#[test]
fn a_provider_may_have_functions_alone() {
    let mut estate =
        fresh("f: $test.#Function.join & {first: \"x\"}; o: #Output & {value: f.result}");
    estate.rules = json!([{"call": "schema", "can": ["functions_only"]}]);
    estate.ends(0, "init");
    estate.apply();
    assert_eq!(estate.json("output o"), "x");
}

#[test]
fn an_ephemeral_resource_is_no_drift() {
    let estate =
        applied("e: $test.#Ephemeral.test_lookup & {name: \"e\"}; a: T & {secret: e.answer}");
    has(&estate.ends(0, "drift"), "No drift");
    has(
        &estate.ends(0, "plan -refresh=all -detailed-exitcode"),
        "1 ephemeral opened",
    );
}

#[test]
fn another_write_only_value_is_sent_only_with_another_version() {
    let estate = fresh("");
    for (version, password, sent) in [(1, "first", true), (1, "second", false), (2, "third", true)]
    {
        edit(
            &estate,
            &format!(
                "pw: pravo.#SecretEnv & {{name: \"PW\"}}; a: T & {{secret: pw.value, size: \
                 {version}}}"
            ),
        );
        estate.forget();
        assert!(
            estate
                .command(&["apply", "-auto-approve"])
                .env("PW", password)
                .judged(&estate)
                .status
                .success()
        );
        let asked = estate
            .asked("apply")
            .pop()
            .map(|call| call["config"]["secret"].clone());
        assert_eq!(asked, sent.then(|| password.into()));
    }
}

#[test]
fn an_endpoint_that_is_not_known_yet_is_never_sent_as_empty_or_used_for_a_read() {
    let estate = fresh(
        "c: T; $in: test.#Provider & {endpoint: c.id}; app: $in.#Resource.test_thing & {name: \
         \"app\"}",
    );
    has(&estate.ends(0, "apply -auto-approve"), "2 added");
    estate.ends(0, "plan -replace c");
    assert!(
        estate
            .asked("configure")
            .iter()
            .all(|call| ![json!(null), json!("")].contains(&call["config"]["endpoint"]))
    );
    assert!(
        estate
            .asked("read")
            .iter()
            .all(|call| call["state"]["name"] == "c")
    );
}

#[test]
fn a_value_that_becomes_sensitive_changes_no_resource() {
    let short = |flag| {
        format!("a: T & {{note: \"quiet\"}}; o: #Output & {{value: a.id, sensitive: {flag}}}")
    };
    let mut estate = applied(&short(true));
    edit(&estate, &short(false));
    estate.rules = json!([{"call": "schema", "sensitive": ["note"]}]);
    estate.ends(0, "init");
    assert!(!estate.ends(0, "state show a").contains("quiet"));
    has(
        &estate.ends(0, "apply -auto-approve"),
        "0 added, 0 changed, 0 destroyed",
    );
}

#[test]
fn ids_from_a_data_source_import_each_object_once_and_a_wrong_one_stops_no_other() {
    let things: String = (0..20)
        .map(|n| format!(r#"t{n}: T & {{$import: "\(ids.answer){n}"}};"#))
        .collect();
    let mut estate = fresh(&format!("ids: L & {{name: \"all\"}};{things}"));
    let ids = json!({"call": "data", "set": {"answer": "t"}});
    estate.rules = json!([ids, {"call": "import", "name": "t7", "error": "not found"}]);
    has(&estate.ends(1, "plan"), "t7: ");
    assert_eq!(estate.ends(0, "state list").lines().count(), 19);
    estate.rules = json!([ids]);
    has(&estate.plan(), ", 1 imported");
}

#[test]
fn the_state_shows_a_dynamic_value_without_its_type() {
    let thing = "a: $test.#Resource.test_thing & {name: \"x\", any: {ports: [80]}, \
                 tags: {type: \"string\", value: \"v\"}}";
    let estate = Estate::new("6", thing);
    estate.apply();
    let query = |path: &str| estate.json(&format!("state query resources.a.attributes.{path}"));
    assert_eq!(query("any"), json!({"ports": [80]}));
    assert_eq!(query("tags"), json!({"type": "string", "value": "v"}));
    let shown = estate.ok(&["state", "show", "a"]);
    assert!(
        shown.contains("ports: [80]") && !shown.contains("tuple"),
        "{shown}"
    );
}

#[test]
fn validate_asks_a_plugin_only_on_request_and_never_configures_it() {
    let thing = "a: $test.#Resource.test_thing & {name: \"x\", token: \"hush-hush\"}\n\
                 b: $test.#Data.test_lookup & {name: a.id}";
    let mut estate = Estate::new("6", thing);
    estate.rules = json!([{"call": "validate", "name": "x", "error": "hush-hush is too short"}]);
    estate.ok(&["validate"]);
    assert!(estate.log().is_empty());
    let printed = estate.ends(6, "validate -providers");
    assert!(printed.contains("a: (sensitive) is too short"), "{printed}");
    assert_eq!(estate.asked("prepare").len(), 1);
    assert!(estate.asked("configure").is_empty());
}
