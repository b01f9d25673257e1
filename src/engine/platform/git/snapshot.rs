//! Writes the files of another commit to a temporary directory, so that its text can be read.

use super::Git;
use crate::platform::real_path;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, MutexGuard, PoisonError};
use tempfile::TempDir;

/// The mode of a submodule in a tree.
const SUBMODULE: &str = "160000";

/// The files of a commit, with links to those of the checkout that git does not have.
pub(crate) struct Snapshot {
    /// The top directory of the checkout.
    checkout: PathBuf,
    temporary: TempDir,
    /// The files and directories of the checkout that are linked because git does not track them.
    untracked: BTreeSet<PathBuf>,
    /// The places that [`Snapshot::locate`] has returned.
    asked: Mutex<BTreeSet<PathBuf>>,
}

impl Snapshot {
    /// Writes the files of a commit. `git` has to run at the top of the checkout.
    ///
    /// # Errors
    /// Returns a sentence if they can't be written, or if the commit has another submodule.
    pub(crate) fn of(git: &Git, commit: &str) -> Result<Self, String> {
        let mut snapshot = Self {
            checkout: git.directory.clone(),
            temporary: tempfile::tempdir().map_err(|error| format!("no directory: {error}"))?,
            untracked: BTreeSet::new(),
            asked: Mutex::default(),
        };
        snapshot.write_files(git, commit)?;
        snapshot.link_submodules(git, commit)?;
        snapshot.link_untracked(git)?;
        Ok(snapshot)
    }

    /// Returns the place of a path of the checkout among these files.
    pub(crate) fn locate(&self, path: &Path) -> PathBuf {
        let place = self.place_of(path);
        self.asked().insert(place.clone());
        place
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
        let top = real_path(&self.top());
        let in_checkout = |place: &PathBuf| {
            let real = real_path(place);
            self.checkout.join(real.strip_prefix(&top).unwrap_or(&real))
        };
        self.asked().iter().map(in_checkout).collect()
    }

    /// Returns the text that a file of the checkout has in this commit, which is empty if it has
    /// none.
    pub(crate) fn text_of(&self, path: &Path) -> String {
        pravo_spec::decode(fs::read(self.place_of(path)).unwrap_or_default()).text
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

    fn place_of(&self, path: &Path) -> PathBuf {
        match path.strip_prefix(&self.checkout) {
            Ok(inner) => self.top().join(inner),
            Err(_) => path.to_owned(),
        }
    }

    /// Returns true if a file is the checkout's own here too, so that no edit of it shows.
    pub(crate) fn shares(&self, path: &Path) -> bool {
        path.ancestors().any(|it| self.untracked.contains(it))
    }

    fn top(&self) -> PathBuf {
        self.temporary.path().join("files")
    }

    /// Checks the commit out through an index of its own, which leaves the repository as it is.
    fn write_files(&self, git: &Git, commit: &str) -> Result<(), String> {
        let mut git = git.clone();
        let index = self.temporary.path().join("index");
        git.variables.push(("GIT_INDEX_FILE".into(), index.into()));

        let prefix = format!("--prefix={}/", self.top().display());
        git.text(&["-c", "core.splitIndex=false", "read-tree", commit])?;
        git.text(&["checkout-index", "--all", &prefix]).map(drop)
    }

    fn link_submodules(&self, git: &Git, commit: &str) -> Result<(), String> {
        let entries = git.names(&["ls-tree", "-r", "-z", commit])?;
        let submodules = entries.iter().filter(|it| it.starts_with(SUBMODULE));
        let names = Vec::from_iter(submodules.filter_map(|it| Some(it.split_once('\t')?.1)));
        if names.is_empty() {
            return Ok(());
        }

        let edited = git.changed_files(&[commit])?;
        for name in names {
            if edited.iter().any(|it| it == name) {
                return Err(format!("the submodule {name} has changed"));
            }

            let linked = fs::remove_dir(self.top().join(name)).and_then(|()| self.link(name));
            linked.map_err(|error| format!("cannot link {name}: {error}"))?;
        }
        Ok(())
    }

    /// Links what tools have installed or generated. Any other new file is an edit of the checkout.
    fn link_untracked(&mut self, git: &Git) -> Result<(), String> {
        let untracked = ["ls-files", "-z", "--others", "--directory"];
        let ignored = [&untracked[..], &["--ignored", "--exclude-standard"]].concat();
        let of_tools = git.names(&untracked)?.into_iter().filter(|name| {
            let mut parts = name.split('/');
            parts.any(|it| it.starts_with('.') || it == "cue.mod" || it.contains(".tfvars"))
        });

        for name in BTreeSet::from_iter(of_tools.chain(git.names(&ignored)?)) {
            let linked = self.link(name.trim_end_matches('/'));
            if linked.map_err(|error| format!("cannot link {name}: {error}"))? {
                self.untracked.insert(self.checkout.join(name));
            }
        }
        Ok(())
    }

    /// Returns false if the commit has a file of that name itself.
    fn link(&self, name: &str) -> io::Result<bool> {
        let place = self.top().join(name);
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
        if !existing.is_some_and(|it| {
            self.top()
                .canonicalize()
                .is_ok_and(|top| it.starts_with(top))
        }) {
            return Err(io::Error::other("it is not a directory of the repository"));
        }
        Ok(())
    }
}
