//! Visits the nodes that the changes of a plan reach, each after its dependencies.
//!
//! `rounds.rs` calls [`PlanRun::propagate`] once for each round. [`Propagation`] says which node is
//! next; this file starts the actors, and collects what they find.
//!
//! A planned node relies on the records of its dependencies, so those are read too if they are due.
//! If one has drifted, whatever was planned from it is forgotten, and another pass starts there. No
//! record is read twice, so the passes come to an end.
//!
//! Read next: `actors/node.rs` for the visit of one node.

use super::PlanRun;
use super::active::Role;
use crate::evaluator::state::NodeDecision;
use crate::evaluator::{Check, Configure, FindChanged};
use crate::graph::ephemerals::EphemeralReader;
use crate::node::plan::{PlanGoal, PlannedNode};
use crate::node::visit::VisitOutcome;
use crate::run::RunError;
use pravo_model::{Address, Mode};
use pravo_plan::Refresh;
use pravo_plan::propagation::{DirtyReason, Message, NodeOutcome, Propagation, VisitReason};
use pravo_plan::reach::{RefreshInputs, read_cause};
use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::sync::Arc;

/// The way in which the passes of a round ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PropagationOutcome {
    /// Every node of the round is planned, or has failed.
    Done,
    /// A read changed a node of an earlier round, so other nodes may exist.
    Outdated,
}

impl PlanRun<'_> {
    /// Plans the nodes of `scope` that no earlier round has planned. It includes all dependencies.
    pub(super) async fn propagate(
        &mut self,
        scope: &[bool],
    ) -> Result<PropagationOutcome, RunError> {
        let graph = &self.context.graph;
        let mut propagation = Propagation::of_nodes(&graph.graph);
        let earlier_messages = self.messages;

        // The candidates are in the order of their dependencies.
        let mut candidates = graph.sorted.clone();
        candidates.retain(|index| scope[*index] && !self.answered[*index]);
        let mut drifted = Vec::new();

        let planned = candidates.iter().filter(|index| !self.is_left_out(**index));
        graph.refuse_empty_blocks(planned.filter_map(|index| {
            Some((&graph.nodes[*index], &**self.results.records.at(*index)?))
        }))?;

        loop {
            let dirty = self.find_dirty(candidates).await?;
            self.start_needed_providers().await;
            let messages = propagation.begin(&dirty, &drifted);
            self.deliver(messages, scope);

            let pass = self.run_pass(&mut propagation, scope).await;
            self.active.stop_waiting();
            drifted = pass?;
            self.messages = earlier_messages + propagation.edges_passed();

            if drifted.is_empty() || self.context.cancellation.is_set() {
                return Ok(PropagationOutcome::Done);
            }

            // An earlier round has used that record to decide which instances exist. The graph
            // itself may be wrong, which no further pass can fix.
            if drifted.iter().any(|index| self.answered[*index]) {
                return Ok(PropagationOutcome::Outdated);
            }

            // All that depends on a drifted record was planned from wrong values.
            let is_outdated = graph.graph.reachable(drifted.iter().copied());
            candidates = graph.sorted.clone();
            candidates.retain(|index| scope[*index] && is_outdated[*index]);
            self.errors.retain(|(index, _)| !is_outdated[*index]);
            self.results.forget(graph, &candidates);
        }
    }

    /// Returns the candidates that may differ from their records, in the order in which to visit
    /// them.
    async fn find_dirty(
        &mut self,
        mut candidates: Vec<usize>,
    ) -> Result<Vec<(usize, DirtyReason)>, RunError> {
        let graph = &self.context.graph;
        candidates.retain(|index| !self.is_left_out(*index));

        let question = FindChanged(self.evaluator_input(), candidates);
        let mut dirty = self.context.evaluator.ask(question).await?;

        // The oldest records are read first.
        if self.options.refresh == Refresh::Expired {
            dirty.sort_by_cached_key(|(index, _)| {
                let record = self.results.records.get(graph.graph.address(*index));
                record.and_then(|record| record.refreshed_at)
            });
        }

        // The results keep the first answer. A node that is left out may have changed too.
        if self.results.dirty.is_none() {
            let left_out = self
                .results
                .left_out
                .iter()
                .filter_map(|address| graph.index(address));
            let all = dirty.iter().map(|(index, _)| *index).chain(left_out);
            self.results.dirty = Some(all.collect());
        }
        Ok(dirty)
    }

    /// Returns true if `-only` or `-except` keeps a node out of the plan.
    pub(super) fn is_left_out(&self, index: usize) -> bool {
        let address = self.context.graph.graph.address(index);
        self.results.left_out.contains(address)
    }

    /// Runs one pass to its end. Returns the dependencies that were not as recorded.
    async fn run_pass(
        &mut self,
        propagation: &mut Propagation<'_>,
        scope: &[bool],
    ) -> Result<Vec<usize>, RunError> {
        let graph = &self.context.graph;
        let mut queue = Queue::new(graph.nodes.len());
        let mut drifted = Vec::new();

        loop {
            self.queue_ready(propagation, scope, &mut queue).await?;
            self.start_waiting(&mut queue).await;
            if self.active.is_idle() && drifted.is_empty() {
                queue.add_inputs(self.inputs_of_loops_and_outputs(scope).await.into_iter());
                self.start_waiting(&mut queue).await;
            }
            if self.active.is_idle() {
                return Ok(drifted);
            }

            match self.active.next_report().await? {
                (Role::Visit(index), report) => {
                    self.pass_on(propagation, index, &report.outcome, scope);
                    let relies_on_inputs = self.take_outcome(index, report.visit_outcome)?;
                    if relies_on_inputs {
                        queue.add_inputs(graph.inputs(index));
                    }
                }
                (Role::Input(index), report) => {
                    let is_planned =
                        matches!(&report.visit_outcome, VisitOutcome::Asked(it) if it.planned);
                    self.take_answer(index, report.visit_outcome);

                    let read = self.results.reads.get(graph.graph.address(index));
                    if is_planned || read.is_some_and(|(_, found)| found.is_news()) {
                        drifted.push(index);
                    }
                }
                (Role::Record, _) => unreachable!("records are worked on after the passes"),
            }
        }
    }

    /// Sends the outcome of a node along its edges.
    fn pass_on(
        &mut self,
        propagation: &mut Propagation<'_>,
        index: usize,
        outcome: &NodeOutcome,
        scope: &[bool],
    ) {
        let graph = &self.context.graph;
        let reads = |dependent, changed: &[String]| graph.reads(dependent, index, changed);
        self.deliver(propagation.finish(index, outcome, reads), scope);
    }

    /// Sends messages to their nodes, except to those that this round does not plan.
    fn deliver(&mut self, messages: Vec<Message>, scope: &[bool]) {
        for message in messages {
            if scope[message.to] && !self.is_left_out(message.to) {
                self.active.deliver(message);
            }
        }
    }

    /// Queues the nodes whose dependencies are done, and finishes those that need no actor.
    async fn queue_ready(
        &mut self,
        propagation: &mut Propagation<'_>,
        scope: &[bool],
        queue: &mut Queue,
    ) -> Result<(), RunError> {
        loop {
            let mut unchecked = Vec::new();
            while let Some((index, visit)) = propagation.next_visit() {
                match visit {
                    VisitReason::Blocked => propagation.finish_failed(index),
                    _ if !scope[index] => {}
                    _ if self.is_left_out(index) => propagation.finish_unchanged(index),
                    VisitReason::Check => {
                        unchecked.push((index, self.active.has_uncertain_messages(index)))
                    }
                    VisitReason::Work => queue.add_visit(index),
                }
            }
            if unchecked.is_empty() {
                return Ok(());
            }

            // Most of these are unchanged, so one question for all saves an actor for each.
            let outcomes = self.context.evaluator.ask(Check(unchecked.clone())).await?;
            for ((index, _), outcome) in unchecked.into_iter().zip(outcomes) {
                match outcome {
                    Some(outcome) => self.pass_on(propagation, index, &outcome, scope),
                    None => queue.add_visit(index),
                }
            }
        }
    }

    /// Starts actors while there is room. Reads of inputs come first, as they may outdate other
    /// work.
    async fn start_waiting(&mut self, queue: &mut Queue) {
        while self.active.has_capacity() && !self.context.cancellation.is_set() {
            if let Some(index) = queue.inputs.pop_front() {
                if let Some(goal) = self.read_of_input(index).await {
                    let work = self.node_input(index).work(&self.context.nodes, goal);
                    self.active.plan_record(Role::Input(index), Box::new(work));
                }
            } else if let Some(index) = queue.next_visit() {
                self.active.plan_node(self.node_input(index));
            } else {
                return;
            }
        }
    }

    /// Returns the refresh of a dependency of a planned node, if it is due and its provider is
    /// usable. A record that is not refreshed is counted in the summary.
    async fn read_of_input(&self, index: usize) -> Option<PlanGoal> {
        let node = &self.context.graph.nodes[index];
        let address = &node.decl.address;
        if node.decl.mode == Mode::Data || self.results.is_read(address) {
            return None;
        }

        // Without a cause, the record is recent enough.
        let refresh_inputs = RefreshInputs {
            refresh: self.options.refresh,
            age: &node.age,
            own_age: node.own_age,
            looked_at: true,
            lock: None,
            provider_config: None,
        };
        read_cause(
            self.results.records.at(index)?,
            &refresh_inputs,
            self.results.now,
        )?;

        // A provider that can't be configured is no error here, since its node is not planned.
        let key = &node.decl.resource_type.provider_key;
        let ephemerals = &self.context.nodes.ephemerals;
        ephemerals
            .provide(EphemeralReader::Instance(key))
            .await
            .ok()?;

        match self.context.evaluator.ask(Configure(key.to_string())).await {
            Ok(Ok(provider)) if !provider.is_known() => None,
            Ok(Ok(provider)) if self.results.held.contains(address) => {
                Some(PlanGoal::Read(provider))
            }
            Ok(Ok(provider)) => Some(PlanGoal::Input(provider)),
            _ => None,
        }
    }

    /// Notes what a node found. Returns true if its plan relies on the records of its dependencies.
    fn take_outcome(
        &mut self,
        index: usize,
        visit_outcome: VisitOutcome,
    ) -> Result<bool, RunError> {
        let graph = &self.context.graph;
        let decl = &graph.nodes[index].decl;
        let relies_on_inputs = match &visit_outcome {
            VisitOutcome::Asked(report) => report.planned,
            other => matches!(other, VisitOutcome::Decided(NodeDecision::Deferred { .. })),
        };

        match visit_outcome {
            VisitOutcome::Decided(NodeDecision::Held) => {
                self.results.held.insert(decl.address.clone());
            }
            VisitOutcome::Decided(NodeDecision::Rewrite(causes)) => {
                self.results.rewrite(graph, index, causes)?
            }
            VisitOutcome::Decided(NodeDecision::Answered { hash, answer }) => {
                self.results.answered(graph, index, hash, answer)
            }
            VisitOutcome::Decided(NodeDecision::Deferred { planned, causes }) => {
                self.results.deferred(graph, index, planned, causes)
            }
            other => {
                if let Some((address, planned)) = self.take_answer(index, other) {
                    self.note_planned(index, address, planned);
                }
            }
        }
        Ok(relies_on_inputs)
    }

    /// Notes what the provider of a node has planned or read.
    fn note_planned(&mut self, index: usize, address: Address, planned: PlannedNode) {
        let entry = match planned {
            PlannedNode::Entry(entry) => entry,
            PlannedNode::Same { reasons, .. } => {
                self.results.same.insert(index, reasons);
                return;
            }
        };

        // A later pass takes this answer again, if the data source is asked the same.
        let state = &entry.planned_state;
        if self.context.graph.nodes[index].decl.mode == Mode::Data
            && let Some(hash) = &state.config_hash
        {
            self.answers
                .insert(address, (hash.to_string(), Arc::clone(&state.planned)));
        }
        self.results.entries.insert(index, entry);
    }
}

/// The work of one pass that waits for a free slot.
struct Queue {
    /// The nodes that are ready from the start, in the order of the changed nodes.
    first: VecDeque<usize>,
    /// The others follow in the order of the specification, in which they lie in memory too.
    later: BinaryHeap<Reverse<usize>>,
    /// True once a node has been taken.
    has_begun: bool,
    /// Inputs of planned nodes, whose records may be due.
    inputs: VecDeque<usize>,
    /// For each node, true if it has ever been in `inputs`.
    seen: Vec<bool>,
}

impl Queue {
    fn new(nodes: usize) -> Self {
        Self {
            first: VecDeque::new(),
            later: BinaryHeap::new(),
            has_begun: false,
            inputs: VecDeque::new(),
            seen: vec![false; nodes],
        }
    }

    fn add_visit(&mut self, index: usize) {
        if self.has_begun {
            self.later.push(Reverse(index));
        } else {
            self.first.push_back(index);
        }
    }

    fn next_visit(&mut self) -> Option<usize> {
        self.has_begun = true;
        self.first
            .pop_front()
            .or_else(|| self.later.pop().map(|Reverse(index)| index))
    }

    fn add_inputs(&mut self, indexes: impl Iterator<Item = usize>) {
        for index in indexes {
            if !self.seen[index] {
                self.seen[index] = true;
                self.inputs.push_back(index);
            }
        }
    }
}
