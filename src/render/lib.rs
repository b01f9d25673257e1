//! Renders plans and values as text, for every front end. Sensitive values are never in it, and
//! colour is never needed to read it. Start with [`plan::plan`].

mod diff;
mod lines;
pub mod paint;
pub mod plan;
pub mod text;
mod written;
