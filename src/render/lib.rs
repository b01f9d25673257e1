//! Renders plans, values and schemas for every front end. Start with [`plan::plan`].
//!
//! Only [`terraform`] puts sensitive values into its output.

pub mod diagnostic;
mod diff;
mod lines;
pub mod markdown;
pub mod paint;
pub mod plan;
pub mod schema;
pub mod terraform;
pub mod text;
mod written;
