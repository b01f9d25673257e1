//! The entries of declared nodes, by index. A tree would cost a search and about thirty bytes for
//! each node.

use crate::node::plan::Entry;

/// At most one entry for each index. The table ends at the last index that ever had one.
#[derive(Default)]
pub(in crate::planner) struct ByIndex(Vec<Option<Box<Entry>>>);

impl ByIndex {
    pub(in crate::planner) fn get(&self, index: usize) -> Option<&Entry> {
        self.0.get(index)?.as_deref()
    }

    pub(in crate::planner) fn insert(&mut self, index: usize, entry: Box<Entry>) {
        if self.0.len() <= index {
            self.0.resize_with(index + 1, || None);
        }
        self.0[index] = Some(entry);
    }

    pub(in crate::planner) fn remove(&mut self, index: usize) -> Option<Box<Entry>> {
        self.0.get_mut(index)?.take()
    }

    /// Returns the indexes that have an entry, in order.
    pub(in crate::planner) fn indexes(&self) -> impl Iterator<Item = usize> {
        (0..self.0.len()).filter(|index| self.0[*index].is_some())
    }

    /// Removes and returns all entries, in index order.
    pub(in crate::planner) fn take(&mut self) -> impl Iterator<Item = (usize, Box<Entry>)> + use<> {
        let all = std::mem::take(&mut self.0).into_iter().enumerate();
        all.filter_map(|(index, entry)| Some((index, entry?)))
    }
}
