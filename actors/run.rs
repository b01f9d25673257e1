//! The errors and results of a run.

use crate::codes;
use pravo_model::Data;
use pravo_model::diagnostic::shell_word;
use pravo_model::{
    Address, CommandHints, Diagnostic, LockKind, Outputs, Revision, Severity, Spelling,
    TransactionId,
};
use pravo_store::LockError;
use pravo_team::Refusal;
use std::collections::{BTreeMap, HashSet};
use std::fmt;

/// The kind of failure, which determines the exit code.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ErrorKind {
    /// Provider, store or anything else: exit code 1.
    Failed,
    /// The plan no longer holds: exit code 3.
    Stale,
    /// Locked or reserved by another, or a lock was lost: exit code 4.
    Locked,
    /// A policy refuses, or approvals are missing: exit code 5.
    Refused,
    /// The specification is wrong: exit code 6.
    Specification,
}

impl ErrorKind {
    /// Returns the exit code.
    pub fn code(self) -> u8 {
        match self {
            Self::Failed => 1,
            Self::Stale => 3,
            Self::Locked => 4,
            Self::Refused => 5,
            Self::Specification => 6,
        }
    }
}

/// The error of a run: its diagnostics, and the kind that determines the exit code.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RunError {
    /// The kind of failure.
    pub error_kind: ErrorKind,
    /// The errors, with their related warnings. Never empty.
    pub diagnostics: Vec<Diagnostic>,
}

impl RunError {
    /// Creates a general failure with only a summary.
    pub fn failed(summary: impl Into<String>) -> Self {
        Self::of(ErrorKind::Failed, Diagnostic::error(summary))
    }

    /// Creates a specification error with only a summary.
    pub fn specification(summary: impl Into<String>) -> Self {
        Self::of(ErrorKind::Specification, Diagnostic::error(summary))
    }

    /// Creates the error for a stale plan, with a line for each reason.
    pub fn stale(
        is_saved: bool,
        reasons: &[impl fmt::Display],
        command_hints: &CommandHints,
    ) -> Self {
        let mut diagnostic = Diagnostic::error(if is_saved {
            // The command that saved the plan had flags of its own, which are not known here.
            "saved plan is stale; run \"pravo plan\" again:".to_owned()
        } else {
            format!(
                "the plan changed while it waited; run {} again:",
                command_hints.quote("apply")
            )
        });
        for reason in reasons {
            diagnostic.add_cause("- ", Diagnostic::error(reason.to_string()));
        }
        Self::of(ErrorKind::Stale, diagnostic)
    }

    /// Creates the error for a run that could not get its locks. `what` is the command, such as
    /// `apply`.
    pub fn rejected(what: &str, refusal: &LockError, spelling: &Spelling) -> Self {
        Self::rejected_with(what, refusal, spelling, None)
    }

    /// Like [`RunError::rejected`], with more advice.
    pub(crate) fn rejected_with(
        what: &str,
        refusal: &LockError,
        spelling: &Spelling,
        advice: Option<&str>,
    ) -> Self {
        let held = match refusal {
            LockError::State(error) => return Self::failed(error.to_string()),
            LockError::Held { lock, .. } => Some(lock),
            LockError::Left { .. } => None,
        };
        let of_command = held.filter(|lock| lock.kind == LockKind::Lock);

        let mut error = Diagnostic::error(format!("{what} rejected: {}", refusal.text(spelling)));
        error.address = held.map(|lock| lock.addr.clone());
        if of_command.is_some() && what != "edit" {
            error.add_help("wait for that command, or pass -lock-timeout=5m");
        }
        if let Some(advice) = advice {
            error.add_help(advice);
        }
        if let Some(lock) = of_command {
            let command = format!("force-unlock {}", shell_word(&lock.id()));
            error.suggest(
                "only if that command was killed, release its locks with",
                &spelling.command_hints,
                &command,
            );
        }
        Self::of(ErrorKind::Locked, error)
    }

    /// Creates an error from one diagnostic, which gets the code of a refusal.
    pub fn of(error_kind: ErrorKind, diagnostic: Diagnostic) -> Self {
        let diagnostic = match error_kind {
            ErrorKind::Stale => diagnostic.with_code(codes::STALE_PLAN),
            ErrorKind::Locked => diagnostic.with_code(codes::LOCKED),
            ErrorKind::Refused => diagnostic.with_code(codes::POLICY),
            ErrorKind::Failed | ErrorKind::Specification => diagnostic,
        };
        Self {
            error_kind,
            diagnostics: vec![diagnostic],
        }
    }

    /// Returns true if the job has given way to a newer one, which no wait can change.
    pub(crate) fn has_given_way(&self) -> bool {
        let mut found = self.diagnostics.iter().filter_map(Diagnostic::code);
        found.any(|code| [codes::SUPERSEDED, codes::OLDER_COMMIT].contains(&code))
    }

    /// Combines errors, dropping duplicate diagnostics. The first one determines the kind.
    pub(crate) fn all(errors: Vec<Self>) -> Option<Self> {
        let error_kind = errors.first()?.error_kind;
        let mut seen = HashSet::new();
        let mut diagnostics: Vec<Diagnostic> =
            errors.into_iter().flat_map(|e| e.diagnostics).collect();
        diagnostics.retain(|d| {
            seen.insert((
                d.severity == Severity::Error,
                d.summary.clone(),
                d.detail.clone(),
            ))
        });
        Some(Self {
            error_kind,
            diagnostics,
        })
    }

    /// Adds a line of advice to the last diagnostic.
    #[must_use]
    pub fn with_advice(mut self, advice: &str) -> Self {
        if let Some(last) = self.diagnostics.last_mut() {
            last.add_help(advice);
        }
        self
    }

    /// Gives each of its diagnostics a code.
    pub(crate) fn with_code(self, code: &'static str) -> Self {
        let diagnostics = self.diagnostics.into_iter();
        Self {
            diagnostics: diagnostics.map(|it| it.with_code(code)).collect(),
            ..self
        }
    }

    /// Adds advice on how to forget a resource whose object can't be destroyed.
    pub(crate) fn with_way_to_forget(mut self, address: &Address, spelling: &Spelling) -> Self {
        if let Some(last) = self.diagnostics.last_mut() {
            let address = spelling.argument(address);
            last.suggest(
                "if the object is gone or is to stay, forget it with",
                &spelling.command_hints,
                &format!("state rm {address}"),
            );
        }
        self
    }

    /// Appends another error, and keeps the kind of this one.
    pub(crate) fn join(&mut self, other: Self) {
        for diagnostic in other.diagnostics {
            if !self.diagnostics.contains(&diagnostic) {
                self.diagnostics.push(diagnostic);
            }
        }
    }
}

impl From<pravo_spec::SpecErrors> for RunError {
    fn from(errors: pravo_spec::SpecErrors) -> Self {
        Self {
            error_kind: if errors.is_outside() {
                ErrorKind::Failed
            } else {
                ErrorKind::Specification
            },
            diagnostics: errors.0,
        }
    }
}

impl From<pravo_store::Error> for RunError {
    fn from(error: pravo_store::Error) -> Self {
        Self::failed(error.to_string())
    }
}

impl fmt::Display for RunError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (at, diagnostic) in self.diagnostics.iter().enumerate() {
            let word = match diagnostic.severity {
                Severity::Error => "Error",
                Severity::Warning => "Warning",
            };
            let start = if at > 0 { "\n" } else { "" };
            write!(f, "{start}{word}: {}", diagnostic.summary)?;
            if !diagnostic.detail.is_empty() {
                write!(f, "\n{}", diagnostic.detail)?;
            }
        }
        Ok(())
    }
}

impl std::error::Error for RunError {}

/// A plan that was made without writing moves and imports.
#[derive(Debug)]
pub enum TrialPlan {
    /// The plan has no unwritten moves or imports, so it can be applied.
    Final(pravo_plan::Plan),
    /// The plan has unwritten moves or imports. Policies can check it, but an apply needs a new
    /// plan.
    Unwritten(pravo_plan::Plan),
}

/// The result of checking the resources for drift.
#[derive(Clone, Debug)]
pub struct Drift {
    /// The resources that changed outside pravo.
    pub report: pravo_plan::drift::DriftReport,
    /// Warnings, one line each.
    pub warnings: Vec<String>,
    /// The error that prevented the remaining resources from being checked, if there was one.
    pub error: Option<RunError>,
}

/// The configurations and values of ephemeral resources, by their addresses.
#[derive(Clone, Default, PartialEq)]
pub struct GivenValues(pub(crate) BTreeMap<Address, [Data; 2]>);

/// Leaves out the values, which are secrets.
impl std::fmt::Debug for GivenValues {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_set().entries(self.0.keys()).finish()
    }
}

/// The result of an apply.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Applied {
    /// Objects created, including replacements.
    pub added: usize,
    /// Objects changed in place.
    pub changed: usize,
    /// Objects destroyed, also replaced ones.
    pub destroyed: usize,
    /// Records dropped without touching their objects.
    pub forgotten: usize,
    /// Nodes that failed.
    pub failed: usize,
    /// Nodes that were not started.
    pub not_started: usize,
    /// The transaction; `None` if there was nothing to write.
    pub txn: Option<TransactionId>,
    /// The outputs as they are recorded now.
    pub outputs: Outputs,
    /// The nodes whose changes were applied, each with its new revision.
    pub done: BTreeMap<Address, Revision>,
    /// The ephemeral values that those nodes have read, as far as they stay valid.
    pub ephemerals: GivenValues,
    /// The names of what is left for the next apply, if anything is.
    pub left: Option<String>,
    /// True if other jobs were running, so that only another plan can tell what is left to do.
    pub plans_again: bool,
    /// True if a failed change has altered its record or left its lock, so that the same plan can't
    /// do the rest.
    pub outdates_plan: bool,
    /// The errors, in the order of the plan. `None` after a success.
    pub error: Option<RunError>,
}

impl Applied {
    /// Returns the summary for the transaction: `N added, N changed, N destroyed`, and what was
    /// forgotten.
    pub fn summary(&self) -> String {
        let mut text = format!(
            "{} added, {} changed, {} destroyed",
            self.added, self.changed, self.destroyed
        );
        if self.forgotten > 0 {
            text.push_str(&format!(", {} forgotten", self.forgotten));
        }
        text
    }
}

impl From<Refusal> for RunError {
    fn from(refusal: Refusal) -> Self {
        let mut diagnostic = Diagnostic::error(refusal.to_string());
        if let Some(help) = refusal.help() {
            diagnostic.add_help(help);
        }

        let code = match refusal {
            Refusal::Superseded { .. } => codes::SUPERSEDED,
            _ => codes::OLDER_COMMIT,
        };
        job_order_error(diagnostic, code)
    }
}

/// Returns the error of a job that may not plan again in place of its saved plan, for these
/// reasons.
pub fn beyond_saved_plan(reasons: &[String]) -> RunError {
    let mut diagnostic =
        Diagnostic::error("saved plan is stale, and no new plan can stand in for it:");
    for reason in reasons {
        diagnostic.add_cause("- ", Diagnostic::error(reason));
    }
    job_order_error(
        diagnostic.with_help("run this job again, from its plan on"),
        codes::BEYOND_SAVED_PLAN,
    )
}

/// Returns the error of a job that has to stop for another. Planning again would not help.
pub(crate) fn job_order_error(diagnostic: Diagnostic, code: &'static str) -> RunError {
    RunError {
        error_kind: ErrorKind::Stale,
        diagnostics: vec![diagnostic.with_code(code)],
    }
}
