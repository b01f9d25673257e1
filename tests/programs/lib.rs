//! Random programs of the language, for fuzz targets and for tests of laws.
//!
//! - [`estate`]: specifications of resources that read each other.
//! - [`program`]: well typed for the most part, so that most of them have a value.
//! - [`idioms`]: merges of maps, recursive functions and repeated defaults.
//! - [`wild`]: anything the grammar allows, with few names, so that they meet.
//! - [`mutate`]: sources with something changed in them.

pub mod dice;
pub mod estate;
pub mod idioms;
pub mod mutate;
pub mod program;
pub mod wild;
