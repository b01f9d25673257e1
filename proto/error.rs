//! The error for an invalid value, with its path.

use crate::types;
use pravo_model::json::{self, Problem};
use pravo_model::{AttributePath, PathStep};
use std::fmt;

/// The deepest nesting of a value that is read or written. Real values stay below 50.
pub(crate) const MAX_DEPTH: usize = 200;

/// A value that does not match its type, or bytes that are no value.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ValueError {
    /// The path of the error, innermost step first.
    reversed: Vec<PathStep>,
    /// The problem. It never contains the value itself, which may be secret.
    pub problem: String,
}

impl ValueError {
    pub(crate) fn new(problem: impl Into<String>) -> Self {
        Self {
            reversed: Vec::new(),
            problem: problem.into(),
        }
    }

    /// Prepends a step to the path of the error.
    pub(crate) fn inside(mut self, step: PathStep) -> Self {
        self.reversed.push(step);
        self
    }

    /// Returns the path of the error.
    pub fn path(&self) -> AttributePath {
        AttributePath(self.reversed.iter().rev().cloned().collect())
    }
}

impl From<json::Error> for ValueError {
    fn from(error: json::Error) -> Self {
        let mut reversed = error.reversed_path;
        let problem = match (error.problem, reversed.first().cloned()) {
            (Problem::WrongType(kind), _) => format!("expected {}", types::name(&kind)),
            (Problem::NotInSchema, Some(PathStep::Attribute(name))) => {
                reversed.remove(0);
                format!("the type has no attribute {name:?}")
            }
            (problem, _) => format!("the value {problem}"),
        };
        Self { reversed, problem }
    }
}

impl fmt::Display for ValueError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.reversed.is_empty() {
            f.write_str(&self.problem)
        } else {
            write!(f, "{}: {}", self.path(), self.problem)
        }
    }
}

impl std::error::Error for ValueError {}

/// Refuses a depth beyond [`MAX_DEPTH`].
pub(crate) fn check_depth(depth: usize) -> Result<(), ValueError> {
    if depth > MAX_DEPTH {
        return Err(ValueError::new(format!(
            "the value is nested more than {MAX_DEPTH} levels deep"
        )));
    }
    Ok(())
}
