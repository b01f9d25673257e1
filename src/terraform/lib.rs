//! Evaluates Terraform's language, as of Terraform 1.17 and OpenTofu 1.13.
//!
//! A folder goes through three stages: a [`Configuration`] has its text, `program` checks that
//! against the schemas of its providers, and an [`Evaluation`] gives its instances and their
//! values.
//!
//! Read the modules in this order. Each builds on those before it.
//!
//! 1. `number` and `value`: typed values, any part of which may be null, unknown or marked.
//! 2. `types`, `convert` and `data`: conversions between types, and to the data of providers.
//! 3. `expression`: expressions, which call the table in `functions`.
//! 4. `syntax` and `module`: the blocks of one directory.
//! 5. `configuration`: the tree of modules, and the values of the root's variables.
//! 6. `program` and `moves`: references, providers, and the edges between blocks.
//! 7. `evaluation`: instances, their edges, and their configurations.
//! 8. `called`: a module whose caller is written in CUE.
//! 9. `suite`: test files, and the configuration of each of their runs.
//!
//! The crate reaches the world only through [`Host`] and [`Installation`].

mod called;
mod codes;
mod configuration;
mod console;
mod convert;
mod data;
mod dialect;
mod error;
pub mod evaluation;
mod expression;
mod functions;
mod generate;
mod host;
mod later;
mod limits;
mod module;
mod moves;
mod number;
mod own_settings;
mod program;
mod source;
pub mod suite;
mod syntax;
#[cfg(test)]
mod tests;
mod types;
mod value;

pub use called::{Callable, Parameter, Passed, PassedProvider};
pub use codes::CONDITION;
pub use configuration::{
    Assignment, Backend, Configuration, Encrypted, Inputs, RemoteBlocks, Sketch, StateKey,
};
pub use console::data_text;
pub use dialect::Rules;
pub use evaluation::Evaluation;
pub use functions::{pure, signatures};
pub use generate::ImportTarget;
pub use host::{
    CallError, FileKind, Host, Installation, RemoteBlock, RemoteModule, RemoteOutput, RemoteState,
    Requirement,
};
pub use limits::MAX_BYTES;
pub use module::files::{
    configuration_files, has_only_settings, import_blocks, is_configuration_file, is_override,
};
pub use module::parsed::ParsedFiles;
pub use module::resource::Category;
pub use moves::{Fate, Moves, parse_address};
pub use own_settings::{OwnSetting, own_settings};
pub use program::remote_state_block;
