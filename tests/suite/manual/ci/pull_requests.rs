//! Runs the jobs of the workflows for parallel pull requests.

use super::{Project, RESOURCES};
use crate::support::world::{has, text};
use serde_json::Value;

const WORKFLOWS: [&str; 2] = ["github/pravo-branches.yml", "gitlab/branches.yml"];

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

impl Project {
    /// Seals the state, and adds the line to the workflow that the manual gives for GitHub.
    fn require_approvals(&mut self) {
        self.shell(0, SEAL, &[]);

        let page = "docs/guides/ci.md";
        let added = crate::manual::yaml_in(&self.world, page, "pravo-branches.yml");
        if let Some(variables) = self.workflow.get_mut("env").and_then(Value::as_object_mut) {
            variables.extend(added["env"].as_object().unwrap().clone());
        }
    }

    /// Runs a command in the directory of the first root, in the checkout of `main`.
    fn in_repository(&self, script: &str) -> String {
        self.shell(0, &format!("cd repo/infra; {script}"), &[])
    }

    /// Closes a pull request, whether it is merged or not.
    fn close(&self, number: usize) {
        self.in_repository(&format!(
            "git branch -qD b{number}; echo {number} >> ../../closed"
        ));
    }

    /// Runs the job `main`, and expects that it does or does not ask for an approval.
    #[track_caller]
    fn plan_main(&self, has_changes: bool) -> String {
        if self.workflow.get("jobs").is_none() {
            return self.job(if has_changes { 2 } else { 0 }, "main", "main");
        }
        let printed = self.job(0, "main", "main");
        assert_eq!(
            self.world.read("outputs").contains("roots=[\""),
            has_changes,
            "{printed}"
        );
        printed
    }

    /// Returns what the jobs have posted since the last call.
    fn take_comments(&self) -> String {
        self.shell(0, "cat posted; rm posted", &[])
    }
}

fn stored_id(printed: &str) -> &str {
    let (_, rest) = printed.split_once("Stored the plan as ").unwrap();
    rest.split_once(';').unwrap().0
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn two_pull_requests_apply_at_once_without_keys() {
    for workflow in WORKFLOWS {
        let project = Project::new(workflow);
        let branches = [1, 2].map(|number| project.edit_resource(number, "main"));
        project.branch("rival", "main", "edit s/r1-old/rival/ main.tf");

        // Only a plan that was shown is applied.
        has(
            &project.job(3, "apply", "b1"),
            "no stored plan of the branch",
        );
        project.jobs("plan", &branches);
        let comments = project.take_comments();
        has(&comments, "## infra\n");
        has(&comments, "0 to add, 1 to change");
        assert!(!comments.contains("pravo apply"), "{comments}");
        for printed in project.jobs("apply", &branches) {
            has(&printed, "0 added, 1 changed, 0 destroyed");
        }

        let published = project.server.store().objects["infra"].bytes.clone();
        has(&text(&published), "\"b1\"");
        has(&text(&published), "\"b2\"");

        // A refusal takes the place of an older comment.
        project.job(3, "plan", "rival");
        has(
            &project.take_comments(),
            "another branch is applied and not merged",
        );
    }
}

#[test]
#[ignore = "needs git; .ci/run runs it"]
fn a_pull_request_can_be_amended_squashed_or_closed() {
    for workflow in WORKFLOWS {
        let mut project = Project::new(workflow);
        project.roots.push("dns");
        project.in_repository(
            "edit '/local_command\" /,$d' main.tf; pravo apply -auto-approve
            cp -R . ../dns; cd ../dns; rm -rf .terraform .pravo; edit 's/\"infra\"/\"dns\"/; /^resource/,$d' main.tf
            echo 'resource \"terraform_data\" \"zone\" {}' >> main.tf; git add -A ..; git commit -qm plain",
        );
        project.plan_main(true);
        has(&project.job(0, "apply-main", "main"), "1 added, 0 changed");

        let branches = [1, 2, 3].map(|number| project.edit_resource(number, "main"));
        project.jobs("plan", &branches);
        has(&project.take_comments(), "## dns\n");
        project.jobs("apply", &branches);
        project.in_repository(
            "git checkout -q b1; edit s/b1/amended/ main.tf; git commit -qa --amend -m b1",
        );
        project.job(0, "plan", "b1");
        has(&project.job(0, "apply", "b1"), "0 added, 1 changed");

        // A merge that is applied already needs no approval.
        project.in_repository(
            "git checkout -q main; git merge -q --squash b1; git commit -qm squashed",
        );
        project.close(1);
        project.plan_main(false);
        let record =
            &project.server.store().objects["infra.pravo/resources/terraform_data.r1.json"]
                .bytes
                .clone();
        assert_eq!(
            serde_json::from_slice::<Value>(record)
                .unwrap()
                .get("branch"),
            None
        );

        // The job for a closed pull request is dropped, and that of the next merge does its work.
        project.close(2);
        project.in_repository("edit s/r4-old/unapplied/ main.tf; git commit -qam unapplied");
        project.plan_main(true);

        // The approval is for that plan, and not for one of a later commit.
        project.in_repository("edit s/r5-old/later/ main.tf; git commit -qam later");
        has(&project.job(0, "apply-main", "main"), "0 added, 2 changed");
        has(&project.by("ann", "state show terraform_data.r2"), "r2-old");
        has(&project.by("ann", "state show terraform_data.r3"), "b3");
        has(&project.by("ann", "state show terraform_data.r5"), "r5-old");

        // Main edits what the open pull request has changed.
        project.in_repository(
            "edit 's/later/r5-old/; s/r3-old/other/' main.tf; git commit -qam other",
        );
        has(&project.plan_main(true), "-closed=3");
        has(&project.job(3, "apply-main", "main"), "-closed=3");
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
        "request 0\n",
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
    project.plan_main(true);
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
