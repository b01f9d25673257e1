//! Checks a plugin's responses against the rules of the protocol. The checks are pure, and name
//! paths but never values, which may be secret.
//!
//! Plugins built with the legacy SDK break the rules for plans and results by design, and say so in
//! their responses (`legacy`). Their violations are only logged.

mod applied;
mod equal;
mod plan;
mod sets;
mod values;

pub use applied::{CheckedResult, check_applied};
pub use plan::check_plan;
pub use values::{check_result, clear_write_only, unknowns, write_only};

use pravo_model::AttributePath;
use std::fmt;

/// A rule that a plugin broke.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The path in the object. Empty for the object itself.
    pub path: AttributePath,
    /// The problem.
    pub problem: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.path.0.is_empty() {
            f.write_str(&self.problem)
        } else {
            write!(f, "{}: {}", self.path, self.problem)
        }
    }
}

/// The block of a schema, and its implied type.
pub type Typed<'a> = (&'a pravo_model::Block, &'a pravo_model::Type);

/// Collects violations.
#[derive(Default)]
struct Report(Vec<Violation>);

impl Report {
    fn add(&mut self, path: &AttributePath, problem: impl Into<String>) {
        self.0.push(Violation {
            path: path.clone(),
            problem: problem.into(),
        });
    }
}

#[cfg(test)]
mod tests;
