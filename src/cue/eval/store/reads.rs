//! Records reads whose result may depend on the order of evaluation.

use crate::eval::model::label::Label;
use crate::syntax::source::Pos;

/// A read of a value that was not final. See
/// [`Evaluator::record_unsettled`](crate::eval::Evaluator::record_unsettled).
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Unsettled {
    /// The path of the vertex that was being evaluated.
    pub reader: Vec<Label>,
    /// The path of the value that was not final.
    pub source: Vec<Label>,
    /// The position of the read.
    pub pos: Pos,
}

/// The reads of values that were not final yet.
#[derive(Clone, Default)]
pub(crate) struct ReadLog {
    /// The reads so far, or `None` if they are not recorded.
    unsettled: Option<Vec<Unsettled>>,
    /// True if an evaluation reached a vertex that it was still evaluating, or read a value that
    /// was not final. The order of evaluation may then show in values.
    pub(crate) order_matters: bool,
}

impl ReadLog {
    /// Starts or stops recording, and returns the reads so far.
    pub(crate) fn restart(&mut self, on: bool) -> Vec<Unsettled> {
        std::mem::replace(&mut self.unsettled, on.then(Vec::new)).unwrap_or_default()
    }

    /// Returns the list to add a read to, if reads are recorded.
    pub(crate) fn list(&mut self) -> Option<&mut Vec<Unsettled>> {
        self.unsettled.as_mut()
    }
}
