//! The results of `pravo test`.

use crate::{Diagnostic, Position};
use std::collections::BTreeMap;
use std::time::Duration;

/// The outcome of a run or a file. Of several, the last listed wins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Status {
    /// An earlier error or an interrupt kept the test from running.
    #[default]
    Skip,
    /// All its assertions hold.
    Pass,
    /// An assertion is false.
    Fail,
    /// Something else went wrong.
    Error,
}

/// The results of a whole command.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Report {
    /// The files, in the order in which they were reported.
    pub files: Vec<FileResult>,
    /// The cleanup of what earlier commands had left.
    pub earlier: Cleanup,
    /// True if the command was interrupted.
    pub is_interrupted: bool,
    /// The parts of the root that the tests have exercised.
    pub coverage: Coverage,
}

/// The result of a test file, or of one test in CUE.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct FileResult {
    /// Its path. In CUE a slash and the name of the test follow.
    pub path: String,
    /// Its runs.
    pub runs: Vec<RunResult>,
    /// The cleanup after them.
    pub cleanup: Cleanup,
}

/// The result of one plan or apply, with its assertions.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct RunResult {
    /// Its name.
    pub name: String,
    /// Its outcome.
    pub status: Status,
    /// Its false assertions, errors and warnings.
    pub diagnostics: Vec<Diagnostic>,
    /// The text of its plan, if that was asked for.
    pub plan: Option<String>,
    /// The time that it took.
    pub took: Duration,
}

/// The result of destroying the objects of tests.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Cleanup {
    /// The number of objects that were destroyed.
    pub destroyed: usize,
    /// The addresses of the objects that could not be destroyed.
    pub left: Vec<String>,
    /// Its errors and warnings.
    pub diagnostics: Vec<Diagnostic>,
}

/// Each part that a test can exercise, with true if one has.
#[derive(Clone, Debug, Default)]
pub struct Coverage(pub BTreeMap<Point, bool>);

/// A part that a test can exercise.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Point {
    /// The place where it is written.
    pub position: Position,
    /// Its kind.
    pub kind: PointKind,
    /// The name of its block or policy.
    pub name: String,
}

/// The kind of a [`Point`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PointKind {
    /// A block, which counts once it has an instance.
    Block,
    /// A condition, which counts once it has failed.
    Condition,
    /// A policy, which counts once it has refused a plan.
    Policy,
}

impl Status {
    /// Returns its word, such as `pass`.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Skip => "skip",
            Self::Pass => "pass",
            Self::Fail => "fail",
            Self::Error => "error",
        }
    }
}

impl Report {
    /// Returns the outcome of the command. An interrupt and a failed cleanup are errors.
    pub fn status(&self) -> Status {
        if self.is_interrupted || self.earlier.has_failed() {
            return Status::Error;
        }
        self.files
            .iter()
            .map(FileResult::status)
            .fold(Status::Pass, Status::max)
    }

    /// Counts the runs with an outcome.
    pub fn count(&self, status: Status) -> usize {
        self.files.iter().map(|file| file.count(status)).sum()
    }
}

impl FileResult {
    /// Returns the worst outcome of its runs and its cleanup.
    pub fn status(&self) -> Status {
        if self.cleanup.has_failed() {
            return Status::Error;
        }
        self.runs
            .iter()
            .map(|run| run.status)
            .max()
            .unwrap_or(Status::Pass)
    }

    /// Counts the runs with an outcome.
    pub fn count(&self, status: Status) -> usize {
        self.runs.iter().filter(|run| run.status == status).count()
    }
}

impl RunResult {
    /// Returns the result of a run that has not begun.
    pub fn skipped(name: &str) -> Self {
        Self {
            name: name.to_owned(),
            ..Self::default()
        }
    }

    /// Adds diagnostics, and lowers the outcome to `status` if there are any.
    pub fn add(&mut self, status: Status, diagnostics: impl IntoIterator<Item = Diagnostic>) {
        for diagnostic in diagnostics {
            self.status = self.status.max(status);
            if !self.diagnostics.contains(&diagnostic) {
                self.diagnostics.push(diagnostic);
            }
        }
    }
}

impl Cleanup {
    /// Returns true if an object may be left that should not be.
    pub fn has_failed(&self) -> bool {
        !self.left.is_empty()
            || self
                .diagnostics
                .iter()
                .any(|it| it.severity == crate::Severity::Error)
    }
}

impl Coverage {
    /// Notes a point. It stays exercised once it has been.
    pub fn note(&mut self, point: Point, is_exercised: bool) {
        *self.0.entry(point).or_default() |= is_exercised;
    }

    /// Adds the points of another run.
    pub fn merge(&mut self, other: Self) {
        for (point, is_exercised) in other.0 {
            self.note(point, is_exercised);
        }
    }
}
