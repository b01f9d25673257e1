//! Parses CUE source into syntax trees, and formats trees as source.
//!
//! Start with [`parser::parse_file`] and [`format::format`].

pub mod attribute;
pub mod binding;
pub mod chars;
pub mod data;
pub mod error;
pub mod format;
mod lexer;
pub mod literal;
pub mod names;
pub mod parser;
pub mod simplify;
pub mod source;
mod token;
pub mod tree;

/// Runs `f` with enough stack for one more level of nesting.
pub(crate) fn deeper<T>(f: impl FnOnce() -> T) -> T {
    stacker::maybe_grow(128 << 10, 4 << 20, f)
}
