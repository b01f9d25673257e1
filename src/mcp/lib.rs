//! A Model Context Protocol server for agents. Start with [`serve`].
//!
//! Each of the `tools` is a plain function on the engine, and returns an `answer` that is cut to a
//! size. Only `server`, `progress` and `transport` know the protocol.

mod answer;
mod progress;
mod server;
mod tools;
mod transport;

pub use server::serve;

/// The permissions of an agent. Each level includes those before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    /// It can read the state and check the specification. No provider is started.
    Read,
    /// It can make plans and store them.
    Plan,
    /// It can apply stored plans.
    Apply,
}
