//! Plays a story with the real program, and asks the judge after each command.

use super::evidence::{self, Evidence, History, Role, Snapshot};
use super::exclusions::open_bug;
use super::judge::{Invariant, Violation, judge};
use super::root::Root;
use super::script::{Command, Edit, Language, Lifecycle, Route, Selection, Step, Story, Trouble};
use super::workplace::{Fault, Workplace};
use super::{address, features};
use serde_json::Value;
use std::collections::BTreeSet;
use std::fs;

/// How a story has gone.
pub(super) struct Outcome {
    pub(super) finding: Option<Finding>,
    /// The features of each step that was reached.
    pub(super) features: Vec<BTreeSet<String>>,
    /// The number of steps that have failed without a call that changes an object.
    pub(super) refused: usize,
    pub(super) transcript: String,
}

/// The violation that has ended a story.
pub(super) struct Finding {
    pub(super) violation: Violation,
    pub(super) open_bug: Option<&'static str>,
}

struct Player {
    place: Workplace,
    root: Root,
    history: History,
    /// The text of the saved plan of the present step.
    given_plan: String,
    /// The `id`s of the objects that the present step has tried to change.
    touched: BTreeSet<String>,
    features: Vec<BTreeSet<String>>,
    refused: usize,
}

/// The exit code of a command, or `None` after a kill.
type Code = Option<i32>;

pub(super) fn play(story: &Story) -> Outcome {
    let mut commands = story.steps.iter().map(|it| it.command);
    let has_git = commands.any(|it| it.is_on_branch() || it == Command::SkipUnmerged);
    let mut player = Player {
        place: Workplace::new(has_git),
        root: Root::of(story),
        history: History::default(),
        given_plan: String::new(),
        touched: BTreeSet::new(),
        features: Vec::new(),
        refused: 0,
    };

    let finding = player.begin().and_then(|()| {
        let mut steps = story.steps.iter();
        steps.try_for_each(|it| player.step(it))
    });
    Outcome {
        finding: finding.err(),
        features: player.features,
        refused: player.refused,
        transcript: player.place.transcript,
    }
}

fn plain_step(command: Command) -> Step {
    Step {
        edits: Vec::new(),
        command,
        route: Route::Direct,
        trouble: Trouble::None,
    }
}

impl Player {
    fn begin(&mut self) -> Result<(), Finding> {
        // A root without rounds would end most of its stories at its first loop.
        let (path, setting) = match self.root.language {
            Language::Folder => ("pravo.hcl", "rounds = true\n"),
            _ => ("rounds.cue", "package main\n$settings: rounds: true\n"),
        };
        fs::write(self.place.path(path), setting).unwrap();
        self.place.write(&self.root);

        let step = plain_step(Command::Whole);
        self.run(&step, Role::Look, "init")?;
        self.step(&step)
    }

    fn step(&mut self, step: &Step) -> Result<(), Finding> {
        self.place.log(&format!("\n== {step:?}"));
        let main = self.root.clone();
        let branch = format!("branch{}", self.features.len());
        if step.command.is_on_branch() {
            self.place.git(&format!("checkout -qb {branch}"));
        }

        for edit in &step.edits {
            self.edit(edit);
        }
        self.place.write(&self.root);
        self.history.has_had_protection |= self
            .root
            .any(|it| it.lifecycle == Lifecycle::PreventDestroy);
        self.features.push(features::of_step(&self.root, step));

        self.touched.clear();
        self.given_plan.clear();
        self.history.is_overtaken = false;
        let code = match (step.command, step.route) {
            (Command::Drift, _) => self.run(step, Role::Look, "drift")?.0,
            (_, Route::Direct) => {
                let line = format!("apply -auto-approve {}", self.flags(step.command));
                self.apply(step, &line)?
            }
            _ => self.plan_and_apply(step)?,
        };
        if !matches!(code, Some(0 | 2)) && self.touched.is_empty() {
            self.refused += 1;
        }

        if step.command.is_on_branch() {
            self.leave_branch(step, &branch, main, code);
            return Ok(());
        }

        self.history.is_main_applied = code == Some(0) && step.command.is_whole();
        if self.history.is_main_applied && !self.history.has_open_branch {
            self.root.forget_moves();
            self.history.relabelled.clear();
        }
        Ok(())
    }

    /// A branch is merged only if its apply has succeeded.
    fn leave_branch(&mut self, step: &Step, branch: &str, main: Root, code: Code) {
        self.place.git("checkout -q main");
        if step.command == Command::SquashedBranch && code == Some(0) {
            self.place.git(&format!("merge -q --squash {branch}"));
            self.place.git("commit -q --allow-empty -m squash");
            return;
        }

        for (number, resource) in &main.resources {
            if self.root.at(*number).label != resource.label {
                self.history.relabelled.insert(*number);
            }
        }
        self.root.return_to(main);
        self.history.has_open_branch = true;
        if code == Some(0) {
            self.history.unmerged.append(&mut self.touched);
        }
    }

    fn edit(&mut self, edit: &Edit) {
        let before = self.root.clone();
        self.root.edit(edit);

        match *edit {
            Edit::Rename(it) | Edit::Remove(it) => {
                self.history.relabelled.insert(before.at(it).number);
            }
            Edit::Taint(it) => {
                let now = self.snapshot();
                let number = before.at(it).number;
                let records = now.each_record();
                let of_block = records.filter(|it| it.attributes.slot().number == number);
                if let Some(record) = of_block.min_by_key(|it| &it.addr) {
                    self.place.pravo(&format!("taint {}", record.addr), None);
                }
            }
            Edit::UpdateByHand(it) | Edit::DeleteByHand(it) => {
                self.change_by_hand(before.at(it).number, matches!(edit, Edit::DeleteByHand(_)));
            }
            Edit::StartFromTfstate => self.start_from_tfstate(),
            _ => {}
        }
    }

    fn change_by_hand(&mut self, number: usize, is_delete: bool) {
        let objects = self.snapshot().objects.into_values();
        let of_block = objects.filter(|it| it.slot().number == number);
        let Some(object) = of_block.min_by_key(|it| it.name.clone()) else {
            return;
        };
        self.place.log(&format!("(by hand: {})", object.name));
        self.history.unmerged.remove(&object.id);

        let path = self.place.path(&format!("cloud/objects/{}", object.id));
        if is_delete {
            fs::remove_file(path).unwrap();
            self.history.parted.insert(object.id);
        } else {
            let mut stored: Value = serde_json::from_slice(&fs::read(&path).unwrap()).unwrap();
            stored["note"] = "by hand".into();
            fs::write(path, stored.to_string()).unwrap();
        }
    }

    /// Terraform's file knows nothing of branches, and lacks what a killed apply has done.
    fn start_from_tfstate(&mut self) {
        let history = &self.history;
        let now = self.snapshot();
        let is_whole = !history.has_had_kill && !history.has_open_branch;
        if is_whole && now.published.is_some() && now.records.is_some() {
            self.place.log("$ rm -r pravo.state");
            fs::remove_dir_all(self.place.path("pravo.state")).unwrap();
            let (code, printed) = self.place.pravo("state import-tfstate", None);
            assert_eq!(code, Some(0), "{printed}");
            self.history.is_main_applied = false;
        }
    }

    fn flags(&self, command: Command) -> String {
        let each = |flag: &str, selection: Selection| {
            let addresses =
                address::of_selection(&self.root, selection, &self.snapshot()).into_iter();
            String::from_iter(addresses.map(|it| format!(" {flag}={it}")))
        };
        match command {
            Command::Whole | Command::Drift => "-refresh=all".to_owned(),
            Command::Quick => "-minimal-refresh".to_owned(),
            Command::Target(it) => each("-only", it),
            Command::Exclude(it) => each("-except", it),
            Command::ReplaceFlag(it) => {
                format!("-replace={}", address::of_first_instance(&self.root, it))
            }
            Command::Destroy => "-destroy".to_owned(),
            Command::DestroyTarget(it) => format!("-destroy {}", each("-only", it)),
            Command::OpenBranch | Command::SquashedBranch => "-base main".to_owned(),
            Command::SkipUnmerged => "-skip-unmerged".to_owned(),
        }
    }

    fn plan_and_apply(&mut self, step: &Step) -> Result<Code, Finding> {
        let keep = match step.route {
            Route::Stored => "-store",
            _ => "-out=next.plan",
        };
        let flags = self.flags(step.command);
        let line = format!("plan -detailed-exitcode {keep} {flags}");
        let (code, printed) = self.run(step, Role::Look, &line)?;

        // A plan without changes is not stored.
        let needs_changes = matches!(step.route, Route::Pipeline | Route::Stored);
        if code != Some(2) && (code != Some(0) || needs_changes) {
            return Ok(code);
        }
        if let Trouble::Colleague(number) = step.trouble {
            let colleague = plain_step(Command::ReplaceFlag(number));
            let line = format!("apply -auto-approve {}", self.flags(colleague.command));
            self.run(&colleague, Role::Apply, &line)?;
            self.history.is_overtaken = true;
        }
        self.given_plan = printed;

        if step.route == Route::Stored {
            return self.apply_stored(step);
        }

        let changes = address::changes_in(&self.given_plan).filter(|it| it.2.contains(" be "));
        let first = changes.min().filter(|_| step.route == Route::InParts);
        if let Some(line) = first.map(|it| format!("apply next.plan -only {}", it.1)) {
            self.run(step, Role::Part, &line)?;
        }
        self.apply(step, "apply next.plan")
    }

    fn apply_stored(&mut self, step: &Step) -> Result<Code, Finding> {
        let id = self
            .given_plan
            .split_whitespace()
            .last()
            .unwrap()
            .to_owned();
        let (_, listing) = self.place.pravo("plan list", None);
        let line = listing.lines().find(|it| it.contains(&id));
        let is_stale = line.is_some_and(|it| it.contains(" stale") && !it.contains("may"));

        let code = self.apply(step, &format!("apply {id}"))?;
        if is_stale && code == Some(0) {
            let what = "the listing says stale, and the apply succeeds".to_owned();
            let invariant = Invariant::OneVerdict;
            return Err(Finding {
                violation: Violation { invariant, what },
                open_bug: None,
            });
        }
        Ok(code)
    }

    fn apply(&mut self, step: &Step, line: &str) -> Result<Code, Finding> {
        let (code, _) = self.run(step, Role::Apply, line)?;
        if code != Some(0) {
            return Ok(code);
        }

        if step.trouble == Trouble::Retry {
            self.run(step, Role::Retry, line)?;
        }
        if !matches!(step.command, Command::ReplaceFlag(_)) {
            let line = format!(
                "plan -read-only -detailed-exitcode {}",
                self.flags(step.command)
            );
            self.run(step, Role::Recheck, &line)?;
        }
        Ok(code)
    }

    fn snapshot(&self) -> Snapshot {
        Snapshot::take(&self.place.path(""))
    }

    /// Runs a command and judges it. Returns its exit code and what it has printed.
    fn run(&mut self, step: &Step, role: Role, line: &str) -> Result<(Code, String), Finding> {
        let before = self.snapshot();
        let fault = Fault::of(step.trouble, &self.root).filter(|_| role == Role::Apply);
        let (code, printed) = self.place.pravo(line, fault);
        let after = self.snapshot();

        let calls = evidence::take_calls(&self.place.path(""));
        for call in calls.iter().filter(|it| !it.has_ended) {
            let object = &call.object;
            self.place
                .log(&format!("  {:?} {} {}", call.verb, object.id, object.name));
            self.touched.insert(object.id.clone());
            if code.is_none() {
                self.history.parted.insert(object.id.clone());
            }
        }
        self.history.has_had_kill |= code.is_none();

        let seen = Evidence {
            root: &self.root,
            history: &self.history,
            command: step.command,
            route: step.route,
            role,
            code,
            printed: &printed,
            given_plan: &self.given_plan,
            calls: &calls,
            before: &before,
            after: &after,
        };
        if let Some(violation) = judge(&seen) {
            let open_bug = open_bug(&seen, &violation);
            return Err(Finding {
                violation,
                open_bug,
            });
        }

        // What a command was asked to change no longer belongs to a branch.
        for call in &calls {
            self.history.unmerged.remove(&call.object.id);
        }
        Ok((code, printed))
    }
}
