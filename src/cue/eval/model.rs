//! The data of an evaluation: programs, values, vertices and errors. Nothing here evaluates.

pub mod error;
pub mod kind;
pub mod label;
pub(crate) mod notes;
pub mod program;
pub(crate) mod state;
pub mod value;
pub mod vertex;
