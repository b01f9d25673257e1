//! The nodes of a plan that have an actor at the moment.

use crate::node::plan::PlanWork;
use crate::node::turn::{Duty, Report};
use crate::node::{Node, Work};
use crate::planner::{Heard, Inbox};
use crate::run::RunError;
use crate::supervision::Who;
use crate::world::World;
use pravo_state::Address;
use rustc_hash::FxHashMap;
use std::rc::Rc;

/// The number of nodes that may run without a permit.
const MAX_WITHOUT_PERMIT: usize = 48;

/// What an actor was started for; a declared node is meant by its place.
#[derive(Clone, Copy, Debug)]
pub(super) enum Role {
    /// The turn of a node in a wave.
    Turn(usize),
    /// The read of a record that a planned node reads.
    Input(usize),
    /// Work on a record outside of any wave.
    Record,
}

pub(super) struct Crew<'a> {
    world: &'a Rc<World>,
    inbox: Inbox,
    /// The numbers of the first actor and of the next. A node may get several actors in one plan.
    first: u64,
    next: u64,
    at_work: FxHashMap<u64, Role>,
}

impl<'a> Crew<'a> {
    pub(super) fn new(world: &'a Rc<World>, inbox: Inbox, first: u64) -> Self {
        Self {
            world,
            inbox,
            first,
            next: first,
            at_work: FxHashMap::default(),
        }
    }

    /// How many actors were started.
    pub(super) fn started(&self) -> u64 {
        self.next - self.first
    }

    /// Returns true if another node may start. More nodes run than may call providers, because a
    /// node needs no permit while it is compared with its record.
    pub(super) fn has_room(&self) -> bool {
        self.at_work.len() < self.world.parallelism.saturating_add(MAX_WITHOUT_PERMIT)
    }

    pub(super) fn is_idle(&self) -> bool {
        self.at_work.is_empty()
    }

    pub(super) fn start(&mut self, role: Role, address: Address, duty: Duty) {
        self.at_work.insert(self.next, role);
        Node::reach(address, self.world, self.next, Work::Plan(duty));
        self.next += 1;
    }

    pub(super) fn start_aside(&mut self, role: Role, work: Box<PlanWork>) {
        self.start(role, work.address.clone(), Duty::Aside(work));
    }

    /// Waits for the next report. A node that ends without one has failed.
    pub(super) async fn hear(&mut self) -> Result<(Role, Report), RunError> {
        loop {
            let (number, report) = match self.inbox.recv().await {
                Some(Heard::Reached(reached)) => (reached.wave, reached.report),
                Some(Heard::Ended(ended)) => match ended.who {
                    Who::Node(address, number) if self.at_work.contains_key(&number) => {
                        let text =
                            format!("{address}: its work ended without a result; this is a bug");
                        (number, Report::failed(RunError::failed(text)))
                    }
                    Who::Evaluator => return Err(RunError::failed("the evaluator ended")),
                    Who::Transaction => return Err(RunError::failed("the transaction ended")),
                    Who::Node(..) | Who::Provider(_) => continue,
                },
                Some(Heard::Applied(_)) => continue,
                None => return Err(RunError::failed("the planner ended")),
            };
            if let Some(role) = self.at_work.remove(&number) {
                return Ok((role, report));
            }
        }
    }
}
