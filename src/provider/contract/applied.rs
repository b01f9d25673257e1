//! Decides what to record after an apply call, whatever the plugin returned.

use super::result::check_result;
use super::values::{clear_write_only, report_write_only, unknowns};
use super::{Report, Typed, Violation};
use crate::Applied;
use pravo_model::{AttributePath, Data, Severity};

/// The result of an apply call, cleaned up so that it can be recorded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckedResult {
    /// The object, without unknown and write-only values; null when there is none.
    pub state: Data,
    /// The violations that count as errors.
    pub errors: Vec<Violation>,
    /// The violations of a legacy plugin, which are only logged.
    pub tolerated: Vec<Violation>,
}

/// Checks the result of an apply call against its plan. Depending on the errors, the caller then
/// records the new object, the prior one, or nothing.
pub fn check_applied(typed: Typed<'_>, planned: &Data, answer: &Applied) -> CheckedResult {
    let (block, of) = typed;
    let mut errors = Report::default();
    let mut state = answer.state.clone();
    if !state.is_wholly_known() {
        for path in unknowns(&state, of) {
            errors.add(&path, "is still unknown after the change");
        }
        state = without_unknowns(state);
    }
    report_write_only(&mut errors, block, &state);
    clear_write_only(block, &mut state);
    let failed = |errors: &Report| {
        !errors.0.is_empty()
            || answer
                .diagnostics
                .iter()
                .any(|d| d.severity == Severity::Error)
    };
    let mut tolerated = Vec::new();
    if !failed(&errors) && !planned.is_null() && !state.is_null() {
        let broken = check_result((block, of), planned, &state);
        if answer.legacy {
            tolerated = broken;
        } else {
            errors.0.extend(broken)
        }
    }
    if !failed(&errors) && planned.is_null() != state.is_null() {
        let problem = if planned.is_null() {
            "the object was to be deleted, but still exists"
        } else {
            "the object was to exist, but does not"
        };
        errors.add(&AttributePath::default(), problem);
    }
    CheckedResult {
        state,
        errors: errors.0,
        tolerated,
    }
}

fn without_unknowns(value: Data) -> Data {
    match value {
        Data::Unknown => Data::Null,
        Data::List(items) => Data::List(items.into_iter().map(without_unknowns).collect()),
        Data::Map(entries) => {
            let entries = entries.into_iter();
            Data::Map(entries.map(|(k, v)| (k, without_unknowns(v))).collect())
        }
        Data::Dynamic(own, inner) => Data::Dynamic(own, Box::new(without_unknowns(*inner))),
        known => known,
    }
}
