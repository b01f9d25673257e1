//! Plans only what a branch edits, and refuses it if that reaches the work of others.

use super::PlanRun;
use crate::branch::{Branch, EditScope, Foreign, Scope};
use crate::run::RunError;
use pravo_model::Address;
use pravo_plan::saved::{closure, reversed};
use pravo_plan::{Plan, Reason};
use std::collections::BTreeSet;

impl PlanRun<'_> {
    /// Looks for work of others that only the planned changes show. Returns true if there is any,
    /// so that the nodes have to be planned again without it.
    pub(super) async fn finds_more_foreign_work(&mut self) -> Result<bool, RunError> {
        let context = self.context;
        let Some(branch) = &context.findings.branch else {
            return Ok(false);
        };
        if context.cancellation.is_set() {
            return Ok(false);
        }

        let found = match &branch.scope {
            Scope::Edits(scope) => self.changed_by_terraform(branch, scope).await?,
            Scope::Merged(scope) => self.more_unmerged_work(branch, scope).await?,
        };
        let has_found = !found.is_empty();
        self.found_foreign.extend(found);
        Ok(has_found)
    }

    /// Returns the nodes and records that a branch neither reaches nor needs. The work of others is
    /// among them, and is read as it is recorded.
    pub(super) fn outside_of(
        &self,
        branch: &Branch,
        scope: &EditScope,
    ) -> Result<BTreeSet<Address>, RunError> {
        let is_foreign = |node: &Address| self.results.foreign.contains_key(node);
        let all = self.selector().needs();
        let mut needs = all.clone();
        needs.retain(|node, _| !is_foreign(node));
        needs
            .values_mut()
            .for_each(|it| it.retain(|node| !is_foreign(node)));

        let starts = scope.reached.iter().chain(&self.replaced);
        let starts = BTreeSet::from_iter(starts.filter(|node| !is_foreign(node)));
        let near = starts
            .iter()
            .flat_map(|node| self.results.deciders.near(node));
        let deciders = BTreeSet::from_iter(near.flatten());

        let needed_by = reversed(&needs);
        let mut chosen = closure(starts, &needed_by);
        chosen.extend(&deciders);
        let chosen = closure(chosen, &needs);

        // A record can stand in for the node of another branch, unless it is gone or has to decide.
        let inputs = chosen.iter().filter_map(|node| all.get(*node)).flatten();
        let missing = inputs.filter(|node| self.results.records.get(node).is_none_or(|it| it.gone));
        let needed = missing.chain(deciders).chain(&self.replaced);
        self.refuse_conflicts(branch, needed.filter(|node| is_foreign(node)).collect())?;

        let outside = all.keys().filter(|node| !chosen.contains(node));
        Ok(outside.cloned().collect())
    }

    /// Fails if a change of a branch waits for values that only the work of others could give it.
    pub(super) fn refuse_unreadable_inputs(&self) -> Result<(), RunError> {
        let Some(branch) = &self.context.findings.branch else {
            return Ok(());
        };

        let (graph, entries) = (&self.context.graph, &self.results.entries);
        let is_unknown = |index: &usize| {
            let entry = entries.get(*index);
            entry.is_some_and(|it| it.planned_state.config_hash.is_none())
        };
        let readers = entries.indexes().filter(is_unknown);
        let inputs = readers.flat_map(|it| graph.inputs(it));

        let mut unreadable = BTreeSet::new();
        unreadable.extend(inputs.map(|it| graph.graph.address(it)).filter(|input| {
            self.results.foreign.contains_key(*input) && self.has_older_schema(input)
        }));
        self.refuse_conflicts(branch, unreadable)
    }

    /// Returns true if the record of a node gives no values until its provider has upgraded it,
    /// which a plan does not do for a node that it leaves out.
    pub(super) fn has_older_schema(&self, node: &Address) -> bool {
        let graph = &self.context.graph;
        let declared = graph.index(node).zip(self.results.records.get(node));
        declared.is_some_and(|(index, record)| graph.nodes[index].typed.is_newer_than(record))
    }

    /// Fails if a data source that the branch does not edit has read other files than before.
    pub(super) fn refuse_other_files(&self, plan: &Plan) -> Result<(), RunError> {
        let Some(branch) = &self.context.findings.branch else {
            return Ok(());
        };
        let Scope::Edits(scope) = &branch.scope else {
            return Ok(());
        };

        // The files of this checkout are then not those from which the answer was recorded.
        let is_reader = |node| branch.may_read_files(node) && !scope.reached.contains(node);
        let differing = plan.changes.iter().filter(|change| {
            change.reasons.contains(&Reason::DataDiffers) && !change.extras.unused
        });
        let readers = differing.map(|it| &it.address).filter(|it| is_reader(*it));
        self.refuse_conflicts(branch, readers.collect())
    }

    /// Fails if there are any nodes that the plan needs and others have changed.
    pub(super) fn refuse_conflicts(
        &self,
        branch: &Branch,
        nodes: BTreeSet<&Address>,
    ) -> Result<(), RunError> {
        if nodes.is_empty() {
            return Ok(());
        }
        let unknown = Foreign::OF_UNKNOWN;
        let describe = |node| (node, self.results.foreign.get(node).unwrap_or(&unknown));
        Err(branch.conflict(nodes.into_iter().map(describe)))
    }
}
