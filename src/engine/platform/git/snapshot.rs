//! Writes the files of another commit to a temporary directory, so that its text can be read.

mod checkout;
mod tree;

use super::Git;
use crate::platform::real_path;
use checkout::Checkout;
use pravo_model::InputFiles;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use tempfile::TempDir;
use tree::{Depth, Tree};

/// The snapshots of one checkout, which all plans of a command share.
#[derive(Default)]
pub(crate) struct Snapshots {
    checkout: OnceLock<Result<Arc<Checkout>, String>>,
    by_commit: Mutex<BTreeMap<String, Arc<Snapshot>>>,
}

/// The files of a commit, with links to those of the checkout that git does not have.
pub(crate) struct Snapshot {
    /// The top directory of the checkout.
    checkout: PathBuf,
    /// The files of the checkout, as the command has read them.
    files: InputFiles,
    top: PathBuf,
    tree: Mutex<Tree>,
    /// The first failure to write a file.
    failure: OnceLock<String>,
    /// The files and directories of the checkout that are linked because git does not track them.
    untracked: BTreeSet<PathBuf>,
    /// The places that [`Snapshot::locate`] has returned.
    asked: Mutex<BTreeSet<PathBuf>>,
    _temporary: TempDir,
}

impl Snapshots {
    /// Returns the files of a commit. `git` has to run at the top of the checkout.
    ///
    /// # Errors
    /// Returns a sentence if they can't be written, or if the commit has another submodule.
    pub(crate) fn of(&self, git: &Git, commit: &str) -> Result<Arc<Snapshot>, String> {
        let mut known = self
            .by_commit
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if !known.contains_key(commit) {
            let checkout = self.checkout(git)?;
            known.insert(
                commit.to_owned(),
                Snapshot::new(git, commit, checkout)?.into(),
            );
        }
        Ok(Arc::clone(&known[commit]))
    }

    /// Returns true if no files of a commit were written.
    pub(crate) fn is_empty(&self) -> bool {
        let known = self.by_commit.lock();
        known.unwrap_or_else(PoisonError::into_inner).is_empty()
    }

    /// Returns the paths of all files that git tracks.
    pub(crate) fn tracked_paths(&self, git: &Git) -> Result<BTreeSet<PathBuf>, String> {
        Ok(self.checkout(git)?.tracked.clone())
    }

    fn checkout(&self, git: &Git) -> Result<&Arc<Checkout>, &String> {
        self.checkout
            .get_or_init(|| Checkout::list(git).map(Arc::new))
            .as_ref()
    }
}

impl Snapshot {
    fn new(git: &Git, commit: &str, checkout: &Arc<Checkout>) -> Result<Self, String> {
        let no_directory = |error| format!("no directory: {error}");
        let temporary = tempfile::tempdir().map_err(no_directory)?;
        let top = real_path(temporary.path()).join("files");
        fs::create_dir(&top).map_err(no_directory)?;

        let mut snapshot = Self {
            checkout: git.directory.clone(),
            files: git.files.clone(),
            tree: Tree::new(commit, Arc::clone(checkout), top.clone())?.into(),
            top,
            failure: OnceLock::new(),
            untracked: BTreeSet::new(),
            asked: Mutex::default(),
            _temporary: temporary,
        };
        for name in &checkout.generated {
            let linked = snapshot.link(name.trim_end_matches('/'));
            if linked.map_err(|error| format!("cannot link {name}: {error}"))? {
                snapshot.untracked.insert(git.directory.join(name));
            }
        }
        Ok(snapshot)
    }

    /// Returns the place of a path of the checkout among these files. A directory has its entries,
    /// but theirs have to be located too.
    pub(crate) fn locate(&self, path: &Path) -> PathBuf {
        let place = self.write(path, Depth::Entries);
        self.asked().insert(place.clone());
        place
    }

    /// Writes all that lies below a directory, for a reader that does not locate each file.
    pub(crate) fn write_all(&self, directory: &Path) {
        let is_around = self.checkout.starts_with(directory);
        self.write(
            if is_around { &self.checkout } else { directory },
            Depth::All,
        );
    }

    /// Has to be called after reading, because a file that could not be written looks absent.
    ///
    /// # Errors
    /// Returns a sentence about such a file.
    pub(crate) fn check(&self) -> Result<(), String> {
        self.failure.get().cloned().map_or(Ok(()), Err)
    }

    /// Returns the paths of the files in which the checkout differs from the commit.
    pub(crate) fn changed_paths(&self) -> Vec<PathBuf> {
        self.tree().changed.keys().cloned().collect()
    }

    /// Returns the target that a path has as a symbolic link in this commit. The links by which the
    /// snapshot shares files of the checkout do not count.
    pub(crate) fn link_target(&self, path: &Path) -> Option<PathBuf> {
        let target = fs::read_link(self.place_of(path)).ok()?;
        if target.is_absolute() && real_path(&target) == real_path(path) {
            return fs::read_link(path).ok();
        }
        Some(target)
    }

    /// Returns all that was located, as the paths in the checkout to which its links lead.
    pub(crate) fn located(&self) -> BTreeSet<PathBuf> {
        let in_checkout = |place: &PathBuf| {
            let real = real_path(place);
            self.checkout
                .join(real.strip_prefix(&self.top).unwrap_or(&real))
        };
        self.asked().iter().map(in_checkout).collect()
    }

    /// Returns the text that a file of the checkout has in this commit, which is empty if it has
    /// none.
    pub(crate) fn text_of(&self, path: &Path) -> String {
        pravo_spec::decode(fs::read(self.place_of(path)).unwrap_or_default()).text
    }

    /// Like [`Snapshot::text_of`], for the checkout itself.
    pub(crate) fn text_in_checkout(&self, path: &Path) -> String {
        pravo_spec::decode(self.files.read(path).unwrap_or_default()).text
    }

    /// Gives the untracked `copy` of a tracked file the content that this commit has for that file.
    ///
    /// # Errors
    /// Fails if the copy can't be replaced.
    pub(crate) fn restore_copy(&self, tracked: &Path, copy: &Path) -> io::Result<()> {
        let inside = copy
            .ancestors()
            .skip(1)
            .filter(|it| it.starts_with(&self.checkout));
        for directory in Vec::from_iter(inside).into_iter().rev() {
            self.unshare(directory)?;
            fs::create_dir_all(self.place_of(directory))?;
        }

        let place = self.place_of(copy);
        if place.symlink_metadata().is_ok() {
            fs::remove_file(&place)?;
        }
        if self.place_of(tracked).exists() {
            fs::copy(self.place_of(tracked), place)?;
        }
        Ok(())
    }

    fn asked(&self) -> MutexGuard<'_, BTreeSet<PathBuf>> {
        self.asked.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn tree(&self) -> MutexGuard<'_, Tree> {
        self.tree.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Like [`Snapshot::locate`], without the entries of a directory, and without noting the path.
    pub(crate) fn place_of(&self, path: &Path) -> PathBuf {
        self.write(path, Depth::Itself)
    }

    fn write(&self, path: &Path, depth: Depth) -> PathBuf {
        let Ok(inner) = path.strip_prefix(&self.checkout) else {
            return path.to_owned();
        };

        let place = self.top.join(inner);
        if let Err(error) = self.tree().write(&place, depth) {
            self.failure
                .get_or_init(|| format!("cannot check out {}: {error}", path.display()));
        }
        place
    }

    /// Returns the files and directories of the checkout that git does not have.
    pub(crate) fn untracked(&self) -> impl Iterator<Item = &PathBuf> {
        self.untracked.iter()
    }

    /// Returns true if a file is the checkout's own here too, so that no edit of it shows.
    pub(crate) fn shares(&self, path: &Path) -> bool {
        path.ancestors().any(|it| self.untracked.contains(it))
    }

    /// Returns false if the commit has a file of that name itself.
    fn link(&self, name: &str) -> io::Result<bool> {
        let place = self.place_of(&self.checkout.join(name));
        if place.symlink_metadata().is_ok() {
            return Ok(false);
        }
        fs::create_dir_all(place.parent().unwrap_or(&place))?;
        symlink(self.checkout.join(name), place).map(|()| true)
    }

    /// Turns the link to a directory of the checkout into a directory of links to its entries, so
    /// that an entry can be replaced here alone.
    ///
    /// # Errors
    /// Fails if the directory is outside of the repository, or can't be made.
    pub(crate) fn unshare(&self, directory: &Path) -> io::Result<()> {
        let place = self.place_of(directory);
        if place.is_symlink() {
            fs::remove_file(&place)?;
            fs::create_dir(&place)?;
            for entry in fs::read_dir(directory)? {
                let entry = entry?;
                symlink(entry.path(), place.join(entry.file_name()))?;
            }
        }

        let existing = place.ancestors().find_map(|it| it.canonicalize().ok());
        if !existing.is_some_and(|it| it.starts_with(&self.top)) {
            return Err(io::Error::other("it is not a directory of the repository"));
        }
        Ok(())
    }
}
