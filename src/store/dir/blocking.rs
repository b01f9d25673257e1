//! The blocking file operations of the directory backend.

use super::swap::{self, Purpose, SwapFile, is_leftover};
use super::sync::{self, Directories};
use super::{IndexOptions, git, index, lock, owner};
use crate::{Durability, Error, META, Object, Version, WriteOutcome};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use pravo_model::Name;
use sha2::{Digest, Sha256};
use std::fs::{self, DirBuilder, File};
use std::io::{self, ErrorKind, Read as _};
use std::os::unix::fs::DirBuilderExt as _;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// A test hook that is called with the name of each step. An error simulates the death of the
/// process.
#[cfg(test)]
pub(super) type Probe = std::sync::Arc<dyn Fn(&'static str) -> io::Result<()> + Send + Sync>;

/// A write that creates an object, or replaces the one with a given version.
pub(super) struct Put {
    pub(super) key: String,
    pub(super) bytes: Vec<u8>,
    pub(super) over: Option<Version>,
}

impl Put {
    pub(super) fn new(key: &str, bytes: Vec<u8>, over: Option<&Version>) -> Self {
        let (key, over) = (key.to_owned(), over.cloned());
        Self { key, bytes, over }
    }
}

/// The directory.
pub(super) struct Root {
    path: PathBuf,
    shown: String,
    prepared: AtomicBool,
    /// Files left by crashed writers that were seen before the directory was prepared for writing.
    leftovers: Mutex<Vec<PathBuf>>,
    /// True once it has been logged that the file system can't sync directories.
    directories_unsynced: AtomicBool,
    directories: Directories,
    pub(super) index: Option<IndexOptions>,
    /// True if a new state hides itself from git even outside of a work tree.
    pub(super) expects_git: bool,
    #[cfg(test)]
    pub(super) probe: Option<Probe>,
}

impl Root {
    pub(super) fn new(path: PathBuf, shown: String) -> Self {
        Self {
            path,
            shown,
            prepared: AtomicBool::new(false),
            leftovers: Mutex::default(),
            directories_unsynced: AtomicBool::new(false),
            directories: Directories::default(),
            index: None,
            expects_git: false,
            #[cfg(test)]
            probe: None,
        }
    }

    pub(super) fn shown(&self) -> &str {
        &self.shown
    }

    /// Marks a point at which tests can kill the process.
    #[cfg(test)]
    pub(super) fn step(&self, name: &'static str) -> io::Result<()> {
        self.probe.as_ref().map_or(Ok(()), |probe| probe(name))
    }

    #[cfg(not(test))]
    #[expect(
        clippy::unused_self,
        clippy::unnecessary_wraps,
        reason = "tests give it a meaning"
    )]
    pub(super) fn step(&self, _name: &'static str) -> io::Result<()> {
        Ok(())
    }

    /// Creates the directory, and removes the files that crashed writers left in it.
    pub(super) fn prepare(&self) -> Result<(), Error> {
        let failed = |source| self.failed("make", "", source);
        if fs::metadata(&self.path).is_ok_and(|found| !found.is_dir()) {
            return Err(self.is_file());
        }
        self.step("make").map_err(failed)?;
        let missing = self.path.ancestors().take_while(|path| !path.exists());
        let missing: Vec<&Path> = missing.filter(|path| path != &Path::new("")).collect();
        let mut builder = DirBuilder::new();
        builder.recursive(true).mode(0o700);
        builder.create(&self.path).map_err(failed)?;
        for made in missing.into_iter().rev() {
            owner::keep_directory(made).map_err(failed)?;
        }
        git::ignore_if_new(&self.path, self.expects_git).map_err(failed)?;
        self.prepared.store(true, Ordering::Relaxed);
        let left = std::mem::take(&mut *lock(&self.leftovers));
        left.iter().for_each(|path| self.clean(path));
        for directory in ["", "locks/", "txn/"] {
            self.names(directory)?;
        }
        index::make_secret(self);
        Ok(())
    }

    pub(super) fn get(&self, key: &str) -> Result<Option<Object>, Error> {
        match File::open(self.path_of(key)).and_then(|file| read(&file)) {
            Ok(bytes) => Ok(Some(Object {
                version: version_of(&bytes),
                bytes,
            })),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                self.refuse_dangling(key)?;
                Ok(None)
            }
            Err(error) if error.kind() == ErrorKind::IsADirectory => Err(Error::Broken {
                file: self.shown_of(key),
                problem: "is a directory; want a file".to_owned(),
            }),
            Err(error) => Err(self.failed("read", key, error)),
        }
    }

    /// Like [`Root::get`] for each key, but checks a parent directory only once for all of its
    /// missing objects.
    pub(super) fn get_many(&self, keys: &[String]) -> Result<Vec<Option<Object>>, Error> {
        let mut checked = None;
        let get = |key| {
            let (directory, _) = str::rsplit_once(key, '/').unwrap_or_default();
            let is_absent = || {
                let found = fs::symlink_metadata(self.path_of(key));
                found.is_err_and(|error| error.kind() == ErrorKind::NotFound)
            };
            if checked == Some(directory) && is_absent() {
                return Ok(None);
            }
            let object = self.get(key)?;
            checked = object.is_none().then_some(directory);
            Ok(object)
        };
        keys.iter().map(String::as_str).map(get).collect()
    }

    /// Fails if the key or one of its parents is a dangling link. That is not the same as a missing
    /// object, because the target may be on a disk that is not mounted.
    fn refuse_dangling(&self, key: &str) -> Result<(), Error> {
        let links = key.match_indices('/').map(|(at, _)| &key[..at]);
        for name in std::iter::once("").chain(links).chain([key]) {
            let path = self.path_of(name);
            if fs::symlink_metadata(&path).is_ok_and(|found| found.is_symlink()) && !path.exists() {
                return Err(Error::Broken {
                    file: self.shown_of(name.trim_end_matches('/')),
                    problem: "is a link to something that is not there; is its disk mounted?"
                        .to_owned(),
                });
            }
        }
        Ok(())
    }

    /// Writes an object if the condition of the write holds.
    pub(super) fn put(&self, put: &Put, durability: Durability) -> Result<WriteOutcome, Error> {
        let write = |swap: &mut SwapFile<'_>| {
            swap.fill(&put.bytes)?;
            if durability == Durability::Synced {
                swap.sync()?;
            }
            swap.name(put.over.is_some())
        };
        let done = match &put.over {
            Some(version) => self.if_match(&put.key, version, Purpose::Write, write)?,
            None => self.if_absent(&put.key, write)?,
        };
        if done && put.over.is_none() && put.key == META {
            index::make_secret(self);
        }
        if !done {
            return Ok(WriteOutcome::Refused);
        }
        if durability == Durability::Synced {
            self.sync_directory(&self.path_of(&put.key))
                .map_err(|source| self.failed("write", &put.key, source))?;
        }
        Ok(WriteOutcome::Done(version_of(&put.bytes)))
    }

    /// Runs `work` if the object does not exist.
    fn if_absent(
        &self,
        key: &str,
        work: impl FnOnce(&mut SwapFile<'_>) -> io::Result<bool>,
    ) -> Result<bool, Error> {
        let target = self.path_of(key);
        if target.symlink_metadata().is_ok() {
            return Ok(false);
        }
        let done = self.make_directory(&target);
        let done = done.and_then(|()| swap::under(self, target, Purpose::Write, work));
        done.map_err(|error| self.unwritten(key, error))
    }

    /// Deletes an object if it has this version. Returns true if it was deleted.
    pub(super) fn delete(&self, key: &str, version: &Version) -> Result<bool, Error> {
        let target = self.path_of(key);
        let done = self.if_match(key, version, Purpose::Delete, |swap| {
            swap.unlink().map(|()| true)
        })?;
        // A lock that comes back after a power cut is stale: its process is gone.
        if done && !key.starts_with("locks/") {
            self.sync_directory(&target)
                .map_err(|source| self.failed("delete", key, source))?;
        }
        Ok(done)
    }

    /// Runs `work` if the object has this version, while excluding other writers.
    fn if_match(
        &self,
        key: &str,
        version: &Version,
        purpose: Purpose,
        work: impl FnOnce(&mut SwapFile<'_>) -> io::Result<bool>,
    ) -> Result<bool, Error> {
        let done = swap::under(self, self.path_of(key), purpose, |swap| {
            Ok(swap.finds(version)? && work(swap)?)
        });
        match done {
            // The object can't exist without its directory.
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            done => done.map_err(|error| self.unwritten(key, error)),
        }
    }

    /// Returns the keys with a prefix, sorted.
    pub(super) fn list(&self, prefix: &str) -> Result<Vec<String>, Error> {
        let directory = prefix.rfind('/').map_or("", |at| &prefix[..=at]);
        let keys = self
            .names(directory)?
            .into_iter()
            .map(|name| [directory, &name].concat());
        let mut keys: Vec<String> = keys.filter(|key| key.starts_with(prefix)).collect();
        keys.sort_unstable();
        Ok(keys)
    }

    /// Returns the names of the objects in a directory. If the root is writable, leftover files are
    /// removed too.
    pub(super) fn names(&self, directory: &str) -> Result<Vec<Name>, Error> {
        let failed = |source| self.failed("list", directory, source);
        let path = self.path.join(directory);
        let entries = match fs::read_dir(&path) {
            Ok(entries) => entries,
            Err(error) if error.kind() == ErrorKind::NotFound => {
                self.refuse_dangling(directory.trim_end_matches('/'))?;
                return Ok(Vec::new());
            }
            Err(error) => return Err(failed(error)),
        };
        let mut names = Vec::new();
        for entry in entries {
            let entry = entry.map_err(failed)?;
            let name = entry.file_name().into_string().map_err(|name| {
                let file = self.shown_of(&format!("{directory}{}", name.display()));
                let problem = "has a name that pravo never gives; move it away".to_owned();
                Error::Broken { file, problem }
            })?;
            if name.ends_with(swap::ENDING) {
                self.clean(&entry.path());
            } else if directory.is_empty() && entry.file_type().map_err(failed)?.is_dir() {
                // Only the root has subdirectories. Elsewhere a directory is in the way of an
                // object, and reading it reports that.
                continue;
            } else {
                names.push(name.into());
            }
        }
        Ok(names)
    }

    /// Removes a file that a crashed writer left, if the root is writable and nobody holds it. The
    /// file is harmless, so errors are ignored.
    fn clean(&self, path: &Path) {
        if !self.prepared.load(Ordering::Relaxed) {
            lock(&self.leftovers).push(path.to_owned());
        } else if is_leftover(path) {
            tracing::debug!(path = %path.display(), "removed what a crashed writer left");
        }
    }

    fn make_directory(&self, target: &Path) -> io::Result<()> {
        let directory = target.parent().unwrap_or(&self.path);
        if directory.is_dir() {
            return Ok(());
        }
        self.step("folder")?;
        match DirBuilder::new().mode(0o700).create(directory) {
            Ok(()) => owner::keep_directory(directory)?,
            Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(error),
            Err(_) => {}
        }
        self.sync_directory(directory)
    }

    /// Syncs a directory so that a file's name survives a power cut. If the file system can't sync
    /// directories, that is logged once.
    fn sync_directory(&self, target: &Path) -> io::Result<()> {
        let directory = target.parent().unwrap_or(&self.path);
        let synced = self.directories.sync(directory, || {
            self.step("sync folder")?;
            sync::sync_file(&File::open(directory)?)
        });
        match synced {
            Err(error) if sync::is_refused(&error) => {
                if !self.directories_unsynced.swap(true, Ordering::Relaxed) {
                    tracing::warn!(backend = self.shown, %error, "the file system does not sync directories");
                }
                Ok(())
            }
            synced => synced,
        }
    }

    pub(super) fn path_of(&self, key: &str) -> PathBuf {
        // Joining an empty key would add a slash, which follows a link.
        match key {
            "" => self.path.clone(),
            key => self.path.join(key),
        }
    }

    fn shown_of(&self, key: &str) -> String {
        if key.is_empty() {
            return self.shown.clone();
        }
        format!("{}/{key}", self.shown)
    }

    fn is_file(&self) -> Error {
        Error::IsFile {
            backend: self.shown.clone(),
        }
    }

    /// Builds the error for a failed write or delete.
    fn unwritten(&self, key: &str, error: io::Error) -> Error {
        match error.kind() {
            ErrorKind::TimedOut => Error::Busy {
                file: self.shown_of(key),
            },
            _ => self.failed("write", key, error),
        }
    }

    fn failed(&self, verb: &str, key: &str, source: io::Error) -> Error {
        if fs::metadata(&self.path).is_ok_and(|found| !found.is_dir()) {
            return self.is_file();
        }
        Error::Io {
            what: format!("{verb} {}", self.shown_of(key)),
            source,
        }
    }
}

/// Reads a file without asking for its size first: most objects are small, and a plan reads all.
pub(super) fn read(file: &File) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::with_capacity(1000);
    let mut read_rest = || file.take(u64::MAX).read_to_end(&mut bytes);
    match read_rest() {
        // On an SMB share, a writer's lock denies reads until just after its rename or delete.
        Err(error) if error.kind() == ErrorKind::PermissionDenied => {
            file.lock_shared().and_then(|()| read_rest())?
        }
        other => other?,
    };
    Ok(bytes)
}

/// Returns a 128-bit digest, which is short enough to need no allocation.
pub(super) fn version_of(bytes: &[u8]) -> Version {
    Version::new(&STANDARD_NO_PAD.encode(&Sha256::digest(bytes)[..16]))
}
