//! Runs the commands of the workflows in `docs/guides/ci.md` on a repository with several branches.

use super::blocks;
use crate::world::{KEYS, World, has, text};
use pravo_test_bucket::{BUCKET, Server};
use serde_json::Value;

const GITHUB: &str = ".github/workflows/pravo.yml";

const BRANCHES: &str = ".github/workflows/pravo-branches.yml";
const GITLAB: &str = ".gitlab-ci.yml";

const MAIN: &str = r#"package infra

import (
	"pravo.dev/pravo"
	"pravo.dev/providers/hashicorp/random"
)

$random: random.#Provider
#Pet:    $random.#Resource.random_pet
web:     #Pet
two:     pravo.#Policy & {rule: approvals: min: 1}
"#;

/// Makes the repository, the keys and the sealed state. Bob works on the branches `a` and `b`.
/// A stand-in for `curl` writes what it would post to a file.
const SET_UP: &str = r#"
git config --global user.name t; git config --global user.email t@example.com
mkdir bin; printf '#!/bin/sh\ncat - comment.json > ../posted' > bin/curl; chmod +x bin/curl
cd repo; git init -qb main; mkdir -p infra/.pravo/access
for key in ann:admin bob:writer eve:writer ci:writer; do
  line=$(PRAVO_CONFIG_DIR=../${key%:*} pravo id new --name ${key%:*} | tail -n 1)
  echo "$line role:${key#*:}" >> infra/.pravo/access/readers.txt
done
export PRAVO_CONFIG_DIR=../ann
pravo -C infra init; pravo -C infra protect init --encrypt --yes
pravo -C infra apply -auto-approve
git add -A; git commit -qm first
for branch in a b; do
  git checkout -qb $branch main
  printf 'package infra\n%s: #Pet\n' $branch > infra/$branch.cue
  git add -A; git commit -qm $branch
done
git checkout -q main
"#;

/// A repository, its people, and the runner of one of the two services.
struct Project {
    world: World,
    workflow: Value,
    _server: Server,
}

impl Project {
    fn new(workflow: &str) -> Self {
        let (world, server) = (World::new("ci"), Server::start(&[]));
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/docs/guides/ci.md");
        for block in blocks(&std::fs::read_to_string(page).unwrap()) {
            let name = block.text.lines().next().unwrap().strip_prefix("# ");
            world.write(&format!("repo/{}", name.unwrap()), &block.text);
        }
        let state = format!(
            "$settings: state: {{bucket: {BUCKET:?}, endpoint: {:?}, path_style: true}}\n",
            server.endpoint()
        );
        world.write("repo/infra/main.cue", [MAIN, &state].concat());
        let workflow = world.ok(&["cue", "export", &format!("repo/{workflow}")]);
        let project = Self {
            workflow: serde_json::from_str(&workflow).unwrap(),
            world,
            _server: server,
        };
        project.shell(0, SET_UP, &[]);
        project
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

    /// Runs a job for bob in a fresh clone, with nothing but the cache of earlier jobs.
    #[track_caller]
    fn job(&self, code: i32, name: &str, branch: &str) -> String {
        let job = match self.workflow.get("jobs") {
            Some(jobs) => self.github_job(&jobs[name]),
            None => self.gitlab_job(&self.workflow[name]),
        };
        let restore = match job.cache.as_str() {
            "" => String::new(),
            cache => {
                format!("mkdir -p ../kept \"$(dirname {cache})\"; ln -s \"$HOME/kept\" {cache}")
            }
        };
        let script = format!(
            "rm -rf job-{branch}; git clone -q repo job-{branch}; cd job-{branch}
            git checkout -q --detach origin/{branch}
            {restore}
            export PATH=$HOME/bin:$PATH HOME=$PWD/home\n{}",
            job.commands.join("\n")
        );
        self.shell(code, &script, &job.variables)
    }

    fn github_job(&self, job: &Value) -> Job {
        let expand = |value: &Value| match value.as_str().unwrap() {
            "${{ secrets.PRAVO_IDENTITY }}" => self.world.read("ci/identity.txt"),
            "${{ secrets.AWS_ACCESS_KEY_ID }}" => KEYS.0.to_owned(),
            "${{ secrets.AWS_SECRET_ACCESS_KEY }}" => KEYS.1.to_owned(),
            "${{ github.actor }}" | "${{ github.event.pull_request.user.login }}" => "Bob".into(),
            "${{ github.event.pull_request.html_url }}" => "request 7".to_owned(),
            "${{ github.token }}" => "token".to_owned(),
            "${{ github.event.pull_request.comments_url }}" => "url".to_owned(),
            plain => plain.to_owned(),
        };
        let steps = job["steps"].as_array().unwrap();
        let variables = [&self.workflow, job].into_iter().chain(steps);
        let variables = variables.filter_map(|it| it["env"].as_object()).flatten();
        Job {
            variables: Vec::from_iter(variables.map(|(name, value)| (name.clone(), expand(value)))),
            commands: texts(steps.iter().map(|step| &step["run"])),
            cache: texts(steps.iter().map(|step| &step["with"]["path"])).concat(),
        }
    }

    fn gitlab_job(&self, job: &Value) -> Job {
        let identity = self.world.dir.join("ci/identity.txt");
        let given = [
            ("PRAVO_IDENTITY", identity.to_str().unwrap()),
            ("GITLAB_USER_LOGIN", "Bob"),
            ("CI_MERGE_REQUEST_IID", "7"),
            ("COMMENT_TOKEN", "token"),
        ];
        let declared = self.workflow["variables"].as_object().unwrap().iter();
        let declared = declared.map(|(name, value)| (name.as_str(), value.as_str().unwrap()));
        let variables = declared.chain(given);
        let default = &self.workflow["default"];
        let scripts = [
            &default["before_script"],
            &job["script"],
            &job["after_script"],
        ]
        .into_iter();
        Job {
            variables: Vec::from_iter(variables.map(|(name, value)| (name.into(), value.into()))),
            commands: texts(scripts.filter_map(Value::as_array).flatten()),
            cache: default["cache"]["paths"][0].as_str().unwrap().to_owned(),
        }
    }
}

/// What a workflow says of one job.
struct Job {
    variables: Vec<(String, String)>,
    commands: Vec<String>,
    /// The directory that is kept between jobs.
    cache: String,
}

fn texts<'a>(values: impl Iterator<Item = &'a Value>) -> Vec<String> {
    let texts = values.filter_map(Value::as_str);
    texts.map(str::to_owned).collect()
}

fn stored_id(printed: &str) -> &str {
    let (_, rest) = printed.split_once("Stored the plan as ").unwrap();
    rest.split_once(';').unwrap().0
}

fn merge_two_branches(workflow: &str) {
    let project = Project::new(workflow);
    let hash = |branch| {
        let script = format!("git -C repo rev-parse --short=12 {branch}");
        format!("  commit: {}", project.shell(0, &script, &[]))
    };
    let (first, second) = (project.job(0, "plan", "a"), project.job(0, "plan", "b"));
    let (first, second) = (stored_id(&first), stored_id(&second));
    for wanted in [
        "Bearer token",
        "### Plan: 1 to add",
        "Needs: `1 approval",
        second,
    ] {
        has(&project.world.read("posted"), wanted);
    }
    let shown = project.by("eve", &format!("plan show {first}"));
    for wanted in ["request 7\n", &hash("a"), "1 is missing", "stale here"] {
        has(&shown, wanted);
    }
    project.by("eve", &format!("plan approve {second}"));
    project.by("bob", &format!("plan approve {first}"));
    project.shell(0, "git -C repo merge -q --no-ff -m merge a", &[]);
    has(&project.job(5, "apply", "main"), "stored for bob");
    project.by("eve", &format!("plan approve {first}"));
    has(
        &project.job(0, "apply", "main"),
        "1 added, 0 changed, 0 des",
    );
    has(&project.by("eve", "state log -n 1"), &hash("main"));

    // The plan of the second branch was made without the first.
    project.shell(0, "git -C repo merge -q --no-ff -m merge b", &[]);
    let again = project.job(2, "apply", "main");
    project.by("eve", &format!("plan approve {}", stored_id(&again)));
    has(
        &project.job(0, "apply", "main"),
        "1 added, 0 changed, 0 des",
    );
    has(&project.job(0, "apply", "main"), "No changes");
    project.job(0, "drift", "main");
    assert_eq!(project.by("eve", "state list").lines().count(), 3);
    for kept in ["kept/cache/buckets", "kept/config/seen"] {
        assert!(project.world.dir.join(kept).exists(), "{kept}");
    }
    assert_eq!(project.world.holding("kept", "AGE-SECRET-KEY"), [""; 0]);
}

#[test]
#[ignore = "needs git and jq; .ci/run runs it"]
fn the_github_workflow_applies_what_was_approved() {
    merge_two_branches(GITHUB);
}

#[test]
#[ignore = "needs git and jq; .ci/run runs it"]
fn the_gitlab_workflow_applies_what_was_approved() {
    merge_two_branches(GITLAB);
}

/// Makes eight branches with a part each, and one more for the first part.
const PARTS: &str = r#"
cd repo
for branch in p0 p1 p2 p3 p4 p5 p6 p7 p0-late; do
  git checkout -qb $branch main
  part=${branch%-*}
  printf 'package infra\n%s: pet: #Pet & {prefix: "%s"}\n' $part $branch > infra/part_$part.cue
  git add -A; git commit -qm $branch
done
git checkout -q main
"#;

#[test]
#[ignore = "needs git and jq; .ci/run runs it"]
fn eight_pull_requests_are_applied_from_their_branches_with_one_approval_each() {
    let project = &Project::new(BRANCHES);
    project.shell(0, PARTS, &[]);
    let branches = Vec::from_iter((0..8).map(|n| format!("p{n}")));

    let printed = Vec::from_iter(branches.iter().map(|branch| project.job(0, "plan", branch)));
    project.job(5, "apply", "p0");
    for printed in &printed {
        project.by("eve", &format!("plan approve {}", stored_id(printed)));
    }

    // The second half is behind main when it is applied.
    for half in branches.chunks(4) {
        std::thread::scope(|scope| {
            for branch in half {
                scope.spawn(move || {
                    has(
                        &project.job(0, "apply", branch),
                        "1 added, 0 changed, 0 des",
                    )
                });
            }
        });
        project.job(2, "report", "main");
        project.shell(
            0,
            &format!("git -C repo merge -q -m merge {}", half.join(" ")),
            &[],
        );
    }

    has(&project.job(0, "report", "main"), "No changes");
    for behind in ["p0-late", "a"] {
        has(&project.job(1, "plan", behind), "Rebase this branch");
    }

    let removal = "cd repo; git checkout -qb gone; git rm -q infra/part_p7.cue
        git commit -qm gone; git checkout -q main";
    project.shell(0, removal, &[]);
    let printed = project.job(0, "plan", "gone");
    project.by("eve", &format!("plan approve {}", stored_id(&printed)));
    has(&project.job(0, "apply", "gone"), "1 destroyed");
}
