//! Properties of random expressions over the variable `x`. `PROPTEST_CASES` makes a longer run.

use super::Memory;
use crate::functions;
use pravo_model::Diagnostic;
use proptest::prelude::*;
use proptest::sample::select;
use proptest::test_runner::{Config, RngSeed};

/// The values of `x`, each with its type.
const INPUTS: [(&str, &str); 7] = [
    ("string", r#""zq7731""#),
    ("number", "7731"),
    ("bool", "true"),
    ("list(string)", r#"["zq7731", "a"]"#),
    ("set(string)", r#"["zq7731", "a"]"#),
    ("map(string)", r#"{zq7731 = "a", a = "zq7731"}"#),
    ("object({a = string})", r#"{a = "zq7731"}"#),
];

const LEAVES: [&str; 16] = [
    "var.x",
    "var.x",
    "var.x",
    "var.x",
    "null",
    "true",
    "0",
    "1",
    "-2.5",
    r#""a""#,
    r#""""#,
    r#""%v é""#,
    r#""10.0.0.0/8""#,
    "[]",
    r#"["a", 1]"#,
    r#"{a = "b"}"#,
];

const FORMS: [&str; 18] = [
    "[A, B]",
    "{a = A, b = B}",
    "{(A) = B}",
    "(A)[B]",
    "(A).a",
    "(A)[*]",
    "(A ? B : C)",
    "(A == B ? 1 : C)",
    "(A == B)",
    "(A % B)",
    "(A || B)",
    r#""${A}-${B}""#,
    "[for k, v in A : (B)[v] if k != C]",
    "{for v in A : v => B...}",
    r#""%{for v in A}${v}%{endfor}""#,
    "try(A, B)",
    "can(A)",
    "toset([A, B])",
];

/// The functions that are slow, or whose purpose is to reveal a value.
const LEFT_OUT: [&str; 2] = ["bcrypt", "nonsensitive"];

pub(super) fn expression() -> impl Strategy<Value = String> {
    let mut calls = Vec::new();
    for (name, arity) in functions::arities()
        .into_iter()
        .filter(|(name, _)| !LEFT_OUT.contains(name))
    {
        calls.extend(
            [arity, (arity + 1).min(3)]
                .map(|count| format!("{name}({})", ["A", "B", "C"][..count].join(", "))),
        );
    }

    select(&LEAVES[..])
        .prop_map(str::to_owned)
        .prop_recursive(3, 64, 2, move |inner| {
            let form = prop_oneof![
                select(&FORMS[..]).prop_map(str::to_owned),
                select(calls.clone())
            ];
            (form, inner.clone(), inner.clone(), inner)
                .prop_map(|(form, a, b, c)| form.replace('A', &a).replace('B', &b).replace('C', &c))
        })
}

fn answer(arguments: &str, expression: &str) -> Result<String, Vec<Diagnostic>> {
    let host = Memory::new(&[("main.tf", &format!("variable \"x\" {{\n{arguments}\n}}"))]);
    host.console().unwrap().answer(expression)
}

proptest! {
    #![proptest_config(Config {
        cases: pravo_trials::rounds(500, 3000),
        rng_seed: RngSeed::Fixed(62),
        failure_persistence: None,
        ..Config::default()
    })]

    /// Types are not compared: a side of a conditional that is unknown has less of a say in them.
    #[test]
    fn an_unknown_input_gives_no_other_known_result(expression in expression(), (kind, value) in select(&INPUTS[..])) {
        let expression = format!(r#"replace(jsonencode({expression}), "\"", "")"#);
        let known = answer(&format!("type = {kind}\ndefault = {value}"), &expression);
        let early = answer(&format!("type = {kind}"), &expression);

        if let (Ok(known), Ok(early)) = (known, early) {
            prop_assert!(early == known || early == "(known after apply)", "{early}, {known}");
        }
    }

    #[test]
    fn a_sensitive_input_is_never_printed(expression in expression(), (kind, value) in select(&INPUTS[..])) {
        let result = answer(&format!("type = {kind}\ndefault = {value}\nsensitive = true"), &expression);
        let printed = format!("{result:?}");
        prop_assert!(!printed.contains("7731"), "{printed}");
    }
}
