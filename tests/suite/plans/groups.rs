//! An estate of teams that call modules: its edges, its reads, and the order that groups give.

use super::folder::empty_folder;
use crate::support::estate::Estate;
use crate::support::judge::Invariant;
use crate::support::world::has;
use serde_json::json;

const APPLY: &str = "apply -auto-approve -parallelism=1";

const NETWORK: &str = r#"
variable "name" {}
variable "size" {}
resource "test_thing" "net" { name = "net-${var.name}" }
resource "test_thing" "route" {
  name = "route-${var.name}"
  size = var.size
  note = test_thing.net.id
}
output "id" { value = test_thing.net.id }
"#;

const FIREWALL: &str = r#"
variable "name" {}
variable "port" {}
variable "net" { default = "" }
resource "test_thing" "group" {
  name = "group-${var.name}"
  note = var.net
}
resource "test_thing" "spare" {
  count = 0
  name  = var.net
}
resource "test_thing" "rule" {
  name = "rule-${var.name}"
  size = var.port
  note = concat([test_thing.group.id], test_thing.spare[*].id)[0]
}
"#;

const READS: &str = "net = module.network[count.index].id";
const WAITS: &str = "depends_on = [module.network]";

/// Returns a folder in which `link` joins the firewalls to the networks. Its variables edit the
/// last team.
fn teams(count: usize, link: &str) -> Estate {
    let estate = empty_folder();
    let required = "terraform {\n required_providers { test = { source = \"acme/test\" } }\n}";
    estate
        .world
        .write("network/main.tf", format!("{required}{NETWORK}"));
    estate
        .world
        .write("firewall/main.tf", format!("{required}{FIREWALL}"));
    let text = format!(
        r#"
        variable "port" {{ default = 1 }}
        variable "size" {{ default = 1 }}
        variable "networks" {{ default = {count} }}
        module "firewall" {{
          source = "./firewall"
          count  = {count}
          name   = count.index
          port   = count.index == {count} - 1 ? var.port : 1
          {link}
        }}
        module "network" {{
          source = "./network"
          count  = var.networks
          name   = count.index
          size   = count.index == {count} - 1 ? var.size : 1
        }}
        "#
    );
    estate.world.write("main.tf", text);
    estate
}

fn applied(count: usize, link: &str) -> Estate {
    let estate = teams(count, link);
    estate.apply();
    estate.forget();
    estate
}

/// Returns the module of each change so far, `f` for a firewall and `n` for a network, and forgets
/// the changes.
fn modules_changed(estate: &Estate) -> String {
    let is_network = |deed: &String| deed.contains("net-") || deed.contains("route-");
    let letters = String::from_iter(
        estate
            .deeds()
            .iter()
            .map(|it| if is_network(it) { 'n' } else { 'f' }),
    );
    estate.forget();
    letters
}

#[test]
fn edges_grow_with_the_teams_and_the_reads_of_an_edit_do_not() {
    for (link, format) in [(READS.to_owned(), 1), (format!("{READS}\n{WAITS}"), 3)] {
        let [few, many] = [3, 12].map(|count| {
            let estate = applied(count, &link);
            has(
                &estate.world.read("pravo.state/meta.json"),
                &format!("\"format\": {format}"),
            );

            let plan = estate.ends(2, "plan -detailed-exitcode -refresh=age -var port=2");
            assert_eq!(plan.matches("Refreshing state").count(), 2, "{plan}");
            estate
                .ends(0, "state graph -format dot")
                .matches(" -> ")
                .count()
        });
        assert!(few > 0 && many <= 5 * few, "{link}: {few} and {many}");
    }
}

#[test]
fn a_default_plan_without_drift_writes_no_record() {
    let estate = applied(1, READS);
    let record = || {
        estate
            .world
            .read("pravo.state/resources/module.network%005B0%005D.test_thing.net.json")
    };

    let before = record();
    has(&estate.ends(0, "plan"), "4 refreshed");
    assert_eq!(record(), before);

    estate.ends(0, "plan -refresh=all");
    assert_ne!(record(), before);
}

#[test]
fn a_group_is_created_first_and_destroyed_last() {
    let mut estate = teams(2, WAITS);
    estate.ends(0, APPLY);
    assert_eq!(modules_changed(&estate), "nnnnffff");

    // Only the records know the order now, and a failed destroy keeps the whole group.
    estate.world.write("main.tf", "");
    estate.rules = json!([{"call": "apply", "name": "group-1", "error": "busy"}]);
    estate.ends(1, APPLY);
    assert_eq!(modules_changed(&estate), "ffff");

    estate.rules = json!([]);
    estate.ends(0, APPLY);
    assert_eq!(modules_changed(&estate), "fnnnn");
}

#[test]
fn a_selection_is_closed_through_a_group() {
    let estate = teams(2, WAITS);
    // The judge does not follow the edges of groups.
    estate.waive(Invariant::Contained);
    estate.ends(0, "plan -out p");
    let refusal = estate.ends(1, "apply p -only module.firewall[0].test_thing.group");
    has(&refusal, "module.network[1].test_thing.route");

    estate.ends(0, &format!("{APPLY} -target=module.firewall[0]"));
    assert_eq!(modules_changed(&estate), "nnnnff");

    estate.ends(0, "plan -destroy -out p");
    let refusal = estate.ends(1, "apply p -only module.network[1].test_thing.route");
    has(&refusal, "module.firewall[0].test_thing.rule");

    estate.ends(0, "destroy -auto-approve -target=module.network[1]");
    assert_eq!(modules_changed(&estate), "ffnn");
}

#[test]
fn a_change_in_a_group_makes_no_saved_plan_stale() {
    let estate = applied(2, WAITS);
    estate.ends(0, "plan -out p -var port=2");
    estate.ends(0, &format!("{APPLY} -var size=2"));
    estate.ends(0, "apply p");
    assert_eq!(estate.deeds(), ["update route-1", "update rule-1"]);
}

#[test]
fn a_data_source_waits_for_each_change_in_its_group() {
    let estate = teams(3, "");
    estate.world.write(
        "data.tf",
        format!("data \"test_lookup\" \"l\" {{\n name = \"l\"\n {WAITS}\n}}\n"),
    );
    estate.apply();

    for (edit, waits) in [
        ("port=2", false),
        ("size=2", true),
        ("networks=2", true),
        ("networks=4", true),
    ] {
        let plan = estate.ends(0, &format!("plan -refresh=age -var {edit}"));
        assert_eq!(
            plan.contains("with pending changes"),
            waits,
            "{edit}: {plan}"
        );
    }
}

#[test]
fn a_record_that_moves_out_of_a_group_keeps_its_users() {
    let estate = applied(2, WAITS);
    estate.ends(
        0,
        "state mv module.network[1].test_thing.route test_thing.moved",
    );
    estate.ends(0, "destroy -auto-approve -target=test_thing.moved");
    assert_eq!(modules_changed(&estate), "ffffn");
}

#[test]
fn a_group_is_exported_as_its_blocks_and_leads_to_its_users() {
    let estate = applied(2, WAITS);
    let file: serde_json::Value = serde_json::from_str(&estate.ends(0, "state pull")).unwrap();
    assert_eq!(
        file["resources"][0]["instances"][0]["dependencies"],
        json!([
            "module.network.test_thing.net",
            "module.network.test_thing.route"
        ])
    );

    let users = estate.ends(0, "state dependents module.network[1].test_thing.route");
    assert_eq!(users.matches("module.firewall").count(), 4, "{users}");
}

#[test]
fn a_seal_does_not_lower_the_format() {
    let estate = applied(2, WAITS);
    let mut meta =
        pravo_model::Meta::parse(estate.world.read("pravo.state/meta.json").as_bytes()).unwrap();
    for is_sealed in [true, false] {
        meta.set_sealed(is_sealed);
        assert_eq!(
            pravo_model::Meta::parse(meta.to_text().as_bytes())
                .unwrap()
                .format,
            3
        );
    }
}
