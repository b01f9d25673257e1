//! Source texts, and spans in them.

use crate::codes;
use crate::error::{Error, Result};
use pravo_model::diagnostic::tokens::span_length;
use pravo_model::{Label, Position};
use std::fmt;
use std::ops::Range;
use std::sync::{Arc, OnceLock};

/// A text with the name that errors give it. It is cheap to clone.
#[derive(Clone)]
pub(crate) struct Source(Arc<File>);

struct File {
    name: String,
    text: String,
    /// The offsets at which the lines begin, once a position was asked for.
    lines: OnceLock<Vec<usize>>,
}

/// A range of bytes in a source.
#[derive(Clone, Debug)]
pub(crate) struct Span {
    source: Source,
    range: Range<usize>,
}

impl Source {
    pub(crate) fn new(name: &str, text: &str) -> Self {
        Self(Arc::new(File {
            name: name.into(),
            text: text.trim_start_matches('\u{feff}').into(),
            lines: OnceLock::new(),
        }))
    }

    pub(crate) fn text(&self) -> &str {
        &self.0.text
    }

    pub(crate) fn span(&self, range: &Range<usize>) -> Span {
        Span {
            source: self.clone(),
            range: range.clone(),
        }
    }

    /// Runs one of the parsers of [`pravo_hcl`] on the text.
    pub(crate) fn parse<T>(&self, parser: fn(&str) -> Result<T, pravo_hcl::Error>) -> Result<T> {
        parser(self.text()).map_err(|error| {
            let end = error.offset + span_length(&self.text()[error.offset..]);
            Error::new(codes::SYNTAX, error.message).at(self.span(&(error.offset..end)))
        })
    }

    pub(crate) fn line_starts(&self) -> &[usize] {
        self.0.lines.get_or_init(|| {
            let later = self.text().match_indices('\n').map(|(at, _)| at + 1);
            [0].into_iter().chain(later).collect()
        })
    }

    fn position(&self, offset: usize) -> Position {
        let starts = self.line_starts();
        let line = starts.partition_point(|start| *start <= offset) - 1;
        let from_one = |count: usize| u32::try_from(count + 1).unwrap_or(u32::MAX);

        Position {
            file: self.0.name.as_str().into(),
            line: from_one(line),
            column: from_one(offset - starts[line]),
        }
    }
}

/// Leaves out the text, which may hold a secret.
impl fmt::Debug for Source {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0.name)
    }
}

impl Span {
    pub(crate) fn contains(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.source.0, &other.source.0) && self.range.contains(&other.range.start)
    }

    pub(crate) fn text(&self) -> &str {
        self.source
            .text()
            .get(self.range.clone())
            .unwrap_or_default()
    }

    pub(crate) fn offset(&self) -> usize {
        self.range.start
    }

    pub(crate) fn source(&self) -> &Source {
        &self.source
    }

    pub(crate) fn start(&self) -> Position {
        self.source.position(self.range.start)
    }

    pub(crate) fn label(&self) -> Label {
        Label::new(self.start(), Some(self.source.position(self.range.end)))
    }

    /// Returns the error for a mistake at this place.
    pub(crate) fn invalid(&self, message: impl Into<String>) -> Error {
        Error::invalid(message).at(self.clone())
    }

    /// Returns the error for something at this place that pravo lacks.
    pub(crate) fn unsupported(&self, what: &str) -> Error {
        Error::unsupported(what).at(self.clone())
    }
}
