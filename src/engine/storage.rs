//! The second stage of an operation: it opens states at known locations, through their seals.
//!
//! Each bucket and seal is opened once, and all clones share it.

mod foreign;
mod keys;
mod migrate;
mod moved;
mod seen;
mod state;
mod trust;

pub(crate) use foreign::RemoteStateError;
pub(crate) use keys::{IGNORE_FILE, IGNORED};
pub(crate) use moved::refuse_moved;

use crate::invocation::Invocation;
use std::ops::Deref;

/// The buckets, keys and seals of one operation.
#[derive(Clone)]
pub(crate) struct Storage {
    pub(crate) invocation: Invocation,
    /// True if the runs use other states than the root's. No plan is saved from those, and the
    /// root's readers file is not about them.
    pub(crate) has_scratch_states: bool,
    /// The buckets that the operation has used.
    buckets: state::Buckets,
    /// The sealed states that the operation has opened.
    seals: seen::Seals,
}

impl Storage {
    pub(crate) fn new(invocation: Invocation) -> Self {
        Self {
            invocation,
            has_scratch_states: false,
            buckets: state::Buckets::default(),
            seals: seen::Seals::default(),
        }
    }
}

impl Deref for Storage {
    type Target = Invocation;

    fn deref(&self) -> &Invocation {
        &self.invocation
    }
}
