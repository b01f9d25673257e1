//! Runs the commands of the workflows in `docs/examples/ci` on a repository with several branches.

use crate::support::world::{World, has, text};
use pravo_test_bucket::{BUCKET, Server};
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

/// Makes the repository and the state. Stand-ins for `gh` and `curl` keep what they would post.
const SET_UP: &str = r#"
git config --global user.name t; git config --global user.email t@example.com
mkdir bin; printf '#!/bin/sh\ncp plan.md ../posted' | tee bin/gh > bin/curl; chmod +x bin/*
cd repo; git init -qb main; printf one > infra/code; printf 'code.zip\nuploaded-*\n.terraform' > .gitignore
mkdir ci; echo ": pravo is on the path already" > ci/install.sh
pravo -C infra init; pravo -C infra apply -auto-approve
git add -A; git commit -qm first
"#;

/// Seals the state, and lets every plan need an approval.
const SEAL: &str = r#"
cd repo; mkdir -p infra/.pravo/access
for key in ann:admin bob:writer eve:writer ci:writer rae:reader; do
  line=$(PRAVO_CONFIG_DIR=../${key%:*} pravo id new --name ${key%:*} | tail -n 1)
  echo "$line role:${key#*:}" >> infra/.pravo/access/readers.txt
done
export PRAVO_CONFIG_DIR=../ann
printf 'import "pravo.dev/pravo"\ntwo: pravo.#Policy & {rule: approvals: min: 1}' > infra/_pravo.cue
pravo -C infra protect init --encrypt --yes; pravo -C infra apply -auto-approve
git add -A; git add -f infra/.pravo/access; git commit -qm sealed
"#;

/// A repository, its people, and the runner of one of the two services.
struct Project {
    world: World,
    workflow: Value,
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

        let project = Self {
            workflow: read_workflow(&world, workflow),
            world,
            server,
        };
        project.shell(0, SET_UP, &[]);
        project
    }

    /// Seals the state, and adds the line to the workflow that the manual gives for GitHub.
    fn require_approvals(&mut self) {
        self.shell(0, SEAL, &[]);

        let page = "docs/guides/ci.md";
        let added = super::yaml_in(&self.world, page, "pravo-branches.yml");
        if let Some(variables) = self.workflow.get_mut("env").and_then(Value::as_object_mut) {
            variables.extend(added["env"].as_object().unwrap().clone());
        }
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

    /// Runs a job for bob in a fresh clone. Its pipeline has the number in the name of the branch.
    #[track_caller]
    fn job(&self, code: i32, name: &str, branch: &str) -> String {
        self.job_with_targets(code, name, branch, "")
    }

    /// Like [`Project::job`], with the addresses that a person gives to a manual job.
    #[track_caller]
    fn job_with_targets(&self, code: i32, name: &str, branch: &str, targets: &str) -> String {
        let request = if branch == "main" { "" } else { branch };
        let mut job = match self.workflow.get("jobs") {
            Some(jobs) => self.github_job(&jobs[name], request),
            None => self.gitlab_job(&self.workflow[name], request),
        };
        job.variables
            .push(("TARGETS".to_owned(), targets.to_owned()));

        let depth = if job.is_shallow { "--depth=1" } else { "" };
        let number = branch.trim_start_matches('b');
        let script = format!(
            "rm -rf job-{branch}; git clone -q {depth} -b {branch} \"file://$PWD/repo\" job-{branch}
            cd job-{branch}; git checkout -q --detach; mkdir home
            export PATH=$HOME/bin:$PATH HOME=$PWD/home GITHUB_RUN_NUMBER={number} CI_PIPELINE_IID={number}
            {}",
            job.commands.join("\n")
        );
        self.shell(code, &script, &job.variables)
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

    fn github_job(&self, job: &Value, request: &str) -> Job {
        let expand = |value: &Value| match value.as_str().unwrap() {
            "${{ secrets.PRAVO_IDENTITY }}" => self.world.read("ci/identity.txt"),
            "${{ github.event.pull_request.user.login }}" | "${{ github.actor }}" => "Bob".into(),
            "${{ github.event.pull_request.number }}" => request.to_owned(),
            "${{ github.event.pull_request.html_url }}" => "request 7".to_owned(),
            plain => plain.to_owned(),
        };
        let steps = job["steps"].as_array().unwrap();
        let variables = [&self.workflow, job].into_iter().chain(steps);
        let variables = variables.filter_map(|it| it["env"].as_object()).flatten();
        Job {
            variables: Vec::from_iter(variables.map(|(name, value)| (name.clone(), expand(value)))),
            commands: texts(steps.iter().map(|step| &step["run"])),
            is_shallow: steps[0]["with"]["fetch-depth"] != 0,
        }
    }

    fn gitlab_job(&self, job: &Value, request: &str) -> Job {
        let expand = |value: &Value| {
            let text = value.as_str().unwrap().replace("$GITLAB_USER_LOGIN", "Bob");
            match text.as_str() {
                "$CI_MERGE_REQUEST_IID" => request.to_owned(),
                _ => text.replace("$CI_MERGE_REQUEST_IID", "7"),
            }
        };
        let declared = [&self.workflow, job].map(|it| it["variables"].as_object());
        let declared = declared.into_iter().flatten().flatten();
        let mut variables = Vec::from_iter(declared.map(|(name, it)| (name.clone(), expand(it))));

        let identity = self.world.dir.join("ci/identity.txt");
        if identity.exists() {
            variables.push(("PRAVO_IDENTITY".to_owned(), identity.display().to_string()));
        }

        let before = &self.workflow["default"]["before_script"];
        let scripts = [before, &job["script"], &job["after_script"]].into_iter();
        Job {
            commands: texts(scripts.filter_map(Value::as_array).flatten()),
            is_shallow: !variables.contains(&("GIT_DEPTH".to_owned(), "0".to_owned())),
            variables,
        }
    }
}

/// What a workflow says of one job.
struct Job {
    variables: Vec<(String, String)>,
    commands: Vec<String>,
    /// True if its clone has only one commit.
    is_shallow: bool,
}

fn texts<'a>(values: impl Iterator<Item = &'a Value>) -> Vec<String> {
    let texts = values.filter_map(Value::as_str);
    texts.map(str::to_owned).collect()
}

fn stored_id(printed: &str) -> &str {
    let (_, rest) = printed.split_once("Stored the plan as ").unwrap();
    rest.split_once(';').unwrap().0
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

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn two_pull_requests_apply_at_once_without_keys() {
    for workflow in ["github/pravo-branches.yml", "gitlab/branches.yml"] {
        let project = Project::new(workflow);
        let branches = [1, 2].map(|number| project.edit_resource(number, "main"));
        project.branch("rival", "main", "edit s/r1-old/rival/ main.tf");

        // Only a plan that was shown is applied.
        has(
            &project.job(3, "apply", "b1"),
            "no stored plan of the branch",
        );
        project.jobs("plan", &branches);
        has(&project.world.read("posted"), "0 to add, 1 to change");
        for printed in project.jobs("apply", &branches) {
            has(&printed, "0 added, 1 changed, 0 destroyed");
        }

        let published = project.server.store().objects["infra"].bytes.clone();
        has(&text(&published), "\"b1\"");
        has(&text(&published), "\"b2\"");
        has(
            &project.job(3, "plan", "rival"),
            "another branch is applied and not merged",
        );

        // A fresh clone always lacks the file of `local_file.upload`.
        has(&project.job(2, "report", "main"), "1 to add, 0 to change");
    }
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn a_pull_request_can_be_amended_squashed_or_closed() {
    for workflow in ["github/pravo-branches.yml", "gitlab/branches.yml"] {
        let project = Project::new(workflow);
        let in_repository = |script| project.shell(0, &format!("cd repo/infra; {script}"), &[]);
        let is_github = project.workflow.get("jobs").is_some();
        in_repository("edit '/local_command\" /,$d' main.tf; git commit -qam plain");
        project.job(0, "repair", "main");

        // The required check is red until the last commit is applied.
        let branches = [1, 2, 3].map(|number| project.edit_resource(number, "main"));
        project.jobs("plan", &branches);
        if is_github {
            project.job(2, "applied", "b1");
        }
        project.jobs("apply", &branches);
        in_repository(
            "git checkout -q b1; edit s/b1/amended/ main.tf; git commit -qa --amend -m b1",
        );
        project.job(0, "plan", "b1");
        has(&project.job(0, "apply", "b1"), "0 added, 1 changed");

        // A commit that has nothing to apply passes too.
        in_repository("git commit -q --amend -m reworded; git checkout -q main");
        project.job(0, if is_github { "applied" } else { "apply" }, "b1");

        in_repository("git merge -q --squash b1; git commit -qm squashed; git branch -qD b1 b2");
        has(
            &project.job(0, "report", "main"),
            "the branch \"b2\" of Bob",
        );
        let targets = "terraform_data.r2,terraform_data.r9";
        has(
            &project.job_with_targets(0, "repair", "main", targets),
            "0 added, 1 changed",
        );
        project.job_with_targets(1, "repair", "main", "$(touch ../run) -destroy");
        assert!(!project.world.dir.join("run").exists());

        // A merge without an apply makes main red, until the manual job has run.
        in_repository("edit s/r4-old/unapplied/ main.tf; git commit -qam unapplied");
        project.job(2, "report", "main");
        has(&project.job(0, "repair", "main"), "0 added, 1 changed");
        project.job(0, "report", "main");
        has(&project.by("ann", "state show terraform_data.r3"), "b3");
    }
}

/// Plans, approves and applies branches that each edit another resource of one file.
fn apply_branches(workflow: &str, count: usize) {
    let mut project = Project::new(workflow);
    project.require_approvals();
    project.branch("rival", "main", "edit s/r0-old/rival/ main.tf");
    project.branch("code", "main", "printf two > code");
    let mut branches =
        Vec::from_iter((0..count).map(|number| project.edit_resource(number, "main")));
    branches.push("code".to_owned());
    let plan_and_approve = |branches: &[String]| {
        for printed in project.jobs("plan", branches) {
            project.by("eve", &format!("plan approve {}", stored_id(&printed)));
        }
    };

    // Neither no approval nor that of its author will do.
    let printed = project.job(0, "plan", "b0");
    has(&project.world.read("posted"), "Needs: `1 approval");
    has(
        &project.by("eve", &format!("plan show {}", stored_id(&printed))),
        "request 7\n",
    );
    project.job(5, "apply", "b0");
    project.by("bob", &format!("plan approve {}", stored_id(&printed)));
    has(&project.job(5, "apply", "b0"), "stored for bob");

    // Nor does the flag help anybody who may not apply by hand.
    for (who, code, refusal) in [("bob", 5, "approval"), ("rae", 1, "role writer")] {
        let line =
            format!("PRAVO_CONFIG_DIR=../../{who} pravo apply -auto-approve -base origin/main");
        has(
            &project.shell(code, &format!("cd job-b0/infra; {line}"), &[]),
            refusal,
        );
    }

    // Some are planned before any other is applied, and some when they are behind.
    let (early, late) = branches.split_at(count / 2);
    let (first, second) = early.split_at(early.len() / 2);
    plan_and_approve(early);
    plan_and_approve(&["rival".to_owned()]);
    project.jobs("apply", second);
    project.job(2, "report", "main");
    plan_and_approve(late);
    project.jobs("apply", &[late, first].concat());
    let again = project.job(0, "apply", "b0");
    assert!(!again.contains("Apply complete"), "{again}");

    for job in ["plan", "apply"] {
        has(
            &project.job(3, job, "rival"),
            "another branch is applied and not merged",
        );
    }

    let merge = format!("git -C repo merge -q -m merge {}", branches.join(" "));
    project.shell(0, &merge, &[]);
    let listing = project.by("eve", "plan -refresh=false -read-only");
    assert!(!listing.contains("terraform_data"), "{listing}");
    has(
        &project.by("eve", "state show local_file.upload"),
        "uploaded-two",
    );
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn sixteen_pull_requests_of_one_file_land_with_one_approval_each() {
    apply_branches("github/pravo-branches.yml", RESOURCES);
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn merge_requests_on_gitlab_land_with_one_approval_each() {
    apply_branches("gitlab/branches.yml", 4);
}
