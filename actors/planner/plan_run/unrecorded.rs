//! Finds the inputs of loops and outputs that a quick plan has to refresh.
//!
//! An edited resource differs from its record, and then has its inputs refreshed. The state keeps
//! no text of a loop or an output, so their edits have to be found in other ways.

use super::PlanRun;
use crate::planner::gather;
use pravo_model::Address;
use pravo_plan::{OutputAction, Refresh};

impl PlanRun<'_> {
    /// Returns the nodes of `scope` that need a refresh, once all of them are planned.
    pub(super) async fn inputs_of_loops_and_outputs(&self, scope: &[bool]) -> Vec<usize> {
        let graph = &self.context.graph;
        if self.options.refresh != Refresh::Age
            || !graph.conventions.sees_local_changes
            || !self.errors.is_empty()
        {
            return Vec::new();
        }

        // A new loop over an outdated list may have no instances, and so leave no trace at all.
        let mut inputs =
            Vec::from_iter(self.results.deciders.all().filter_map(|it| graph.index(it)));
        inputs.retain(|it| graph.nodes[*it].decl.extras.has_unset_reads_in_loop);

        if !scope.contains(&false) {
            inputs.extend(self.inputs_of_edited_outputs().await);
        }
        inputs.retain(|it| scope[*it] && !self.is_left_out(*it));
        inputs
    }

    /// An output counts as edited if it is new, or if no resource accounts for its new value.
    async fn inputs_of_edited_outputs(&self) -> Vec<usize> {
        let (graph, results) = (&self.context.graph, &self.results);

        // The same error comes again, and is reported, when the plan is put together.
        let found = gather::outputs::find(self.context, results, &self.options).await;
        let Ok(outputs) = found.map(|it| it.changes) else {
            return Vec::new();
        };

        let has_removals = results.records.undeclared().next().is_some();
        let has_changed = |address: &Address| {
            let entry = graph.index(address).and_then(|it| results.entries.get(it));
            entry.is_some_and(|it| it.action.is_change())
                || results
                    .reads
                    .get(address)
                    .is_some_and(|(_, it)| it.is_news())
        };

        let edited = graph.outputs.iter().filter(|output| {
            outputs
                .changed
                .get(output.address.as_str())
                .is_some_and(|change| {
                    let is_explained = has_removals || output.dependencies.iter().any(has_changed);
                    change.action == OutputAction::Create || !is_explained
                })
        });
        edited
            .flat_map(|it| &it.dependencies)
            .filter_map(|it| graph.index(it))
            .collect()
    }
}
