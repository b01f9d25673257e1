//! The files of a branch that a provider may read by their paths.

use pravo_model::Data;
use pravo_provider::lock::{LOCK_FILE, TERRAFORM_LOCK_FILE};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Component, Path, PathBuf};

/// A string with more bytes than this is never treated as a path.
const LONGEST_PATH: usize = 4096;

/// The files of a checkout that differ from those of its base, apart from those of the
/// specification. All paths are absolute.
#[derive(Clone, Debug)]
pub struct ChangedFiles {
    /// The directory of the repository.
    pub top: PathBuf,
    /// The directory that providers run in.
    pub root: PathBuf,
    /// The files that the branch edits.
    pub edited: BTreeSet<PathBuf>,
    /// The files that have changed since on the branch that it started from.
    pub outdated: BTreeSet<PathBuf>,
    /// The files and directories of the checkout that git does not have.
    pub untracked: BTreeSet<PathBuf>,
    /// True if the branch edits any file from which a job may make values, such as an encrypted
    /// one.
    pub may_edit_values: bool,
}

impl ChangedFiles {
    pub(super) fn has_edited_lock(&self) -> bool {
        [LOCK_FILE, TERRAFORM_LOCK_FILE]
            .iter()
            .any(|name| self.edited.contains(&self.root.join(name)))
    }

    pub(super) fn is_edited(&self, path: &Path) -> bool {
        has_any_at(&self.edited, path)
    }

    /// Returns true if the branch may have changed what is at a path, without editing it there. It
    /// may be downloaded with a module, or be built from or linked to an edited file.
    pub(super) fn may_edit_unseen(&self, path: &Path) -> bool {
        let is_downloaded = path.iter().any(|it| it == ".terraform");
        let is_built = || path.ancestors().any(|it| self.untracked.contains(it));
        path.exists()
            && (is_downloaded || !self.edited.is_empty() && (is_built() || self.has_link(path)))
    }

    /// Returns true if a link lies on the way to a path, or below it.
    fn has_link(&self, path: &Path) -> bool {
        let mut above = path.ancestors().take_while(|it| *it != self.top);
        above.any(Path::is_symlink) || self.has_link_below(path)
    }

    fn has_link_below(&self, directory: &Path) -> bool {
        let entries = fs::read_dir(directory).into_iter().flatten().flatten();
        let mut tracked = entries
            .map(|it| it.path())
            .filter(|it| !self.untracked.contains(it));
        tracked.any(|it| it.is_symlink() || !it.ends_with(".git") && self.has_link_below(&it))
    }

    pub(super) fn is_outdated(&self, path: &Path) -> bool {
        has_any_at(&self.outdated, path)
    }

    /// Returns the paths in the repository that the texts of a configuration may stand for.
    pub(super) fn paths_in(&self, config: &Data) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        let mut waiting = vec![config];
        while let Some(value) = waiting.pop() {
            match value {
                Data::String(text) => paths.extend(self.path_of(text)),
                Data::List(items) => waiting.extend(items),
                Data::Map(entries) => waiting.extend(entries.values()),
                Data::Dynamic(_, inner) => waiting.push(inner),
                Data::Null | Data::Bool(_) | Data::Number(_) | Data::Unknown => {}
            }
        }
        paths
    }

    /// Returns the path in the repository that a text may stand for.
    pub fn path_of(&self, text: &str) -> Option<PathBuf> {
        if text.is_empty() || text.len() > LONGEST_PATH {
            return None;
        }

        let mut path = PathBuf::new();
        for component in self.root.join(text).components() {
            match component {
                Component::ParentDir => drop(path.pop()),
                other => path.push(other),
            }
        }
        path.starts_with(&self.top).then_some(path)
    }
}

/// Returns true if one of the files is at a path, or below it.
fn has_any_at(files: &BTreeSet<PathBuf>, path: &Path) -> bool {
    let first = files.range(path.to_owned()..).next();
    first.is_some_and(|file| file.starts_with(path))
}
