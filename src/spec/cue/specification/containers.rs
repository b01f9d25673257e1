//! Collects open containers, merging those with the same path.

use crate::{OpenContainer, Undecided};
use pravo_model::Address;
use std::collections::HashMap;

/// Open containers by their paths.
#[derive(Default)]
pub(super) struct Containers {
    list: Vec<OpenContainer>,
    places: HashMap<(Option<Address>, Undecided), usize>,
}

impl Containers {
    /// Adds a container, or merges it into the one with the same path.
    pub(super) fn add(&mut self, container: OpenContainer) {
        let next = self.list.len();
        let key = (container.path.clone(), container.undecided.clone());
        let index = *self.places.entry(key).or_insert(next);
        match self.list.get_mut(index) {
            Some(known) => {
                merge(&mut known.waits_for, container.waits_for);
                merge(&mut known.readers, container.readers);
                merge(&mut known.outputs, container.outputs);
            }
            None => self.list.push(container),
        }
    }

    /// Returns all of them, in the order in which they came.
    pub(super) fn into_list(self) -> Vec<OpenContainer> {
        self.list
    }
}

/// Adds addresses to a sorted list.
fn merge(into: &mut Vec<Address>, from: Vec<Address>) {
    into.extend(from);
    into.sort();
    into.dedup();
}
