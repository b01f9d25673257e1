//! The answers of git that all roots and rounds of one project need.

use pravo_team::CommitHeader;
use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Mutex;

/// Unlike `Snapshots`, this says nothing about the working files, so it can outlast a command.
#[derive(Default)]
pub(crate) struct GitCache {
    pub(super) headers: Mutex<BTreeMap<String, CommitHeader>>,
    /// Pairs of a commit and an ancestor. Any other relation may change with a fetch.
    pub(super) ancestors: Mutex<BTreeSet<(String, String)>>,
    /// The fetches that were tried. One that hangs would otherwise delay each root again.
    pub(super) fetches: Mutex<BTreeSet<(PathBuf, Vec<String>)>>,
}
