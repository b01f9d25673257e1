//! Decides which nodes exist by the values of this plan.
//!
//! A round plans the nodes that open containers wait for, with all their dependencies, and then
//! finds the nodes again. When a round would plan nothing new, the rest is planned.

use super::PlanRun;
use super::propagate::PropagationOutcome;
use crate::evaluator::rounds::{Discover, StartOver};
use crate::evaluator::state::DiscoveredNodes;
use crate::run::RunError;
use pravo_model::Address;
use pravo_plan::DecidingValue;
use pravo_spec::NARROW_ROUNDS;
use std::collections::BTreeMap;
use std::sync::Arc;

impl PlanRun<'_> {
    /// Plans all declared nodes. Returns warnings about the containers that stay undecided.
    pub(super) async fn plan_declared(&mut self) -> Result<Vec<String>, RunError> {
        loop {
            self.decide_nodes().await?;
            let warnings = self.check_stuck_containers()?;
            let all = vec![true; self.context.graph.nodes.len()];
            self.take_requests().await?;
            if self.propagate(&all).await? == PropagationOutcome::Done {
                self.let_resources_wait().await?;
                return Ok(warnings);
            }
        }
    }

    /// Runs rounds until every container is decided or waits for an apply.
    pub(super) async fn decide_nodes(&mut self) -> Result<(), RunError> {
        if self.context.graph.has_answers {
            self.start_over().await?;
        }
        let mut round = 0;
        while let Some(mut scope) = self.next_round(round).await? {
            self.take_requests_of(&scope).await?;
            if self.propagate(&scope).await? == PropagationOutcome::Outdated {
                self.start_over().await?;
                round = 0;
                continue;
            }
            self.let_resources_wait().await?;
            self.fail_on_node_errors()?;

            for (index, is_planned) in scope.iter_mut().enumerate() {
                *is_planned &= !self.context.graph.undecided.holds(index);
            }
            let discovered = self.context.evaluator.ask(Discover(scope)).await??;
            self.continue_with(discovered);
            round += 1;
        }
        Ok(())
    }

    /// Returns the planned values that a saved plan needs to find the same nodes again.
    pub(super) fn deciding_values(&self) -> BTreeMap<Address, DecidingValue> {
        let value = |index: usize| {
            let object = self.results.entries.get(index)?.after.as_deref()?;
            let decl = &self.context.graph.nodes[index].decl;
            let value = DecidingValue {
                mode: decl.mode,
                source: decl.resource_type.source.to_string(),
                type_name: decl.resource_type.type_name.to_string(),
                object: object.clone(),
            };
            Some((decl.address.clone(), value))
        };
        let indexes = (0..self.answered.len())
            .filter(|at| self.options.purpose.may_save() && self.answered[*at]);
        indexes.filter_map(value).collect()
    }

    /// Returns, for each node, if the round includes it. Returns `None` if every node that a
    /// container waits for is planned, held or left out.
    async fn next_round(&mut self, round: usize) -> Result<Option<Vec<bool>>, RunError> {
        self.undo_unconfirmed().await?;
        let graph = Arc::clone(&self.context.graph);
        self.results.deciders.add(&graph.undecided.containers);
        self.select()?;

        let deciders = self.results.deciders.all();
        let needed = graph
            .graph
            .needed(deciders.filter_map(|node| graph.index(node)));
        let has_values =
            |at: usize| self.answered[at] || !self.is_left_out(at) || self.is_read_as_recorded(at);
        let is_possible = |at: usize| !graph.undecided.holds(at) && has_values(at);
        let is_new = |at: usize| needed[at] && !self.answered[at] && is_possible(at);
        if !(0..needed.len()).any(is_new) {
            return Ok(self.round_for_outputs());
        }

        let is_wanted = |at: usize| needed[at] || self.answered[at] || round >= NARROW_ROUNDS;
        let scope = (0..needed.len()).map(|at| is_wanted(at) && is_possible(at));
        Ok(Some(scope.collect()))
    }

    /// Returns a round that decides the unselected loops which outputs read, by the records. Such
    /// an output may also name an object that the plan destroys.
    ///
    /// It comes last, when no further loop can add to the selection.
    fn round_for_outputs(&self) -> Option<Vec<bool>> {
        let graph = &self.context.graph;
        let is_recorded = |node: &Address| {
            let record = self.results.records.get(node);
            record.is_some_and(|it| !it.gone)
        };
        let containers = graph.undecided.containers.iter();
        let deciders = containers
            .filter(|it| !it.outputs.is_empty() && !self.options.destroys())
            .flat_map(|it| &it.waits_for)
            .filter(|node| self.results.left_out.contains(*node) && is_recorded(node))
            .filter_map(|node| graph.index(node))
            .filter(|at| !self.answered[*at] && !graph.undecided.holds(*at));

        let answered = (0..self.answered.len()).filter(|at| self.answered[*at]);
        let scope = graph.graph.needed(answered.chain(deciders));
        (scope != self.answered).then_some(scope)
    }

    /// Forgets all that was planned, because a read found that a deciding value has changed, or
    /// because more has to be left out. No record is read twice, so this ends.
    pub(super) async fn start_over(&mut self) -> Result<(), RunError> {
        let discovered = self.context.evaluator.ask(StartOver).await??;
        self.errors.clear();
        self.can_wait.clear();
        self.results.waiting.clear();
        self.results.deciders = Default::default();
        self.continue_with(discovered);
        Ok(())
    }

    fn continue_with(&mut self, DiscoveredNodes { graph, planned }: DiscoveredNodes) {
        self.results.renumber(&graph, &planned);
        self.answered = planned.iter().map(Option::is_some).collect();
        self.context.nodes.ephemerals.renumber(&graph);
        self.context.graph.replace(graph);
    }
}
