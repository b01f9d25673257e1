//! Reads values, and formats them for messages. `View` has only shared access, so it never
//! evaluates.

pub mod counters;
pub mod inspect;
mod node;
pub(super) mod source_text;
pub(super) mod text;
mod values;

/// Reads values without evaluating them.
pub(crate) struct View<'e> {
    pub(crate) ev: &'e Evaluator,
}

impl Evaluator {
    pub(crate) fn view(&self) -> View<'_> {
        View { ev: self }
    }
}

use crate::eval::Evaluator;
