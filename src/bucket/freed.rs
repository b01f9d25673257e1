//! Remembers which locks were seen freed, on a store that keeps them as objects.
//!
//! Taking such a lock needs its tag. A wrong guess only makes the store refuse the first write.

use crate::service::Tag;
use std::collections::HashMap;

/// The directory of the locks.
pub(crate) const LOCKS: &str = "locks/";

/// The tags of the freed locks, by key.
#[derive(Default)]
pub(crate) struct FreedLocks {
    tags: HashMap<String, Tag>,
    /// True once the directory was listed, so that a lock without a tag here is most likely absent.
    is_complete: bool,
}

impl FreedLocks {
    /// Replaces what is known by the result of a listing.
    pub(crate) fn set_all(&mut self, tags: HashMap<String, Tag>) {
        self.tags = tags;
        self.is_complete = true;
    }

    /// Notes a lock that this command has freed.
    pub(crate) fn insert(&mut self, key: &str, tag: Tag) {
        self.tags.insert(key.to_owned(), tag);
    }

    /// Returns true if [`Self::take`] has a good guess for this lock.
    pub(crate) fn knows(&self, key: &str) -> bool {
        self.is_complete || self.tags.contains_key(key)
    }

    /// Returns the tag of a lock that is about to be taken, or `None` if it was not seen freed.
    pub(crate) fn take(&mut self, key: &str) -> Option<Tag> {
        self.tags.remove(key)
    }
}
