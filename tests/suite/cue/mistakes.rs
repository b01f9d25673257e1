//! Checks the terminal output of `pravo validate` for the mistakes in `tests/mistakes`.
//!
//! A case is a line `== NAME`, the text of `main.cue`, a line `--` and the output. `PRAVO_UPDATE=1`
//! rewrites the output.

use crate::support::world::World;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

fn root() -> World {
    let world = World::new("mistakes");
    world.write(
        "providers.cue",
        include_str!("../../mistakes/providers.cue"),
    );
    world.ok(&["init"]);
    world
}

fn check(name: &str) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/mistakes")
        .join(name);
    #[allow(clippy::disallowed_methods, reason = "a switch of the tests")]
    let is_update = std::env::var_os("PRAVO_UPDATE").is_some();
    let world = root();

    let mut updated = Vec::new();
    for case in fs::read_to_string(&path).unwrap().split("\n\n== ") {
        let (title, rest) = case.split_once('\n').unwrap();
        let (source, wanted) = rest.split_once("\n--").unwrap();
        world.write("main.cue", format!("package shop\n{source}\n"));

        let printed = world.on_terminal("pravo validate > /dev/null");
        assert!(
            is_update || printed.trim() == wanted.trim(),
            "{title}:\n{printed}"
        );
        updated.push(
            format!("{title}\n{source}\n--\n{printed}")
                .trim_end()
                .to_owned(),
        );
    }
    if is_update {
        fs::write(path, updated.join("\n\n== ") + "\n").unwrap();
    }
}

#[test]
fn mistakes_in_syntax_are_explained() {
    check("syntax.txt");
}

#[test]
fn mistakes_in_names_are_explained() {
    check("names.txt");
}

#[test]
fn mistakes_in_values_are_explained() {
    check("values.txt");
}

#[test]
fn the_underline_is_right_however_the_file_was_saved() {
    for (file, command, source) in [
        (
            "main.cue",
            "validate",
            "\u{feff}package shop,\ta: \"é\" + oops\r\n",
        ),
        (
            "main.cue",
            "validate",
            "\u{feff}package shop\r\n\r\n\té: 1 oops\r\n",
        ),
        (
            "main.tf",
            "adopt",
            "\u{feff}locals {\ta = \"é\" oops\r\n}\r\n",
        ),
        ("main.tf", "adopt", "locals {\r\n\té = 1 oops\r\n}\r\n"),
    ] {
        let world = World::new("underline");
        world.write(file, source);

        let printed = world.on_terminal(&format!("pravo {command}"));
        let column = |word: &str| {
            let mut quoted = printed.lines().filter(|line| line.contains(" | "));
            let (before, _) = quoted
                .find_map(|line| line.split_once(word))
                .expect(&printed);
            before.chars().count()
        };
        assert_eq!(column("oops"), column("^^^^"), "{printed}");

        // A log has no underline, and a line of source only for a syntax error.
        let logged = world.on_terminal(&format!("CI=1 pravo {command}"));
        let is_syntax_error = !source.contains("+ oops");
        assert!(!logged.contains('^'), "{logged}");
        assert_eq!(logged.contains(" | "), is_syntax_error, "{logged}");
    }
}

#[test]
fn json_has_an_entry_with_a_code_and_a_span_for_each_mistake() {
    let world = root();
    world.write(
        "main.cue",
        "package shop\na: #Pet & {colour: 1}\nb: #Pet & {length: \"two\"}\n",
    );

    let document: Value =
        serde_json::from_slice(&world.pravo(&["validate", "--json"]).stdout).unwrap();
    let entries = document["diagnostics"].as_array().unwrap().iter();
    let mut found = Vec::from_iter(entries.map(|it| {
        json!([
            it["position"]["line"],
            it["code"],
            it["labels"][0]["end"]["column"]
        ])
        .to_string()
    }));
    found.sort();
    assert_eq!(
        found,
        [r#"[2,"unknown-field",18]"#, r#"[3,"wrong-type",25]"#]
    );
}

#[test]
fn a_secret_is_masked_in_the_message_the_help_and_the_quoted_line() {
    let world = root();
    let source = r#"package shop
        import "pravo.dev/pravo"
        t: pravo.#Env & {name: "T", sensitive: true}
        a: $random.#Resource.random_shuffle & {input: "x\(t.value)", seed: "hunter2"}"#;
    world.write("main.cue", source);

    for command in ["plan", "plan --json", "apply --json -auto-approve"] {
        let printed = world.on_terminal(&format!("T=hunter2 pravo {command}"));
        assert!(
            printed.contains("help") && printed.contains("seed: "),
            "{printed}"
        );
        assert!(!printed.contains("hunter2"), "{printed}");
    }
}
