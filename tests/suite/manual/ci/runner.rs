//! Runs one job of an example workflow, as the runner of GitHub or GitLab would.
//!
//! Bob has pushed each branch, and the reviewer Rae starts the jobs that apply. The number of a pull
//! request, and of its pipeline, is in the name of its branch.

use super::Project;
use crate::support::world::text;
use serde_json::{Value, json};
use std::collections::BTreeMap;

/// The file with what the job `main` hands on to `apply-main` on GitHub.
const OUTPUTS: &str = "outputs";

/// The exit code of the first step that has failed, and all that the steps have printed.
#[derive(Default)]
pub(super) struct Outcome {
    pub(super) code: i32,
    pub(super) printed: String,
}

struct Runner<'a> {
    project: &'a Project,
    branch: &'a str,
    /// The one who has started the job.
    user: &'a str,
    outcome: Outcome,
}

type Variables = BTreeMap<String, String>;

pub(super) fn texts<'a>(values: impl Iterator<Item = &'a Value>) -> Vec<String> {
    let texts = values.filter_map(Value::as_str);
    texts.map(str::to_owned).collect()
}

pub(super) fn run(project: &Project, name: &str, branch: &str) -> Outcome {
    let mut runner = Runner {
        project,
        branch,
        user: if name.starts_with("apply") {
            "Rae"
        } else {
            "Bob"
        },
        outcome: Outcome::default(),
    };
    if name == "main" {
        project.shell(0, &format!("rm -rf {OUTPUTS} artifacts; echo >> runs"), &[]);
    }

    match project.workflow.get("jobs") {
        Some(jobs) => runner.run_on_github(&jobs[name]),
        None => runner.run_on_gitlab(&project.workflow[name]),
    }
    runner.outcome
}

impl Runner<'_> {
    fn run_on_github(&mut self, job: &Value) {
        let roots = match job["strategy"]["matrix"]["root"].as_str() {
            Some(list) => serde_json::from_str(&self.expand(list, "")).unwrap(),
            None => vec![String::new()],
        };

        for root in roots {
            self.start_afresh();
            let code_so_far = std::mem::take(&mut self.outcome.code);
            for step in job["steps"].as_array().unwrap() {
                if self.outcome.code == 0 || step["if"] == "${{ !cancelled() }}" {
                    self.run_step(job, step, &root);
                }
            }
            self.outcome.code = self.outcome.code.max(code_so_far);
        }
    }

    fn run_step(&mut self, job: &Value, step: &Value, root: &str) {
        if step["uses"]
            .as_str()
            .is_some_and(|it| it.starts_with("actions/checkout"))
        {
            let reference = step["with"]["ref"].as_str().map(|it| self.expand(it, root));
            self.check_out(step["with"]["fetch-depth"] != 0, reference.as_deref());
        }

        let declared = [&self.project.workflow, job, step].map(|it| it["env"].as_object());
        let declared = declared.into_iter().flatten().flatten();
        let expanded =
            declared.map(|(name, it)| (name.clone(), self.expand(it.as_str().unwrap(), root)));
        let variables = expanded.collect();
        if let Some(script) = step["run"].as_str() {
            self.run_script(script, &variables);
        }
    }

    /// Puts in the value of each expression that the commands of the examples use.
    fn expand(&self, text: &str, root: &str) -> String {
        let Some((before, rest)) = text.split_once("${{ ") else {
            return text.to_owned();
        };
        let (expression, after) = rest.split_once(" }}").unwrap();

        let (world, roots) = (&self.project.world, &self.project.roots);
        let output = |name: &str| {
            let all = world.read(OUTPUTS);
            let value = all
                .lines()
                .find_map(|it| it.strip_prefix(name)?.strip_prefix('='));
            value.unwrap().to_owned()
        };
        let value = match expression {
            "secrets.PRAVO_IDENTITY" => world.read("ci/identity.txt"),
            "github.event.pull_request.user.login"
            | "github.event.pull_request.user.login || github.actor" => "Bob".to_owned(),
            "github.event.pull_request.number" => self.number().to_owned(),
            "github.event.pull_request.html_url" => format!("request {}", self.number()),
            "github.event.pull_request.head.sha" => self.branch.to_owned(),
            "github.run_id" => self.run_of_main(),
            "github.token" => "token".to_owned(),
            "matrix.root" => root.to_owned(),
            "fromJSON(vars.PRAVO_ROOTS)" => json!(roots).to_string(),
            "join(fromJSON(vars.PRAVO_ROOTS), ' ')" => roots.join(" "),
            "steps.closed.outputs.flags" | "needs.main.outputs.closed" => output("flags"),
            "needs.main.outputs.commit" => output("commit"),
            "fromJSON(needs.main.outputs.roots)" => output("roots"),
            other => panic!("no value for {other}"),
        };
        format!("{before}{value}{}", self.expand(after, root))
    }

    fn run_on_gitlab(&mut self, job: &Value) {
        let (world, workflow) = (&self.project.world, &self.project.workflow);
        let expand = |value: &Value| {
            let text = value
                .as_str()
                .unwrap()
                .replace("$GITLAB_USER_LOGIN", self.user);
            let text = text.replace("$CI_MERGE_REQUEST_IID", self.number());
            text.replace("$CI_PIPELINE_IID", &self.run_of_main())
        };
        let declared = [workflow, job].map(|it| it["variables"].as_object());
        let declared = declared.into_iter().flatten().flatten();
        let mut variables =
            Variables::from_iter(declared.map(|(name, it)| (name.clone(), expand(it))));
        variables.insert("ROOTS".to_owned(), self.project.roots.join(" "));

        let identity = world.dir.join("ci/identity.txt");
        if identity.exists() {
            variables.insert("PRAVO_IDENTITY".to_owned(), identity.display().to_string());
        }

        self.start_afresh();
        self.check_out(variables.get("GIT_DEPTH").is_none_or(|it| it != "0"), None);
        if job["needs"] == json!(["main"]) {
            self.run_script("cp -R ../artifacts/. .", &variables);
        }

        let script = [&workflow["default"]["before_script"], &job["script"]];
        for lists in [&script[..], &[&job["after_script"]]] {
            let commands = texts(lists.iter().filter_map(|it| it.as_array()).flatten());
            self.run_script(&commands.join("\n"), &variables);
        }
        for path in texts(job["artifacts"]["paths"].as_array().into_iter().flatten()) {
            self.run_script(
                &format!("mkdir -p ../artifacts; cp -R {path} ../artifacts"),
                &variables,
            );
        }
    }

    fn number(&self) -> &str {
        match self.branch {
            "main" => "",
            name => name.trim_start_matches('b'),
        }
    }

    /// Returns the number of the last pipeline of main.
    fn run_of_main(&self) -> String {
        let runs = std::fs::read(self.project.world.dir.join("runs"));
        runs.map_or(0, |it| it.len()).to_string()
    }

    fn start_afresh(&self) {
        let script = format!(
            "rm -rf job-{0} home-{0}; mkdir job-{0} home-{0}",
            self.branch
        );
        self.project.shell(0, &script, &[]);
    }

    fn check_out(&self, is_shallow: bool, reference: Option<&str>) {
        let (branch, depth) = (self.branch, if is_shallow { "--depth=1" } else { "" });
        let script = format!(
            "git clone -q {depth} -b {branch} \"file://$PWD/repo\" job-{branch}
            git -C job-{branch} checkout -q --detach {}",
            reference.unwrap_or_default()
        );
        self.project.shell(0, &script, &[]);
    }

    fn run_script(&mut self, script: &str, variables: &Variables) {
        let (branch, number) = (self.branch, self.number());
        let script = format!(
            "export PATH=$HOME/bin:$PATH HOME=$PWD/home-{branch} RUNNER_TEMP=$PWD/home-{branch}
            export GITHUB_OUTPUT=$PWD/{OUTPUTS} GITHUB_STEP_SUMMARY=$PWD/summary
            export GITHUB_RUN_NUMBER={number} CI_PIPELINE_IID={number}
            cd job-{branch}
            {script}"
        );
        let mut command = self.project.world.command("sh");
        let output = command
            .args(["-ec", &script])
            .envs(variables)
            .output()
            .unwrap();

        self.outcome.printed += &(text(&output.stdout) + &text(&output.stderr));
        if self.outcome.code == 0 {
            self.outcome.code = output.status.code().unwrap();
        }
    }
}
