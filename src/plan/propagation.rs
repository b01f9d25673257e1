//! Carries outcomes along edges: between the nodes of a plan, and between the steps of an apply.
//!
//! The planner drives a [`Propagation`] in a loop. It takes a node from
//! [`Propagation::next_visit`], lets it work, and passes the outcome to [`Propagation::finish`],
//! which returns the messages to deliver.
//!
//! In one pass a node is handed out at most once, and only after all its dependencies are finished.
//! A failure blocks all that depends on it. A node that is not dirty and gets no message is never
//! handed out, which is why a plan costs what the change reaches.
//!
//! Read next: `actors/planner/plan_run/propagate.rs` has that loop for a plan.

use crate::order::edges::Edges;
use crate::order::{Graph, StepOrder};
use std::collections::VecDeque;

/// The number of messages after which a node gets only one that tells it more. If many nodes read
/// many others, the rest would cost more than their plans.
const MAX_MESSAGES: u8 = 32;

/// The progress of a plan or an apply along its edges. Nodes are identified by their index.
pub struct Propagation<'a> {
    dependencies: &'a Edges,
    dependents: &'a Edges,
    nodes: Vec<NodeProgress>,
    /// The index of the first group. A group is never handed out, and sends no message.
    first_group: usize,
    /// The nodes whose dependencies are all finished, and that have not been handed out.
    ready: VecDeque<usize>,
    edges_passed: u64,
}

impl<'a> Propagation<'a> {
    /// Prepares a plan. No node is visited before [`Propagation::begin`].
    pub fn of_nodes(graph: &'a Graph) -> Self {
        Self {
            first_group: graph.len(),
            ..Self::new(&graph.upstream, &graph.downstream)
        }
    }

    /// Begins an apply, which visits all its steps.
    pub fn of_steps(order: &'a StepOrder) -> Self {
        let mut propagation = Self::new(&order.before, &order.after);
        let all = (0..order.steps.len()).map(|step| (step, DirtyReason::Changed));
        propagation.begin(&Vec::from_iter(all), &[]);
        propagation
    }

    fn new(dependencies: &'a Edges, dependents: &'a Edges) -> Self {
        Self {
            dependencies,
            dependents,
            nodes: vec![NodeProgress::default(); dependencies.len()],
            first_group: dependencies.len(),
            ready: VecDeque::new(),
            edges_passed: 0,
        }
    }

    /// Begins a pass over the dirty nodes, those in `again`, and their transitive dependents. Dirty
    /// nodes are visited in the given order where the edges allow it.
    ///
    /// Returns the messages from dependencies that changed in an earlier pass and are not in this
    /// one.
    pub fn begin(&mut self, dirty: &[(usize, DirtyReason)], again: &[usize]) -> Vec<Message> {
        let starts = dirty.iter().map(|(node, _)| node).chain(again);
        let (members, is_member) = self.with_dependents(starts.copied());

        let mut messages = Vec::new();
        for to in members {
            let mut progress = NodeProgress::default();
            for &from in &self.dependencies[to] {
                if is_member[from] {
                    progress.pending += 1;
                    continue;
                }

                // This dependency won't be visited again, so its last outcome stands.
                let sent = self.nodes[from].sent;
                if sent == Status::Changed && to < self.first_group && progress.admits(sent) {
                    messages.push(Message::about_all(from, to));
                }
                progress.received = progress.received.max(sent);
            }

            if progress.pending == 0 {
                self.ready.push_back(to);
            }
            self.nodes[to] = progress;
        }

        for (node, reason) in dirty {
            self.nodes[*node].dirty = Some(*reason);
        }
        messages
    }

    /// Returns these nodes followed by their transitive dependents, as a list and as a mask.
    fn with_dependents(&self, starts: impl Iterator<Item = usize>) -> (Vec<usize>, Vec<bool>) {
        let mut is_member = vec![false; self.nodes.len()];
        let mut is_new = |node: &usize| !std::mem::replace(&mut is_member[*node], true);

        // The list is also the queue of a breadth-first search.
        let mut members: Vec<usize> = starts.filter(&mut is_new).collect();
        let mut next = 0;
        while let Some(&node) = members.get(next) {
            members.extend(self.dependents[node].iter().copied().filter(&mut is_new));
            next += 1;
        }
        (members, is_member)
    }

    /// Returns the next node to visit, or `None` while all wait for visits that are not finished.
    pub fn next_visit(&mut self) -> Option<(usize, VisitReason)> {
        loop {
            let node = self.ready.pop_front()?;
            let NodeProgress {
                received, dirty, ..
            } = self.nodes[node];

            match (received, dirty) {
                _ if node >= self.first_group => self.pass_group(node, received),
                (Status::Failed, _) => return Some((node, VisitReason::Blocked)),
                (Status::Changed, _) | (_, Some(DirtyReason::Changed)) => {
                    return Some((node, VisitReason::Work));
                }
                (Status::Uncertain, _) | (_, Some(DirtyReason::Unchecked)) => {
                    return Some((node, VisitReason::Check));
                }
                (Status::Same, None) => self.finish_unchanged(node),
            }
        }
    }

    /// Lets the dependents of a group go on. After a change in it they are checked, because a data
    /// source may have to wait.
    fn pass_group(&mut self, group: usize, received: Status) {
        let status = match received {
            Status::Changed => Status::Uncertain,
            other => other,
        };

        self.nodes[group].sent = status;
        for &to in &self.dependents[group] {
            self.receive(to, status);
        }
    }

    /// Notes that one dependency of a node is done.
    fn receive(&mut self, node: usize, status: Status) {
        self.edges_passed += 1;

        let progress = &mut self.nodes[node];
        progress.received = progress.received.max(status);
        progress.pending -= 1;
        if progress.pending == 0 {
            self.ready.push_back(node);
        }
    }

    /// Ends the visit of a node that has nothing new for its dependents.
    pub fn finish_unchanged(&mut self, node: usize) {
        self.finish(node, &NodeOutcome::Same, |_, _| false);
    }

    /// Ends the visit of a node that failed or was blocked, which blocks its dependents.
    pub fn finish_failed(&mut self, node: usize) {
        self.finish(node, &NodeOutcome::Failed, |_, _| false);
    }

    /// Ends the visit of a node. Returns a message for each dependent that the outcome concerns.
    ///
    /// `reads` returns true if a dependent reads any of some attributes of the node.
    pub fn finish(
        &mut self,
        from: usize,
        outcome: &NodeOutcome,
        reads: impl Fn(usize, &[String]) -> bool,
    ) -> Vec<Message> {
        let status = match outcome {
            NodeOutcome::Same => Status::Same,
            NodeOutcome::Changed { .. } | NodeOutcome::New => Status::Changed,
            NodeOutcome::Failed => Status::Failed,
        };
        self.nodes[from].sent = status;

        let mut messages = Vec::new();
        for &to in &self.dependents[from] {
            if to >= self.first_group || self.nodes[to].has_heard_enough(Status::Changed) {
                self.receive(to, status);
                continue;
            }
            let message = Message::of_outcome(from, to, outcome, |names| reads(to, names));

            // A change of attributes that the dependent does not read is no change to it.
            let received = match &message {
                Some(message) if message.is_uncertain => Status::Uncertain,
                None if status == Status::Changed => Status::Same,
                _ => status,
            };

            messages.extend(message.filter(|_| self.nodes[to].admits(received)));
            self.receive(to, received);
        }
        messages
    }

    /// Returns the number of edges that an outcome has passed, with or without a message.
    pub fn edges_passed(&self) -> u64 {
        self.edges_passed
    }
}

/// The result of the work on a node, as its dependents see it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeOutcome {
    /// Nothing has changed for its dependents.
    Same,
    /// Some of its attributes have changed, or may have.
    Changed {
        /// These differ from its record, or are known only after an apply.
        attributes: Vec<String>,
        /// These are as recorded, but their expressions may have other values now. Dependents see
        /// the value of the expression, which a provider may have normalised in the object.
        uncertain: Vec<String>,
    },
    /// It has no record, so every attribute is new.
    New,
    /// It failed, or one of its dependencies did.
    Failed,
}

/// Notifies a node that one of its dependencies has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Message {
    /// The dependency.
    pub from: usize,
    /// The dependent.
    pub to: usize,
    /// The changed attributes that the dependent reads; `None` stands for all.
    pub attributes: Option<Vec<String>>,
    /// True if the attributes only may have changed. A [`VisitReason::Check`] of the dependent
    /// decides if the message has to be delivered.
    pub is_uncertain: bool,
}

impl Message {
    /// Returns the message that an outcome makes on one edge, if it concerns the dependent.
    fn of_outcome(
        from: usize,
        to: usize,
        outcome: &NodeOutcome,
        reads_any: impl Fn(&[String]) -> bool,
    ) -> Option<Self> {
        let (names, is_uncertain) = match outcome {
            NodeOutcome::New => return Some(Self::about_all(from, to)),
            NodeOutcome::Changed { attributes, .. } if reads_any(attributes) => (attributes, false),
            NodeOutcome::Changed { uncertain, .. } if reads_any(uncertain) => (uncertain, true),
            NodeOutcome::Changed { .. } | NodeOutcome::Same | NodeOutcome::Failed => return None,
        };

        let read = names
            .iter()
            .filter(|name| reads_any(std::slice::from_ref(name)));
        Some(Self {
            from,
            to,
            attributes: Some(read.cloned().collect()),
            is_uncertain,
        })
    }

    fn about_all(from: usize, to: usize) -> Self {
        Self {
            from,
            to,
            attributes: None,
            is_uncertain: false,
        }
    }
}

/// The reason to visit a node even if it gets no message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DirtyReason {
    /// It has changed itself.
    Changed,
    /// It depends on a changed node, and the evaluation cache does not show that its own
    /// configuration is as recorded.
    Unchecked,
}

/// The work for a node whose dependencies are done. The caller ends it with
/// [`Propagation::finish`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VisitReason {
    /// Work on it: it has changed, or it got a message.
    Work,
    /// Check if it has changed.
    Check,
    /// Do nothing, because a dependency has failed.
    Blocked,
}

/// A summary of outcomes. When several are combined, the greatest wins.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Status {
    #[default]
    Same,
    Uncertain,
    Changed,
    Failed,
}

/// The few bytes that are kept for each node.
#[derive(Clone, Copy, Default)]
struct NodeProgress {
    /// The number of dependencies that are not done yet.
    pending: u32,
    /// The reason to visit it even without a message.
    dirty: Option<DirtyReason>,
    /// The summary of the outcomes of its dependencies.
    received: Status,
    /// The summary of its own last outcome, for later passes that do not include it.
    sent: Status,
    /// The number of messages that it has got, up to [`MAX_MESSAGES`].
    messages: u8,
}

impl NodeProgress {
    /// Returns true if it has had many messages, and one with this status would tell it no more.
    fn has_heard_enough(&self, status: Status) -> bool {
        self.messages == MAX_MESSAGES && self.received >= status
    }

    /// Counts a message. Returns false if it need not be sent.
    fn admits(&mut self, status: Status) -> bool {
        let is_needed = !self.has_heard_enough(status);
        self.messages = MAX_MESSAGES.min(self.messages + 1);
        is_needed
    }
}
