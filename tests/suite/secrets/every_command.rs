//! Plants a secret in each way that the manual names, and runs every command on it.
//!
//! Each secret has the word "hush". Commands that show a secret on request, such as `output NAME`,
//! run here in the forms that do not ask for one.

use crate::support::agent::Agent;
use crate::support::estate::{Estate, PROVIDER_BLOCKS};
use crate::support::sealing::{READERS, SEAL};
use crate::support::viewer::Viewer;
use crate::support::world::{has, text};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::process::Command;

/// The secrets of the environment. `PACKED` is `hush-decoded` in base64.
const VARIABLES: [(&str, &str); 3] = [
    ("password", "hush-variable"),
    ("packed", "aHVzaC1kZWNvZGVk"),
    ("passing", "hush-ephemeral"),
];

const FOLDER: &str = r#"
variable "rev" { default = "1" }
variable "password" { sensitive = true }
variable "packed" { sensitive = true }
variable "passing" { ephemeral = true }

provider "test" {
  alias = "own"
  token = var.passing
}
data "test_lookup" "found" { name = "found" }
ephemeral "test_lookup" "opened" { name = "opened" }

resource "test_thing" "given" {
  provider = test.own
  name     = "given"
  note     = "${var.password}-${var.rev}"
  names    = [upper(var.password), base64decode(var.packed)]
  secret   = var.passing
}
resource "test_thing" "echo" {
  name   = "echo"
  token  = data.test_lookup.found.answer
  secret = ephemeral.test_lookup.opened.answer
}
resource "test_thing" "user" {
  name = "user"
  tags = { copy = test_thing.echo.mode, rev = var.rev }
}
output "all" {
  value     = [test_thing.given.note, test_thing.user.tags]
  sensitive = true
}
"#;

const ROOT: &str = r#"package main

import (
	"encoding/base64"
	"strings"
	"pravo.dev/pravo"
	"pravo.dev/providers/acme/test"
)

rev:      *"1" | string @tag(rev)
password: pravo.#Env & {name: "TF_VAR_password", sensitive: true}
packed:   pravo.#Env & {name: "TF_VAR_packed", sensitive: true}
passing:  pravo.#SecretEnv & {name: "TF_VAR_passing"}

$test: test.#Provider & {endpoint: "here", token: "t"}
$own:  test.#Provider & {token: passing.value}
found:  $test.#Data.test_lookup & {name: "found"}
opened: $test.#Ephemeral.test_lookup & {name: "opened"}

test_thing: given: $own.#Resource.test_thing & {
	name: "given"
	note: "\(password.value)-\(rev)"
	names: [strings.ToUpper(password.value), "\(base64.Decode(null, packed.value))"]
	secret: passing.value
}
test_thing: echo: $test.#Resource.test_thing & {
	name:   "echo"
	token:  found.answer
	secret: opened.answer
}
test_thing: user: $test.#Resource.test_thing & {
	name: "user"
	tags: {copy: test_thing.echo.mode, "rev": rev}
}
all: pravo.#Output & {value: [test_thing.given.note, test_thing.user.tags], sensitive: true}
"#;

/// A life of a root: each line, and its exit codes in CUE and in a folder. `EDIT` stands for the
/// flag that changes the root, and `ID` for the newest stored plan.
const LINES: &[(&str, i32, i32)] = &[
    ("init", 0, 0),
    ("get", 1, 0),
    ("validate", 0, 0),
    ("plan", 0, 0),
    ("apply -auto-approve", 0, 0),
    ("plan EDIT -out p -store", 0, 0),
    ("plan EDIT -json -redact", 0, 0),
    ("plan EDIT -format markdown", 0, 0),
    ("plan EDIT -format html", 0, 0),
    ("plan list", 0, 0),
    ("plan show EDIT ID", 0, 0),
    ("plan approve ID", 1, 1),
    ("why EDIT", 0, 0),
    ("show", 1, 0),
    ("show p", 0, 0),
    ("view p", 0, 0),
    ("mcp -allow-apply EDIT", 0, 0),
    ("plan drop ID", 0, 0),
    ("plan gc", 0, 0),
    ("apply -auto-approve -json", 0, 0),
    ("drift", 0, 0),
    ("refresh", 1, 0),
    ("output", 0, 0),
    ("eval", 0, 1),
    ("eval -e test_thing", 0, 1),
    ("eval -e test_thing.given.nope", 6, 1),
    ("console", 6, 6),
    ("test", 0, 0),
    ("fmt -diff -check", 3, 0),
    ("schema test_thing", 0, 0),
    ("graph", 1, 0),
    ("providers", 1, 0),
    ("providers schema -json", 1, 0),
    ("providers lock", 1, 1),
    ("metadata functions -json", 1, 0),
    ("policy list", 0, 0),
    ("state list", 0, 0),
    ("state show test_thing.given", 0, 0),
    ("state show test_thing.echo", 0, 0),
    ("state show test_thing.user", 0, 0),
    ("state graph", 0, 0),
    ("state dependents test_thing.echo", 0, 0),
    ("state query resources", 0, 0),
    ("state query outputs", 0, 0),
    ("state log", 0, 0),
    ("state verify", 0, 0),
    ("state check-store", 0, 0),
    ("state locks", 0, 0),
    ("state unlock -stale", 0, 0),
    ("force-unlock -force none", 1, 1),
    ("state export-tfstate exported", 0, 0),
    ("state import-tfstate exported -dry-run", 0, 0),
    ("state recover exported", 1, 1),
    ("state pull copy", 0, 0),
    ("state push copy", 0, 0),
    ("adopt -dry-run -state exported", 6, 0),
    (
        "state replace-provider -auto-approve acme/other acme/test",
        1,
        1,
    ),
    ("taint test_thing.given", 1, 0),
    ("plan", 0, 0),
    ("untaint test_thing.given", 1, 0),
    ("state mv test_thing.user test_thing.other", 0, 0),
    ("state rm -auto-approve test_thing.other", 0, 0),
    ("import test_thing.user user", 0, 0),
    ("workspace new other", 1, 0),
    ("workspace list", 1, 0),
    ("workspace show", 1, 0),
    ("workspace select default", 1, 0),
    ("workspace delete other", 1, 0),
    ("id new -name ada", 0, 0),
    ("id show", 0, 0),
    (SEAL, 0, 0),
    ("protect show", 0, 0),
    ("protect rekey --yes", 0, 0),
    ("protect off --yes", 0, 0),
    ("cue vet", 1, 1),
    ("completions bash", 0, 0),
    ("version", 0, 0),
    ("plugin serve random", 1, 1),
    ("destroy -auto-approve", 0, 0),
];

/// The lines that the console gets.
const TYPED: &str = "test_thing.given\n[test_thing.echo, test_thing.user]\ntest_thing.given.nope\n";

/// A root with secrets, whose provider repeats them in answers, warnings and its log.
struct Planted {
    estate: Estate,
    /// The flag that changes the root.
    edit: &'static str,
}

impl Planted {
    fn new(file: &str, source: &str, edit: &'static str) -> Self {
        let mut estate = Estate::with_mirror();
        estate.world.write(file, source);
        estate.world.write("typed", TYPED);

        let said = "saw hush-variable, HUSH-VARIABLE, hush-decoded and hush-ephemeral";
        estate.rules = json!([
            {"call": "schema", "sensitive": ["answer"]},
            {"call": "data", "set": {"answer": "hush-schema"}},
            {"call": "open", "set": {"answer": "hush-opened"}},
            {"call": "apply", "name": "given", "log": said, "warning": said},
            {
                "call": "apply",
                "name": "echo",
                "set": {"mode": "got hush-schema"},
                "warning": "saw hush-schema",
            },
        ]);
        Self { estate, edit }
    }

    fn command(&self, line: &str) -> Command {
        let mut line = line.replace("EDIT", self.edit);
        if line.ends_with(" ID") {
            let plans = self.estate.ok(&["plan", "list"]);
            line = line.replace("ID", plans.split(' ').next().unwrap());
        }

        let mut command = self.estate.command(&Vec::from_iter(line.split(' ')));
        command.env("PRAVO_LOG", "debug");
        for (name, value) in VARIABLES {
            command.env(format!("TF_VAR_{name}"), value);
        }
        command
    }

    /// Returns the exit code of a line, and all that it has printed or answered.
    fn run(&self, line: &str) -> (i32, String) {
        let mut command = self.command(line);
        match line.split(' ').next().unwrap() {
            "view" => return (0, answers_of_viewer(&mut command)),
            "mcp" => return (0, answers_to_agent(&mut command)),
            "console" => {
                command.stdin(std::fs::File::open(self.estate.world.dir.join("typed")).unwrap());
            }
            _ => {}
        }

        let output = command.output().unwrap();
        if line == "id show" {
            let key = text(&output.stdout).lines().last().unwrap().to_owned();
            self.estate.world.write(READERS, key + " role:admin\n");
        }
        if line.starts_with("protect off") {
            std::fs::remove_file(self.estate.world.dir.join(READERS)).unwrap();
        }

        let printed = text(&output.stdout) + &text(&output.stderr);
        (output.status.code().unwrap(), printed)
    }

    fn assert_hidden_everywhere(&self, code_of: fn(&(&str, i32, i32)) -> i32) {
        for row @ (line, ..) in LINES {
            let (code, printed) = self.run(line);
            let is_leak = |it: &&str| it.to_lowercase().contains("hush") || it.contains("aHVzaC1");
            assert_eq!(printed.lines().find(is_leak), None, "pravo {line}");
            assert_eq!(code, code_of(row), "pravo {line}\n{printed}");

            // The secrets are really there.
            if *line == "state export-tfstate exported" {
                let exported = self.estate.world.read("exported");
                for kept in [
                    "hush-variable-1",
                    "HUSH-VARIABLE",
                    "hush-decoded",
                    "got hush-schema",
                ] {
                    has(&exported, kept);
                }
            }
        }
    }
}

const ADDRESSES: [&str; 3] = ["test_thing.given", "test_thing.echo", "test_thing.user"];

fn answers_of_viewer(command: &mut Command) -> String {
    let answers = Viewer::start(command).everything(&ADDRESSES);
    has(&answers, "sensitive");
    answers
}

/// Calls each tool that the server lists.
fn answers_to_agent(command: &mut Command) -> String {
    let mut agent = Agent::start(command);
    let listed = agent.request("tools/list", json!({}));
    let tools = listed["result"]["tools"].as_array().unwrap().iter();
    let mut uncalled = BTreeSet::from_iter(tools.map(|it| it["name"].as_str().unwrap()));

    let mut call = |tool: &'static str, mut arguments: Value| {
        uncalled.remove(tool);
        arguments["max_bytes"] = json!(10_000_000);
        agent.call(tool, arguments)
    };
    let mut said = call("plan", json!({"reason": "r"}));
    let id = serde_json::from_str::<Value>(&said).unwrap()["id"].clone();
    for address in ADDRESSES {
        said += &call("get_record", json!({ "address": address }));
        said += &call("get_plan", json!({"id": id, "address": address}));
        said += &call("graph", json!({ "address": address }));
    }
    for expression in ["resources", "outputs.all", "resources.nope"] {
        said += &call("query", json!({ "expression": expression }));
    }
    said += &call("schema", json!({"type": "test_thing"}));
    let applied = call("apply", json!({"id": id, "reason": "r"}));
    has(&applied, "2 changed");
    said += &applied;
    for tool in [
        "estate_summary",
        "list_records",
        "log",
        "locks",
        "validate",
        "list_plans",
    ] {
        said += &call(tool, json!({}));
    }

    assert_eq!(uncalled, BTreeSet::new(), "call each new tool here");
    has(&said, "sensitive");
    said
}

#[test]
fn no_command_shows_a_secret_of_a_root_in_cue() {
    Planted::new("main.cue", ROOT, "-t rev=2").assert_hidden_everywhere(|row| row.1);
}

#[test]
fn no_command_shows_a_secret_of_a_folder() {
    let folder = [PROVIDER_BLOCKS, FOLDER].concat();
    Planted::new("main.tf", &folder, "-var rev=2").assert_hidden_everywhere(|row| row.2);
}

/// The reference is made from the definition of the command line, so it has every command.
#[test]
fn every_command_is_searched_for_secrets() {
    let reference = include_str!("../../../docs/reference/commands.md");
    let headings = reference.lines().filter(|it| it.starts_with("##"));
    let commands = Vec::from_iter(headings.filter_map(|it| Some(it.split_once("# pravo ")?.1)));
    assert!(commands.contains(&"state show"));

    for command in commands {
        let is_run =
            |(line, ..): &(&str, i32, i32)| format!("{line} ").starts_with(&format!("{command} "));
        assert!(LINES.iter().any(is_run), "add \"{command}\" to LINES");
    }
}
