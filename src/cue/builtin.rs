//! CUE's standard packages, with the same signatures and results as the reference
//! implementation.
//!
//! Pass [`StandardLibrary`] to the evaluator. Each package is a module of `packages`.

mod adapter;

mod call;
pub(crate) mod float_format;
mod host;
mod library;
mod packages;
mod registry;

pub use crate::data::json_reader::{JsonError, is_json, read_json, read_json_stream};
pub use crate::data::json_writer::{JsonStyle, write_json};
use crate::eval::kind;
pub use crate::eval::kind::Kind;
pub use call::Call;
pub use host::{
    Check, Data, Elements, Equality, ErrorHandle, Failure, Format, Handle, Host, Outcome, Place,
    Purpose, Scalar, StructShape,
};
pub use library::StandardLibrary;
#[doc(hidden)]
pub use packages::ALL as ALL_PACKAGES;

/// Returns true if a shell pattern matches a whole name. It supports `*`, `?`, `[a-z]` and
/// backslash escapes.
///
/// # Errors
/// Returns the reason if the pattern is invalid.
pub fn path_matches(pattern: &str, name: &str) -> Result<bool, &'static str> {
    packages::unix_matches(pattern, name)
}
pub use crate::text::duration::parse_duration;
pub use crate::text::percent::query_escape;
pub use crate::text::quote::{Keep, quote_go};
pub use crate::text::{base64_text, unicode};
pub use registry::{Function, Member, Package, by_short_name, package};
