//! Finds the resources that have drifted and need no change.
//!
//! Some attributes change by themselves, such as the last restorable time of a database. If each
//! apply locked such a record and raised its revision, no two pull requests could both be applied.

use super::Entries;
use crate::planner::results::PlanResults;
use crate::writes::UnwrittenChanges;
use pravo_model::{Mode, Record};
use pravo_plan::drift::ReadResult;
use pravo_plan::{Action, Change, PlannedState, Reason};
use std::collections::BTreeSet;

/// Marks their entries as mere refreshes, and lets the plan carry their records as accepted.
pub(super) fn mark(unwritten: &UnwrittenChanges, results: &PlanResults, entries: &mut Entries) {
    for (change, state) in entries.changes.iter_mut().zip(&entries.planned_states) {
        // A plan that was saved while the object was gone would create it, so that has to be stale.
        let is_back = matches!(
            results.reads.get(&change.address),
            Some((_, ReadResult::Back))
        );
        if has_only_drifted(change)
            && !is_back
            && let Some(record) = results.records.get(&change.address)
            && is_otherwise_current(record, change, state)
        {
            let mut accepted = record.value.clone();
            accepted.extras.drifted_at = None;
            accepted.extras.drifted_in.clear();

            unwritten.add_refresh(record, accepted);
            change.extras.unused = true;
        }
    }
}

fn has_only_drifted(change: &Change) -> bool {
    let is_about_refresh = |reason: &Reason| {
        matches!(
            reason,
            Reason::Drift
                | Reason::DriftEarlier(_)
                | Reason::DriftIn(_)
                | Reason::Refreshed(_)
                | Reason::RefreshAll
                | Reason::RefreshSkipped
                | Reason::Full
        )
    };
    (change.mode, change.action) == (Mode::Managed, Action::NoOp)
        && !change.removed
        && change.reasons.iter().all(is_about_refresh)
}

/// Checks the differences that are not listed as reasons if a resource has another one.
fn is_otherwise_current(record: &Record, change: &Change, state: &PlannedState) -> bool {
    let extras = &change.extras;
    let was_sensitive = BTreeSet::from_iter(&extras.sensitive_before);
    *record.dependencies == *change.dependencies
        && record.extras.files == state.files
        && extras.sensitive.iter().all(|it| was_sensitive.contains(it))
}
