//! The real Terragrunt drives pravo through a link named `tofu`.

use crate::support::estate::Judged;
use crate::support::folder::with_tfstate_in;
use crate::support::world::{PRAVO, World, has, text, wait_until};
use pravo_test_bucket::Server;
use std::fs::File;
use std::process::Child;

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

/// A unit that passes on a version. Its change waits while a file says so.
const SLOW: &str = r#"
variable "version_of" {}
variable "top" {}
variable "unit" {}
resource "terraform_data" "it" {
  triggers_replace = var.version_of
  provisioner "local-exec" {
    command = "cd ${var.top}; echo ${var.unit} ${var.version_of} >> applied; while [ -e hold-${var.unit}-${var.version_of} ]; do sleep 0.1; done"
  }
}
output "version_of" { value = terraform_data.it.triggers_replace }
"#;

/// Writes the checkout of a job, and starts the commands of the manual's workflow there.
fn start_job(world: &World, number: u32, flags: &str) -> Child {
    let top = world.dir.display();
    for (unit, read) in [("net", None), ("db", Some("net")), ("app", Some("db"))] {
        let (dependency, version) = match read {
            Some(read) => (
                format!("dependency \"up\" {{ config_path = \"../{read}\" }}"),
                "dependency.up.outputs.version_of".to_owned(),
            ),
            None => (String::new(), number.to_string()),
        };
        let state = ROOT.replace(
            "${get_terragrunt_dir()}/terraform",
            &format!("{top}/{unit}"),
        );
        let inputs = format!("version_of = {version}, top = \"{top}\", unit = \"{unit}\"");
        let directory = format!("job{number}/live/{unit}");
        world.write(&format!("{directory}/main.tf"), SLOW);
        world.write(
            &format!("{directory}/terragrunt.hcl"),
            format!("{state}\n{dependency}\ninputs = {{ {inputs} }}\n"),
        );
    }

    let workflow = crate::manual::yaml_in(world, "docs/guides/tofu.md", "terragrunt.yml");
    let steps = &workflow["jobs"]["apply"]["steps"];
    let job = world.dir.join(format!("job{number}"));

    // The download is the installed Terragrunt.
    let install = steps[2]["run"].as_str().unwrap();
    let install = format!("TERRAGRUNT=file://$(command -v terragrunt)\n{install}");
    let installed = world
        .command("sh")
        .args(["-ec", &install])
        .env("RUNNER_TEMP", &job)
        .env("GITHUB_PATH", job.join("path"))
        .status();
    assert!(installed.unwrap().success());

    let step = &steps[3];
    let run = format!(
        "PATH=$(tail -n 1 path):$PATH\n{}",
        step["run"].as_str().unwrap()
    );
    let mut command = world.command("sh");
    for (name, value) in step["env"].as_object().unwrap() {
        let value = value.as_str().unwrap();
        command.env(
            name,
            value.replace("${{ github.run_number }}", &number.to_string()),
        );
    }

    let log = File::create(world.dir.join(format!("log{number}"))).unwrap();
    command
        .args(["-ec", &run])
        .current_dir(job)
        .env("PRAVO_ALLOW_LOCAL_EXEC", "1")
        .env("TF_CLI_ARGS_apply", flags)
        .stdout(log.try_clone().unwrap())
        .stderr(log)
        .spawn()
        .unwrap()
}

#[test]
#[ignore = "needs terragrunt"]
fn jobs_that_overlap_on_a_stack_end_at_the_newest() {
    let world = World::new("terragrunt-jobs");
    world.write("applied", "");
    let wait_for = |line: &str| wait_until(|| world.read("applied").contains(line));

    // The first job is held in the middle of the stack, and the last at its start.
    world.write("hold-db-1", "");
    world.write("hold-net-4", "");
    let mut jobs = vec![(1, start_job(&world, 1, ""))];
    wait_for("db 1");
    jobs.push((2, start_job(&world, 2, "")));
    wait_for("net 2");

    // Without git, job 4 can't prove that job 3 would let it replace anything.
    assert!(!start_job(&world, 4, "").wait().unwrap().success());
    has(&world.read("log4"), "a queue may keep terraform_data.it");

    jobs.push((4, start_job(&world, 4, "-allow-skipped")));
    wait_for("net 4");
    jobs.push((3, start_job(&world, 3, "")));
    std::fs::remove_file(world.dir.join("hold-db-1")).unwrap();
    wait_until(|| world.read("log3").contains("Waiting for job 4"));

    let finish = |(number, mut job): (u32, Child)| {
        let has_succeeded = job.wait().unwrap().success();
        assert!(has_succeeded, "{}", world.read(&format!("log{number}")));
    };

    // Without git, job 3 is rightly refused in a unit that job 2 has not reached yet.
    jobs.drain(..2).for_each(finish);
    std::fs::remove_file(world.dir.join("hold-net-4")).unwrap();
    jobs.into_iter().for_each(finish);

    let applied = world.read("applied");
    for unit in ["net", "db", "app"] {
        let versions = Vec::from_iter(applied.lines().filter(|it| it.starts_with(unit)));
        assert!(versions.is_sorted(), "{applied}");
        assert_eq!(versions.last(), Some(&&*format!("{unit} 4")), "{applied}");
    }
}

#[test]
#[ignore = "needs terragrunt"]
fn a_stack_is_applied_edited_and_destroyed() {
    let world = World::new("terragrunt");
    std::os::unix::fs::symlink(PRAVO, world.dir.join("tofu")).unwrap();
    world.write("root.hcl", ROOT);
    world.write("net/main.tf", NET);
    world.write("net/pravo.hcl", "publish_tfstate = true");
    world.write("app/main.tf", APP);
    world.write("app/terragrunt.hcl", format!("{INCLUDE}{DEPENDENCY}"));
    let exists = |name: &str| world.dir.join(format!("app/{name}.txt")).exists();

    name_net(&world, "one");
    run_all(&world, 0, "apply");
    assert!(exists("one") && !exists("mock"));
    has(&world.read("net/terraform.tfstate"), "\"one\"");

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

#[test]
fn advice_in_the_cache_of_a_unit_works_in_the_order_that_terragrunt_gives_its_words() {
    let world = World::new("terragrunt-advice");
    let backend = format!(
        "terraform {{\nbackend \"local\" {{ path = {:?} }}\n}}\n",
        world.dir.join("terraform.tfstate")
    );
    world.write(
        ".terragrunt-cache/a/main.tf",
        backend + "resource \"terraform_data\" \"db\" {}",
    );
    let run = |code, line: &str| {
        let mut command = world.command("pravo");
        command.current_dir(world.dir.join(".terragrunt-cache/a"));
        let output = command.args(line.split(' ')).output().unwrap();
        let printed = text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{line}: {printed}");
        printed
    };
    run(0, "init");
    run(0, "apply -auto-approve");

    world.shell("rm -rf terraform.tfstate .terragrunt-cache/a/.pravo");
    let refusal = run(1, "destroy -auto-approve");
    has(
        &refusal,
        "\"terragrunt run -- state import-tfstate -prefer=pravo\"",
    );
    run(0, "state -prefer=pravo import-tfstate");
    run(0, "destroy -auto-approve");
}

#[test]
fn a_unit_in_a_bucket_has_to_publish_unless_terragrunt_asks_for_its_outputs() {
    let server = Server::start(&[]);
    let (estate, _) = with_tfstate_in(&server);
    estate.world.write("terragrunt.hcl", "");
    estate.world.write("pravo.hcl", "publish_tfstate = false");

    let off = "TG_NO_DEPENDENCY_FETCH_OUTPUT_FROM_STATE";
    has(
        &estate.ends(1, "apply -auto-approve"),
        &format!("set {off}=true"),
    );
    let mut apply = estate.command(&["apply", "-auto-approve"]);
    assert!(apply.env(off, "true").judged(&estate).status.success());

    estate.world.write("pravo.hcl", "publish_tfstate = true");
    estate.ends(0, "apply -auto-approve");
}
