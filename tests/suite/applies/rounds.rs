//! Applies that need several rounds, and what a command says of the work that it leaves.

use crate::plans::folder::{applied_folder, empty_folder, write};
use crate::support::commands::{APPLY, started_until};
use crate::support::estate::{Estate, Judged};
use crate::support::world::{has, terminal, text};
use serde_json::{Value, json};
use std::io::{Read, Write};

/// The provider can plan `widget` only once `crd` has written its file.
const OPERATOR: &str = r#"
    resource "local_file" "crd" {; filename = "kind"; content = ""; }
    resource "test_thing" "widget" {; name = "widget"; depends_on = [local_file.crd]; }
"#;

const READER: &str = r#"
    resource "terraform_data" "reader" { triggers_replace = test_thing.widget.id }
    output "widget" { value = test_thing.widget.id }
"#;

const UNKNOWN_COUNT: &str = r#"
    resource "terraform_data" "size" { input = 2 }
    resource "terraform_data" "node" { count = terraform_data.size.output }
"#;

/// Gives a folder a new text, in which the plan of `widget` needs a file.
fn with_text(mut estate: Estate, text: &str, needed: &str) -> Estate {
    write(&estate, text);
    estate.ends(0, "init");
    let needs = estate.world.dir.join(needed);
    estate.rules = json!([{"call": "plan", "name": "widget", "needs": needs}]);
    estate
}

fn folder(text: &str) -> Estate {
    with_text(empty_folder(), text, "kind")
}

/// Runs a command under the name `tofu`, and returns its exit code and all that it has printed.
fn as_tofu(estate: &Estate, words: &[&str]) -> (Option<i32>, String) {
    let output = estate.command(words).env("PRAVO_AS", "tofu").judged(estate);
    (
        output.status.code(),
        text(&output.stdout) + &text(&output.stderr),
    )
}

/// Runs `apply` in a terminal, and gives its questions these answers.
fn in_terminal(estate: &Estate, answers: &str) -> (Option<i32>, String) {
    let (mut near, far) = terminal();
    let mut command = estate.command(&["apply", "-no-color"]);
    command
        .stdin(far.try_clone().unwrap())
        .stdout(far.try_clone().unwrap())
        .stderr(far);
    let mut apply = command.spawn().unwrap();
    drop(command);
    near.write_all(answers.as_bytes()).unwrap();

    // The end of a terminal's output is an error.
    let mut printed = Vec::new();
    near.read_to_end(&mut printed).ok();
    (apply.wait().unwrap().code(), text(&printed))
}

fn changes_in_json(estate: &Estate, plan: &str) -> Vec<Value> {
    let document = estate.json(&format!("show -json {plan}"));
    assert_eq!(document["complete"], false);
    let changes = document["resource_changes"].as_array().unwrap();
    changes.iter().map(|it| it["address"].clone()).collect()
}

#[test]
fn one_apply_makes_an_object_after_what_it_waits_for() {
    let estate = folder(&format!("{OPERATOR}{READER}"));
    let printed = estate.ends(0, APPLY);
    for line in [
        "test_thing.widget can be planned only after local_file.crd is applied (no such kind)",
        "Round 2: ",
        "Resources: 3 added",
    ] {
        has(&printed, line);
    }
    assert!(!printed.contains("The state changed"), "{printed}");
    estate.ends(0, "plan -detailed-exitcode");
}

#[test]
fn a_waiting_resource_may_decide_a_loop_or_be_needed_by_another() {
    let more = r#"
        resource "terraform_data" "per_letter" { count = length(test_thing.widget.name) }
        resource "local_file" "second" {; filename = "more"; content = test_thing.widget.id; }
        resource "test_thing" "gadget" {; name = "gadget"; note = local_file.second.id; }"#;
    let mut estate = folder(&format!("{OPERATOR}{more}"));
    let rule = json!({"call": "plan", "name": "gadget", "needs": estate.world.dir.join("more")});
    estate.rules.as_array_mut().unwrap().push(rule);

    let printed = estate.ends(0, APPLY);
    has(&printed, "Round 3: ");
    has(&printed, "Resources: 10 added");
}

#[test]
fn a_saved_plan_does_only_its_round_and_says_so_each_time() {
    let old = r#"resource "terraform_data" "reader" { triggers_replace = "old" }"#;
    for keep in ["-out p", "-store"] {
        let estate = with_text(applied_folder(old), &format!("{OPERATOR}{READER}"), "kind");
        let planned = estate.ends(2, &format!("plan -detailed-exitcode {keep}"));
        let name = match planned.split_once("pravo apply plan-") {
            Some((_, rest)) => format!("plan-{}", &rest[..8]),
            None => "p".to_owned(),
        };
        if name == "p" {
            assert_eq!(changes_in_json(&estate, &name), ["local_file.crd"]);
        }

        for _ in 0..2 {
            has(
                &estate.ends(3, &format!("apply {name}")),
                "test_thing.widget",
            );
        }
        assert_eq!(estate.deeds(), [""; 0]);
        estate.ends(0, "plan -out p");
        estate.ends(0, "apply p");
        assert_eq!(estate.deeds(), ["create widget"]);
    }
}

#[test]
fn a_summary_names_what_the_next_round_destroys_and_nothing_that_it_forgets() {
    let old = applied_folder(
        r#"resource "test_thing" "old" {; count = 12; name = "old${count.index}"; }
        resource "test_thing" "kept" { name = "kept" }"#,
    );
    let removed = "removed {\nfrom = test_thing.kept\nlifecycle { destroy = false }\n}";
    let estate = with_text(old, &format!("{OPERATOR}\n{removed}"), "typo");

    for form in ["-summary", "-format markdown"] {
        let printed = estate.ends(0, &format!("plan -quiet {form}"));
        let (_, rest) = printed
            .split_once("The next round destroys 12 resources")
            .unwrap();
        let section = rest.split("Creates").next().unwrap();
        assert_eq!(section.matches("test_thing.old[").count(), 12, "{printed}");
        assert!(!section.contains("kept"), "{printed}");
    }
}

#[test]
fn a_misspelt_kind_waits_once_and_costs_no_object() {
    let always = r#"resource "terraform_data" "always" { triggers_replace = timestamp() }"#;
    let text = OPERATOR.replace(
        "[local_file.crd]",
        "[local_file.crd, terraform_data.always]",
    );
    let old = applied_folder(r#"resource "test_thing" "old" { name = "old" }"#);
    let estate = with_text(old, &format!("{text}{always}"), "typo");

    let printed = estate.ends(1, APPLY);
    for line in [
        "to be destroyed in the next round: test_thing.old",
        "The next round destroys 1 resource, which this plan does not count:\n  test_thing.old\n",
        "Error: test_thing.widget: no such kind",
        "Check the spelling",
        "Resources: 2 added",
    ] {
        has(&printed, line);
    }
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn any_other_failure_of_a_plan_stands() {
    let mut estate = folder(&OPERATOR.replace("depends_on = [local_file.crd]", ""));
    has(&estate.ends(1, "plan"), "name that in its depends_on");

    write(&estate, OPERATOR);
    for call in ["plan", "validate"] {
        estate.rules = json!([{"call": call, "name": "widget", "error": "too large"}]);
        has(&estate.ends(1, APPLY), "too large");
    }
    assert!(!estate.world.dir.join("kind").exists());
}

#[test]
fn the_plan_of_tofu_needs_the_setting() {
    let estate = folder(OPERATOR);
    let (code, printed) = as_tofu(&estate, &["plan"]);
    assert_eq!(code, Some(1));
    has(&printed, "set rounds = true");
    estate.world.write("pravo.hcl", "rounds = true");
    assert_eq!(as_tofu(&estate, &["plan"]).0, Some(0));
}

#[test]
fn an_unknown_count_ends_with_0_only_once_its_instances_exist() {
    has(&folder(UNKNOWN_COUNT).ends(0, APPLY), "3 added");

    let estate = folder(UNKNOWN_COUNT);
    estate.ends(0, "plan -out saved");
    has(
        &estate.ends(3, "apply saved"),
        "could not know all the work",
    );
    has(&estate.ends(3, "apply saved"), "it has left work");
}

#[test]
fn a_later_round_gets_the_leased_value_that_an_earlier_one_has_sent() {
    let text = r#"ephemeral "test_lookup" "password" { name = "password" }
        resource "test_thing" "db" {; name = "db"; secret = ephemeral.test_lookup.password.answer; }
        resource "test_thing" "client" {
          for_each = toset([test_thing.db.id])
          name     = "client"
          secret   = ephemeral.test_lookup.password.answer
        }"#;
    let estate = folder(text);
    has(&estate.ends(0, APPLY), "2 added");
    assert_eq!(estate.asked("open").len(), 2, "only round 1 opens it");

    let login =
        r#"provider "test" {; alias = "in"; token = ephemeral.test_lookup.password.answer; }"#;
    let estate = folder(&format!("{text};{login}"));
    has(&estate.ends(1, APPLY), "also configures a provider");
}

#[test]
fn what_lies_in_a_replaced_cluster_is_destroyed_with_a_login_to_the_old_one() {
    let text = |cluster: &str, rest: &str| {
        format!(
            r#"resource "test_thing" "cluster" {{ name = "{cluster}" }}
            ephemeral "test_lookup" "login" {{ name = test_thing.cluster.id }}
            provider "test" {{; alias = "in"; token = ephemeral.test_lookup.login.answer; }}
            {rest}"#
        )
    };
    let app = r#"resource "test_thing" "app" {; provider = test.in; name = "old"; }"#;

    for (rest, added) in [("", 1), (&*app.replace("old", "new"), 2)] {
        let estate = folder(&text("one", app));
        estate.ends(0, APPLY);
        write(&estate, &text("two", rest));
        let counts = format!("Resources: {added} added, 0 changed, 2 destroyed");
        has(&estate.ends(0, APPLY), &counts);
    }
}

#[test]
fn a_provider_that_reads_the_time_and_a_resource_waits_for_no_round() {
    let session = r#""${test_thing.cluster.id} ${timestamp()}""#;
    let login = format!(r#"ephemeral "test_lookup" "login" {{ name = {session} }}"#);

    for (token, rest) in [
        (session, ""),
        ("ephemeral.test_lookup.login.answer", &login),
    ] {
        let estate = folder(&format!(
            r#"resource "test_thing" "cluster" {{ name = "cluster" }}
            provider "test" {{; alias = "in"; token = {token}; }}
            resource "test_thing" "app" {{; provider = test.in; name = "app"; }}
            {rest}"#
        ));
        estate.ends(0, APPLY);

        has(&estate.ends(0, "plan -detailed-exitcode"), "No changes");
        has(&estate.ends(0, "destroy -auto-approve"), "2 destroyed");
    }
}

#[test]
fn a_terminal_asks_for_each_round() {
    for text in [OPERATOR, UNKNOWN_COUNT] {
        let (code, printed) = in_terminal(&folder(text), "yes\nyes\n");
        assert_eq!(code, Some(0), "{printed}");
        assert_eq!(printed.matches("Plan: ").count(), 2, "{printed}");

        let (code, printed) = in_terminal(&folder(text), "yes\nno\n");
        assert_eq!(code, Some(1), "{printed}");
        has(&printed, "Resources: 1 added");
    }
}

#[test]
fn policies_judge_the_sum_of_all_rounds_also_at_a_prompt() {
    let policy = "import \"pravo.dev/pravo\"\none: pravo.#Policy & {rule: summary: add: <=1}";
    let estate = folder("");
    estate.world.write("_pravo.cue", policy);
    estate.ends(0, APPLY);
    let estate = with_text(estate, OPERATOR, "kind");

    let (code, printed) = in_terminal(&estate, "yes\nyes\n");
    assert_eq!(code, Some(5), "{printed}");
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn an_apply_of_a_test_waits_and_its_plan_does_not() {
    let estate = folder(OPERATOR);
    for (command, code) in [("plan", 1), ("apply", 0)] {
        let run = format!("run \"all\" {{ command = {command} }}");
        estate.world.write("main.tftest.hcl", run);
        estate.ends(code, "test");
    }
}

#[test]
fn a_numbered_job_fails_again_until_its_work_is_done() {
    let estate = folder(UNKNOWN_COUNT);
    estate.ends(0, "plan -out p");
    for _ in 0..2 {
        has(
            &estate.ends(3, "apply -sequence 1 p"),
            "is not live in full",
        );
    }

    estate.ends(0, &format!("{APPLY} -sequence 1"));
    has(&estate.ends(0, "apply -sequence 1 p"), "is live.");
}

#[test]
fn a_job_that_replaces_a_cluster_plans_its_contents_again() {
    let text = r#"variable "image" { default = 1 }
        resource "terraform_data" "cluster" {; input = "east"; triggers_replace = var.image; }
        provider "test" {; alias = "in"; token = "t"; endpoint = terraform_data.cluster.output; }
        resource "test_thing" "settings" {; provider = test.in; name = "settings"; }"#;
    let mut estate = applied_folder(text);
    estate.rules = json!([{"call": "read", "name": "settings", "state": "null"}]);

    let line = format!("{APPLY} -minimal-refresh -sequence 1 -var image=2");
    has(&estate.ends(0, &line), "is live.");
    assert_eq!(estate.deeds(), ["create settings"]);
}

#[test]
fn a_round_asks_again_for_a_kind_that_is_served_late() {
    let estate = with_text(empty_folder(), OPERATOR, "served");
    let mut apply = started_until(&estate, APPLY, "Asking again in 2 s");
    estate.world.write("served", "");

    assert!(apply.wait().unwrap().success());
    has(&estate.world.read("printed"), "Resources: 2 added");
}

#[test]
fn a_renamed_resource_is_made_again_only_after_its_destroy_has_waited() {
    let named = |label: &str| format!(r#"resource "test_thing" "{label}" {{ name = "db" }};"#);
    let estate = applied_folder(&named("old"));
    let estate = with_text(estate, &format!("{OPERATOR}{}", named("new")), "kind");
    estate.forget();

    has(&estate.ends(0, APPLY), "may be the same object as");
    let mut deeds = estate.deeds();
    deeds.retain(|it| it.ends_with(" db"));
    assert_eq!(deeds, ["delete db", "create db"]);
}

#[test]
fn a_stop_between_two_rounds_does_not_say_that_nothing_was_changed() {
    let slow = r#"resource "test_thing" "slow" { name = "slow" }"#;
    let mut estate = folder(&format!("{OPERATOR}{slow}"));
    let rule = json!({"call": "apply", "name": "slow", "until_stop": true});
    estate.rules.as_array_mut().unwrap().push(rule);

    let apply = estate.start(APPLY);
    estate.wait_for("apply");
    while !estate.world.dir.join("kind").exists() {
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    let process = rustix::process::Pid::from_child(&apply);
    rustix::process::kill_process(process, rustix::process::Signal::INT).unwrap();

    let output = apply.wait_with_output().unwrap();
    let printed = text(&output.stdout) + &text(&output.stderr);
    assert!(!output.status.success(), "{printed}");
    assert!(!printed.contains("nothing was changed"), "{printed}");
}

#[test]
fn a_planned_replacement_is_made_although_its_trigger_comes_back_equal() {
    let text = r#"resource "test_thing" "db" { name = "db" }
        resource "terraform_data" "seed" { triggers_replace = test_thing.db.id }"#;
    let estate = applied_folder(text);
    has(
        &estate.ends(0, &format!("{APPLY} -replace=test_thing.db")),
        "Resources: 2 added, 0 changed, 2 destroyed",
    );
}
