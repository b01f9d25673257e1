//! The data of an evaluation: programs, values, vertices and errors. Nothing here evaluates.

pub mod error;
pub(crate) mod history;
pub(crate) mod key;
pub mod kind;
pub mod label;
pub(crate) mod notes;
pub mod program;
pub mod value;
pub mod vertex;
pub(crate) mod work;
