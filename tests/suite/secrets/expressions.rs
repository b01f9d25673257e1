//! Random expressions over a secret: nothing that pravo prints or records may depend on its value.

use crate::support::estate::{Estate, Judged};
use crate::support::world::{has, text};
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::RngSeed;

/// Two secrets that differ in their length, their first letter and their number of parts.
const SECRETS: [&str; 2] = ["mute,ab", "quiet-one,c,918273"];

/// Expressions that make a string from the string `X`.
const STRINGS: [&str; 16] = [
    r#""a-\(X)""#,
    "strings.ToUpper(X)",
    r#"strings.Split(X, ",")[0]"#,
    r#""\(len(X))""#,
    r#"strings.Join([for p in strings.Split(X, ",") {p}], " ")"#,
    r#"[if X =~ "^m" {"yes"}, "no"][0]"#,
    r#"(*(X & =~"^m") | "other")"#,
    r#"{v: *"no" | string, if X =~ "^m" {v: "yes"}}.v"#,
    "[for k, _ in {(X): 1} {k}][0]",
    "[for v in {[K=string]: id: K, (X): {}} {v.id}][0]",
    "(#Pass & {given: X}).out[1]",
    "json.Unmarshal(json.Marshal({k: X})).k",
    r#"list.Concat([["a"], [X]])[1]"#,
    r#"list.SortStrings(["p", X])[0]"#,
    r#"(terraform.#merge & {args: [{a: "b"}, {k: X}]}).result.k"#,
    r#"(terraform.#format & {args: ["x-%s", X]}).result"#,
];

/// Attributes that take the string `X`.
const ATTRIBUTES: [&str; 10] = [
    "note: X",
    "size: len(X)",
    r#"names: [for p in strings.Split(X, ",") {p}]"#,
    "names: (#Pass & {given: X}).out",
    r#"zones: ["p", X]"#,
    r#"tags: {a: "b", (X): "c"}"#,
    r#"tags: {a: "b", if X =~ "^m" {k: "c"}}"#,
    r#"tags: (terraform.#merge & {args: [{a: "b"}, {k: X}]}).result"#,
    r#"b_list: [for p in strings.Split(X, ",") {value: p}]"#,
    r#"any: {deep: [{(X): X =~ "^m"}]}"#,
];

const SENSITIVE: &str = "pravo.#Env & {sensitive: true}";

/// Writes a file in which `s` is a variable of the given kind, and `#T` a resource type.
fn declare(estate: &Estate, variable: &str, resources: &str) {
    let head = r#"package main
import ("encoding/json", "list", "strings", "pravo.dev/pravo", "pravo.dev/terraform")
_used: [json.Valid("1"), list.Sum([]), strings.ToUpper(""), (terraform.#compact & {args: [[]]}).result]
#Pass: {given!: string, out: ["--key", given]}
#T: $test.#Resource.test_thing"#;
    let file = format!("{head}\ns: {variable} & {{name: \"SECRET\"}}\n{resources}\n");
    estate.world.write("flows.cue", file);
}

/// Runs a command line with a secret, and returns all that it prints.
#[track_caller]
fn run(estate: &Estate, secret: &str, code: i32, line: &str) -> String {
    let mut command = estate.command(&Vec::from_iter(line.split(' ')));
    let output = command.env("SECRET", secret).judged(estate);
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{line}: {printed}");
    printed
}

fn expression() -> impl Strategy<Value = String> {
    let nest = |inner: String, outer: &&str| outer.replace('X', &inner);
    let steps = prop::collection::vec(select(&STRINGS[..]), 0..3);
    steps.prop_map(move |steps| steps.iter().fold("s.value".to_owned(), nest))
}

/// Declares one resource for each attribute, with its expression and a plain neighbour.
fn resources(flows: &[(&str, String)]) -> String {
    let resource = |(at, (attribute, value)): (usize, &(&str, String))| {
        let attribute = attribute.replace('X', value);
        format!("r{at}: #T & {{name: \"plain-{at}\", {attribute}}}\n")
    };
    flows.iter().enumerate().map(resource).collect()
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: pravo_trials::rounds(2, 6),
        rng_seed: RngSeed::Fixed(60),
        max_shrink_iters: 0,
        ..ProptestConfig::default()
    })]

    #[test]
    fn a_plan_is_the_same_with_another_secret(
        flows in prop::collection::vec((select(&ATTRIBUTES[..]), expression()), 30),
    ) {
        let estate = Estate::new("6", "");
        declare(&estate, SENSITIVE, &resources(&flows));
        let [one, other] = SECRETS.map(|secret| run(&estate, secret, 0, "plan -quiet"));
        prop_assert_eq!(&one, &other);
        prop_assert_eq!(one.matches("\"plain-").count(), flows.len());

        declare(&estate, "pravo.#SecretEnv", &resources(&flows));
        let [one, other] = SECRETS.map(|secret| run(&estate, secret, 6, "plan -quiet"));
        prop_assert_eq!(&one, &other);
        prop_assert_eq!(one.matches("would record the value of").count(), flows.len());
    }

    #[test]
    fn records_are_the_same_with_another_secret(values in prop::collection::vec(expression(), 8)) {
        let flows = Vec::from_iter(values.into_iter().map(|value| ("secret: X", value)));
        let [one, other] = SECRETS.map(|secret| {
            let estate = Estate::new("6", "");
            declare(&estate, "pravo.#SecretEnv", &resources(&flows));
            run(&estate, secret, 0, "apply -auto-approve");
            Vec::from_iter((0..flows.len()).map(|at| {
                let mut record = estate.record(&format!("r{at}")).unwrap();
                for field in ["generation", "txn", "refreshed_at", "applied_at", "updated_at"] {
                    record[field].take();
                }
                record
            }))
        });
        prop_assert_eq!(one, other);
    }
}

#[test]
fn a_secret_that_is_never_recorded_is_found_behind_other_values() {
    let estate = Estate::new("6", "");
    for flow in [
        r#"r: #T & {name: "r", if a.token != "" {note: s.value}}"#,
        r#"r: #T & {name: "r", note: *r.mode | s.value}"#,
        r#"r: #T & {name: "r", names: [for _ in strings.Split(a.id, ",") {s.value}]}"#,
        r#"f: $test.#Function.join & {first: s.value}, r: #T & {name: "r", note: f.result}"#,
        r#"w: #T & {name: "w", secret: s.value}, r: #T & {name: "r", note: w.secret}"#,
    ] {
        let text = format!("a: #T & {{name: \"a\", token: \"word\"}}\n{flow}");
        declare(&estate, "pravo.#SecretEnv", &text);
        has(
            &run(&estate, SECRETS[0], 6, "apply -auto-approve"),
            "would record the value of s,",
        );
        assert_eq!(estate.record("r"), None);
    }
}

#[test]
fn an_error_quotes_no_piece_of_a_secret() {
    let estate = Estate::new("6", "");
    for attribute in [
        r#"size: strings.Split(s.value, "-")[0]"#,
        r#"note: json.Unmarshal(strings.Split(s.value, ",")[2])"#,
        r#"tags: (strings.Split(s.value, "-")[0]): 1"#,
        r#"tags: *{(strings.Split(s.value, "-")[0]): 1} | {a: 2}"#,
        r#"note: {a: "b"}[strings.Split(s.value, "-")[0]]"#,
    ] {
        declare(
            &estate,
            SENSITIVE,
            &format!("r: #T & {{name: \"r\", {attribute}}}"),
        );
        let printed = run(&estate, SECRETS[1], 6, "plan");
        assert!(
            !printed.contains("quiet") && !printed.contains("9182"),
            "{printed}"
        );
    }
}

#[test]
fn a_loop_over_a_secret_names_no_resource() {
    let estate = Estate::new("6", "");
    let text = r#"a: #T & {name: "a", token: s.value + "-" + b.id}
        b: #T & {name: "b"}
        made: {for p in strings.Split(a.$state.token, "-") {(p): #T & {name: "n"}}}"#;
    declare(&estate, SENSITIVE, text);
    let first = run(&estate, SECRETS[1], 6, "apply -auto-approve");
    let second = run(&estate, SECRETS[1], 6, "plan");
    has(&second, "a label is made from a.token");
    assert!(
        !first.contains("quiet") && !second.contains("quiet"),
        "{first}{second}"
    );
}
