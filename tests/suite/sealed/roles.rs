//! Every command that writes to a state, tried with each role under a policy that refuses all.

use crate::support::commands::{APPLY, all_commands, shell};
use crate::support::estate::Estate;
use crate::support::sealing::seal;
use crate::support::stored_plans::store;
use crate::support::things::fresh;
use crate::support::world::{has, text};
use std::collections::BTreeSet;

/// A reader, a writer and an admin.
const PEOPLE: [&str; 3] = ["rae", "dan", "ada"];

const NOBODY: [bool; 3] = [false; 3];
const ADMINS: [bool; 3] = [false, false, true];
const WRITERS: [bool; 3] = [false, true, true];
const ALL: [bool; 3] = [true; 3];

/// Each command that writes, its arguments, and who may run it.
const WRITING: [(&str, &str, [bool; 3]); 28] = [
    ("apply", "-auto-approve -replace=terraform_data.a", NOBODY),
    ("apply", "-auto-approve -refresh-only", NOBODY),
    ("destroy", "-auto-approve", NOBODY),
    ("refresh", "", NOBODY),
    ("plan", "-store -replace=terraform_data.a", NOBODY),
    ("plan approve", "PLAN", WRITERS),
    ("plan drop", "PLAN", WRITERS),
    ("import", "terraform_data.new x", ADMINS),
    ("taint", "terraform_data.a", ADMINS),
    ("untaint", "terraform_data.tainted", ADMINS),
    ("state rm", "terraform_data.a", ADMINS),
    ("state mv", "terraform_data.a terraform_data.new", ADMINS),
    (
        "state mv",
        "-state-out=out.json terraform_data.a terraform_data.a",
        ADMINS,
    ),
    (
        "state replace-provider",
        "hashicorp/local acme/local",
        ADMINS,
    ),
    ("state import-tfstate", "-prefer=tfstate empty.json", ADMINS),
    ("state push", "-force empty.json", ADMINS),
    ("state push", "-force pulled", ADMINS),
    ("state recover", "recovery.json", WRITERS),
    ("state unlock", "terraform_data.a", WRITERS),
    ("protect init", "--encrypt --yes --allow-local", NOBODY),
    ("protect rekey", "--yes", ADMINS),
    ("protect off", "--yes", ADMINS),
    ("workspace new", "other", NOBODY),
    ("workspace delete", "-force default", NOBODY),
    // These change no record's address or object. A reader's run writes nothing.
    ("drift", "", ALL),
    ("state export-tfstate", "out.json", ALL),
    ("plan gc", "", ALL),
    ("init", "-migrate-state", ALL),
];

/// The commands that write no state of the root. `force-unlock` is `state unlock` for many locks.
const OTHERS: &str = "adopt, completions, console, cue, eval, fmt, force-unlock, get, graph, id, \
    id new, id show, mcp, metadata, metadata functions, output, plan list, plan show, plugin, \
    plugin serve, policy, policy list, protect, protect show, providers, providers lock, \
    providers schema, schema, show, state, state check-store, state dependents, state graph, \
    state list, state locks, state log, state pull, state query, state show, state verify, test, \
    validate, version, view, why, workspace, workspace list, workspace select, workspace show";

/// The errors of commands that were let in, and then found nothing to clean up.
const NOTHING_TO_DO: [&str; 2] = ["cannot read recovery.json", "is not locked"];

const FOLDER: &str = r#"
resource "terraform_data" "a" {}
resource "terraform_data" "tainted" {}
resource "local_file" "lost" {
  filename = "lost"
  content  = "lost"
}
"#;

const POLICY: &str = r#"import "pravo.dev/pravo"
none: pravo.#Policy & {rule: {summary: total: 0, approvals: min: 1}}"#;

/// Returns a sealed folder with the policy, and the ID of a plan that a writer has stored.
fn guarded() -> (Estate, String) {
    let estate = fresh("");
    shell(&estate, "rm -rf main.cue cue.mod pravo.lock.hcl; : > rc");
    estate.world.write("main.tf", FOLDER);
    estate.ends(0, "init");
    estate.ends(0, APPLY);

    let estate = seal(estate);
    let plan = store(estate.by("eve"), "-replace=terraform_data.a");
    estate.world.write("_pravo.cue", POLICY);
    estate.by("ada").ends(0, APPLY);
    estate.ends(0, "taint terraform_data.tainted");
    estate.ends(0, "state pull pulled");

    let empty = r#"{"version": 4, "serial": 1, "lineage": "other", "resources": []}"#;
    estate.world.write("empty.json", empty);
    let new = r#"resource "terraform_data" "new" {}"#;
    estate.world.write("new.tf", new);
    shell(
        &estate,
        "rm lost; mkdir kept; cp -a pravo.state people terraform.tfstate kept",
    );
    (estate, plan)
}

#[test]
fn each_command_is_listed_as_writing_or_not() {
    let all = all_commands(&fresh(""));
    let writing = WRITING.iter().map(|(name, ..)| *name);
    let listed = BTreeSet::from_iter(writing.chain(OTHERS.split(", ")).map(str::to_owned));
    let differing = Vec::from_iter(all.symmetric_difference(&listed));
    assert!(differing.is_empty(), "{differing:?}");
}

#[test]
fn no_command_gets_around_a_role_or_a_policy() {
    let (estate, plan) = guarded();
    let contents = || {
        let lines = ["state list", "policy list", "protect show"];
        lines.map(|line| estate.by("ada").ends(0, line))
    };
    let before = contents();
    let is_untouched = || {
        let mut diff = estate.world.command("diff");
        diff.args(["-r", "kept/pravo.state", "pravo.state"]);
        diff.output().unwrap().status.success()
    };

    let mut wrong = Vec::new();
    for (name, arguments, allowed) in WRITING {
        let line = format!("{name} {}", arguments.replace("PLAN", &plan));
        for (person, is_allowed) in PEOPLE.into_iter().zip(allowed) {
            // Only its author may drop a plan.
            let person = if name == "plan drop" && person == "dan" {
                "eve"
            } else {
                person
            };
            let output = estate
                .by(person)
                .run(&Vec::from_iter(line.split_whitespace()));
            let printed = text(&output.stderr);

            let has_passed = matches!(output.status.code(), Some(0 | 2))
                || NOTHING_TO_DO.iter().any(|it| printed.contains(it));
            let must_keep = !is_allowed || allowed == ALL;
            if has_passed != is_allowed || must_keep && !is_untouched() && contents() != before {
                wrong.push(format!("{person}: {line}: {printed}"));
            }
            shell(
                &estate,
                "rm -rf pravo.state people out.json; cp -a kept/* .",
            );
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn no_command_publishes_a_sealed_state() {
    let (estate, plan) = guarded();
    let settings = format!("{POLICY}\n{}", crate::support::folder::SETTING);
    estate.world.write("_pravo.cue", settings);
    has(
        &estate.by("ada").ends(1, APPLY),
        "publish_tfstate is set, but the state is sealed",
    );

    for (name, arguments, _) in WRITING {
        let line = format!("{name} {}", arguments.replace("PLAN", &plan));
        estate
            .by("ada")
            .run(&Vec::from_iter(line.split_whitespace()));

        // Only an admin who takes the seal off gets the records back.
        let file = std::fs::read_to_string(estate.world.dir.join("terraform.tfstate"));
        let has_records = file.is_ok_and(|it| it.contains("\"resources\""));
        assert!(!has_records || name == "protect off", "{line}");
        shell(
            &estate,
            "rm -rf pravo.state people out.json; cp -a kept/* .",
        );
    }
}
