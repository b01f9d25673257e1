//! The groups of conjuncts by which closedness is checked.

use crate::syntax::source::Pos;

/// A group of conjuncts, such as those that come from one definition.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Group {
    pub(crate) parent: u32,
    pub(crate) pos: Pos,
}

/// The arena of groups, by number. Group 0 stands for none.
#[derive(Clone)]
pub(crate) struct Groups(Vec<Group>);

impl Groups {
    pub(crate) fn new() -> Self {
        Self(vec![Group {
            parent: 0,
            pos: Pos::NONE,
        }])
    }

    pub(crate) fn len(&self) -> usize {
        self.0.len()
    }

    /// Adds a group without a parent.
    pub(crate) fn add(&mut self, pos: Pos) -> u32 {
        self.0.push(Group { parent: 0, pos });
        self.0.len() as u32 - 1
    }

    pub(crate) fn set_parent(&mut self, group: u32, parent: u32) {
        self.0[group as usize].parent = parent;
    }

    pub(crate) fn truncate(&mut self, len: usize) {
        self.0.truncate(len);
    }
}

impl std::ops::Index<u32> for Groups {
    type Output = Group;

    #[inline]
    fn index(&self, group: u32) -> &Group {
        &self.0[group as usize]
    }
}
