//! The error of an evaluation.
//!
//! Code that works on values says only what is wrong, and the expression around it adds the span.
//! Lines and columns are counted last, because `try` drops most errors. No message may hold a
//! value, except through [`Value::quoted`](crate::value::Value::quoted).

use crate::codes;
use crate::source::Span;
use pravo_model::{Diagnostic, Severity};

/// The maximum number of spans of one error.
const MAX_SPANS: usize = 10;

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

#[derive(Clone, Debug)]
pub(crate) struct Error {
    code: &'static str,
    message: String,
    /// The place of the mistake, followed by the places that lead to it.
    spans: Vec<Span>,
    help: Option<String>,
    /// The index of the argument that a function refuses, until the call turns it into a span.
    argument: Option<usize>,
    /// True if it may go away once an unknown is known, so `try` and `can` have no answer yet.
    pub(crate) is_provisional: bool,
    /// True if no `try` or condition may drop it. OpenTofu might have a value here, or would fail
    /// as a whole, so the result would differ silently.
    is_fatal: bool,
    /// True if the message names the block that it arose in.
    has_owner: bool,
}

impl Error {
    pub(crate) fn new(code: &'static str, message: impl Into<String>) -> Self {
        Self {
            code,
            message: message.into(),
            spans: Vec::new(),
            help: None,
            argument: None,
            is_provisional: false,
            has_owner: false,
            is_fatal: matches!(code, codes::LIMIT | codes::UNSUPPORTED),
        }
    }

    pub(crate) fn invalid(message: impl Into<String>) -> Self {
        Self::new(codes::INVALID, message)
    }

    /// Creates the error for an argument of a function.
    pub(crate) fn argument(index: usize, message: impl Into<String>) -> Self {
        Self::invalid(message).in_argument(index)
    }

    pub(crate) fn limit(message: impl Into<String>) -> Self {
        Self::new(codes::LIMIT, message)
    }

    /// Creates the error for something that OpenTofu has and pravo lacks.
    pub(crate) fn unsupported(what: &str) -> Self {
        Self::new(
            codes::UNSUPPORTED,
            format!("pravo does not support {what} yet"),
        )
    }

    /// Sets the span, unless a part of the expression has already done so.
    pub(crate) fn at(self, span: Span) -> Self {
        if self.spans.is_empty() {
            self.through(span)
        } else {
            self
        }
    }

    /// Adds a further place that has a part in the error.
    pub(crate) fn through(mut self, span: Span) -> Self {
        if self.spans.len() < MAX_SPANS {
            self.spans.push(span);
        }
        self
    }

    pub(crate) fn with_help(mut self, help: impl Into<String>) -> Self {
        self.help = Some(help.into());
        self
    }

    /// Puts the thing that it is about before the message.
    pub(crate) fn about(mut self, subject: &str) -> Self {
        self.message = format!("{subject}: {}", self.message);
        self
    }

    /// Names the block or the instance that it arose in, unless it arose in another that this one
    /// reads.
    pub(crate) fn inside(mut self, subject: impl FnOnce() -> String) -> Self {
        if std::mem::replace(&mut self.has_owner, true) {
            return self;
        }
        self.about(&subject())
    }

    /// Replaces all that it says, because that may quote a secret.
    pub(crate) fn hidden(self, message: &str) -> Self {
        Self {
            is_provisional: self.is_provisional,
            is_fatal: self.is_fatal,
            ..Self::new(self.code, message)
        }
    }

    pub(crate) fn in_argument(mut self, index: usize) -> Self {
        self.argument = Some(index);
        self
    }

    pub(crate) fn take_argument(&mut self) -> Option<usize> {
        self.argument.take()
    }

    pub(crate) fn code(&self) -> &'static str {
        self.code
    }

    pub(crate) fn has_span(&self) -> bool {
        !self.spans.is_empty()
    }

    /// Makes it an error that no `try` may drop, because it is not about the expression at hand.
    pub(crate) fn fatal(mut self) -> Self {
        self.is_fatal = true;
        self
    }

    /// Suggests the candidate that a misspelt name is closest to.
    pub(crate) fn suggesting<'a>(
        self,
        name: &str,
        candidates: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        let distances = candidates
            .into_iter()
            .map(|it| (strsim::osa_distance(name, it), it));
        match distances.min() {
            Some((distance, nearest)) if distance <= (name.len() / 3).min(2) => {
                self.with_help(format!("did you mean {nearest}?"))
            }
            _ => self,
        }
    }

    pub(crate) fn into_warning(self) -> Diagnostic {
        let mut warning = Diagnostic::from(self);
        warning.severity = Severity::Warning;
        warning
    }
}

/// Lets a fatal error through, and returns any other result for the caller to decide on.
pub(crate) fn catch<T>(result: Result<T>) -> Result<Result<T>> {
    match result {
        Err(error) if error.is_fatal => Err(error),
        other => Ok(other),
    }
}

impl From<Error> for Diagnostic {
    fn from(error: Error) -> Self {
        let mut diagnostic = Self::error(error.message).with_code(error.code);
        for span in &error.spans {
            diagnostic.add_span(span.label());
        }
        if let Some(help) = error.help {
            diagnostic.add_help(help);
        }
        diagnostic
    }
}

/// Collects mistakes, so that one run reports many.
#[derive(Debug, Default)]
pub(crate) struct Errors(Vec<Diagnostic>);

impl Errors {
    /// The maximum number of mistakes that are reported at once.
    const MAX: usize = 50;

    /// Adds an error, unless it has been reported through another reader.
    pub(crate) fn add(&mut self, error: Error) {
        let diagnostic = error.into();
        if !self.is_full() && !self.0.contains(&diagnostic) {
            self.0.push(diagnostic);
        }
    }

    /// Returns true if it would keep no further error.
    pub(crate) fn is_full(&self) -> bool {
        self.0.len() == Self::MAX
    }

    /// Returns the value of a result, or adds its error.
    pub(crate) fn keep<T>(&mut self, result: Result<T>) -> Option<T> {
        result.map_err(|error| self.add(error)).ok()
    }

    /// Fails with the mistakes so far, if there are any.
    pub(crate) fn check(&self) -> Result<(), Vec<Diagnostic>> {
        if self.0.is_empty() {
            Ok(())
        } else {
            Err(self.0.clone())
        }
    }
}

impl From<Error> for Vec<Diagnostic> {
    fn from(error: Error) -> Self {
        vec![error.into()]
    }
}
