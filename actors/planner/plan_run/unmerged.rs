//! Leaves the work of unmerged branches out of a plan with `-skip-unmerged`, with all that would
//! change it.
//!
//! A node that is left out is read as it is recorded. Each search here only adds nodes to those,
//! so the repeated plans come to an end.

use super::PlanRun;
use crate::branch::{Branch, Cause, Foreign, MergedScope, Scope};
use crate::evaluator::rounds::Describe;
use crate::run::RunError;
use pravo_model::branch::Settlement;
use pravo_model::{Address, Mode};
use pravo_plan::coverage::{Outside, Verdict};
use pravo_plan::saved::{Selection, reversed};
use pravo_plan::{Plan, Reason};
use std::collections::BTreeMap;
use std::sync::Arc;

/// The result of comparing a plan of main with the notes of branches.
pub(super) struct CheckedNotes<'a> {
    branch: &'a Branch,
    /// The work of open branches that only its changes show, if it does not leave that alone.
    undone: BTreeMap<Address, Foreign>,
    settlement: Option<Settlement>,
}

impl CheckedNotes<'_> {
    pub(super) fn add_to(self, plan: &mut Plan) {
        self.branch.note_undone_nodes(plan, &self.undone);
        plan.settlement = self.settlement.map(Arc::new);
    }
}

impl<'a> PlanRun<'a> {
    /// Leaves out the work of others, all that can't be planned without it, and all that the user
    /// has not selected.
    ///
    /// # Errors
    /// Fails if `-target` selects something that has to be left out.
    pub(super) fn leave_out_unmerged(
        &mut self,
        branch: &Branch,
        scope: &MergedScope,
    ) -> Result<(), RunError> {
        let mut needs = self.selector().needs();
        self.add_blocked(branch, &needs);

        let foreign = &self.results.foreign;
        for (node, needed) in &mut needs {
            needed.retain(|it| !foreign.contains_key(it) || self.is_blocked_by(node, it));
        }
        let mut left_out = self
            .selector()
            .unselected(&needs, |name| !scope.is_value_target(name))?;

        if matches!(self.options.selection, Selection::Only(_)) {
            let is_selected = |node: &Address| needs.contains_key(node) && !left_out.contains(node);
            let selected = foreign
                .iter()
                .filter(|(node, it)| it.is_written() && is_selected(node));
            self.refuse_conflicts(branch, selected.map(|(node, _)| node).collect())?;
        }

        self.results.foreign.retain(|node, _| !node.is_group());
        let known = self
            .results
            .foreign
            .keys()
            .filter(|it| needs.contains_key(*it));
        left_out.extend(known.cloned());
        self.leave_out(left_out)
    }

    /// Returns true if a node is left to another branch, and its record stands in for it.
    pub(super) fn is_read_as_recorded(&self, index: usize) -> bool {
        let address = self.context.graph.graph.address(index);
        self.results.stands_in(self.context, address)
    }

    /// Adds the nodes and records that need more than the records of what is left out.
    fn add_blocked(&mut self, branch: &Branch, needs: &BTreeMap<Address, Vec<Address>>) {
        let needed_by = reversed(needs);
        let mut open = Vec::from_iter(self.results.foreign.keys().cloned());

        while let Some(needed) = open.pop() {
            for node in needed_by.get(&needed).into_iter().flatten() {
                if self.results.foreign.contains_key(node) || !self.is_blocked_by(node, &needed) {
                    continue;
                }

                let has_change = self.is_resource(node) && branch.differs(node);
                let cause = if has_change {
                    Cause::Waits
                } else {
                    Cause::Follows
                };
                let left = self.results.foreign[&needed].with_cause(cause);
                self.results.foreign.insert(node.clone(), left);
                open.push(node.clone());
            }
        }
    }

    /// Returns true if a node can't be planned once another that it needs is left out. A delete
    /// needs the plans of its users, and any other node needs only records.
    fn is_blocked_by(&self, node: &Address, needed: &Address) -> bool {
        let (graph, records) = (&self.context.graph, &self.results.records);
        let is_declared = |it: &Address| !it.is_group() && graph.index(it).is_some();
        let is_deleted = records.get(node).is_some() && !is_declared(node);
        let lacks_values = records.get(needed).is_none() || self.has_older_schema(needed);
        is_deleted || !is_declared(needed) || lacks_values
    }

    fn is_resource(&self, address: &Address) -> bool {
        let graph = &self.context.graph;
        let declared = graph.index(address).and_then(|it| graph.nodes.get(it));
        let mode = declared.map(|it| it.decl.mode);
        mode.or(self.results.records.get(address).map(|it| it.mode)) == Some(Mode::Managed)
    }

    /// Returns the nodes and records that the plan has to leave out too.
    ///
    /// # Errors
    /// Fails if a change that `-target` selects would reach the work of others.
    pub(super) async fn more_unmerged_work(
        &mut self,
        branch: &Branch,
        scope: &MergedScope,
    ) -> Result<BTreeMap<Address, Foreign>, RunError> {
        let undone = self.undone_work_of_branches(branch, scope).await?;
        if !undone.is_empty() {
            return Ok(undone);
        }

        let mut ties = self.ties().await?;
        ties.retain(|it| {
            it.outside == Outside::OtherBranch && matches!(it.verdict(), Verdict::Wait(_))
        });
        if matches!(self.options.selection, Selection::Only(_)) {
            self.refuse_conflicts(branch, ties.iter().map(|it| &it.other).collect())?;
        }
        let waiting = BTreeMap::from_iter(ties.into_iter().map(|tie| {
            let awaited = self.results.foreign.get(&tie.other);
            let awaited = awaited.unwrap_or(&Foreign::OF_UNKNOWN);
            (tie.changed, awaited.with_cause(Cause::Waits))
        }));
        if waiting.is_empty() {
            self.settle_unclear(branch, scope).await?;
        }
        Ok(waiting)
    }

    /// Compares the planned changes with the notes of branches, unless the plan has `-base`.
    pub(super) async fn check_notes(&self) -> Result<Option<CheckedNotes<'a>>, RunError> {
        let findings = &self.context.findings;
        let Some(branch) = findings.branch.as_ref().or(findings.open_branches.as_ref()) else {
            return Ok(None);
        };
        let Scope::Merged(scope) = &branch.scope else {
            return Ok(None);
        };

        let mut undone = BTreeMap::new();
        let mut found = &self.results.foreign;
        if findings.branch.is_none() {
            undone = self.undone_work_of_branches(branch, scope).await?;
            found = &undone;
        }

        let is_whole = matches!(self.options.selection, Selection::All);
        let log_start = self.jobs.log_start.as_deref().filter(|_| is_whole);
        Ok(Some(CheckedNotes {
            branch,
            settlement: log_start.and_then(|it| branch.settlement(scope, found, it)),
            undone,
        }))
    }

    /// Returns the resources whose planned changes would undo a branch, with the data sources that
    /// cause that by reading other files than the branch has.
    async fn undone_work_of_branches(
        &self,
        branch: &Branch,
        scope: &MergedScope,
    ) -> Result<BTreeMap<Address, Foreign>, RunError> {
        let (graph, results) = (&self.context.graph, &self.results);
        let address = |index: usize| graph.graph.address(index);

        let has_other_answer = |index: &usize| {
            let entry = results.entries.get(*index);
            entry.is_some_and(|it| it.reasons.contains(&Reason::DataDiffers))
                && branch.may_read_files(address(*index))
        };
        let readers = Vec::from_iter(results.entries.indexes().filter(has_other_answer));
        let is_below_reader = graph.graph.reachable(readers.iter().copied());

        let changed = self
            .changed_resources()
            .filter_map(|it| Some((it, &results.records.at(it)?.value)));
        let (indexes, records): (Vec<_>, Vec<_>) =
            changed.filter(|(_, it)| it.extras.commit.is_some()).unzip();
        let deleted = results
            .records
            .undeclared()
            .map(|it| &it.value)
            .filter(|it| !results.left_out.contains(&it.addr) && !graph.undecided.keeps(it));
        let deleted = Vec::from_iter(deleted);
        scope.look_up(records.iter().chain(&deleted).copied());

        let mut found = BTreeMap::new();
        let planned = self
            .context
            .evaluator
            .ask(Describe(indexes.clone()))
            .await?;
        for ((index, record), planned) in indexes.into_iter().zip(records).zip(planned) {
            let files = planned
                .digests
                .files
                .as_deref()
                .zip(record.extras.files.as_deref());
            let has_other_files =
                is_below_reader[index] || files.is_some_and(|(is, was)| is != was);
            let undone = branch.undone_work(scope, record, Some(&planned.digests), has_other_files);
            found.extend(undone.map(|it| (record.addr.clone(), it)));
        }
        for record in deleted {
            let undone = branch.undone_work(scope, record, None, false);
            found.extend(undone.map(|it| (record.addr.clone(), it)));
        }

        let is_needed = graph
            .graph
            .needed(found.keys().filter_map(|it| graph.index(it)));
        let is_selected = matches!(self.options.selection, Selection::Only(_));
        let readers = readers
            .into_iter()
            .filter(|it| is_needed[*it] && !is_selected);
        let follows = Foreign::OF_UNKNOWN.with_cause(Cause::Follows);
        found.extend(readers.map(|it| (address(it).clone(), follows.clone())));
        Ok(found)
    }

    /// Looks again at the resources that were in doubt. With the answers that the data sources of
    /// the checkout have given, one may turn out to have the configuration of the branch's base.
    async fn settle_unclear(
        &mut self,
        branch: &Branch,
        scope: &MergedScope,
    ) -> Result<(), RunError> {
        let graph = &self.context.graph;
        let unclear = self
            .results
            .foreign
            .iter()
            .filter(|(_, it)| it.is_unclear());
        let indexes = Vec::from_iter(unclear.filter_map(|(node, _)| graph.index(node)));

        let planned = self
            .context
            .evaluator
            .ask(Describe(indexes.clone()))
            .await?;
        for (index, planned) in indexes.into_iter().zip(planned) {
            if let Some(record) = self.results.records.at(index)
                && let Some(undone) =
                    branch.undone_work(scope, record, Some(&planned.digests), true)
            {
                self.results.foreign.insert(record.addr.clone(), undone);
            }
        }
        Ok(())
    }

    /// Returns the indexes of the declared resources whose objects the plan changes.
    fn changed_resources(&self) -> impl Iterator<Item = usize> {
        let entries = &self.results.entries;
        entries.indexes().filter(|index| {
            self.context.graph.nodes[*index].decl.mode == Mode::Managed
                && entries.get(*index).is_some_and(|it| it.action.is_change())
        })
    }
}
