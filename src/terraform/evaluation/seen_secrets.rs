//! Collects the sensitive strings that expressions have met.
//!
//! A mark says that a value is made from a secret, but not from which. A provider may take the
//! value apart and return the password inside it, so the planner has to know that password too.

use crate::value::{Marks, Value};
use pravo_model::secret_search::MIN_INFIX_BYTES;
use rustc_hash::FxHashSet;

#[derive(Default)]
pub(super) struct SeenSecrets {
    all: FxHashSet<String>,
    new: Vec<String>,
}

impl SeenSecrets {
    /// Notes the sensitive strings in a value that are long enough to be found inside another.
    pub(super) fn note(&mut self, value: &Value) {
        let is_secret = |marks: Marks| marks.sensitive || marks.suspected;
        let mut open = vec![(value, false)];
        while let Some((value, is_in_secret)) = open.pop() {
            if !is_in_secret && !is_secret(value.all_marks()) {
                continue;
            }

            let is_in_secret = is_in_secret || is_secret(value.marks());
            let entries = value.entries().into_iter().flat_map(|it| it.values());
            let elements = entries.chain(value.items().unwrap_or_default());
            open.extend(elements.map(|it| (it, is_in_secret)));

            if let Some(text) = value.as_str()
                && text.len() >= MIN_INFIX_BYTES
                && !self.all.contains(text)
            {
                self.all.insert(text.to_owned());
                self.new.push(text.to_owned());
            }
        }
    }

    /// Returns those that were first met since the last call.
    pub(super) fn take_new(&mut self) -> Vec<String> {
        std::mem::take(&mut self.new)
    }
}
