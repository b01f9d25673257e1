//! Refuses a replacement that may only be due to a data source whose provider waits for a change.
//!
//! OpenTofu gives such a provider its unknown values, reads the data source, and mostly finds the
//! old answer. pravo reads it only in the apply, since the provider may point elsewhere by then.

use super::{MAX_NAMED, PlanRun};
use crate::run::RunError;
use pravo_model::Address;
use pravo_plan::{Action, Change, Plan, Reason};
use std::collections::BTreeSet;

impl PlanRun<'_> {
    pub(super) fn refuse_replacements_by_late_reads(&self, plan: &Plan) -> Result<(), RunError> {
        let graph = &self.context.graph;
        if graph.conventions.drops_needless_replacements {
            return Ok(());
        }

        let changes = plan.changes.iter().filter(|it| it.action != Action::NoOp);
        let changed = BTreeSet::from_iter(changes.clone().map(|it| &it.address));
        let awaited_by = |read: &Change| {
            let instance = graph.instances.get(read.provider.as_str());
            let inputs = instance.into_iter().flat_map(|it| &it.dependencies);
            Vec::from_iter(inputs.filter(|it| changed.contains(it)))
        };

        // The answer is unknown, and so may be whatever is made from it.
        let reads = changes.clone().filter(|it| it.action == Action::Read);
        let late = Vec::from_iter(reads.filter(|it| !awaited_by(it).is_empty()));
        let is_below = graph
            .graph
            .reachable(late.iter().filter_map(|it| graph.index(&it.address)));
        let is_doubtful = |input: &Address| graph.index(input).is_some_and(|it| is_below[it]);

        let replaced = changes.filter(|it| it.action == Action::Replace);
        let doubtful = replaced.filter(|change| {
            change.reasons.iter().any(|reason| {
                matches!(reason, Reason::InputsUnknown(inputs) if inputs.iter().any(is_doubtful))
            })
        });
        let doubtful = Vec::from_iter(doubtful.map(|it| &it.address));
        if doubtful.is_empty() {
            return Ok(());
        }

        let spelling = &graph.spelling;
        let awaited = BTreeSet::from_iter(late.iter().flat_map(|it| awaited_by(it)));
        let error = RunError::failed(format!(
            "these would be replaced, perhaps only because {} can't be read before its provider \
             is configured: {}",
            spelling.few(late.iter().map(|it| &it.address), MAX_NAMED),
            spelling.few(doubtful, MAX_NAMED)
        ));
        Err(error.with_advice(&format!(
            "first apply what that provider uses, with {}: {}",
            spelling.syntax.selecting_flag(),
            spelling.few(awaited, MAX_NAMED)
        )))
    }
}
