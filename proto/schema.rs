//! Converts schemas to and from the wire format. Those of protocol 5 go through the messages of
//! protocol 6, which can express everything in them.

mod check;
mod read;
mod v5;
mod write;

use pravo_model::{ProviderSchema, Schema};
use std::sync::Arc;

/// A plugin's response to the schema request, without its diagnostics.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Offer {
    /// Its types and functions.
    pub schema: Arc<ProviderSchema>,
    /// The schema of `provider_meta`, which each call carries. It is rarely used.
    pub meta: Option<Schema>,
    /// Its optional capabilities.
    pub capabilities: Capabilities,
}

/// The optional capabilities of a plugin.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Capabilities {
    /// True if it wants to plan destroys too.
    pub plan_destroy: bool,
    /// True if it works without being asked for its schema first.
    pub schema_optional: bool,
    /// True if it can convert an object of another type or provider.
    pub move_state: bool,
    /// True if it can generate the configuration of an imported object.
    pub generate_config: bool,
}

/// A schema that breaks the rules of the protocol; a bug of the plugin.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SchemaError {
    /// The owner of the schema, such as `resource random_integer`.
    pub of: String,
    /// The problem, with the name of the attribute or block.
    pub problem: String,
}

impl std::fmt::Display for SchemaError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the schema of {} is invalid: {}", self.of, self.problem)
    }
}

impl std::error::Error for SchemaError {}

pub use read::{read, read_functions};
pub use v5::{from_v5, to_v5};
pub use write::{write, write_function};

#[cfg(test)]
mod tests;
