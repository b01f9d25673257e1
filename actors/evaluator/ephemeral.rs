//! The evaluator's messages for ephemeral resources and functions.

use super::Evaluator;
use super::state::EphemeralStep;
use actix::{Handler, Message};
use pravo_model::Data;
use pravo_spec::SpecErrors;

/// Returns the next step for getting an ephemeral value, given its index.
#[derive(Message)]
#[rtype(result = "Result<EphemeralStep, SpecErrors>")]
pub(crate) struct PrepareCall {
    pub(crate) index: usize,
    /// True if the value is needed to destroy an object.
    pub(crate) for_delete: bool,
}

/// Publishes an ephemeral value.
#[derive(Message)]
#[rtype(result = "Result<(), SpecErrors>")]
pub(crate) struct SetEphemeral {
    pub(crate) index: usize,
    pub(crate) value: Data,
}

/// Drops all ephemeral values.
#[derive(Message)]
#[rtype(result = "()")]
pub(crate) struct DropEphemerals;

impl Handler<PrepareCall> for Evaluator {
    type Result = Result<EphemeralStep, SpecErrors>;

    fn handle(&mut self, asked: PrepareCall, _: &mut Self::Context) -> Self::Result {
        self.state().request(asked.index, asked.for_delete)
    }
}

impl Handler<SetEphemeral> for Evaluator {
    type Result = Result<(), SpecErrors>;

    fn handle(&mut self, message: SetEphemeral, _: &mut Self::Context) -> Self::Result {
        self.state().give(message.index, &message.value)
    }
}

impl Handler<DropEphemerals> for Evaluator {
    type Result = ();

    fn handle(&mut self, _: DropEphemerals, _: &mut Self::Context) {
        self.state().forget_ephemerals();
    }
}
