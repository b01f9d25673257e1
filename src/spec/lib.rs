//! Turns the files of a root into nodes, edges and configurations. Start with
//! [`Specification`].
//!
//! - [`Specification`] is a loaded and evaluated root. It finds nodes by `$kind`, computes their
//!   dependencies and converts them to provider data. [`Specification::fill`] puts a provider's
//!   result (its *answer*) back, so that whatever reads it becomes concrete.
//! - [`terraform::Folder`] is a root in Terraform's language. Both are a [`Language`].
//! - [`modules`] reads the Terraform modules that a specification calls.
//! - [`CachedConfig`] wraps either with the evaluation cache.
//! - [`generate`] writes the CUE package of a provider from its schema.
//! - [`SpecErrors`] holds errors that are ready to print.
//!
//! Nothing here calls a provider, reads the state or prints. Unsupported features are reported by
//! name, never ignored.

pub mod codes;
mod conventions;
mod cue;
mod declarations;
pub mod error;
mod fingerprint;
mod language;
pub mod node;
mod remote;
mod rounds;
pub mod saved;
pub mod settings;
mod sketch;
mod specified;
pub mod suite;
mod tags;
pub mod terraform;
#[cfg(test)]
mod testing;
mod undeclared;
mod unread;

pub use conventions::{Conventions, NodeView};
pub use cue::lifecycle::{Ignored, Lifecycle};
pub use cue::load::{
    Answer, PlainEvaluation, Versions, formatted, module_directory, provider_imports,
    provider_versions, root_package, vet,
};
pub use cue::specification::{
    Environment, ExternalValues, FormerName, Given, LoadOptions, Recorded, Reference, RuleResult,
    SensitiveInputs, Showing, Specification, arguments, check_rule, export, foreign_references,
    function_schema, load_rules, rule_mistakes,
};
pub use cue::{functions, generate, modules};
pub use declarations::Declarations;
pub use error::{Position, SpecErrors};
pub use language::{Language, SecondOpinion, load};
pub use node::{
    AttributeReads, Counts, Ephemeral, EphemeralDecl, Needs, NodeDecl, NodeExtras, Obstacle,
    OpenContainer, OutputDecl, OutputValue, ProviderDecl, ResourceType, Undecided,
};
pub use pravo_cue_load::{decode, misnamed};
pub use pravo_model::Mode;
pub use remote::{RemoteRead, RemoteSource};
pub use rounds::{NARROW_ROUNDS, fill_nodes, resolve_containers};
pub use saved::{Cache, CachedConfig};
pub use settings::{Age, Settings, StateLocation};
pub use sketch::Sketch;
pub use specified::Specified;
pub use tags::DeclaredTags;
pub use undeclared::Undeclared;
pub use unread::refuse_unread_files;
