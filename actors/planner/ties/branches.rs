//! Finds the ties with other branches that the records alone do not show.

use super::TieSearch;
use crate::branch::{Branch, EditScope, Scope};
use crate::evaluator::rounds::Describe;
use crate::run::RunError;
use pravo_model::{Address, Mode, Record};
use pravo_plan::coverage::{Coverage, Effect, Outside, PlannedChange, Tie, TieKind, uses};
use std::collections::{BTreeMap, BTreeSet};

impl TieSearch<'_> {
    pub(super) async fn with_branches(&self) -> Result<Vec<Tie>, RunError> {
        let Some(branch) = &self.context.findings.branch else {
            return Ok(Vec::new());
        };

        let mut ties = self.changed_inputs(branch).await?;
        if let Scope::Edits(scope) = &branch.scope
            && !scope.is_current
        {
            let deletes = self
                .changes
                .iter()
                .filter(|it| it.effect == Effect::Deletes);
            let deletes = Vec::from_iter(deletes.cloned());
            let unknown = self.unknown_to_base(scope, &deletes);
            ties.extend(uses::ties(&deletes, &unknown, &self.results.records));
        }
        Ok(ties)
    }

    /// Finds the nodes of others for which the planned values make a difference.
    async fn changed_inputs(&self, branch: &Branch) -> Result<Vec<Tie>, RunError> {
        let (graph, records) = (&self.context.graph, &self.results.records);

        // `-skip-unmerged` can leave out only the change of an object, and only to spare one.
        let is_of_edits = matches!(branch.scope, Scope::Edits(_));
        let counts = |change: &&PlannedChange<'_>| {
            graph.index(change.address).is_some() && (is_of_edits || change.action.is_change())
        };
        let changes = self.changes.iter().filter(counts);
        let changes = BTreeMap::from_iter(changes.map(|it| (it.address, it)));

        let foreign = self.results.foreign.keys().filter_map(|it| graph.index(it));
        let with_inputs = |index: usize| {
            let inputs = graph.with_indirect(graph.nodes[index].dependencies.iter());
            let inputs = Vec::from_iter(inputs.into_iter().filter_map(|it| changes.get(it)));
            (!inputs.is_empty()).then_some((index, inputs))
        };
        let readers = foreign.filter(|it| is_of_edits || records.at(*it).is_some());
        let readers = Vec::from_iter(readers.filter_map(with_inputs));

        let question = Describe(readers.iter().map(|(index, _)| *index).collect());
        let planned = self.context.evaluator.ask(question).await?;

        let mut ties = Vec::new();
        for ((index, inputs), planned) in readers.into_iter().zip(planned) {
            let reader = graph.graph.address(index);
            if !branch.has_digest(reader, &planned.digest) {
                let inputs = inputs.into_iter();
                ties.extend(inputs.map(|it| it.tie(TieKind::Reads, reader, Outside::OtherBranch)));
            }
        }
        Ok(ties)
    }

    /// Returns the resources that have an edge to a deleted object which the base of the branch
    /// lacks. A reference in place of an equal literal changes no configuration, so nothing else
    /// marks them as the work of others.
    fn unknown_to_base(&self, scope: &EditScope, deletes: &[PlannedChange<'_>]) -> Coverage {
        let mut coverage = Coverage::default();
        if deletes.is_empty() {
            return coverage;
        }

        let deleted = BTreeSet::<&Address>::from_iter(deletes.iter().map(|it| it.address));
        let known = scope.dependents_in_base(Vec::from_iter(deleted.iter().copied()));
        let is_unknown = |record: &&Record| {
            record.mode == Mode::Managed
                && record.used().any(|it| deleted.contains(it))
                && !known.contains(&record.addr)
                && !scope.edited.contains(&record.addr)
        };

        let records = self.results.records.indexed().map(|(_, it)| &it.value);
        coverage.leave_out(
            records.filter(is_unknown).map(|it| &it.addr),
            Outside::OtherBranch,
        );
        coverage
    }
}
