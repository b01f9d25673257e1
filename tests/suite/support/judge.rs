//! Judges each command that a test runs against the test provider, so that every example also
//! tests the invariants.
//!
//! The judge sees the provider's journal, the state and the printed text. It knows nothing of
//! pravo's planner. `checks.rs` has the checks that need no more than that, and
//! `stories/judge.rs` adds those that need to know what the text of the root declares.

mod checks;
mod line;
mod run;
mod snapshot;

pub(crate) use checks::{is_among, outdated_output, violations};
pub(crate) use line::Line;
pub(crate) use run::{Call, Run, Verb, shown_changes};
pub(crate) use snapshot::{Object, Record, Snapshot};

use super::world::text;
use snapshot::read_file;
use std::collections::HashMap;
use std::fs;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Command, ExitStatus, Output};

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Invariant {
    /// Each change was in a plan that the command has shown or was given.
    Announced,
    /// Each object has exactly one record, and each record its object.
    Recorded,
    /// No object is deleted before one that uses it and has to go too.
    InOrder,
    /// A partial apply changes only what it may, and none undoes the work of an open branch.
    Contained,
    /// No object is deleted that is protected, or only to be made again as it was.
    Warranted,
    /// After exit code 0, nothing is left to do or to report.
    Complete,
    /// The outputs name the current objects.
    Outputs,
    /// Terraform's file has what the records have.
    Published,
    /// A listing says of a stored plan what its apply does, and a plan is applied only once.
    OneVerdict,
    /// The objects that one command makes get the same ephemeral value.
    OnePassword,
    /// No sensitive value is printed. In the tests, each of them begins with `hush-`.
    Hidden,
    /// A command is refused only for a reason that the story contains, and never crashes.
    NotRefused,
    /// A story does the same in both languages, unless the specification demands otherwise.
    SameInBoth,
}

#[derive(Debug)]
pub(crate) struct Violation {
    pub(crate) invariant: Invariant,
    pub(crate) what: String,
}

/// A command that has ended.
#[derive(Clone)]
pub(crate) struct Ended {
    pub(crate) line: Line,
    /// The exit code, or `None` after a kill.
    pub(crate) code: Option<i32>,
    signal: Option<i32>,
    pub(crate) printed: String,
}

/// Watches the commands of one estate, and remembers them.
#[derive(Default)]
pub(crate) struct Witness {
    previous: Option<Ended>,
    /// The command that has made each plan file, by the content of that file.
    saved_plans: HashMap<Vec<u8>, Ended>,
    stored_plans: Vec<Ended>,
}

/// Fails if a command has broken an invariant that is not waived.
#[track_caller]
pub(crate) fn assert_invariants(run: &Run, waived: &[Invariant]) {
    let mut found = violations(run);
    found.extend(checks::violations_without_story(run));
    found.retain(|it| !waived.contains(&it.invariant));
    assert!(
        found.is_empty(),
        "{found:?}\n{:?}\n{}",
        run.line,
        run.printed
    );
}

impl Witness {
    /// Runs a command to its end.
    pub(crate) fn output(&mut self, command: &mut Command) -> (Output, Run) {
        let mut kept = None;
        let run = self.watch(command, |command| {
            let output = kept.insert(command.output().unwrap());
            (output.status, text(&output.stdout) + &text(&output.stderr))
        });
        (kept.unwrap(), run)
    }

    /// Runs a command by means of `execute`, which returns its status and all that it printed.
    pub(crate) fn watch(
        &mut self,
        command: &mut Command,
        execute: impl FnOnce(&mut Command) -> (ExitStatus, String),
    ) -> Run {
        let line = Line::of(command);
        let root = line.root_below(command.get_current_dir().unwrap());
        let journal = tempfile::NamedTempFile::new().unwrap();
        command.env("TEST_JOURNAL", journal.path());

        let given_plan = self.plan_given_to(&line, &root);
        let before = Snapshot::take(&root);
        let (status, printed) = execute(command);
        let after = Snapshot::take(&root);

        let journal = fs::read_to_string(journal.path()).unwrap();
        let calls = journal.lines().map(Call::parse);
        let (reads, calls): (Vec<_>, _) = calls.partition(|it| it.verb == Verb::Read);

        let ended = Ended {
            line,
            code: status.code(),
            signal: status.signal(),
            printed,
        };
        let run = Run {
            previous: self.previous.replace(ended.clone()),
            ended,
            given_plan,
            is_recheck: false,
            calls,
            read: reads.into_iter().map(|it| it.object.id).collect(),
            transactions: after.transactions_since(&before),
            before,
            after,
        };
        self.remember_plan(&run, &root);
        run
    }

    /// Returns the command that has made the saved or stored plan which an apply names.
    fn plan_given_to(&self, apply: &Line, root: &Path) -> Option<Ended> {
        let name = apply.saved_plan()?;
        let plan = match read_file(&root.join(name)) {
            Some(content) => self.saved_plans.get(&content),
            None => self
                .stored_plans
                .iter()
                .rfind(|it| it.printed.contains(name)),
        };
        plan.cloned()
    }

    /// An apply notes its progress in the plan file, so it too gives that a new content.
    fn remember_plan(&mut self, run: &Run, root: &Path) {
        let (plan, file) = match &run.given_plan {
            Some(given) => (given, run.line.saved_plan()),
            None if run.line.is("plan") && matches!(run.code, Some(0 | 2)) => {
                (&run.ended, run.line.values(&["out"]).pop())
            }
            None => return,
        };

        if let Some(content) = file.and_then(|it| read_file(&root.join(it))) {
            self.saved_plans.insert(content, plan.clone());
        }
        if run.line.has("store") {
            self.stored_plans.push(plan.clone());
        }
    }
}
