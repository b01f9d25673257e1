//! Evaluates Terraform's language, with the results of OpenTofu 1.11. Start with [`Console`].
//!
//! Read the modules in this order. Each builds on those before it.
//!
//! 1. `number` and `value`: typed values, any part of which may be null, unknown or marked.
//! 2. `types` and `convert`: the one way to find a common type, and to convert a value to it.
//! 3. `eval`: expressions, which call the table in `functions`.
//! 4. `module`: the variables and locals of a folder.
//!
//! The crate reaches files, the environment, the clock and randomness only through [`Host`].

mod codes;
mod console;
mod convert;
mod error;
mod eval;
mod functions;
mod host;
mod limits;
mod module;
mod number;
mod source;
#[cfg(test)]
mod tests;
mod types;
mod value;

pub use console::Console;
pub use host::{FileKind, Host};
pub use limits::MAX_BYTES;
