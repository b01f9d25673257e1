//! Terraform's file has all that OpenTofu would write.

use crate::support::commands::{APPLY, shell};
use crate::support::estate::Estate;
use crate::support::folder::{folder, thing, write};
use crate::support::world::{has, text};
use serde_json::{Value, json};
use std::collections::BTreeMap;

const ROOT: &str = r#"
variable "token" {; default = "hush-7731"; sensitive = true; };
resource "test_thing" "net" {; name = "net"; note = var.token; };
data "test_lookup" "net" { name = test_thing.net.id };
provider "test" {; alias = "west"; endpoint = test_thing.net.id; };
resource "test_thing" "db" {;
  provider = test.west; name = "db"; token = "plain";
  lifecycle {; create_before_destroy = true; prevent_destroy = true; };
};
module "site" {;
  source = "./site"; for_each = toset(["blog", "shop"]);
  name = each.key; answer = data.test_lookup.net.answer; depends_on = [test_thing.db];
};
resource "test_thing" "dns" {;
  name = "dns"; tags = { plain = module.site["shop"].id, hidden = var.token };
  lifecycle { ignore_changes = [size] };
};
output "sites" { value = toset([for it in module.site : it.id]) };
output "note" {; value = test_thing.net.note; sensitive = true; };
"#;

const MODULE: &str = r#"
terraform {
  required_providers {
    test = { source = "acme/test" }
  }
}
variable "name" {}
variable "answer" {}
resource "test_thing" "web" {
  count = 2
  name  = "${var.name}${count.index}"
  note  = var.answer
}
output "id" { value = test_thing.web[0].id }
"#;

fn on_disk(estate: &Estate) -> Value {
    estate.world.read("terraform.tfstate").parse().unwrap()
}

/// Returns the outputs and objects of a file, without the differences that the manual lists.
fn fields(mut file: Value) -> BTreeMap<String, Value> {
    let is_default = |it: &Value| it.is_null() || *it == json!([]) || *it == json!(0);
    let mut found = BTreeMap::new();
    for mut block in file["resources"].take().as_array().unwrap().clone() {
        for mut object in block["instances"].take().as_array().unwrap().clone() {
            object
                .as_object_mut()
                .unwrap()
                .retain(|_, it| !is_default(it));
            let fields = object.as_object_mut().unwrap();
            fields.retain(|name, _| !name.starts_with("identity"));

            // The schema of the provider calls `token` sensitive.
            let mut marks = fields.remove("sensitive_attributes").unwrap_or(json!([]));
            marks
                .as_array_mut()
                .unwrap()
                .retain(|it| it[0]["value"] != "token");
            object["marks"] = marks;

            block.sort_all_objects();
            found.insert(format!("{block} {}", object["index_key"]), object);
        }
    }

    for output in file["outputs"].as_object_mut().unwrap().values_mut() {
        output["sensitive"] = json!(output["sensitive"] == true);
    }
    let Value::Object(mut rest) = file else {
        panic!("the file is no object");
    };
    rest.retain(|name, _| {
        !["terraform_version", "serial", "lineage", "check_results"].contains(&&**name)
    });
    found.extend(rest);
    found
}

#[test]
#[ignore = "needs tofu"]
fn the_file_agrees_with_opentofu() {
    let estate = folder();
    write(&estate, ROOT);
    estate.world.write("site/main.tf", MODULE);
    estate.ends(0, "init");
    estate.apply();
    let ours = fields(on_disk(&estate));

    // OpenTofu does not need an `init` for an overridden provider.
    shell(&estate, "rm -r pravo.state terraform.tfstate");
    for line in ["get", APPLY] {
        let mut tofu = estate.command_of("tofu", &Vec::from_iter(line.split(' ')));
        let output = tofu
            .env("PLUGIN_UNIX_SOCKET_DIR", &estate.world.dir)
            .output()
            .unwrap();
        assert!(output.status.success(), "{}", text(&output.stderr));
    }

    let theirs = fields(on_disk(&estate));
    for (name, value) in &theirs {
        assert_eq!(ours.get(name), Some(value), "{name}");
    }
    assert_eq!(ours.len(), theirs.len());

    // So pravo has no reason to write that file again.
    let before = estate.world.read("terraform.tfstate");
    has(&estate.ends(0, APPLY), "has migrated");
    assert_eq!(estate.world.read("terraform.tfstate"), before);
}

#[test]
fn an_object_lists_what_it_reads_through_data_sources_and_other_resources() {
    let estate = folder();
    let lookup = r#"data "test_lookup" "net" { name = test_thing.net.id };"#;
    let db = thing("db", "note = data.test_lookup.net.answer");
    let web = thing("web", "note = test_thing.db.id");
    write(&estate, &(thing("net", "") + lookup + &db + &web));
    estate.apply();

    let file = on_disk(&estate);
    let web = file["resources"]
        .as_array()
        .unwrap()
        .iter()
        .find(|it| it["name"] == "web");
    assert_eq!(
        web.unwrap()["instances"][0]["dependencies"],
        json!(["data.test_lookup.net", "test_thing.db", "test_thing.net"])
    );
}

#[test]
fn a_saved_plan_that_destroys_fits_a_job_whose_file_has_indirect_dependencies() {
    let estate = folder();
    let web = thing("web", "note = test_thing.db.id");
    let db = thing("db", "note = test_thing.net.id");
    write(&estate, &(thing("net", "") + &db + &web));
    estate.apply();

    write(&estate, &(thing("db", "") + &web));
    estate.ends(0, "plan -out=next");
    estate.forget();
    shell(&estate, "rm -r pravo.state");
    estate.ends(0, "apply next");
    assert_eq!(estate.deeds(), ["update db", "delete net"]);
}

#[test]
fn a_move_to_another_type_that_has_not_happened_leaves_the_old_address() {
    let mut estate = folder();
    let seed = |kind| format!(r#"resource "{kind}" "seed" {{ depends_on = [test_thing.db] }};"#);
    write(&estate, &(thing("db", "") + &seed("null_resource")));
    estate.ends(0, "init");
    estate.apply();

    let moved = "moved {; from = null_resource.seed; to = terraform_data.seed; };";
    write(
        &estate,
        &(thing("db", "size = 2") + &seed("terraform_data") + moved),
    );
    estate.rules = json!([{"call": "apply", "name": "db", "error": "busy"}]);
    estate.fail();

    estate.rules = json!([]);
    shell(&estate, "rm -r pravo.state");
    has(
        &estate.ends(0, APPLY),
        "has moved from null_resource.seed (converted",
    );
}

#[test]
fn the_first_run_destroys_the_last_resource_of_a_provider_without_a_block() {
    let estate = folder();
    estate.apply();
    estate.forget();

    shell(&estate, "rm -r pravo.state");
    estate.world.write("main.tf", "");
    estate.apply();
    assert_eq!(estate.deeds().len(), 3);
}
