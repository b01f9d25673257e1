//! The nodes of a plan that have an actor at the moment.

use crate::node::messages::{ActorId, DependencyChanged, NodeReport, PlanNode, PlanRecord};
use crate::node::plan::{NodeInput, PlanWork};
use crate::node::visit::VisitReport;
use crate::node::{Node, NodeState};
use crate::planner::context::RunContext;
use crate::planner::{Inbox, PhaseMessage};
use crate::run::RunError;
use crate::supervision::{ActorKind, post};
use actix::Addr;
use pravo_model::Address;
use pravo_plan::propagation::Message;
use rustc_hash::FxHashMap;

/// The number of nodes that may work without a permit.
const MAX_WITHOUT_PERMIT: usize = 48;

/// The work that an actor was given. A declared node is identified by its index.
#[derive(Clone, Copy, Debug)]
pub(super) enum Role {
    /// The actor plans a declared node.
    Visit(usize),
    /// The actor reads the record of a dependency of a planned node.
    Input(usize),
    /// The actor works on a record after the declared nodes are planned.
    Record,
}

pub(super) struct ActiveNodes<'a> {
    context: &'a RunContext,
    inbox: Inbox,
    /// The IDs of the first actor and of the next one.
    first: ActorId,
    next: ActorId,
    /// The nodes that have received a message and wait for other dependencies, by index.
    waiting: FxHashMap<usize, (ActorId, Addr<Node>)>,
    working: FxHashMap<ActorId, Role>,
    /// The messages about attributes that only may have changed, by the index of the dependent.
    /// They are delivered if it turns out to need a plan.
    uncertain: FxHashMap<usize, Vec<Message>>,
}

impl<'a> ActiveNodes<'a> {
    pub(super) fn new(context: &'a RunContext, inbox: Inbox, first: ActorId) -> Self {
        Self {
            context,
            inbox,
            first,
            next: first,
            waiting: FxHashMap::default(),
            working: FxHashMap::default(),
            uncertain: FxHashMap::default(),
        }
    }

    /// Returns the number of actors that were started.
    pub(super) fn started(&self) -> u64 {
        self.next - self.first
    }

    /// Returns true if another node may begin its work. More nodes work than may call providers,
    /// because a node needs no permit while it is compared with its record.
    pub(super) fn has_capacity(&self) -> bool {
        self.working.len() < self.context.parallelism.saturating_add(MAX_WITHOUT_PERMIT)
    }

    pub(super) fn is_idle(&self) -> bool {
        self.working.is_empty()
    }

    fn spawn(&mut self, address: Address) -> (ActorId, Addr<Node>) {
        let id = self.next;
        self.next += 1;
        (
            id,
            self.context.spawn_node(address, id, NodeState::Waiting(0)),
        )
    }

    /// Takes the waiting actor of a declared node, or starts one.
    fn take_or_spawn(&mut self, index: usize) -> (ActorId, Addr<Node>) {
        let waiting = self.waiting.remove(&index);
        waiting.unwrap_or_else(|| self.spawn(self.context.graph.graph.address(index).clone()))
    }

    /// Delivers a message along an edge. The first one starts the actor of the dependent.
    pub(super) fn deliver(&mut self, message: Message) {
        if message.is_uncertain {
            self.uncertain.entry(message.to).or_default().push(message);
        } else {
            self.post_change(message);
        }
    }

    /// Returns true if something that a node reads may have changed.
    pub(super) fn has_uncertain_messages(&self, index: usize) -> bool {
        self.uncertain.contains_key(&index)
    }

    fn post_change(&mut self, message: Message) {
        let (id, node) = self.take_or_spawn(message.to);
        let changed = DependencyChanged {
            dependency: self.context.graph.graph.address(message.from).clone(),
            attributes: message.attributes,
        };
        post(&node, changed);
        self.waiting.insert(message.to, (id, node));
    }

    /// Lets a declared node plan itself.
    pub(super) fn plan_node(&mut self, input: NodeInput) {
        for message in self.uncertain.remove(&input.index).unwrap_or_default() {
            self.post_change(message);
        }
        let (id, node) = self.take_or_spawn(input.index);
        self.working.insert(id, Role::Visit(input.index));
        post(&node, PlanNode(input));
    }

    /// Starts an actor that reads a record or plans its delete.
    pub(super) fn plan_record(&mut self, role: Role, work: Box<PlanWork>) {
        let (id, node) = self.spawn(work.address.clone());
        self.working.insert(id, role);
        post(&node, PlanRecord(work));
    }

    /// Stops the nodes that still wait, because a dependency failed or the plan was interrupted.
    pub(super) fn stop_waiting(&mut self) {
        self.waiting.clear();
        self.uncertain.clear();
    }

    /// Waits for the next report. A node that ends without one has failed.
    pub(super) async fn next_report(&mut self) -> Result<(Role, VisitReport), RunError> {
        loop {
            let (id, report) = match self.inbox.recv().await {
                Some(PhaseMessage::Report(NodeReport::Planned(id, report))) => (id, *report),
                Some(PhaseMessage::Ended(ended)) => match ended.actor_kind {
                    ActorKind::Node(address, id) => {
                        let text = format!(
                            "{}: its work ended without a result; this is a bug",
                            self.context.graph.spell(&address)
                        );
                        (id, VisitReport::failed(RunError::failed(text)))
                    }
                    ActorKind::Evaluator => return Err(RunError::failed("the evaluator ended")),
                    ActorKind::Transaction => {
                        return Err(RunError::failed("the transaction ended"));
                    }
                    ActorKind::Provider(_) => continue,
                },
                Some(PhaseMessage::Report(NodeReport::Applied(..)) | PhaseMessage::Interrupted) => {
                    continue;
                }
                None => return Err(RunError::failed("the planner ended")),
            };
            if let Some(role) = self.working.remove(&id) {
                return Ok((role, report));
            }
        }
    }
}
