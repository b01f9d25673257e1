//! The real Terragrunt drives pravo through a link named `tofu`.

use crate::world::{PRAVO, World, has, text};

const NET: &str = r#"
variable "name" {}
resource "terraform_data" "net" { input = var.name }
output "names" { value = toset([terraform_data.net.output]) }
"#;

const APP: &str = r#"
variable "names" { type = set(string) }
variable "directory" {}
resource "local_file" "app" {
  for_each = var.names
  filename = "${var.directory}/${each.key}.txt"
  content  = each.key
}
"#;

const ROOT: &str = r#"
remote_state {
  backend  = "local"
  generate = { path = "backend.tf", if_exists = "overwrite" }
  config   = { path = "${get_terragrunt_dir()}/terraform.tfstate" }
}
"#;

const INCLUDE: &str = r#"include "root" { path = find_in_parent_folders("root.hcl") }"#;

const DEPENDENCY: &str = r#"
dependency "net" {
  config_path  = "../net"
  mock_outputs = { names = ["mock"] }
}
inputs = { names = dependency.net.outputs.names, directory = get_terragrunt_dir() }
"#;

/// Runs a command in all units, and returns what it prints.
#[track_caller]
fn run_all(world: &World, code: i32, line: &str) -> String {
    let output = world
        .command("terragrunt")
        .args(["run", "--all", "--non-interactive", "--no-color", "--"])
        .args(line.split(' '))
        .env("TG_TF_PATH", world.dir.join("tofu"))
        .output()
        .unwrap();

    let printed = text(&output.stdout) + &text(&output.stderr);
    assert_eq!(output.status.code(), Some(code), "{printed}");
    printed
}

fn name_net(world: &World, name: &str) {
    let unit = format!("{INCLUDE}\ninputs = {{ name = {name:?} }}\n");
    world.write("net/terragrunt.hcl", unit);
}

#[test]
#[ignore = "needs terragrunt"]
fn a_stack_is_applied_edited_and_destroyed() {
    let world = World::new("terragrunt");
    std::os::unix::fs::symlink(PRAVO, world.dir.join("tofu")).unwrap();
    world.write("root.hcl", ROOT);
    world.write("net/main.tf", NET);
    world.write("app/main.tf", APP);
    world.write("app/terragrunt.hcl", format!("{INCLUDE}{DEPENDENCY}"));
    let exists = |name: &str| world.dir.join(format!("app/{name}.txt")).exists();

    name_net(&world, "one");
    run_all(&world, 0, "apply");
    assert!(exists("one") && !exists("mock"));

    // Nothing that has to last is in Terragrunt's cache.
    for unit in ["net", "app"] {
        std::fs::remove_dir_all(world.dir.join(unit).join(".terragrunt-cache")).unwrap();
    }
    run_all(&world, 0, "plan -detailed-exitcode");

    name_net(&world, "two");
    let planned = run_all(&world, 2, "plan -detailed-exitcode");
    has(&planned, "# terraform_data.net will be updated in-place");
    run_all(&world, 0, "apply");
    assert!(exists("two") && !exists("one"));

    has(
        &run_all(&world, 0, "destroy"),
        "Destroy complete! Resources: 1 destroyed.",
    );
    assert!(!exists("two"));
}
