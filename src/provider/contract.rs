//! Checks a plugin's responses against the rules of the protocol. The checks are pure, and name
//! paths but never values, which may be secret.
//!
//! Plugins built with the legacy SDK break the rules for plans and results by design, and say so in
//! their responses (`legacy`). Their violations are only logged.

mod applied;
mod parts;
mod pattern;
mod plan;
mod result;
mod sets;
mod values;

pub use applied::{CheckedResult, check_applied};
pub use plan::check_plan;
pub use result::check_result;
pub use values::{clear_write_only, unknowns, write_only};

use pattern::Mismatch;
use pravo_model::{AttributePath, Data, Type};
use pravo_proto::value::canonical;
use std::borrow::Cow;
use std::fmt;

/// A rule that a plugin broke.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The path in the object. Empty for the object itself.
    pub path: AttributePath,
    /// The problem.
    pub problem: String,
}

impl Violation {
    fn all(
        mismatches: Vec<(AttributePath, Mismatch)>,
        describe: fn(Mismatch) -> String,
    ) -> Vec<Self> {
        let violation = |(path, mismatch)| Self {
            path,
            problem: describe(mismatch),
        };
        mismatches.into_iter().map(violation).collect()
    }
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
pub type Typed<'a> = (&'a pravo_model::Block, &'a Type);

/// Brings values into the form in which they can be compared. Each has to fit the type.
fn all_canonical<'a, const N: usize>(
    values: [&'a Data; N],
    kind: &Type,
) -> Result<[Cow<'a, Data>; N], Vec<Violation>> {
    let mut report = Report::default();
    let values = values.map(|value| {
        canonical(value, kind).unwrap_or_else(|error| {
            report.add(&error.path(), error.problem);
            Cow::Borrowed(value)
        })
    });
    if report.0.is_empty() {
        Ok(values)
    } else {
        Err(report.0)
    }
}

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
