//! Parses HCL, the language of Terraform, with positions and comments. Start with [`parse`].
//!
//! The published parsers for Rust refuse valid files, or change the text of indented heredocs
//! without an error. That is why pravo has its own.

mod body;
mod expression;
mod format;
mod scanner;
mod template;
#[cfg(test)]
mod tests;
mod tree;

pub use format::format;
pub use tree::{Attribute, Block, Body, Comments, Entry, Expr, Item, Kind, Loop, Part};

use scanner::Parser;
use std::fmt;

/// The maximum number of bytes of a file.
pub const MAX_BYTES: usize = 32 << 20;

/// The maximum number of expressions in a file, with those inside others.
pub const MAX_EXPRESSIONS: usize = 3_000_000;

/// The maximum number of levels of blocks, brackets and templates inside each other.
pub const MAX_DEPTH: usize = 64;

/// The maximum number of levels of an expression's tree. Each operator of a chain counts as one.
pub const MAX_HEIGHT: usize = 256;

/// A syntax error. Its message never quotes the text, which may hold a secret.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    /// The line, from 1.
    pub line: usize,
    /// The column in characters, from 1.
    pub column: usize,
    /// The offset in bytes. Like every range, it does not count a byte order mark.
    pub offset: usize,
    /// The description of the error.
    pub message: String,
}

impl Error {
    fn at(text: &str, offset: usize, message: &str) -> Self {
        let before = &text[..offset];
        Self {
            line: before.matches('\n').count() + 1,
            column: before.chars().rev().take_while(|c| *c != '\n').count() + 1,
            offset,
            message: message.to_owned(),
        }
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: {}", self.line, self.column, self.message)
    }
}

impl std::error::Error for Error {}

/// Parses a file such as `main.tf`. It may have a byte order mark and CRLF line ends.
///
/// # Errors
/// Fails at the first syntax error, and on input past a limit.
pub fn parse(text: &str) -> Result<Body, Error> {
    Parser::new(text.strip_prefix('\u{feff}').unwrap_or(text))?.file()
}

/// Returns the ranges of the comments in a file.
///
/// # Errors
/// See [`parse`].
pub fn comment_ranges(text: &str) -> Result<Vec<std::ops::Range<usize>>, Error> {
    let mut parser = Parser::new(text.strip_prefix('\u{feff}').unwrap_or(text))?;
    parser.file()?;
    Ok(parser.comment_ranges)
}

/// Parses one expression, such as the value of `TF_VAR_tags`.
///
/// # Errors
/// See [`parse`].
pub fn parse_expression(text: &str) -> Result<Expr, Error> {
    parse_expression_at(text, 0)
}

/// Parses an expression that begins at an offset of its file. Its ranges count from the file's
/// start.
///
/// # Errors
/// See [`parse`]. The position of an error counts from the start of `text`.
pub fn parse_expression_at(text: &str, offset: usize) -> Result<Expr, Error> {
    let mut parser = Parser::new(text)?;
    parser.base = offset;

    let value = parser.bracketed(Parser::expression)?;
    parser.skip_lines()?;
    if parser.peek().is_some() {
        return parser.fail("expected the end of the expression");
    }
    Ok(value)
}

/// Parses a file for `templatefile`.
///
/// # Errors
/// See [`parse`].
pub fn parse_template(text: &str) -> Result<Expr, Error> {
    parse_template_at(text, 0)
}

/// Like [`parse_expression_at`], for a template.
///
/// # Errors
/// See [`parse_expression_at`].
pub fn parse_template_at(text: &str, offset: usize) -> Result<Expr, Error> {
    let mut parser = Parser::new(text)?;
    parser.base = offset;
    parser.template(template::Form::File)
}
