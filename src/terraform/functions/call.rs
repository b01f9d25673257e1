//! The arguments of a call, as a function reads them.

use crate::error::{Error, Result};
use crate::expression::{Scope, Site};

use crate::number::Number;
use crate::value::{Entries, Value};
use std::ops::Index;

pub(super) struct Call<'a> {
    /// The arguments, converted to the types of their parameters.
    pub(super) arguments: Vec<Value>,

    pub(super) scope: &'a dyn Scope,
    pub(super) site: &'a Site,
}

impl Index<usize> for Call<'_> {
    type Output = Value;

    fn index(&self, at: usize) -> &Value {
        &self.arguments[at]
    }
}

impl Call<'_> {
    /// Returns the error for an argument of the wrong type.
    pub(super) fn wrong(&self, at: usize, wanted: &str) -> Error {
        self[at].instead_of(wanted).in_argument(at)
    }

    pub(super) fn string(&self, at: usize) -> Result<&str> {
        self[at].as_str().ok_or_else(|| self.wrong(at, "a string"))
    }

    pub(super) fn number(&self, at: usize) -> Result<&Number> {
        self[at]
            .as_number()
            .ok_or_else(|| self.wrong(at, "a number"))
    }

    pub(super) fn integer(&self, at: usize) -> Result<i64> {
        self.number(at)?
            .to_i64()
            .ok_or_else(|| Error::argument(at, "want a whole number of at most 64 bits"))
    }

    pub(super) fn count(&self, at: usize) -> Result<usize> {
        usize::try_from(self.integer(at)?)
            .map_err(|_| Error::argument(at, "want a number that is not negative"))
    }

    /// Returns the elements of a list, a set or a tuple.
    pub(super) fn items(&self, at: usize) -> Result<&[Value]> {
        self[at].items().ok_or_else(|| self.wrong(at, "a list"))
    }

    /// Like [`Call::items`], but refuses a set.
    pub(super) fn ordered(&self, at: usize) -> Result<&[Value]> {
        if self[at].is_set() {
            return Err(self.wrong(at, "a list").with_help("convert it with tolist"));
        }
        self.items(at)
    }

    /// Returns the elements of a list of strings, of which none may be null.
    pub(super) fn strings(&self, at: usize) -> Result<Vec<&str>> {
        let texts: Option<_> = self.items(at)?.iter().map(Value::as_str).collect();
        texts.ok_or_else(|| Error::argument(at, "an element is null"))
    }

    pub(super) fn entries(&self, at: usize) -> Result<&Entries> {
        self[at].entries().ok_or_else(|| self.wrong(at, "a map"))
    }
}
