//! Plans only what a branch edits, and refuses it if that reaches the work of others.

use super::PlanRun;
use crate::branch::{Branch, EditScope, Foreign, Scope};
use crate::evaluator::rounds::Describe;
use crate::run::RunError;
use pravo_model::{Address, Mode, Record};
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
        let all = self.needs();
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
        let missing = inputs.filter(|node| self.results.records.get(node).is_none());
        let needed = missing.chain(deciders).chain(&self.replaced);
        self.refuse_conflicts(branch, needed.filter(|node| is_foreign(node)).collect())?;

        let outside = all.keys().filter(|node| !chosen.contains(node));
        Ok(outside.cloned().collect())
    }

    /// Fails if the changes of a branch reach what others have changed, or would undo it.
    pub(super) async fn check_branch(&self, plan: &Plan) -> Result<(), RunError> {
        let Some(branch) = &self.context.findings.branch else {
            return Ok(());
        };
        let Scope::Edits(scope) = &branch.scope else {
            return Ok(());
        };

        let graph = &self.context.graph;
        let reads_change = |index: usize| {
            let mut dependencies = graph.nodes[index].dependencies.iter();
            dependencies.any(|node| plan.expects.contains_key(node))
        };
        let mut conflicts = self.reached_foreign(branch, reads_change).await?;

        let destroyed = plan.changes.iter().filter(|it| it.destroys_object());
        let uses = self.results.records.uses();
        let users = uses.users_of(destroyed.map(|it| &it.address));
        let has_record = |node: &&Address| self.results.records.get(node).is_some();
        let foreign = self.results.foreign.keys().filter(has_record);
        conflicts.extend(foreign.filter(|node| users.contains(node)));

        if !scope.is_current {
            conflicts.extend(self.users_since_base(scope, plan));
        }

        // The files of this checkout are then not those from which the answer was recorded.
        let is_reader = |node| branch.may_read_files(node) && !scope.reached.contains(node);
        let differing = plan.changes.iter().filter(|change| {
            change.reasons.contains(&Reason::DataDiffers) && !change.extras.unused
        });
        conflicts.extend(differing.map(|it| &it.address).filter(|it| is_reader(*it)));

        self.refuse_conflicts(branch, conflicts)
    }

    /// Returns the resources that have come to use one that a branch removes, since its base. A
    /// reference in place of an equal literal changes no configuration, so only the edges show it.
    fn users_since_base(&self, scope: &EditScope, plan: &Plan) -> Vec<&Address> {
        let removed = plan
            .changes
            .iter()
            .filter(|it| it.removed && it.destroys_object());
        let removed = Vec::from_iter(removed.map(|it| &it.address));
        if removed.is_empty() {
            return Vec::new();
        }

        let in_base = scope.dependents_in_base(removed.clone());
        let removed = BTreeSet::from_iter(removed);
        let is_new_user = |record: &&Record| {
            record.mode == Mode::Managed
                && record.dependencies.iter().any(|it| removed.contains(it))
                && !in_base.contains(&record.addr)
                && !scope.edited.contains(&record.addr)
        };

        let records = self
            .results
            .records
            .indexed()
            .map(|(_, stored)| &stored.value);
        records.filter(is_new_user).map(|it| &it.addr).collect()
    }

    /// Returns the nodes of others for which the planned values make a difference. Only those are
    /// evaluated for whose indexes `reads_change` is true.
    pub(super) async fn reached_foreign(
        &self,
        branch: &Branch,
        reads_change: impl Fn(usize) -> bool,
    ) -> Result<BTreeSet<&Address>, RunError> {
        let graph = &self.context.graph;
        let readers = self.results.foreign.keys().filter_map(|node| {
            let index = graph.index(node).filter(|it| reads_change(*it))?;
            Some((index, node))
        });
        let (indexes, nodes): (Vec<_>, Vec<_>) = readers.unzip();

        let planned = self.context.evaluator.ask(Describe(indexes)).await?;
        let changed = nodes.into_iter().zip(planned);
        let changed = changed.filter(|(node, it)| !branch.has_digest(node, &it.digest));
        Ok(changed.map(|(node, _)| node).collect())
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
