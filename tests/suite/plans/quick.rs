//! A minimal refresh in a Terraform folder: what it must notice, and what it must not read.

mod histories;

use super::folder::{applied_folder, as_folder, empty_folder, hand_to_terraform, write};
use crate::support::estate::{Estate, Judged, PROVIDER_BLOCKS};
use crate::support::world::has;
use serde_json::{Value, json};

const QUICK: &str = "plan -minimal-refresh";

const THINGS: &str = r#"variable "size" { default = 1 }
resource "test_thing" "other" {; count = 6; name = "other${count.index}"; }
resource "test_thing" "net" { name = "net" }
resource "test_thing" "web" {; name = "web"; note = test_thing.net.id; size = var.size; }
data "test_lookup" "of_other" { name = test_thing.other[0].name }"#;

/// Runs a command, and counts its calls of a kind.
#[track_caller]
fn calls(estate: &Estate, line: &str, call: &str) -> usize {
    estate.forget();
    estate.ends(0, line);
    estate.count_asked(call)
}

#[test]
fn the_first_try_refreshes_only_the_edit_and_its_input() {
    let estate = applied_folder(THINGS);
    hand_to_terraform(&estate);

    assert_eq!(
        calls(&estate, "plan -minimal-refresh -var size=2", "read"),
        2
    );
    has(
        &estate.ends(0, QUICK),
        "may miss an edited region or account",
    );
    assert!(!estate.world.dir.join("pravo.state").exists());

    assert_eq!(
        calls(&estate, "apply -minimal-refresh -auto-approve", "read"),
        8
    );
    assert_eq!(calls(&estate, QUICK, "plan"), 0);
}

#[test]
fn the_apply_of_a_first_saved_plan_refreshes_the_rest() {
    let mut estate = applied_folder(THINGS);
    hand_to_terraform(&estate);
    assert_eq!(
        calls(&estate, "plan -minimal-refresh -out first", "read"),
        0
    );

    estate.rules = json!([{"call": "read", "name": "web", "state": "null"}]);
    has(
        &estate.ends(1, "apply first"),
        "test_thing.web: its object is not found",
    );
    assert_eq!(estate.count_asked("read"), 8);
}

#[test]
fn a_record_that_terraform_has_left_alone_keeps_its_hash() {
    let estate = empty_folder();
    estate.world.write("pravo.hcl", "publish_tfstate = true");
    write(&estate, THINGS);
    estate.apply();

    estate.world.alter("terraform.tfstate", |file: &mut Value| {
        file["serial"] = json!(file["serial"].as_u64().unwrap() + 1);
        let mut resources = file["resources"].as_array_mut().unwrap().iter_mut();
        let web = resources.find(|it| it["name"] == "web").unwrap();
        web["instances"][0]["attributes"]["size"] = json!(2);
    });
    assert_eq!(
        calls(&estate, "plan -minimal-refresh -var size=2", "plan"),
        1
    );
    has(&estate.ends(0, QUICK), "1 to change");
}

#[test]
fn only_an_edited_file_costs_a_refresh_and_only_one() {
    let estate = empty_folder();
    let check_out =
        || ["0", "1", "2"].map(|name| estate.world.write(&format!("site/{name}"), name));
    check_out();
    write(
        &estate,
        r#"resource "test_thing" "page" {; count = 3; name = "site/${count.index}"; }"#,
    );
    estate.apply();

    std::fs::remove_dir_all(estate.world.dir.join("site")).unwrap();
    check_out();
    assert_eq!(calls(&estate, QUICK, "configure"), 0);

    estate.world.write("site/1", "x");
    assert_eq!(calls(&estate, QUICK, "read"), 1);
    estate.ends(0, "apply -auto-approve -minimal-refresh");
    assert_eq!(calls(&estate, QUICK, "read"), 0);

    std::fs::remove_file(estate.world.dir.join("site/2")).unwrap();
    assert_eq!(calls(&estate, QUICK, "read"), 1);
}

#[test]
fn an_edit_beside_a_secret_refreshes_and_a_new_secret_does_not() {
    let estate = empty_folder();
    write(&estate, THINGS);
    estate.world.write(
        "join/main.tf",
        "variable \"of\" {}\noutput \"it\" { value = join(\"-\", var.of) }",
    );
    let provider = PROVIDER_BLOCKS.replace(r#""here""#, "local.all.endpoint")
        + &r#"variable "key" {; default = "secret-one"; sensitive = true; }
        variable "zone" { default = "north" }
        module "joined" {; source = "./join"; of = [var.key, var.zone, "web", sensitive("hidden-one")]; }
        locals { all = { endpoint = module.joined.it, job = "first" } }"#
            .replace(';', "\n");
    estate.world.write("provider.tf", &provider);
    estate.apply();

    for (word, reads) in [
        ("secret-one", 0),
        ("hidden-one", 0),
        ("first", 0),
        ("north", 8),
        ("web", 8),
    ] {
        estate
            .world
            .write("provider.tf", provider.replace(word, "another"));
        assert_eq!(
            calls(&estate, "plan -minimal-refresh -read-only", "read"),
            reads,
            "{word}"
        );
    }
    has(
        &estate.ends(0, QUICK),
        "8 of 8 resources were refreshed, because the configuration of the provider test",
    );
    estate.ends(0, "apply -auto-approve -minimal-refresh");
    assert_eq!(calls(&estate, QUICK, "read"), 0);
}

#[test]
fn the_most_specific_age_wins_and_an_idle_provider_is_not_started() {
    // A plugin under development would be asked for its schema.
    let estate = as_folder(Estate::installed(""));
    write(&estate, THINGS);
    estate.apply();
    let set_ages = |ages: &str| {
        estate
            .world
            .write("pravo.hcl", format!("refresh_ages = {{ {ages} }}"))
    };

    set_ages(r#""data.test_lookup" = "1d""#);
    assert_eq!(calls(&estate, QUICK, "data"), 0);
    assert_eq!(estate.log(), [] as [Value; 0]);

    set_ages(
        r#"test_thing = "always", "test_thing.other" = "1d", "test_thing.other[1]" = "always""#,
    );
    assert_eq!(calls(&estate, QUICK, "read"), 3);

    set_ages(r#""data.test_lookup" = "1d", "test_thing.wep" = "1h""#);
    write(&estate, &THINGS.replace("other[0]", "other[1]"));
    assert_eq!(calls(&estate, QUICK, "data"), 1);
    has(&estate.ends(0, QUICK), r#"did you mean "test_thing.web"?"#);

    set_ages(r#"test_thing = "daily""#);
    has(
        &crate::support::world::text(&estate.run(&["plan"]).stderr),
        "refresh_ages.test_thing: want",
    );
}

#[test]
fn a_provider_whose_data_sources_have_no_instance_is_not_started() {
    let estate = as_folder(Estate::installed(""));
    estate.world.write(
        "lookup/main.tf",
        r#"terraform {
          required_providers { test = { source = "acme/test" } }
        }
        data "test_lookup" "inner" { name = "inner" }"#,
    );
    write(
        &estate,
        r#"data "test_lookup" "unused" {; count = 0; name = "unused"; }
        module "unused" {; source = "./lookup"; for_each = {}; }"#,
    );
    estate.ends(0, "init");

    // The provider's own log has only calls, and an idle plugin gets none.
    let starts = || {
        let mut plan = estate.command(&["plan", "-minimal-refresh"]);
        let output = plan.env("PRAVO_LOG", "debug").judged(&estate);
        let log = crate::support::world::text(&output.stderr);
        assert!(output.status.success(), "{log}");
        log.matches("provider started").count()
    };
    assert_eq!(starts(), 0);

    write(&estate, r#"module "used" { source = "./lookup" }"#);
    estate.ends(0, "init");
    assert_eq!(starts(), 1);
}

#[test]
fn neither_a_tag_nor_a_directory_of_sources_counts_as_a_path() {
    let estate = applied_folder(
        r#"resource "test_thing" "web" {; name = "api"; tags = { Name = "app", Chart = "./chart" }; }"#,
    );
    for (file, reads) in [("app/main.py", 0), ("api/main.tf", 0), ("chart/values", 1)] {
        estate.world.write(file, "# edited");
        assert_eq!(calls(&estate, QUICK, "read"), reads, "{file}");
    }
}

#[test]
fn a_new_output_or_loop_refreshes_what_it_reads() {
    let mut estate = applied_folder(THINGS);
    estate.rules = json!([{"call": "read", "name": "net", "set": {"mode": "open"}}]);

    for (text, shown) in [
        (
            r#"output "mode" { value = test_thing.net.mode }"#,
            r#""open""#,
        ),
        (
            r#"resource "terraform_data" "alarm" { count = test_thing.net.mode == "open" ? 1 : 0 }"#,
            "1 to add",
        ),
    ] {
        estate.world.write("new.tf", text);
        has(&estate.ends(0, QUICK), shown);
        assert_eq!(calls(&estate, QUICK, "read"), 1, "{text}");
    }
}

#[test]
fn a_targeted_change_ends_the_age_of_its_data_source() {
    let estate = applied_folder(&THINGS.replace("other[0].name", "web.name"));
    estate.world.write(
        "pravo.hcl",
        r#"refresh_ages = { "data.test_lookup" = "1d" }"#,
    );

    estate.ends(0, "apply -auto-approve -var size=2 -target test_thing.web");
    assert_eq!(calls(&estate, "plan -var size=2", "data"), 1);
}
