//! The messages that a node receives and sends.

use super::plan::{NodeInput, PlanWork};
use super::{apply, visit};
use actix::Message;
use pravo_model::Address;
use pravo_plan::order::Outage;

/// Identifies one actor of a node. A node that is planned twice gets two.
pub(crate) type ActorId = u64;

/// Arrives along an edge: a dependency has changed in a way that concerns this node.
#[derive(Debug, Message)]
#[rtype(result = "()")]
pub(crate) struct DependencyChanged {
    pub(crate) dependency: Address,
    /// The changed attributes that this node reads; `None` stands for all.
    pub(crate) attributes: Option<Vec<String>>,
}

/// Plans a declared node. It is sent once all its dependencies are planned.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct PlanNode(pub(crate) NodeInput);

/// Reads a record or plans its delete. No other node waits for that.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct PlanRecord(pub(crate) Box<PlanWork>);

/// Applies one part of the node's change. It is sent once the steps before it are recorded.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct ApplyStep {
    pub(crate) part: apply::ChangePart,
    pub(crate) outage: Option<Outage>,
}

/// Reports the result of a node's work to the planner.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) enum NodeReport {
    Planned(ActorId, Box<visit::VisitReport>),
    Applied(ActorId, Box<apply::StepReport>),
}
