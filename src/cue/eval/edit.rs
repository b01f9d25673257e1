//! Adds values to a loaded package, evaluates parts of it, and evaluates it again.

pub mod altered;
mod data;
mod expression;
pub mod fill;
pub(super) mod need;

/// Changes the values of a loaded package.
pub(crate) struct Editor<'e> {
    ev: &'e mut Evaluator,
}

impl Evaluator {
    pub(crate) fn editor(&mut self) -> Editor<'_> {
        Editor { ev: self }
    }
}

use crate::eval::Evaluator;
