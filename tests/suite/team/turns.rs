//! pravo takes turns with the real `tofu` or `terraform` on a state in a bucket.

use super::APPLY;
use super::dynamodb::backend;
use super::publish::{SETTING, stop_after};
use super::terraform::KEY;
use crate::plans::wait_until;
use crate::world::{World, text};
use pravo_test_bucket::Server;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::process::{Command, Stdio};

/// A resource whose create waits while the file `hold` exists.
const SLOW: &str = r#"
variable "name" {}
resource "terraform_data" "net" {
  triggers_replace = var.name
  provisioner "local-exec" { command = "touch began; while [ -e hold ]; do sleep 0.1; done" }
}
output "names" { value = toset([terraform_data.net.triggers_replace]) }
"#;

const GROWING: &str = r#"
variable "size" { type = number }
resource "terraform_data" "part" { count = var.size }
"#;

/// A folder that publishes, and that both tools have initialised.
struct Shared {
    server: Server,
    world: World,
}

impl Shared {
    fn new(tool: &str, table: Option<&str>, configuration: &str) -> Self {
        let shared = Self {
            server: Server::start(&[]),
            world: World::new("turns"),
        };
        shared
            .world
            .write("backend.tf.json", backend(&shared.server, table));
        shared.world.write("main.tf", configuration);
        shared.world.write("_pravo.cue", SETTING);

        shared.ends(0, tool, "init");
        shared.ends(0, "pravo", "init");
        shared
    }

    fn command(&self, program: &str, line: &str) -> Command {
        let mut command = self.world.command(program);
        command
            .args(line.split(' '))
            .env("CHECKPOINT_DISABLE", "1")
            .env("PRAVO_ALLOW_LOCAL_EXEC", "1");
        command
    }

    /// Runs a command, checks its exit code and returns its standard output.
    #[track_caller]
    fn ends(&self, code: i32, program: &str, line: &str) -> String {
        let output = self.command(program, line).output().unwrap();
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(
            output.status.code(),
            Some(code),
            "{program} {line}: {printed}"
        );
        text(&output.stdout)
    }

    /// Returns the IDs of the objects in Terraform's file.
    fn ids_in_file(&self) -> BTreeSet<String> {
        let file: Value = serde_json::from_slice(&self.server.store().objects[KEY].bytes).unwrap();
        let instances = file["resources"][0]["instances"].as_array().unwrap();
        instances
            .iter()
            .map(|it| it["attributes"]["id"].to_string())
            .collect()
    }

    /// Applies with pravo. A conflict is settled in favour of Terraform's file.
    fn apply_after_conflict(&self, line: &str) {
        let output = self.command("pravo", line).output().unwrap();
        if text(&output.stderr).contains("would replace what pravo has recorded") {
            self.ends(0, "pravo", "state unlock -stale");
            self.ends(0, "pravo", "state import-tfstate -prefer=tfstate");
            self.ends(0, "pravo", line);
        } else {
            assert!(output.status.success(), "{}", text(&output.stderr));
        }
    }
}

/// Lets pravo and another tool take turns, with a table of DynamoDB. pravo has to wait while the
/// other applies.
fn take_turns_with(tool: &str) {
    let shared = Shared::new(tool, Some("locks"), SLOW);
    for (turn, program) in [tool, "pravo", tool, "pravo"].into_iter().enumerate() {
        let name = format!("turn{turn}");
        shared.ends(0, program, &format!("{APPLY} -var name={name}"));
        for program in [tool, "pravo"] {
            shared.ends(
                0,
                program,
                &format!("plan -detailed-exitcode -var name={name}"),
            );
        }

        let names = shared.ends(0, tool, "output -json names");
        assert_eq!(names.parse::<Value>().unwrap(), json!([name]));
    }

    let [began, hold] = ["began", "hold"].map(|name| shared.world.dir.join(name));
    std::fs::rename(&began, &hold).unwrap();
    let mut slow = shared.command(tool, &format!("{APPLY} -var name=slow"));
    let mut slow = slow.stdout(Stdio::null()).spawn().unwrap();
    wait_until(|| began.exists());

    let refused = shared
        .command("pravo", &format!("{APPLY} -var name=quick"))
        .output();
    std::fs::remove_file(hold).unwrap();
    assert!(slow.wait().unwrap().success());
    assert_eq!(refused.unwrap().status.code(), Some(4));
    shared.ends(0, "pravo", "plan -detailed-exitcode -var name=slow");
}

#[test]
#[ignore = "needs tofu"]
fn a_table_lets_pravo_take_turns_with_opentofu() {
    take_turns_with("tofu");
}

#[test]
#[ignore = "needs terraform"]
fn a_table_lets_pravo_take_turns_with_terraform() {
    take_turns_with("terraform");
}

/// The tool that makes an apply.
#[derive(Clone, Copy, Debug)]
enum Turn {
    OpenTofu,
    Pravo,
    /// pravo, as if it were killed after this number of writes.
    Stopped(usize),
}

#[test]
#[ignore = "needs tofu"]
fn random_turns_with_opentofu_lose_nothing_that_it_has_recorded() {
    let turn = prop_oneof![
        2 => Just(Turn::OpenTofu),
        1 => Just(Turn::Pravo),
        3 => (0..16_usize).prop_map(Turn::Stopped),
    ];
    let turns = prop::collection::vec(turn, pravo_trials::rounds(8, 20) as usize);
    let turns = turns
        .new_tree(&mut TestRunner::deterministic())
        .unwrap()
        .current();

    // Each apply adds an object, so no ID that OpenTofu has recorded may ever leave the file.
    let shared = Shared::new("tofu", None, GROWING);
    let mut recorded = BTreeSet::new();
    let mut size = String::new();
    for (number, turn) in [Turn::OpenTofu]
        .iter()
        .chain(&turns)
        .chain(&[Turn::Pravo])
        .enumerate()
    {
        size = format!("-var size={}", number + 1);
        let line = format!("{APPLY} {size}");
        match *turn {
            Turn::OpenTofu => {
                shared.ends(0, "tofu", &line);
                recorded = shared.ids_in_file();
            }
            Turn::Pravo => shared.apply_after_conflict(&line),
            Turn::Stopped(writes) => {
                stop_after(&shared.server, writes);
                shared.command("pravo", &line).output().unwrap();
                shared.server.fail(|_| None);
            }
        }
        assert!(
            recorded.is_subset(&shared.ids_in_file()),
            "turn {number} of {turns:?}"
        );
    }

    for program in ["tofu", "pravo"] {
        shared.ends(0, program, &format!("plan -detailed-exitcode {size}"));
    }
}
