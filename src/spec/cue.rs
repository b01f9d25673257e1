//! Makes a package of CUE a [`Language`](crate::Language).
//!
//! `load` evaluates the package, `discover` finds its nodes, and `specification` answers for them.

pub(crate) mod body;
pub(crate) mod config;
pub(crate) mod discover;
pub(crate) mod explain;
mod extract;
pub(crate) mod fill;
pub mod functions;
pub mod generate;
pub(crate) mod graph;
pub(crate) mod lifecycle;
pub(crate) mod load;
pub mod modules;
mod reason;
pub(crate) mod specification;
pub(crate) mod view;
mod waits;
