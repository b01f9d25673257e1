//! A question names the environment that it is about.

use crate::support::world::{PRAVO, World, has, terminal, text};
use std::io::{Read, Write};

/// Runs a command on a terminal, answers "no", and returns what it has printed.
fn decline(world: &World, line: &str) -> String {
    let (mut near, far) = terminal();
    let mut child = world
        .command(PRAVO)
        .args(line.split(' '))
        .env("NO_COLOR", "1")
        .stdin(far.try_clone().unwrap())
        .stdout(far.try_clone().unwrap())
        .stderr(far)
        .spawn()
        .unwrap();

    let mut printed = Vec::new();
    while !text(&printed).contains("\"yes\"") {
        let mut byte = [0];
        assert!(near.read_exact(&mut byte).is_ok(), "{}", text(&printed));
        printed.extend(byte);
    }
    near.write_all(b"no\n").unwrap();

    // The end of a terminal's output is an error.
    let _ = near.read_to_end(&mut printed);
    assert!(!child.wait().unwrap().success());
    text(&printed)
}

#[test]
fn each_question_names_a_workspace_other_than_the_default() {
    let world = World::new("questions");
    world.write("main.tf", r#"resource "terraform_data" "db" {}"#);
    world.ok(&["init"]);
    assert!(!decline(&world, "apply").contains("workspace"));

    world.ok(&["workspace", "new", "prod"]);
    has(&decline(&world, "apply"), "in the workspace \"prod\"");

    world.ok(&["apply", "-auto-approve"]);
    has(&decline(&world, "destroy"), "in the workspace \"prod\"");
    has(&world.ok(&["state", "list"]), "terraform_data.db");
}

#[test]
fn each_question_names_the_state_that_tags_have_chosen() {
    let world = World::new("questions");
    world.write(
        "main.cue",
        r#"package shop

import "pravo.dev/providers/hashicorp/random"

env: *"prod" | "staging" @tag(env)
$settings: state: path: "states/\(env)"
$random: random.#Provider
db: $random.#Resource.random_pet
"#,
    );
    world.ok(&["init"]);
    has(
        &decline(&world, "apply -t env=staging"),
        "in the state ./states/staging",
    );

    world.ok(&["apply", "-auto-approve"]);
    for line in ["destroy", "state rm db"] {
        has(&decline(&world, line), "in the state ./states/prod");
    }
}
