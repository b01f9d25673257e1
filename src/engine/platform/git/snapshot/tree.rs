//! Writes the files of a commit as they are asked for, since a root reads little of its repository.
//!
//! One file has three spellings here: its *name* in the repository, its *path* in the checkout, and
//! its *place* in the temporary directory that gets the files of the commit.

use super::checkout::{Checkout, TreeEntry};
use crate::platform::git::is_source;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

/// The modes that git gives a submodule, a symbolic link and a missing file.
const SUBMODULE: &str = "160000";
const LINK: &str = "120000";
const MISSING: &str = "000000";

/// Says how much of a directory is written.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Depth {
    Itself,
    Entries,
    All,
}

/// The files of a commit, by their paths in the checkout.
pub(super) struct Tree {
    commit: String,
    checkout: Arc<Checkout>,
    /// The files in which the checkout differs, as the commit has them.
    pub(super) changed: BTreeMap<PathBuf, TreeEntry>,
    top: PathBuf,
    written: BTreeSet<(PathBuf, Depth)>,
}

impl Tree {
    /// Prepares to write to the real path `top`.
    pub(super) fn new(commit: &str, checkout: Arc<Checkout>, top: PathBuf) -> Result<Self, String> {
        let changed = checkout.diff(commit)?;

        // A submodule is only linked to the checkout, so the commit would seem to have today's
        // files.
        if let Some((path, _)) = changed.iter().find(|(_, entry)| entry.mode == SUBMODULE) {
            let name = path.strip_prefix(&checkout.git.directory).unwrap_or(path);
            return Err(format!("the submodule {} has changed", name.display()));
        }

        Ok(Self {
            commit: commit.to_owned(),
            checkout,
            changed,
            top,
            written: BTreeSet::new(),
        })
    }

    /// Writes what the commit has at a place, and all that leads there.
    pub(super) fn write(&mut self, place: &Path, depth: Depth) -> io::Result<()> {
        // A link may lead out of the snapshot, where nothing may be written, or around in a circle.
        let is_new = place.starts_with(&self.top) && self.written.insert((place.to_owned(), depth));
        let Some(parent) = place.parent().filter(|_| is_new) else {
            return Ok(());
        };

        // The parent may be a link. Only once it is written does the real name of the place show.
        self.write(parent, Depth::Itself)?;
        if let Some((parent, name)) = self.real_name(parent).zip(place.file_name()) {
            self.write_entries(&[parent.join(name)].into(), Depth::Itself)?;
        }
        let Some(directory) = self.real_name(place).filter(|_| depth != Depth::Itself) else {
            return Ok(());
        };

        // git lists only files. Cutting their names one level below the directory gives its
        // entries.
        let (length, behind_links) = match depth {
            Depth::All => (usize::MAX, Depth::All),
            _ => (directory.iter().count() + 1, Depth::Itself),
        };
        let entries = self
            .files_at(&directory)
            .map(|it| it.iter().take(length).collect());
        self.write_entries(&entries.collect(), behind_links)
    }

    /// Returns the name in the repository of what a place leads to.
    fn real_name(&self, place: &Path) -> Option<PathBuf> {
        Some(
            place
                .canonicalize()
                .ok()?
                .strip_prefix(&self.top)
                .ok()?
                .to_owned(),
        )
    }

    /// Returns the names of the files that the commit has at or below a name.
    fn files_at(&self, name: &Path) -> impl Iterator<Item = &Path> {
        let path = self.checkout.git.directory.join(name);
        let same = self.checkout.tracked.range(path.clone()..);
        let other = self.changed.range(path.clone()..).map(|(file, _)| file);

        let is_inside = move |file: &&PathBuf| file.starts_with(&path);
        let all = same
            .take_while(is_inside.clone())
            .chain(other.take_while(is_inside));
        all.filter(|it| {
            self.changed
                .get(*it)
                .is_none_or(|entry| entry.mode != MISSING)
        })
        .filter_map(|it| it.strip_prefix(&self.checkout.git.directory).ok())
    }

    fn write_entries(&mut self, names: &BTreeSet<PathBuf>, behind_links: Depth) -> io::Result<()> {
        for name in names {
            let (path, place) = (self.checkout.git.directory.join(name), self.top.join(name));
            let Some(first_file) = self.files_at(name).next() else {
                continue;
            };
            let is_written = place.symlink_metadata().is_ok();
            if is_written {
                continue;
            }

            // An unchanged file is copied from the checkout, which saves a call of git.
            let unchanged = path
                .symlink_metadata()
                .ok()
                .filter(|_| !self.changed.contains_key(&path));
            let is_directory = first_file != name;
            let files = &self.checkout.git.files;
            let is_input = is_source(&path) || files.has_read(&path);

            fs::create_dir_all(place.parent().unwrap_or(&place))?;
            match unchanged {
                _ if is_directory => fs::create_dir(place)?,
                Some(same) if same.is_file() && is_input => fs::write(place, files.read(&path)?)?,
                Some(same) if same.is_file() => fs::copy(path, place).map(drop)?,
                Some(same) if same.is_symlink() => symlink(fs::read_link(path)?, place)?,
                Some(_submodule) => symlink(path, place)?,
                None => self.check_out(name, &place)?,
            }
        }

        // A link whose target is not written would look like a missing file.
        for name in names {
            let place = self.top.join(name);
            if let Ok(target) = fs::read_link(&place) {
                self.write(&place.with_file_name(target), behind_links)?;
            }
        }
        Ok(())
    }

    fn check_out(&self, name: &Path, place: &Path) -> io::Result<()> {
        let git = |arguments: &[&str]| {
            self.checkout
                .git
                .bytes_for(arguments, "")
                .map_err(io::Error::other)
        };

        // A sparse checkout lacks files that have not changed.
        let entry = self.changed.get(&self.checkout.git.directory.join(name));
        let mode = match entry {
            Some(entry) => entry.mode.clone().into_bytes(),
            None => git(&["ls-tree", &self.commit, "--", &name.to_string_lossy()])?,
        };
        if mode.starts_with(SUBMODULE.as_bytes()) {
            return fs::create_dir(place);
        }

        let regular = entry.filter(|it| it.mode != LINK);
        let bytes = self
            .checkout
            .content(&self.commit, name, regular)
            .map_err(io::Error::other)?;
        if mode.starts_with(LINK.as_bytes()) {
            symlink(OsStr::from_bytes(&bytes), place)
        } else {
            fs::write(place, bytes)
        }
    }
}
