//! Propagates the changes of a plan: one pass from all changed nodes, then one from the
//! dependencies that a read found changed, until a pass finds none.

use super::PlanRun;
use super::active::Role;
use crate::evaluator::state::NodeDecision;
use crate::evaluator::{Check, Configure, FindChanged};
use crate::graph::ephemerals::Reader;
use crate::node::plan::{Aim, Planned};
use crate::node::visit::Finding;
use crate::run::RunError;
use pravo_plan::Refresh;
use pravo_plan::propagation::{Message, Outcome, Propagation, Visit};
use pravo_plan::reach::{Look, read_cause};
use pravo_state::Mode;
use std::cmp::Reverse;
use std::collections::{BinaryHeap, VecDeque};
use std::sync::Arc;

/// The way in which the passes of a round ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// Every node of the round is planned, or has failed.
    Done,
    /// A read changed a node of an earlier round, so other nodes may exist.
    Outdated,
}

/// The work of one pass that waits for a free slot.
struct Queue {
    /// The nodes that are ready from the start, in the order of the changed nodes.
    first: VecDeque<usize>,
    /// The others follow in the order of the specification, in which they lie in memory too.
    later: BinaryHeap<Reverse<usize>>,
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
        self.first.pop_front().or_else(|| Some(self.later.pop()?.0))
    }

    fn add_inputs(&mut self, indexes: &[usize]) {
        let is_new = |index: &usize| !std::mem::replace(&mut self.seen[*index], true);
        self.inputs.extend(indexes.iter().copied().filter(is_new));
    }
}

impl PlanRun<'_> {
    /// Plans the nodes of `scope` that no earlier round has planned. It includes all dependencies.
    pub(super) async fn propagate(&mut self, scope: &[bool]) -> Result<Ending, RunError> {
        let graph = &self.context.graph;
        let mut propagation = Propagation::of_nodes(&graph.graph);
        let mut indexes = graph.sorted.clone();
        indexes.retain(|index| scope[*index] && !self.answered[*index]);
        let (mut changed, earlier_messages) = (Vec::new(), self.messages);
        loop {
            indexes.retain(|index| !self.is_left_out(*index));
            let mut dirty = self
                .context
                .evaluator
                .ask(FindChanged(self.input(), indexes))
                .await?;
            if self.options.refresh == Refresh::Expired {
                dirty.sort_by_cached_key(|(index, _)| {
                    let record = self.findings.records.get(graph.graph.address(*index));
                    record.and_then(|record| record.refreshed_at)
                });
            }
            if self.findings.dirty.is_none() {
                let unseen = self
                    .findings
                    .left_out
                    .iter()
                    .filter_map(|at| graph.index(at));
                let all = dirty.iter().map(|(index, _)| *index).chain(unseen);
                self.findings.dirty = Some(all.collect());
            }
            let messages = propagation.begin(&dirty, &changed);
            self.deliver(messages, scope);
            let pass = self.run_pass(&mut propagation, scope).await;
            self.active.stop_waiting();
            changed = pass?;
            self.messages = earlier_messages + propagation.edges_passed();
            if changed.is_empty() || self.context.cancellation.is_set() {
                return Ok(Ending::Done);
            }
            if changed.iter().any(|index| self.answered[*index]) {
                return Ok(Ending::Outdated);
            }
            // No record is read twice, so this ends.
            let again = graph.graph.reachable(changed.iter().copied());
            self.errors.retain(|(index, _)| !again[*index]);
            indexes = graph
                .sorted
                .iter()
                .copied()
                .filter(|index| again[*index] && scope[*index])
                .collect();
            self.findings.forget(graph, &indexes);
        }
    }

    pub(super) fn is_left_out(&self, index: usize) -> bool {
        self.findings
            .left_out
            .contains(self.context.graph.graph.address(index))
    }

    /// Runs one pass to its end. Returns the dependencies that were not as recorded.
    async fn run_pass(
        &mut self,
        propagation: &mut Propagation<'_>,
        scope: &[bool],
    ) -> Result<Vec<usize>, RunError> {
        let graph = &self.context.graph;
        let (mut queue, mut changed) = (Queue::new(graph.nodes.len()), Vec::new());
        loop {
            self.queue_ready(propagation, scope, &mut queue).await?;
            self.start_waiting(&mut queue).await;
            if self.active.is_idle() {
                return Ok(changed);
            }
            match self.active.next_report().await? {
                (Role::Visit(index), report) => {
                    self.pass_on(propagation, index, &report.outcome, scope);
                    if self.take_finding(index, report.finding)? {
                        queue.add_inputs(graph.graph.upstream(index));
                    }
                }
                (Role::Input(index), report) => {
                    let is_planned = matches!(&report.finding, Finding::Asked(r) if r.planned);
                    self.take_answer(index, report.finding);
                    let read = self.findings.reads.get(graph.graph.address(index));
                    if is_planned || read.is_some_and(|(_, found)| found.is_news()) {
                        changed.push(index);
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
        outcome: &Outcome,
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
                    Visit::Blocked => propagation.finish_failed(index),
                    _ if !scope[index] => {}
                    _ if self.is_left_out(index) => propagation.finish_unchanged(index),
                    Visit::Check => {
                        unchecked.push((index, self.active.has_uncertain_messages(index)))
                    }
                    Visit::Work => queue.add_visit(index),
                }
            }
            if unchecked.is_empty() {
                return Ok(());
            }
            let outcomes = self.context.evaluator.ask(Check(unchecked.clone())).await?;
            for ((index, _), outcome) in unchecked.into_iter().zip(outcomes) {
                match outcome {
                    Some(outcome) => self.pass_on(propagation, index, &outcome, scope),
                    None => queue.add_visit(index),
                }
            }
        }
    }

    async fn start_waiting(&mut self, queue: &mut Queue) {
        while self.active.has_capacity() && !self.context.cancellation.is_set() {
            if let Some(index) = queue.inputs.pop_front() {
                if let Some(aim) = self.read_of_input(index).await {
                    let work = self.node_input(index).work(&self.context.nodes, aim);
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
    async fn read_of_input(&self, index: usize) -> Option<Aim> {
        let node = &self.context.graph.nodes[index];
        let address = &node.decl.address;
        if node.decl.mode == Mode::Data || self.findings.is_read(address) {
            return None;
        }
        let look = Look {
            refresh: self.options.refresh,
            age: &node.age,
            own_age: node.own_age,
            looked_at: true,
            lock: None,
            provider_config: None,
        };
        read_cause(self.findings.records.at(index)?, &look, self.findings.now)?;
        let key = &node.decl.resource_type.provider_key;
        self.context
            .nodes
            .ephemerals
            .provide(Reader::Instance(key))
            .await
            .ok()?;
        let provider = self
            .context
            .evaluator
            .ask(Configure(key.to_string()))
            .await
            .ok()?
            .ok()?;
        let aim = if self.findings.held.contains(address) {
            Aim::Read
        } else {
            Aim::Input
        };
        provider.is_known().then(|| aim(provider))
    }

    /// Notes what a node found. Returns true if the plan looks at its inputs.
    fn take_finding(&mut self, index: usize, finding: Finding) -> Result<bool, RunError> {
        let graph = &self.context.graph;
        let decl = &graph.nodes[index].decl;
        let looks = match &finding {
            Finding::Asked(report) => report.planned,
            other => matches!(other, Finding::Decided(NodeDecision::Deferred { .. })),
        };
        match finding {
            Finding::Decided(NodeDecision::Held) => {
                self.findings.held.insert(decl.address.clone());
            }
            Finding::Decided(NodeDecision::Rewrite(causes)) => {
                self.findings.rewrite(graph, index, causes)?
            }
            Finding::Decided(NodeDecision::Answered { hash, answer }) => {
                self.findings.answered(graph, index, hash, answer)
            }
            Finding::Decided(NodeDecision::Deferred { planned, causes }) => {
                self.findings.deferred(graph, index, planned, causes)
            }
            other => match self.take_answer(index, other) {
                Some((_, Planned::Same { reasons, .. })) => {
                    self.findings.same.insert(index, reasons);
                }
                Some((address, Planned::Entry(entry))) => {
                    if let (Mode::Data, Some(hash)) = (decl.mode, &entry.planned_state.config_hash)
                    {
                        self.answers.insert(
                            address,
                            (hash.to_string(), Arc::clone(&entry.planned_state.planned)),
                        );
                    }
                    self.findings.entries.insert(index, entry);
                }
                None => {}
            },
        }
        Ok(looks)
    }
}
