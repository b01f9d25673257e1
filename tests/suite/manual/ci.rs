//! Runs the commands of the workflows in `docs/examples/ci` on a repository with several branches.

mod pull_requests;
mod runner;

use crate::support::world::{World, has, text};
use pravo_test_bucket::{BUCKET, Server};
use runner::texts;
use serde_json::Value;

/// The number of resources, all of them in one file.
const RESOURCES: usize = 16;

/// A data source that writes a file, as `archive_file` does, and a resource that needs that file.
const PACKED: &str = r#"
data "local_command" "pack" {
  command   = "sh"
  arguments = ["-c", "cp $0 code.zip; cat $0", "code"]
}
resource "local_file" "upload" {
  source   = "code.zip"
  filename = "uploaded-${data.local_command.pack.stdout}"
}
"#;

/// A stand-in for `gh` and `curl`. It lists the closed pull requests, and keeps what it would post.
const SERVICE: &str = r#"#!/bin/sh
case "$*" in
  api*) cat ../closed ;;
  *state=closed*) sed 's/.*/[{"id":9,"iid":&,"title":"no,\\"iid\\":3,"}]/' ../closed ;;
  *state=merged*) echo '[]' ;;
  *comment.md*) cat comment.md >> ../posted ;;
  *) cp plan.md ../posted ;;
esac
"#;

/// Makes the repository and the state.
const SET_UP: &str = r#"
git config --global user.name t; git config --global user.email t@example.com
cp bin/gh bin/curl; chmod +x bin/*; touch closed
cd repo; git init -qb main; printf one > infra/code; printf 'code.zip\nuploaded-*\n.terraform' > .gitignore
mkdir ci; echo ": pravo is on the path already" > ci/install.sh
pravo -C infra init; pravo -C infra apply -auto-approve
git add -A; git commit -qm first
"#;

/// A repository, its people, and the runner of one of the two services.
struct Project {
    world: World,
    workflow: Value,
    /// The root modules that the workflow is set to.
    roots: Vec<&'static str>,
    server: Server,
}

fn main_file(endpoint: &str) -> String {
    let backend = format!(
        "terraform {{\n backend \"s3\" {{\n bucket = {BUCKET:?}\n key = \"infra\"\n region = \
         \"us-east-1\"\n endpoints = {{ s3 = {endpoint:?} }}\n use_path_style = true\n }}\n}}\n"
    );
    let resource =
        |n| format!("resource \"terraform_data\" \"r{n}\" {{\n input = \"r{n}-old\"\n}}\n");
    backend + &String::from_iter((0..RESOURCES).map(resource)) + PACKED
}

/// Reads an example workflow. That of a trunk on GitHub gets the job `plan` from its second file.
fn read_workflow(world: &World, name: &str) -> Value {
    world.write(
        "workflow.yml",
        super::read(&format!("docs/examples/ci/{name}")),
    );
    let mut workflow: Value =
        serde_json::from_str(&world.ok(&["cue", "export", "workflow.yml"])).unwrap();

    if matches!(name, "github/pravo.yml" | "github/roots.yml") {
        workflow["jobs"]["plan"] =
            read_workflow(world, &name.replace(".yml", "-plan.yml"))["jobs"]["plan"].take();
    }
    workflow
}

impl Project {
    fn new(workflow: &str) -> Self {
        let (world, server) = (World::new("ci"), Server::start(&[]));
        world.write("repo/infra/main.tf", main_file(&server.endpoint()));
        world.write("bin/gh", SERVICE);

        let project = Self {
            workflow: read_workflow(&world, workflow),
            roots: vec!["infra"],
            world,
            server,
        };
        project.shell(0, SET_UP, &[]);
        project
    }

    /// Makes a branch with the edit of a command, which runs in the root.
    fn branch(&self, name: &str, parent: &str, edit: &str) {
        let script = format!(
            "cd repo/infra; git checkout -qb {name} {parent}; {edit}; git commit -qam {name}
            git checkout -q main"
        );
        self.shell(0, &script, &[]);
    }

    /// Makes the branch `b` followed by a number, which edits the resource with that number.
    fn edit_resource(&self, number: usize, parent: &str) -> String {
        let name = format!("b{number}");
        self.branch(
            &name,
            parent,
            &format!("edit s/r{number}-old/{name}/ main.tf"),
        );
        name
    }

    #[track_caller]
    fn shell(&self, code: i32, script: &str, variables: &[(String, String)]) -> String {
        let mut command = self.world.command("sh");
        command.args(["-ec", script]).envs(variables.to_vec());
        let output = command.output().unwrap();
        let printed = text(&output.stdout) + &text(&output.stderr);
        assert_eq!(output.status.code(), Some(code), "{script}\n{printed}");
        printed
    }

    /// Runs a command as a person, in the checkout of `main`.
    #[track_caller]
    fn by(&self, who: &str, line: &str) -> String {
        let script = format!("PRAVO_CONFIG_DIR={who} pravo -C repo/infra {line}");
        self.shell(0, &script, &[])
    }

    /// Runs a job in a fresh clone of a branch, and expects an exit code.
    #[track_caller]
    fn job(&self, code: i32, name: &str, branch: &str) -> String {
        let outcome = runner::run(self, name, branch);
        assert_eq!(
            outcome.code, code,
            "{name} of {branch}\n{}",
            outcome.printed
        );
        outcome.printed
    }

    /// Runs a job for several branches at once. All of them must succeed.
    fn jobs(&self, name: &str, branches: &[String]) -> Vec<String> {
        std::thread::scope(|scope| {
            let running = branches
                .iter()
                .map(|it| scope.spawn(|| self.job(0, name, it)));
            let running = Vec::from_iter(running);
            running.into_iter().map(|it| it.join().unwrap()).collect()
        })
    }
}

/// Runs the jobs of eight commits of a trunk at once, of which the last takes back the one before.
fn apply_a_trunk(workflow: &str) {
    let project = Project::new(workflow);
    project.branch("b0", "main", "printf two > code");
    let mut commits = vec!["b0".to_owned()];
    for number in 1..7 {
        commits.push(project.edit_resource(number, &commits[number - 1]));
    }
    project.branch("b7", "b6", "edit s/b6/r6-old/ main.tf");
    commits.push("b7".to_owned());

    project.job(0, "plan", "b1");
    has(
        &project.world.read("posted"),
        "### Plan: 1 to add, 1 to change",
    );

    project.jobs("apply", &commits);
    has(
        &project.job(0, "apply", "b6"),
        "job 6 is superseded by job 7 of commit",
    );
    project.shell(0, "git -C repo merge -q b7", &[]);
    let plan = project.by("ann", "plan -refresh=false");
    assert!(!plan.contains("terraform_data"), "{plan}");
    has(
        &project.by("ann", "state show local_file.upload"),
        "uploaded-two",
    );
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn a_trunk_on_github_ends_at_its_newest_commit() {
    apply_a_trunk("github/pravo.yml");
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn a_trunk_on_gitlab_ends_at_its_newest_commit() {
    apply_a_trunk("gitlab/trunk.yml");
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn many_roots_end_at_their_newest_commit() {
    let project = Project::new("github/roots.yml");
    let text = project.world.read("repo/infra/main.tf");
    let (backend, _) = text.split_once("resource").unwrap();
    let (_, config) = backend.split_once("\"s3\" ").unwrap();
    let reader = format!(
        "{}data \"terraform_remote_state\" \"infra\" {{\nbackend = \"s3\"\nconfig = {config}\
         resource \"terraform_data\" \"reader\" {{ input = data.terraform_remote_state.infra.outputs.r1 }}
         resource \"terraform_data\" \"own\" {{ input = \"own-old\" }}\n",
        backend.replace("\"infra\"", "\"app\"")
    );
    project.world.write("repo/app/main.tf", reader);
    project.world.write(
        "repo/infra/out.tf",
        "output \"r1\" { value = terraform_data.r1.input }",
    );
    project.shell(
        0,
        "cd repo; git add -A; git commit -qm app; git branch b0",
        &[],
    );
    project.job(0, "apply", "b0");

    // A pull request does not show what the trunk has applied since it branched off.
    project.branch("request", "main", "edit s/r1-old/mine/ main.tf");
    project.branch("b2", "main", "edit s/own-old/b2/ ../app/main.tf");
    project.shell(0, "git -C repo merge -q b2", &[]);
    project.job(0, "apply", "b2");
    project.job(0, "plan", "request");
    has(
        &project.world.read("posted"),
        "2 with changes. In all: 0 to add, 2 to change",
    );

    let mut commits = vec!["b2".to_owned()];
    for number in 3..7 {
        let name = format!("b{number}");
        let edit = format!("edit 's/\"r1-[a-z0-9]*/\"r1-{name}/' main.tf");
        project.branch(&name, commits.last().unwrap(), &edit);
        commits.push(name);
    }
    project.jobs("apply", &commits);
    project.shell(0, "cd repo; git merge -q b6; pravo init -all", &[]);
    has(
        &project.shell(0, "pravo -C repo/app state show terraform_data.reader", &[]),
        "r1-b6",
    );
    project.shell(0, "pravo -C repo/app plan -detailed-exitcode", &[]);
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn atlantis_applies_branches_that_are_behind() {
    let project = Project::new("github/pravo.yml");
    let workflows = super::yaml_in(&project.world, "docs/guides/tofu.md", "repos.yaml");
    let branches = [1, 2].map(|number| project.edit_resource(number, "main"));
    let stage = |name: &str, branch: &str| {
        let steps = workflows["workflows"]["pravo"][name]["steps"]
            .as_array()
            .unwrap();
        let commands = texts(steps.iter().map(|step| &step["run"])).join("\n");
        let script = format!(
            "test -d {branch} || git clone -q --depth=1 --single-branch -b {branch} \"file://$PWD/repo\" {branch}
            cd {branch}/infra; BASE_BRANCH_NAME=main PLANFILE=$PWD/default.tfplan
            {commands}"
        );
        project.shell(0, &script, &[])
    };

    stage("plan", &branches[0]);
    stage("apply", &branches[0]);
    stage("plan", &branches[1]);
    has(
        &stage("apply", &branches[1]),
        "0 added, 1 changed, 0 destroyed",
    );
    has(&project.by("ann", "state show terraform_data.r1"), "b1");
}
