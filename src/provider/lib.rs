//! Finds provider plugins, starts them and calls them. Start with [`Client`].
//!
//! - [`find()`] locates the plugin of a provider.
//! - [`lock`] and [`package`] handle the chosen version and the checksums of its files.
//! - [`Client`] is a running plugin, with one method for each call of protocol 5 or 6.
//! - [`contract`] checks a plugin's responses against the protocol's rules.
//! - [`object`] fills in the values of absent blocks.
//!
//! No wire type leaves this crate: values are [`pravo_model::Data`]. It reads no environment
//! variables and prints nothing.

pub mod client;
pub mod contract;
pub mod error;
pub mod find;
pub mod launch;
pub mod lock;
pub mod object;
pub mod package;
pub mod request;
mod v5;
mod v6;
mod wire;

pub use client::Client;
pub use error::CallError;
pub use find::{
    Bundled, ConfigLocations, Constraint, FindError, Located, Options, Origin, Source, Version,
    find,
};
pub use launch::{Ended, LaunchError, LaunchOptions, Protocol};
pub use request::{
    Applied, ApplyRequest, DataRequest, Identity, ImportKey, Imported, MoveRequest, Opened,
    PlanRequest, Planned, Read, ReadData, ReadRequest, Renewed, Upgraded,
};

/// The schema and capabilities of a plugin.
pub use pravo_proto::schema::{Capabilities, Offer, SchemaError};
