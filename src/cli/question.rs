//! Words the place that a question is about.
//!
//! The selection of a workspace outlasts the terminal, so a question is the last chance to notice
//! it. Every question that changes a state names that state with [`Place`].

use pravo_engine::{Error, Project};
use std::collections::BTreeSet;
use std::fmt;

/// The environments that a question is about. It prints as ` in the workspace "prod"`, or as
/// nothing if there is no choice.
pub(crate) struct Place(BTreeSet<String>);

impl Place {
    /// Returns the environments of some roots.
    pub(crate) fn of<'a>(projects: impl IntoIterator<Item = &'a Project>) -> Result<Self, Error> {
        let mut names = BTreeSet::new();
        for project in projects {
            names.extend(project.environment()?);
        }
        Ok(Self(names))
    }
}

impl fmt::Display for Place {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut separator = " in ";
        for name in &self.0 {
            write!(f, "{separator}{name}")?;
            separator = " and ";
        }
        Ok(())
    }
}
