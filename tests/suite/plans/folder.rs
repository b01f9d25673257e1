//! The rules in which a Terraform folder differs from CUE, against the provider of the tests.

use crate::support::estate::{Estate, Judged, PROVIDER_BLOCKS};
use crate::support::things::{applied, edit, fresh};
use crate::support::world::has;
use serde_json::json;

const APPLY: &str = "apply -auto-approve -parallelism=1";

/// Returns an initialised folder that has only its provider.
pub(crate) fn empty_folder() -> Estate {
    as_folder(fresh(""))
}

/// Puts a Terraform folder without resources in place of the specification in CUE.
pub(crate) fn as_folder(estate: Estate) -> Estate {
    estate.remove_specification();
    estate.world.write("provider.tf", PROVIDER_BLOCKS);
    estate.ends(0, "init");
    estate
}

/// Writes `main.tf`. A semicolon stands for the end of a line.
pub(crate) fn write(estate: &Estate, text: &str) {
    estate.world.write("main.tf", text.replace(';', "\n"));
}

pub(crate) fn applied_folder(text: &str) -> Estate {
    let estate = empty_folder();
    write(&estate, text);
    estate.apply();
    estate.forget();
    estate
}

/// Leaves only a state file, as Terraform would have written it.
pub(crate) fn hand_to_terraform(estate: &Estate) {
    estate.ends(0, "state export-tfstate terraform.tfstate");
    std::fs::remove_dir_all(estate.world.dir.join("pravo.state")).unwrap();
}

#[test]
fn create_before_destroy_covers_the_instances_that_nothing_reads() {
    let estate = applied_folder(
        r#"variable "v" { default = 1 }
        resource "test_thing" "pool" {; count = 2; name = "pool${count.index}v${var.v}"; }
        resource "test_thing" "user" {
          count = 0; name = "user"; note = test_thing.pool[0].id
          lifecycle { create_before_destroy = true }
        }"#,
    );

    estate.ends(0, &format!("{APPLY} -var v=2 -target=test_thing.pool[1]"));
    assert_eq!(estate.deeds(), ["create pool1v2", "delete pool1v1"]);
}

#[test]
fn replace_takes_only_an_instance() {
    let estate =
        applied_folder(r#"resource "test_thing" "node" {; count = 2; name = "n${count.index}"; }"#);

    has(
        &estate.ends(1, &format!("{APPLY} -replace=test_thing.node")),
        "give one -replace for each instance",
    );
    estate.ends(0, &format!("{APPLY} -replace=test_thing.node[1]"));
    assert_eq!(estate.deeds(), ["delete n1", "create n1"]);
}

#[test]
fn a_targeted_destroy_after_a_take_over_leaves_the_siblings() {
    let estate = applied_folder(
        r#"resource "test_thing" "db" {; count = 2; name = "db${count.index}"; }
        resource "test_thing" "app" {
          count = 2; name = "app${count.index}"; note = test_thing.db[count.index].id
        }"#,
    );
    hand_to_terraform(&estate);

    estate.ends(0, "destroy -auto-approve -target=test_thing.db[1]");
    assert_eq!(estate.deeds(), ["delete app1", "delete db1"]);
}

#[test]
fn a_refresh_age_never_covers_a_data_source() {
    let mut estate = applied_folder(
        r#"data "test_lookup" "code" { name = "code" }
        resource "test_thing" "other" { name = "other" }
        resource "test_thing" "function" {; name = "f"; note = data.test_lookup.code.answer; }"#,
    );
    estate.rules = json!([{"call": "data", "set": {"answer": "edited"}}]);

    for age in ["1h", "always"] {
        estate
            .world
            .write("_pravo.cue", format!("$settings: refresh: {age:?}"));
        has(&estate.ends(2, "plan -detailed-exitcode"), "edited");
        let read = estate.asked("read");
        assert!(
            read.iter().all(|it| it["state"]["name"] != "other"),
            "{age}"
        );
    }
}

#[test]
fn the_resources_of_a_provider_that_only_the_apply_configures_are_named() {
    let in_folder = applied_folder(
        r#"variable "v" { default = 1 }
        resource "test_thing" "cluster" { name = "cluster${var.v}" }
        provider "test" {; alias = "in"; token = "t"; endpoint = test_thing.cluster.id; }
        resource "test_thing" "space" {; provider = test.in; name = "space"; }"#,
    );
    in_folder.world.write("terraform.tfvars", "v = 2");

    let text = r#"cluster: T & {name: "NAME"}
        $in: test.#Provider & {token: "t", endpoint: cluster.id}
        space: $in.#Resource.test_thing & {name: "space"}"#;
    let in_cue = applied(&text.replace("NAME", "cluster1"));
    edit(&in_cue, &text.replace("NAME", "cluster2"));

    for mut estate in [in_folder, in_cue] {
        let plan = estate.ends(0, "plan -out p");
        has(&plan, "1 left for the next apply");
        assert!(!plan.contains("unchanged and skipped"), "{plan}");

        let printed = estate.ends(3, "apply p");
        let left = printed.lines().find(|it| it.contains("all the work: "));
        has(left.unwrap(), "space");
        has(&estate.ends(3, "apply p"), "it has left work");

        estate.forget();
        estate.rules = json!([{"call": "read", "name": "space", "state": "null"}]);
        estate.apply();
        assert_eq!(estate.deeds(), ["create space"]);
    }
}

#[test]
fn nothing_is_left_if_the_apply_configures_the_provider_as_before() {
    let estate = applied_folder(
        r#"resource "terraform_data" "script" {}
        data "test_lookup" "cluster" {; name = "cluster"; depends_on = [terraform_data.script]; }
        provider "test" {; alias = "in"; token = "t"; endpoint = data.test_lookup.cluster.answer; }
        resource "test_thing" "space" {; provider = test.in; name = "space"; }"#,
    );

    let printed = estate.ends(0, &format!("{APPLY} -replace=terraform_data.script"));
    has(&printed, "not checked");
    assert!(!printed.contains("Round 2"), "{printed}");

    estate.ends(0, "plan -replace=terraform_data.script -out p");
    estate.ends(0, "apply p");
    has(&estate.ends(0, "apply p"), "Nothing is left to do");
}

#[test]
fn a_redacted_plan_has_no_sensitive_key() {
    let estate = empty_folder();
    write(
        &estate,
        r#"variable "secret" {; sensitive = true; default = "open-sesame"; }
        resource "test_thing" "a" {; name = "a"; n_map = { (var.secret) = { value = "x" } }; }"#,
    );

    let plan = estate.ends(0, "plan -format=terraform-json -redact");
    assert!(!plan.contains("open-sesame"), "{plan}");
    has(
        &estate.ends(0, "plan -format=terraform-json"),
        "open-sesame",
    );
}

#[test]
fn a_plugin_that_starts_during_the_load_is_used_and_ended() {
    let estate = Estate::installed("");
    estate.remove_specification();
    estate.world.write("provider.tf", PROVIDER_BLOCKS);
    write(&estate, r#"data "test_lookup" "a" { name = "a" }"#);
    estate.ends(0, "init");

    let count_starts = || {
        let output = estate
            .command(&["plan"])
            .env("PRAVO_LOG", "debug")
            .judged(&estate);
        assert_eq!(estate.world.processes(), [""; 0]);
        let log = crate::support::world::text(&output.stderr);
        (
            output.status.code(),
            log.lines()
                .filter(|it| it.contains("provider started") && it.contains("protocol"))
                .count(),
        )
    };
    assert_eq!(count_starts(), (Some(0), 1));

    estate.forget();
    write(
        &estate,
        r#"data "test_lookup" "a" { name = local.missing }"#,
    );
    assert_eq!(count_starts(), (Some(6), 1));
    assert_eq!(estate.count_asked("configure"), 0);
}

#[test]
fn a_legacy_provider_may_not_plan_a_write_only_value() {
    let mut estate =
        applied_folder(r#"resource "test_thing" "a" {; name = "a"; secret = "hush"; }"#);
    estate.rules = json!([{"call": "plan", "legacy": true, "set": {"secret": "hush"}}]);

    has(&estate.ends(1, "plan"), "the write-only attribute secret");
}

#[test]
fn an_unknown_dynamic_block_of_an_attribute_may_have_any_number_of_elements() {
    for count in [0, 3] {
        let estate = applied_folder(&format!(
            r#"resource "terraform_data" "count" {{ input = {count} }}
            resource "test_thing" "a" {{; name = "a"
              dynamic "rows" {{; for_each = range(terraform_data.count.output)
                content {{ key = rows.value }}
              }}
            }}
            output "rows" {{ value = try(length(test_thing.a.rows), 0) }}"#
        ));
        has(&estate.ends(0, "output"), &format!("rows = {count}"));
    }
}

#[test]
fn without_a_refresh_only_an_unchanged_data_source_may_keep_its_answer() {
    let text = r#"data "test_lookup" "zone" { name = "east" }
        resource "terraform_data" "network" { triggers_replace = data.test_lookup.zone }"#;
    for is_of_terraform in [false, true] {
        let mut estate = applied_folder(text);
        if is_of_terraform {
            hand_to_terraform(&estate);
        }
        let plan = "plan -refresh=false -detailed-exitcode";
        has(&estate.ends(0, plan), "Only data sources were read.");

        estate.rules = json!([{"call": "data", "error": "no route"}]);
        has(&estate.ends(0, plan), "keeps its stored answer: no route");

        let unreachable = estate.rules.clone();
        estate.rules = json!([{"call": "data", "error": "no such zone"}]);
        has(&estate.ends(1, plan), "no such zone");

        estate.rules = unreachable;
        write(&estate, &text.replace("east", "west"));
        has(&estate.ends(1, plan), "no route");
    }
}

#[test]
fn drift_is_called_recorded_only_if_it_is() {
    let mut estate = applied_folder(r#"resource "test_thing" "a" { name = "a" }"#);
    estate.rules = json!([{"call": "read", "set": {"note": "by hand"}}]);
    has(
        &estate.ends(0, "plan -refresh-only -read-only"),
        "has not recorded",
    );

    hand_to_terraform(&estate);
    has(&estate.ends(0, "plan -refresh-only"), "has not recorded");
    has(&estate.ends(2, "drift"), "this drift is not recorded");
}

#[test]
fn a_provider_with_a_timestamp_is_used_in_every_plan() {
    let mut estate = applied_folder(
        r#"provider "test" {; alias = "in"; token = "t"; endpoint = "at-${timestamp()}"; }
        data "test_lookup" "names" {; provider = test.in; name = "names"; }
        resource "test_thing" "a" {
          count    = length([data.test_lookup.names.answer])
          provider = test.in
          name     = "a"
        }"#,
    );

    estate.rules = json!([{"call": "read", "name": "a", "state": "null"}]);
    has(&estate.ends(2, "plan -detailed-exitcode"), "1 to add");
    estate.rules = json!([]);
    has(&estate.ends(0, "destroy -auto-approve"), "1 destroyed");
}

#[test]
fn an_answer_that_only_waits_for_its_provider_replaces_nothing() {
    let estate = applied_folder(
        r#"variable "v" { default = 1 }
        resource "terraform_data" "release" { triggers_replace = var.v }
        provider "test" {; alias = "in"; endpoint = "e"; token = terraform_data.release.id; }
        data "test_lookup" "account" {; provider = test.in; name = "account"; }
        resource "test_thing" "db" { name = data.test_lookup.account.answer }
        resource "test_thing" "app" {; provider = test.in; name = "app"; }"#,
    );

    has(
        &estate.ends(1, "drift -var v=2"),
        "can't be checked for drift",
    );
    estate.forget();
    let refusal = estate.ends(1, "apply -auto-approve -var v=2");
    has(&refusal, "with -target: terraform_data.release");

    estate.ends(
        0,
        "apply -auto-approve -var v=2 -target=terraform_data.release",
    );
    estate.ends(0, "apply -auto-approve -var v=2");
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn a_round_does_not_destroy_what_a_protected_resource_uses() {
    let estate = empty_folder();
    write(
        &estate,
        r#"variable "v" { default = 1 }
        resource "test_thing" "mount" { name = "mount${var.v}" }
        resource "test_thing" "secret" {
          for_each = toset([test_thing.mount.id])
          name     = "secret"
          lifecycle { prevent_destroy = true }
        }"#,
    );
    estate.apply();
    estate.apply();

    estate.forget();
    has(
        &estate.ends(1, "apply -auto-approve -var v=2"),
        "has prevent_destroy",
    );
    assert_eq!(estate.deeds(), [""; 0]);
}

#[test]
fn an_edit_that_would_replace_a_protected_resource_is_no_drift() {
    let text = |note: &str| {
        format!(
            r#"
resource "test_thing" "release" {{
  name = "release"
  note = "{note}"
}}
resource "test_thing" "db" {{
  name = "db"
  lifecycle {{
    prevent_destroy      = true
    replace_triggered_by = [test_thing.release]
  }}
}}"#
        )
    };
    let estate = applied_folder(&text("one"));
    write(&estate, &text("two"));
    has(&estate.ends(1, "plan"), "would be replaced");
    has(&estate.ends(0, "drift"), "No drift");
}
