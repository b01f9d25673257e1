//! The framework that all bundled plugins use. A type is a [`Shape`] (its schema) and a behaviour
//! such as [`Resource`] or [`DataSource`]. A [`Plugin`] implements the protocol's calls with the
//! shared rules for validation, defaults, unknown values and replacements.

pub mod fault;
pub mod field;
pub mod kinds;
pub mod object;
pub mod plan;
pub mod plugin;
pub mod stop;
pub mod stored;
pub mod validate;

pub use fault::{Fault, Faults, Severity};
pub use field::{Change, Check, Field, Modifier, Presence, Shape};
pub use kinds::{
    Action, DataSource, Draft, Ephemeral, Function, FunctionError, Resource, Settings,
};
pub use object::Object;
pub use plan::Planned;
pub use plugin::{Applied, Plugin, ReadBack};
pub use stop::Stop;
