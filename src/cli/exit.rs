//! The exit codes, and the failures that lead to them.

use crate::compat_mode::CompatMode;
use pravo_engine::Diagnostic;

/// The exit code of the process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[repr(u8)]
pub(crate) enum Code {
    /// Done.
    Done = 0,
    /// An error without a code of its own.
    Error = 1,
    /// A plan with changes, where that was asked for.
    Changes = 2,
    /// The plan is stale.
    Stale = 3,
    /// Locked or reserved by another.
    Locked = 4,
    /// A policy refuses, or approvals are missing.
    Refused = 5,
    /// The specification is wrong.
    Specification = 6,
}

/// The errors of a failed command, and its exit code.
#[derive(Debug)]
pub(crate) struct Failure {
    /// The exit code.
    pub(crate) code: Code,
    /// The errors, in order.
    pub(crate) errors: Vec<Diagnostic>,
}

impl Failure {
    /// Creates a failure with one summary and exit code 1.
    pub(crate) fn new(summary: impl Into<String>) -> Self {
        Self {
            code: Code::Error,
            errors: vec![Diagnostic::error(summary)],
        }
    }
}

impl Code {
    /// Returns the code that ends the process. Clients of OpenTofu take any code but 1 for a
    /// success.
    pub(crate) fn in_mode(self, compat_mode: CompatMode) -> Self {
        match (self, compat_mode) {
            (Self::Done | Self::Changes, _) | (_, CompatMode::Pravo) => self,
            (_, CompatMode::OpenTofu) => Self::Error,
        }
    }

    /// Returns the code that the engine names by its number.
    pub(crate) fn of(number: u8) -> Self {
        let mut known = [
            Self::Done,
            Self::Stale,
            Self::Locked,
            Self::Refused,
            Self::Specification,
        ]
        .into_iter();
        known
            .find(|code| *code as u8 == number)
            .unwrap_or(Self::Error)
    }
}

impl From<pravo_engine::Error> for Failure {
    fn from(error: pravo_engine::Error) -> Self {
        Self {
            code: Code::of(error.exit_code()),
            errors: error.diagnostics().to_vec(),
        }
    }
}

impl From<String> for Failure {
    fn from(summary: String) -> Self {
        Self::new(summary)
    }
}

/// Returns the JSON document for a failed command.
pub(crate) fn document(failure: &Failure) -> serde_json::Value {
    let errors = entries(&failure.errors);
    serde_json::json!({
        "exit_code": failure.code as u8,
        "diagnostics": errors,
    })
}

/// Converts diagnostics to JSON, with one entry for each mistake.
pub(crate) fn entries(diagnostics: &[Diagnostic]) -> Vec<serde_json::Value> {
    let mistakes = diagnostics.iter().flat_map(Diagnostic::mistakes);
    mistakes.map(Diagnostic::to_json).collect()
}
