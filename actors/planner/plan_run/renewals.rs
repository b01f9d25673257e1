//! Leaves a `-replace` to the apply that is halfway through it.

use super::PlanRun;
use crate::node::plan::Entry;
use crate::run::RunError;
use pravo_model::Address;
use pravo_model::transaction::ForcedChanges;
use pravo_plan::saved::{closure, reversed};
use pravo_plan::{Action, Reason};
use std::collections::BTreeSet;

impl PlanRun<'_> {
    /// Leaves out the resources that lack an object only because another apply is halfway through
    /// a `-replace`, with all that depends on them.
    pub(super) async fn leave_renewals(&mut self) -> Result<(), RunError> {
        for apply in self.jobs.running.clone() {
            let is_missing = |node: &&Address| {
                let entry = self.entry_of(node);
                entry.is_some_and(|it| it.action == Action::Create)
            };
            let missing = BTreeSet::from_iter(apply.nodes.iter().filter(is_missing));
            if missing.is_empty() {
                continue;
            }
            let Some(forced_changes) = self.context.locker.renewal_of(&apply).await? else {
                continue;
            };

            let needed_by = reversed(&self.selector().needs());
            let mut below = closure(missing, &needed_by);
            below.retain(|node| !node.is_group());
            if !self.has_own_work(&below, &forced_changes) {
                let graph = &self.context.graph;
                let indexes = Vec::from_iter(below.iter().filter_map(|node| graph.index(node)));
                self.results.forget(graph, &indexes);
                self.results.left_out.extend(below.into_iter().cloned());
            }
        }
        Ok(())
    }

    /// Returns true if this plan may change these nodes beyond what the running `-replace` does.
    fn has_own_work(&self, nodes: &BTreeSet<&Address>, forced_changes: &ForcedChanges) -> bool {
        let graph = &self.context.graph;
        let is_own = |node: &&Address| {
            let Some(entry) = self.entry_of(node) else {
                return graph.index(node).is_none() && !self.results.left_out.contains(*node);
            };
            let hash = entry.planned_state.config_hash.as_deref();
            let is_edited = forced_changes
                .replaced
                .get(*node)
                .is_some_and(|it| hash != Some(it));
            let is_requested = self.requests.get(*node);
            let is_requested =
                is_requested.is_some_and(|it| it.contains(&Reason::ReplacementRequested));
            is_edited || is_requested || !forced_changes.covers(node, &graph.fingerprint)
        };

        let mut read = graph.outputs.iter().flat_map(|it| it.dependencies.iter());
        let may_hide_output =
            forced_changes.fingerprint != graph.fingerprint && read.any(|it| nodes.contains(it));
        may_hide_output || nodes.iter().any(is_own)
    }

    fn entry_of(&self, node: &Address) -> Option<&Entry> {
        self.results.entries.get(self.context.graph.index(node)?)
    }
}
