//! Reads the files that say what a command is to do: sources, variables, settings and lock files.
//!
//! A command may load its root many times, and has to find the same each time. So each loader reads
//! through the one [`InputFiles`] of its command. A file that a function such as `file()` or a
//! provider reads is no input, since an apply may write it.

use std::collections::HashMap;
use std::ffi::OsString;
use std::fs::{self, File, FileType};
use std::hash::Hash;
use std::io::{self, Read};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::SystemTime;

/// A view of the disk. By default it remembers only pipes, which a second read would find empty.
/// [`InputFiles::frozen`] remembers all answers. Clones share what they remember.
#[derive(Clone, Default)]
pub struct InputFiles {
    pipes: Arc<Memo<PipeId, Answer<Arc<[u8]>>>>,
    first_answers: Option<Arc<FirstAnswers>>,
}

/// An entry of a directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DirectoryEntry {
    /// Its name.
    pub name: OsString,
    /// True for a directory, and for a link to one.
    pub is_directory: bool,
}

/// The path, the device and the inode. A shell gives each pipe the same path, such as `/dev/fd/63`.
type PipeId = (PathBuf, u64, u64);

/// A result that can be given to several callers.
type Answer<T> = Result<T, Arc<io::Error>>;

/// The answer that the disk gave first to each question, by path.
#[derive(Default)]
struct FirstAnswers {
    contents: Memo<PathBuf, Answer<Arc<[u8]>>>,
    /// The same by real path, for a file that is reached in several ways.
    real_contents: Memo<PathBuf, Answer<Arc<[u8]>>>,
    directories: Memo<PathBuf, Answer<Vec<DirectoryEntry>>>,
    types: Memo<PathBuf, Answer<FileType>>,
    write_times: Memo<PathBuf, Option<SystemTime>>,
    links: Memo<PathBuf, Option<PathBuf>>,
}

impl InputFiles {
    /// Returns a view in which nothing changes once it has been read. That is this view, if it is
    /// such a one.
    pub fn frozen(&self) -> Self {
        Self {
            pipes: Arc::clone(&self.pipes),
            first_answers: Some(self.first_answers.clone().unwrap_or_default()),
        }
    }

    /// Returns a view that asks the disk each time, except for pipes.
    pub fn live(&self) -> Self {
        Self {
            pipes: Arc::clone(&self.pipes),
            first_answers: None,
        }
    }

    /// Returns the content of a file.
    ///
    /// # Errors
    /// Fails if it can't be read.
    pub fn read(&self, path: &Path) -> io::Result<Vec<u8>> {
        self.read_up_to(path, usize::MAX)
    }

    /// Like [`InputFiles::read`], but may stop once it has more than `limit` bytes.
    ///
    /// # Errors
    /// Fails if the file can't be read.
    pub fn read_up_to(&self, path: &Path, limit: usize) -> io::Result<Vec<u8>> {
        let read = || self.read_now(path, limit);
        let answer = match &self.first_answers {
            Some(first) => first.contents.get(path.to_owned(), || {
                self.first_write_time(path);
                first.real_contents.get(real_path(path), read)
            }),
            None => read(),
        };
        Ok(to_result(answer)?.to_vec())
    }

    /// Returns the content of a file as text, without a byte order mark.
    ///
    /// # Errors
    /// Fails if it can't be read, or has invalid bytes.
    pub fn read_to_string(&self, path: &Path) -> io::Result<String> {
        let decoded = crate::encoding::decode(self.read(path)?);
        match decoded.bad {
            None => Ok(decoded.text),
            Some(_) => Err(io::Error::new(io::ErrorKind::InvalidData, "not UTF-8")),
        }
    }

    fn read_now(&self, path: &Path, limit: usize) -> Answer<Arc<[u8]>> {
        let about = fs::metadata(path)?;
        let read = || {
            let size = usize::try_from(about.len()).unwrap_or_default();
            let mut bytes = Vec::with_capacity(size.min(limit));
            let mut file = File::open(path)?.take((limit as u64).saturating_add(1));
            file.read_to_end(&mut bytes)?;
            Ok(bytes.into())
        };

        if about.is_file() || about.is_dir() {
            return read();
        }
        self.pipes
            .get((real_path(path), about.dev(), about.ino()), read)
    }

    /// Returns true if a read of this path gives what an earlier one has found.
    pub fn has_read(&self, path: &Path) -> bool {
        let first = self.first_answers.as_ref();
        first.is_some_and(|it| it.contents.cells().contains_key(path))
    }

    /// Returns the entries of a directory, in any order.
    ///
    /// # Errors
    /// Fails if it can't be read.
    pub fn entries(&self, directory: &Path) -> io::Result<Vec<DirectoryEntry>> {
        let list = || {
            let mut entries = Vec::new();
            for entry in fs::read_dir(directory)? {
                let entry = entry?;
                let own_type = entry.file_type()?;
                entries.push(DirectoryEntry {
                    name: entry.file_name(),
                    is_directory: own_type.is_dir()
                        || own_type.is_symlink() && entry.path().is_dir(),
                });
            }
            Ok(entries)
        };
        to_result(self.ask(|first| &first.directories, directory, list))
    }

    /// Returns the names in a directory, in any order.
    ///
    /// # Errors
    /// Fails if it can't be read.
    pub fn names(&self, directory: &Path) -> io::Result<Vec<String>> {
        let entries = self.entries(directory)?.into_iter();
        Ok(Vec::from_iter(
            entries.map(|it| it.name.to_string_lossy().into_owned()),
        ))
    }

    /// Returns the type of what a path leads to.
    ///
    /// # Errors
    /// Fails if there is nothing, or if that can't be found out.
    pub fn file_type(&self, path: &Path) -> io::Result<FileType> {
        let look = || Ok(fs::metadata(path)?.file_type());
        to_result(self.ask(|first| &first.types, path, look))
    }

    /// Returns true if a path leads to something.
    pub fn exists(&self, path: &Path) -> bool {
        self.file_type(path).is_ok()
    }

    /// Returns the target of a path that is a symbolic link.
    pub fn link_target(&self, path: &Path) -> Option<PathBuf> {
        self.ask(|first| &first.links, path, || fs::read_link(path).ok())
    }

    /// Returns the files of a directory that have another content than this view shows, or that it
    /// does not show. Only a file with another time than at its read is read again.
    pub fn edited_in(&self, directory: &Path) -> Vec<PathBuf> {
        let live = self.live();
        let known = self.names(directory).unwrap_or_default();
        let is_edited = |name: &String| {
            let path = directory.join(name);
            !known.contains(name)
                || self.has_read(&path)
                    && self.first_write_time(&path) != live.first_write_time(&path)
                    && self.read(&path).ok() != live.read(&path).ok()
        };

        let names = live.names(directory).unwrap_or_default().into_iter();
        names
            .filter(is_edited)
            .map(|it| directory.join(it))
            .collect()
    }

    /// Shows a file that the command itself has written, and no other change of its directory.
    pub fn note_written(&self, path: &Path, bytes: &[u8]) {
        let Some(first) = &self.first_answers else {
            return;
        };
        first.contents.set(path.to_owned(), Ok(bytes.into()));
        first.real_contents.set(real_path(path), Ok(bytes.into()));
        first.types.cells().remove(path);

        if let Some((directory, name)) = path.parent().zip(path.file_name())
            && let Ok(mut entries) = self.entries(directory)
            && entries.iter().all(|it| it.name != name)
        {
            entries.push(DirectoryEntry {
                name: name.to_owned(),
                is_directory: false,
            });
            first.directories.set(directory.to_owned(), Ok(entries));
        }
    }

    fn first_write_time(&self, path: &Path) -> Option<SystemTime> {
        let look = || fs::metadata(path).ok()?.modified().ok();
        self.ask(|first| &first.write_times, path, look)
    }

    fn ask<T: Clone>(
        &self,
        table: fn(&FirstAnswers) -> &Memo<PathBuf, T>,
        path: &Path,
        ask_disk: impl FnOnce() -> T,
    ) -> T {
        match &self.first_answers {
            Some(first) => table(first).get(path.to_owned(), ask_disk),
            None => ask_disk(),
        }
    }
}

/// Leaves out the contents, which may be secrets.
impl std::fmt::Debug for InputFiles {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("InputFiles")
    }
}

/// A pipe of the shell has no real path, so it keeps the given one.
fn real_path(path: &Path) -> PathBuf {
    path.canonicalize().unwrap_or_else(|_| path.to_owned())
}

fn to_result<T>(answer: Answer<T>) -> io::Result<T> {
    answer.map_err(|error| match error.raw_os_error() {
        Some(code) => io::Error::from_raw_os_error(code),
        None => io::Error::new(error.kind(), error.to_string()),
    })
}

/// Computes the value of each key once. A thread that waits for a pipe blocks no other key.
struct Memo<K, V>(Mutex<HashMap<K, Arc<OnceLock<V>>>>);

impl<K, V> Default for Memo<K, V> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<K: Eq + Hash, V: Clone> Memo<K, V> {
    fn get(&self, key: K, compute: impl FnOnce() -> V) -> V {
        let cell = Arc::clone(self.cells().entry(key).or_default());
        cell.get_or_init(compute).clone()
    }

    fn set(&self, key: K, value: V) {
        self.cells().insert(key, Arc::new(value.into()));
    }

    fn cells(&self) -> MutexGuard<'_, HashMap<K, Arc<OnceLock<V>>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::io::Write;
    use std::os::fd::AsRawFd;

    #[test]
    fn a_frozen_view_shows_only_the_writes_of_its_command() {
        let directory = tempfile::tempdir().unwrap();
        let at = |name: &str| directory.path().join(name);
        let names = |files: &InputFiles| {
            let mut names = files.names(directory.path()).unwrap();
            names.sort();
            names.join(" ")
        };
        fs::write(at("main"), "first").unwrap();
        std::os::unix::fs::symlink("main", at("link")).unwrap();

        let files = InputFiles::default().frozen();
        assert_eq!(files.read(&at("main")).unwrap(), b"first");
        assert!(files.read(&at("draft")).is_err());
        assert_eq!(names(&files), "link main");

        for name in ["main", "draft", "own"] {
            fs::write(at(name), "later").unwrap();
        }
        files.note_written(&at("own"), b"later");

        assert_eq!(files.frozen().read(&at("link")).unwrap(), b"first");
        assert!(files.read(&at("draft")).is_err());
        assert_eq!(names(&files), "link main own");
        assert_eq!(files.live().read(&at("main")).unwrap(), b"later");
        assert_eq!(names(&files.live()), "draft link main own");
    }

    #[test]
    fn every_view_finds_the_content_of_a_pipe() {
        let (reader, mut writer) = io::pipe().unwrap();
        writer.write_all(b"secret").unwrap();
        drop(writer);

        let path = PathBuf::from(format!("/dev/fd/{}", reader.as_raw_fd()));
        let files = InputFiles::default();
        for view in [files.frozen(), files.frozen(), files.live()] {
            assert_eq!(view.read(&path).unwrap(), b"secret");
        }
    }
}
