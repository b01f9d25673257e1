//! Decodes YAML, TOML and JSON Schema to CUE syntax trees.

pub mod jsonschema;
pub mod toml;
pub mod yaml;

use crate::syntax::source::Pos;

/// The reason why a document is invalid.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DecodeError {
    /// The message.
    pub text: String,
    /// The position, if the format gives one.
    pub pos: Pos,
}
