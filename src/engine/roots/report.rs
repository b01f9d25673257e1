//! The result of previewing or applying many roots, and its formats.

use super::{PassedOver, Root};
use crate::applied::Applied;
use crate::document::{PlanDocument, TextOptions, text_of};
use crate::error::Error;
use pravo_model::Diagnostic;
use pravo_render::markdown::{self, Markdown};
use pravo_render::text::{counted, one_line};
use serde::Serialize;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::Arc;

/// The previews or the applies of all selected roots.
#[derive(Clone)]
#[non_exhaustive]
pub struct Report {
    /// The roots, in the order in which they are applied.
    pub roots: Vec<RootReport>,
    /// The directories that were not taken for roots.
    pub passed_over: Vec<PassedOver>,
    /// The error that has ended an apply and belongs to no single root, such as an interrupt.
    pub error: Option<Error>,
}

/// The preview or the apply of one root.
#[derive(Clone)]
#[non_exhaustive]
pub struct RootReport {
    /// The root.
    pub root: Root,
    /// The outcome.
    pub status: Status,
    /// The directories of the selected roots that it reads.
    pub reads: Vec<String>,
    /// The other states that it reads, as it names them.
    pub outside: Vec<String>,
    /// Its preview. The report of an apply has none.
    pub plan: Option<Arc<PlanDocument>>,
    /// The changes that its apply has made, even if that has failed.
    pub applied: Option<Applied>,
    /// The reason why it has failed or is refused.
    pub error: Option<Error>,
}

/// The outcome for one root.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Status {
    /// Its preview has a change, a move, an import or something that waits.
    Changes,
    /// Its apply has succeeded.
    Applied,
    /// The plan of the root has no changes.
    Unchanged,
    /// A policy refuses its plan, or approvals are missing.
    Refused,
    /// Its preview or its apply has failed.
    Failed,
    /// A root that it waits for has not finished.
    Blocked,
    /// A job with a higher number has taken it over.
    Superseded,
}

/// The counts of all roots together.
#[derive(Default, Serialize)]
struct Summary {
    roots: usize,
    add: usize,
    change: usize,
    destroy: usize,
    forget: usize,
}

#[derive(Serialize)]
struct RootJson<'a> {
    dir: &'a str,
    status: &'a str,
    reads: &'a [String],
    #[serde(skip_serializing_if = "Option::is_none")]
    plan: Option<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    diagnostics: Vec<Value>,
    #[serde(skip_serializing_if = "Option::is_none")]
    workspace: Option<&'a str>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    outside: &'a [String],
}

impl Status {
    /// Returns its name in texts and documents.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Changes => "changes",
            Self::Applied => "applied",
            Self::Unchanged => "unchanged",
            Self::Refused => "refused",
            Self::Failed => "failed",
            Self::Blocked => "blocked",
            Self::Superseded => "superseded",
        }
    }
}

impl Report {
    /// Returns the exit code that all failures share, or else 1. Without failures it is 0.
    pub fn exit_code(&self) -> u8 {
        let errors = self
            .roots
            .iter()
            .flat_map(|it| &it.error)
            .chain(&self.error);
        let codes = errors.map(Error::exit_code);
        codes
            .reduce(|one, other| if one == other { one } else { 1 })
            .unwrap_or(0)
    }

    /// Returns true if a preview has work, or if an apply has left some.
    pub fn has_work(&self) -> bool {
        let is_done = |it| matches!(it, Status::Unchanged | Status::Superseded | Status::Applied);
        !self.roots.iter().all(|root| is_done(root.status))
    }

    /// Returns the line with the counts of all roots.
    pub fn conclusion(&self) -> String {
        let statuses = BTreeSet::from_iter(self.roots.iter().map(|it| it.status));
        let parts = statuses.into_iter().map(|status| {
            let count = self.roots.iter().filter(|it| it.status == status).count();
            let with = if status == Status::Changes {
                "with "
            } else {
                ""
            };
            format!("{count} {with}{}", status.as_str())
        });

        let roots = format!(
            "{}: {}.",
            counted(self.roots.len(), "root"),
            Vec::from_iter(parts).join(", ")
        );
        match Summary::of(&self.roots).text(self.roots.iter().any(|it| it.applied.is_some())) {
            Some(counts) => format!("{roots} In all: {counts}."),
            None => roots,
        }
    }

    /// Renders a line for each root, and the total.
    pub fn overview(&self) -> String {
        let rows = Vec::from_iter(self.roots.iter().map(|it| (one_line(&it.name()), it)));
        let width = rows
            .iter()
            .map(|(name, _)| name.chars().count())
            .max()
            .unwrap_or(0);

        let mut text = String::new();
        for (name, root) in rows {
            let line = format!(
                "{name:width$}  {:9}  {}",
                root.status.as_str(),
                one_line(&root.details())
            );
            text.extend([line.trim_end(), "\n"]);
        }
        format!("{text}\n{}\n", self.conclusion())
    }

    /// Renders the previews for a pull request in at most `max_bytes`, or in 1,000 if that is more.
    pub fn to_markdown(&self, options: TextOptions, max_bytes: usize) -> Markdown {
        let roots = self.roots.iter().map(|root| markdown::RootPlan {
            name: root.name(),
            status: root.status.as_str(),
            details: root.details(),
            is_unchanged: root.status == Status::Unchanged,
            errors: root
                .diagnostics()
                .iter()
                .filter(|_| root.status == Status::Failed)
                .map(text_of)
                .collect(),
            plan: root.plan.as_ref().map(|it| (it.plan(), it.for_reviewers())),
        });
        let estate = markdown::Estate {
            conclusion: self.conclusion(),
            roots: roots.collect(),
            passed_over: self
                .passed_over
                .iter()
                .map(|it| format!("{}: {}", it.dir, it.reason))
                .collect(),
        };
        estate.to_markdown(
            TextOptions {
                color: false,
                ..options
            }
            .style(),
            max_bytes,
        )
    }

    /// Returns the document of `pravo plan -all --json`. It has no sensitive value.
    pub fn to_json(&self) -> Value {
        let roots = self.roots.iter().map(|it| RootJson {
            dir: &it.root.dir,
            status: it.status.as_str(),
            reads: &it.reads,
            plan: it.plan.as_ref().map(|plan| plan.to_json()),
            diagnostics: it
                .diagnostics()
                .iter()
                .flat_map(Diagnostic::mistakes)
                .map(Diagnostic::to_json)
                .collect(),
            workspace: it.root.workspace.as_deref(),
            outside: &it.outside,
        });

        let mut summary = json!(Summary::of(&self.roots));
        summary["passed_over"] = json!(self.passed_over);
        json!({"format": 1, "roots": Vec::from_iter(roots), "summary": summary})
    }
}

impl RootReport {
    pub(super) fn blocked(root: Root) -> Self {
        Self {
            root,
            status: Status::Blocked,
            reads: Vec::new(),
            outside: Vec::new(),
            plan: None,
            applied: None,
            error: None,
        }
    }

    /// Notes the error that has ended the work on the root. To be superseded is no failure.
    pub(super) fn fail(&mut self, error: Error) {
        if error.has_code(pravo_actors::codes::SUPERSEDED) {
            self.status = Status::Superseded;
            return;
        }

        self.status = match error {
            Error::Refused(_) | Error::MissingApprovals(_) => Status::Refused,
            _ => Status::Failed,
        };
        self.error = Some(error);
    }

    /// Returns the diagnostics of its error.
    pub fn diagnostics(&self) -> &[Diagnostic] {
        self.error.as_ref().map_or(&[], Error::diagnostics)
    }

    /// Returns its directory, with its workspace unless that is the default one.
    pub fn name(&self) -> String {
        match self.root.workspace.as_deref() {
            None | Some("default") => self.root.dir.clone(),
            Some(workspace) => format!("{} (workspace {workspace})", self.root.dir),
        }
    }

    /// Returns the numbers of its objects that are added, changed and destroyed, unless all are 0.
    pub fn counts(&self) -> Option<String> {
        Summary::of(std::slice::from_ref(self)).text(self.applied.is_some())
    }

    fn details(&self) -> String {
        let mut parts = Vec::from_iter(self.counts());
        if let Some(document) = &self.plan {
            let plan = document.plan();
            if parts.is_empty() && !plan.outputs.changed.is_empty() {
                parts.push(counted(plan.outputs.changed.len(), "output"));
            }
            if !plan.summary.left.is_empty() {
                parts.push("more is known after an apply".to_owned());
            }
            parts.extend(
                document
                    .verdict()
                    .approvals_needed
                    .as_ref()
                    .map(|it| format!("needs {it}")),
            );
        }

        let outside = self.outside.iter().map(|it| format!("{it} (outside)"));
        let read = Vec::from_iter(self.reads.iter().cloned().chain(outside));
        if !read.is_empty() {
            parts.push(format!("reads {}", read.join(", ")));
        }
        parts.join("; ")
    }
}

impl Summary {
    fn of(roots: &[RootReport]) -> Self {
        let mut total = Self {
            roots: roots.len(),
            ..Self::default()
        };
        for plan in roots.iter().flat_map(|it| &it.plan).map(|it| it.summary()) {
            total.add += plan.add;
            total.change += plan.change;
            total.destroy += plan.destroy;
            total.forget += plan.forget;
        }
        for applied in roots.iter().flat_map(|it| &it.applied) {
            total.add += applied.added;
            total.change += applied.changed;
            total.destroy += applied.destroyed;
            total.forget += applied.forgotten;
        }
        total
    }

    fn text(&self, is_applied: bool) -> Option<String> {
        let counts = [self.add, self.change, self.destroy, self.forget];
        let words = if is_applied {
            ["added", "changed", "destroyed", "forgotten"]
        } else {
            ["to add", "to change", "to destroy", "to forget"]
        };

        let mut parts = Vec::from_iter(
            counts
                .iter()
                .zip(words)
                .map(|(count, word)| format!("{count} {word}")),
        );
        if self.forget == 0 {
            parts.pop();
        }
        (counts != [0; 4]).then(|| parts.join(", "))
    }
}
