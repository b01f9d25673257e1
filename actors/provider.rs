//! Providers: an actor for each plugin process, and the calls that are its messages.
//!
//! [`Providers`] finds or starts the actor of an instance. A node acquires a [`ProviderHandle`]
//! from it, and sends its calls through that. If the actor or its process ends, the calls in flight
//! fail, and the nodes that were applying are read first by the next plan.

mod actor;
mod answers;
pub(crate) mod calls;
mod registry;

#[cfg(test)]
pub(crate) use actor::{MAX_GROWTH, NODES_PER_CHECK};
pub(crate) use actor::{ProviderHandle, ProviderRef};
pub(crate) use answers::ReadKey;
pub(crate) use registry::{ApplyGuard, Providers};
