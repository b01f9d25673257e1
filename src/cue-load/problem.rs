//! The errors of a load.

use pravo_cue::eval::kind::Code;
use pravo_cue::print::Report;
use pravo_cue::syntax::error::SyntaxError;
use pravo_cue::syntax::source::Pos;

/// A problem, with its position.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Problem {
    /// The message, without its position.
    pub(crate) text: String,
    /// Its position, if it has one.
    pub(crate) pos: Pos,
    /// Further positions.
    pub(crate) more: Vec<Pos>,
    /// The packages being imported when it was found, outermost first, where a message names them.
    pub(crate) importers: Vec<String>,
}

impl Problem {
    /// Creates a problem without a position.
    pub(crate) fn new(text: impl Into<String>) -> Problem {
        Problem {
            text: text.into(),
            pos: Pos::NONE,
            more: Vec::new(),
            importers: Vec::new(),
        }
    }

    /// Creates a problem at a position.
    pub(crate) fn at(pos: Pos, text: impl Into<String>) -> Problem {
        Problem {
            text: text.into(),
            pos,
            more: Vec::new(),
            importers: Vec::new(),
        }
    }

    /// The problem as other errors are reported.
    pub(crate) fn into_report(mut self) -> Report {
        let importers = self.importers.join(".");
        if !importers.is_empty() {
            self.text = format!("{importers}: {}", self.text);
        }
        Report {
            code: Code::Eval,
            path: Vec::new(),
            message: self.text,
            primary: self.pos,
            more: self.more,
        }
    }
}

impl From<SyntaxError> for Problem {
    fn from(e: SyntaxError) -> Problem {
        Problem::at(e.pos, e.text)
    }
}

/// A list of problems of which there is one at least.
pub(crate) type Problems = Vec<Problem>;

pub(crate) fn one<T>(problem: Problem) -> Result<T, Problems> {
    Err(vec![problem])
}

pub(crate) fn fail<T>(text: impl Into<String>) -> Result<T, Problems> {
    one(Problem::new(text))
}
