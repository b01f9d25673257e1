//! Renders plans, values and diagnostics, for the engine and the front ends. Start with
//! [`plan::plan`].
//!
//! Only [`terraform`] puts sensitive values into its output, and [`opentofu`] if it is asked to.

pub mod diagnostic;
mod diff;
mod lines;
pub mod markdown;
pub mod opentofu;
pub mod paint;
pub mod plan;
pub mod results;
pub mod terraform;
pub mod text;
mod written;

pub use pravo_state::{CallEvent, Spelling};
