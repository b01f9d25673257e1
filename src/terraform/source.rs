//! Source texts, and spans in them.

use crate::codes;
use crate::error::{Error, Result};
use pravo_state::diagnostic::tokens::span_length;
use pravo_state::{Label, Position};
use std::ops::Range;
use std::sync::Arc;

/// A text with the name that errors give it.
#[derive(Clone, Debug)]
pub(crate) struct Source {
    name: Arc<str>,
    text: Arc<str>,
}

/// A range of bytes in a source.
#[derive(Clone, Debug)]
pub(crate) struct Span {
    source: Source,
    range: Range<usize>,
}

impl Source {
    pub(crate) fn new(name: &str, text: &str) -> Self {
        Self {
            name: name.into(),
            text: text.trim_start_matches('\u{feff}').into(),
        }
    }

    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    pub(crate) fn span(&self, range: &Range<usize>) -> Span {
        Span {
            source: self.clone(),
            range: range.clone(),
        }
    }

    /// Runs one of the parsers of [`pravo_hcl`] on the text.
    pub(crate) fn parse<T>(&self, parser: fn(&str) -> Result<T, pravo_hcl::Error>) -> Result<T> {
        parser(&self.text).map_err(|error| {
            let end = error.offset + span_length(&self.text[error.offset..]);
            Error::new(codes::SYNTAX, error.message).at(self.span(&(error.offset..end)))
        })
    }

    fn position(&self, offset: usize) -> Position {
        let before = &self.text[..offset];
        let line_start = before.rfind('\n').map_or(0, |at| at + 1);
        let from_one = |count: usize| u32::try_from(count + 1).unwrap_or(u32::MAX);
        Position {
            file: self.name.as_ref().into(),
            line: from_one(before.matches('\n').count()),
            column: from_one(offset - line_start),
        }
    }
}

impl Span {
    pub(crate) fn label(&self) -> Label {
        let start = self.source.position(self.range.start);
        let end = self.source.position(self.range.end);
        Label::new(start, Some(end))
    }
}
