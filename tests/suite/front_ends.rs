//! The terminal, the viewer, the server for agents, and other programs that drive pravo.

mod browser;
mod completions;
mod escaping;
mod mcp;
mod questions;
mod terragrunt;
mod viewer;
