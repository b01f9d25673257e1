//! The data types that all other crates share. Start with [`Record`] and [`Data`].
//!
//! - [`Address`] identifies a node, and [`name`] turns it into a file name.
//! - [`Data`] is a provider value, which may be unknown. [`json`] converts it with or without a
//!   [`Type`], and [`hash`] computes its digest. An [`AttributePath`] points into it.
//! - [`Schema`] describes a resource type.
//! - [`Record`] is the state of one node, and [`Revision`] is its version.
//! - [`Lock`], [`Transaction`], [`Outputs`], [`NewestJobMark`] and [`Meta`] are the other objects
//!   in a state. [`Holder`] says who took a lock or ran a transaction.
//! - [`branch`] has the notes that say which branch has made a change.
//! - [`policy`] has the rules for plans, and the approvals that they require.
//! - [`Event`] and [`Diagnostic`] report progress and problems.
//! - [`InputFiles`] lets a command read each of its inputs once, and [`NewFile`] writes a file in
//!   one step.
//! - [`Time`] is a timestamp. [`ClockAndRng`] provides the clock and random numbers.

pub mod address;
pub mod applied_plan;
pub mod branch;
pub mod clock;
pub mod command;
mod command_hints;
pub mod cycle;
pub mod data;
pub mod diagnostic;
pub mod encoding;
pub mod event;
pub mod family;
pub mod file_path;
pub mod hash;
pub mod holder;
pub mod input_files;
pub mod json;
pub mod lock;
pub mod meta;
pub mod mock;
pub mod name;
mod new_file;
pub mod newest;
pub mod number;
pub mod output;
pub mod path;
pub mod policy;
pub mod proxy;
pub mod record;
pub mod results;
pub mod schema;
pub mod secret_search;
pub mod set_order;
mod spelling;
pub mod syntax;
pub mod terraform;
pub mod time;
pub mod transaction;

pub use address::{Address, Groups, Step};
pub use clock::ClockAndRng;
pub use command_hints::CommandHints;
pub use data::{Data, Entries};
pub use diagnostic::{Diagnostic, Help, Label, Position, Severity, text};
pub use event::{CallEvent, Event, Operation};
pub use family::LockFamilies;
pub use holder::{Holder, HostId, LeaseStatus, ProcessStatus, TransactionId};
pub use input_files::InputFiles;
pub use lock::{Lock, LockKind};
pub use meta::{BucketLocation, Meta, StateLocation, StaticKeys};
pub use new_file::NewFile;
pub use newest::NewestJobMark;
pub use number::Number;
pub use output::{Output, OutputEdits, OutputNames, Outputs, PublishedOutputs};
pub use path::{AttributePath, PathSet, PathStep};
pub use record::{
    Attributes, Deposed, Mode, ObjectOrigin, PrivateData, ProviderConfig, Record, RecordExtras,
    RecordedLifecycle, Revision, RevisionMatch, SecretOrigins, SharedDefault, SparseBox,
};
pub use schema::sensitive;
pub use schema::{
    Attribute, AttributeKind, AttributePathError, Block, Function, NestedBlock, Nesting, Parameter,
    ProviderSchema, Schema, Type,
};
pub use spelling::Spelling;
pub use syntax::{Syntax, Term};
pub use time::Time;
pub use transaction::{Action, Status, TouchedNode, Transaction, TransactionKind};

/// A short text that many nodes repeat, such as the name of a type. Cloning it allocates nothing.
pub type Name = smol_str::SmolStr;
