//! The errors and warnings of a plugin, with their attribute paths.

use pravo_model::AttributePath;
pub use pravo_model::Severity;

/// One error or warning of a plugin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fault {
    /// Error or warning.
    pub severity: Severity,
    /// One sentence that names the thing.
    pub summary: String,
    /// The expected value and what to do. May be empty.
    pub detail: String,
    /// The attribute that it concerns. Empty for the whole object.
    pub path: AttributePath,
}

impl Fault {
    /// Creates an error about the whole object.
    pub fn error(summary: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            severity: Severity::Error,
            summary: summary.into(),
            detail: detail.into(),
            path: AttributePath::default(),
        }
    }

    /// Creates a warning about the whole object.
    pub fn warning(summary: impl Into<String>, detail: impl Into<String>) -> Self {
        Self {
            severity: Severity::Warning,
            ..Self::error(summary, detail)
        }
    }

    /// Attaches it to a top-level attribute.
    pub fn on(self, attribute: &str) -> Self {
        self.at(AttributePath::attribute(attribute))
    }

    /// Attaches it to a path.
    pub fn at(self, path: AttributePath) -> Self {
        Self { path, ..self }
    }
}

/// Errors and warnings, each kept once.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Faults(Vec<Fault>);

impl Faults {
    /// Adds one, unless the same is there.
    pub fn push(&mut self, fault: Fault) {
        if !self.0.contains(&fault) {
            self.0.push(fault);
        }
    }

    /// Adds all of another.
    pub fn extend(&mut self, other: Faults) {
        for fault in other.0 {
            self.push(fault);
        }
    }

    /// Returns true if one of them is an error.
    pub fn has_error(&self) -> bool {
        self.0.iter().any(|f| f.severity == Severity::Error)
    }

    /// Returns true if there are none.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// All of them, sorted by path, errors first.
    pub fn into_sorted(mut self) -> Vec<Fault> {
        self.0
            .sort_by(|a, b| (&a.path, a.severity).cmp(&(&b.path, b.severity)));
        self.0
    }
}

impl From<Fault> for Faults {
    fn from(fault: Fault) -> Self {
        Self(vec![fault])
    }
}
