//! An apply opens each of its inputs once, however many rounds it takes. The kernel counts.

use crate::support::world::{World, has};
use rustix::fs::inotify::{self, CreateFlags, ReadFlags, WatchFlags};
use std::collections::BTreeMap;
use std::mem::MaybeUninit;

/// Each count is known only after the resource before it exists.
const MAIN: &str = r#"
variable "size" {}
variable "region" {}
variable "stage" {}

resource "terraform_data" "first" { input = var.size }
resource "terraform_data" "second" {
  count = terraform_data.first.output
  input = 1
}
module "third" {
  source = "./third"
  count  = sum(concat([0], terraform_data.second[*].output))
}
"#;

const IN_CUE: &str = r#"
package main

import rnd "pravo.dev/providers/hashicorp/random"

$settings: rounds: true
$random: rnd.#Provider

first: $random.#Resource.random_pet
if first.id != "" {
	second: $random.#Resource.random_pet
	if second.id != "" {
		third: $random.#Resource.random_pet
	}
}
"#;

/// Runs an apply of three rounds, and fails if it opens one of the files more than once.
fn assert_read_once(world: &World, files: &[&str], line: &str) {
    let watcher = inotify::init(CreateFlags::NONBLOCK | CreateFlags::CLOEXEC).unwrap();
    // The kernel merges equal events in a row, so the closes have to stand between the opens.
    let watch = |name: &&str| {
        let flags = WatchFlags::OPEN | WatchFlags::CLOSE_NOWRITE;
        let id = inotify::add_watch(&watcher, world.dir.join(name), flags);
        (id.unwrap(), (*name).to_owned())
    };
    let names = BTreeMap::from_iter(files.iter().map(watch));

    has(&world.ok(&Vec::from_iter(line.split(' '))), "Round 3: ");

    let mut opens = BTreeMap::from_iter(names.values().map(|name| (name, 0)));
    let mut buffer = [MaybeUninit::uninit(); 4096];
    let mut events = inotify::Reader::new(&watcher, &mut buffer);
    while let Ok(event) = events.next() {
        let is_open = event.events().contains(ReadFlags::OPEN);
        *opens.entry(&names[&event.wd()]).or_default() += usize::from(is_open);
    }
    assert!(opens.values().all(|count| *count == 1), "{opens:#?}");
}

const FOLDER_INPUTS: [&str; 9] = [
    "main.tf",
    "third/main.tf",
    "pravo.hcl",
    "terraform.tfvars",
    "local.auto.tfvars",
    "prod.tfvars",
    ".terraform.lock.hcl",
    ".terraform/environment",
    ".terraform/pravo-backend.json",
];

fn folder(size: u32) -> World {
    let world = World::new("inputs");
    for (path, text) in [
        ("main.tf", MAIN),
        ("third/main.tf", r#"resource "terraform_data" "third" {}"#),
        ("pravo.hcl", "rounds = true"),
        ("terraform.tfvars", &format!("size = {size}")),
        ("local.auto.tfvars", r#"region = "north""#),
        ("prod.tfvars", r#"stage = "prod""#),
        (".terraform.lock.hcl", ""),
    ] {
        world.write(path, text);
    }
    world.ok(&["init"]);
    world.ok(&["workspace", "new", "prod"]);
    world
}

#[test]
fn an_apply_of_three_rounds_reads_each_input_once() {
    let line = "apply -auto-approve -var-file=prod.tfvars";
    assert_read_once(&folder(1), &FOLDER_INPUTS, line);
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn a_branch_that_is_followed_with_git_reads_each_input_once() {
    let world = folder(0);
    world.ok(&["apply", "-auto-approve", "-var-file=prod.tfvars"]);

    // git itself opens a file that is as new as its index.
    world.shell(
        "git init -q -b main
         git config user.name dev && git config user.email dev@example.invalid
         git add main.tf third pravo.hcl terraform.tfvars .terraform.lock.hcl
         git commit -qm base && git checkout -qb larger
         echo 'size = 1' > terraform.tfvars && git commit -qam larger
         git ls-files | xargs touch -t 202001010000 && git status",
    );
    let line = "apply -auto-approve -var-file=prod.tfvars -base=main";
    assert_read_once(&world, &FOLDER_INPUTS, line);
}

#[test]
fn an_apply_in_cue_reads_each_input_once() {
    let world = World::new("inputs");
    world.write("main.cue", IN_CUE);
    world.write(
        "rules/any.cue",
        "import \"pravo.dev/pravo\"\nany: pravo.#Policy & {rule: {}}",
    );
    world.ok(&["init"]);

    let files = ["main.cue", "rules/any.cue", "cue.mod/module.cue"];
    assert_read_once(&world, &files, "apply -auto-approve -policy=rules/any.cue");
}
