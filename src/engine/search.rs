//! Finds the roots below a directory, and the states that they read, without opening any state.
//!
//! Any plan that takes an output away uses this to warn of its readers.

mod find;
pub(crate) mod readers;
mod reads;

pub use find::PassedOver;
pub(crate) use find::{Candidate, FoundRoots, below};
pub(crate) use readers::warnings_about_readers;
pub(crate) use reads::Reads;

use std::path::Path;

/// The number of roots that are worked on at once, unless the caller says otherwise.
pub(crate) const PARALLEL: usize = 4;

/// Returns the path of a directory relative to `base`. Both are real paths.
pub(crate) fn relative(directory: &Path, base: &Path) -> String {
    pravo_model::file_path::relative(&base.to_string_lossy(), &directory.to_string_lossy())
}
