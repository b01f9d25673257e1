//! The provider plugin protocol, versions 5 and 6, and the conversions between its messages and the
//! types of `pravo-model`. The client (`pravo-provider`) and the bundled plugins share it. Start
//! with [`value`].
//!
//! - [`tfplugin6`], [`tfplugin5`], [`plugin`] and [`health`] are generated from the `.proto` files,
//!   which `tests/generated.rs` checks. Messages that are the same in both versions share a Rust
//!   type.
//! - [`value`] converts a [`pravo_model::Data`] to a `DynamicValue`, using [`msgpack`].
//! - [`json`] reads the JSON form of a value, which records use.
//! - [`types`], [`schema`] and [`diagnostic`] convert type constraints, schemas and diagnostics.

pub mod diagnostic;
pub mod error;
pub mod json;
pub mod msgpack;
pub mod normal;
mod number;
pub mod schema;
pub mod types;
pub mod value;

pub use error::ValueError;

/// Messages, client and server of version 6.
pub mod tfplugin6 {
    #![allow(missing_docs, unreachable_pub, clippy::all)]
    include!("generated/tfplugin6.rs");
}

/// Client and server of version 5, and those of its messages that differ from version 6.
pub mod tfplugin5 {
    #![allow(missing_docs, unreachable_pub, clippy::all)]
    include!("generated/tfplugin5.rs");
}

/// The services beside the provider: broker, controller and what the process prints.
pub mod plugin {
    #![allow(missing_docs, unreachable_pub, clippy::all)]
    include!("generated/plugin.rs");
}

/// The health service.
pub mod health {
    #![allow(missing_docs, unreachable_pub, clippy::all)]
    include!("generated/grpc.health.v1.rs");
}
