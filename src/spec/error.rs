//! The errors from loading, evaluating or converting a specification.

use crate::codes;
use pravo_model::Diagnostic;
pub use pravo_model::Position;
use std::fmt;

/// One or more errors from one stage. They give exit code 6, or 1 if the environment is at fault.
///
/// Each is printed as `Error: ` and its summary, followed by its detail lines.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SpecErrors(pub Vec<Diagnostic>, bool);

impl SpecErrors {
    /// Creates an error with only a summary.
    pub fn one(summary: impl Into<String>) -> Self {
        Self::at(summary, None)
    }

    /// Creates an error that a log shows below a heading.
    pub(crate) fn under(heading: &str, message: impl Into<String>) -> Self {
        let message = message.into();
        Diagnostic::group(heading, &message, Self::one(&message).0).into()
    }

    /// Creates an error with a summary and an optional source position.
    pub fn at(summary: impl Into<String>, position: Option<&Position>) -> Self {
        Diagnostic::error(summary)
            .with_code(codes::INVALID)
            .at(position)
            .into()
    }

    /// Gives all errors a code.
    pub(crate) fn with_code(self, code: &'static str) -> Self {
        let errors = self.0.into_iter().map(|error| error.with_code(code));
        Self(errors.collect(), self.1)
    }

    /// Like [`Self::at`], for an error in the environment or the command line.
    pub fn outside(summary: impl Into<String>, position: Option<&Position>) -> Self {
        Self(Self::at(summary, position).0, true)
    }

    /// Returns true if the environment or the command line is at fault, not the specification.
    pub fn is_outside(&self) -> bool {
        self.1
    }

    /// Adds the errors of another.
    pub fn append(&mut self, mut other: Self) {
        if !other.0.is_empty() {
            self.1 = other.1 && (self.1 || self.0.is_empty());
        }
        self.0.append(&mut other.0);
    }

    /// Converts the list to a result.
    ///
    /// # Errors
    /// Returns the errors unless there are none.
    pub fn into_result(self) -> Result<(), Self> {
        if self.0.is_empty() {
            return Ok(());
        }
        Err(self)
    }
}

impl From<Diagnostic> for SpecErrors {
    fn from(error: Diagnostic) -> Self {
        Self(vec![error], false)
    }
}

impl From<Vec<Diagnostic>> for SpecErrors {
    fn from(errors: Vec<Diagnostic>) -> Self {
        Self(errors, false)
    }
}

impl fmt::Display for SpecErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, error) in self.0.iter().enumerate() {
            if index > 0 {
                f.write_str("\n")?;
            }
            write!(f, "Error: {}", error.summary)?;
            if !error.detail.is_empty() {
                write!(f, "\n{}", error.detail)?;
            }
        }
        Ok(())
    }
}

impl std::error::Error for SpecErrors {}
