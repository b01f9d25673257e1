//! Changes a file atomically. The process that holds `NAME.swap` writes into it, and then renames
//! it.

use super::blocking::{Root, read, version_of};
use super::{owner, sync};
use crate::Version;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind, Write as _};
use std::os::unix::fs::{MetadataExt as _, OpenOptionsExt as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

/// The extension of swap files.
pub(super) const ENDING: &str = ".swap";

/// The longest wait for a swap file that another process holds.
const TIMEOUT: Duration = Duration::from_secs(10);

/// A swap file that this process holds.
pub(super) struct SwapFile<'a> {
    root: &'a Root,
    target: PathBuf,
    path: PathBuf,
    file: File,
    purpose: Purpose,
    /// True once the file has been renamed to its target.
    is_renamed: bool,
}

/// The purpose for which a swap file is held.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Write,
    /// The file gets no content, so a hard link to the target will do. That costs far less than a
    /// new file, and an apply deletes a lock for each resource.
    Delete,
}

/// Runs `work` while holding `TARGET.swap`. The file lock ends with its process, so a killed writer
/// blocks nobody, and a suspended one can't wake up and write after another.
///
/// # Errors
/// Returns the error of `work` or of the system, or `TimedOut` if another process holds the file
/// for ten seconds.
pub(super) fn under<T>(
    root: &Root,
    target: PathBuf,
    purpose: Purpose,
    work: impl FnOnce(&mut SwapFile<'_>) -> io::Result<T>,
) -> io::Result<T> {
    let path = swap_path(&target);
    let file = match purpose {
        Purpose::Write => hold(&path, || make(&path))?,
        Purpose::Delete => hold(&path, || link(&target, &path))?,
    };
    let mut swap = SwapFile {
        root,
        target,
        file,
        path,
        purpose,
        is_renamed: false,
    };
    let done = work(&mut swap);
    swap.end().and(done)
}

impl SwapFile<'_> {
    /// Removes the file unless it was renamed.
    fn end(self) -> io::Result<()> {
        if !self.is_renamed {
            self.root.step("end swap")?;
            fs::remove_file(&self.path)?;
        }
        Ok(())
    }

    /// Returns true if the object has that version.
    pub(super) fn finds(&self, version: &Version) -> io::Result<bool> {
        // On an SMB share, the lock of a hard link denies a read through any other descriptor.
        if self.purpose == Purpose::Delete && is_at(&self.file, &self.target) {
            return Ok(version_of(&read(&self.file)?) == *version);
        }

        match File::open(&self.target) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
            opened => Ok(version_of(&read(&opened?)?) == *version),
        }
    }

    /// Deletes the object.
    pub(super) fn unlink(&self) -> io::Result<()> {
        self.root.step("unlink")?;
        fs::remove_file(&self.target)
    }

    /// Writes the new content.
    pub(super) fn fill(&mut self, bytes: &[u8]) -> io::Result<()> {
        // Tests let the process die between two halves.
        let (first, second) = bytes.split_at(if cfg!(test) { bytes.len() / 2 } else { 0 });
        self.file.write_all(first)?;
        self.root.step("half")?;
        self.file.write_all(second)
    }

    /// Waits until the bytes are on the disk.
    pub(super) fn sync(&self) -> io::Result<()> {
        let synced = self.root.step("sync").and_then(|()| self.file.sync_all());
        sync::or_plain(synced, &self.file)
    }

    /// Renames the file to its target. Returns false if `replaces` is false and the target exists.
    pub(super) fn name(&mut self, replaces: bool) -> io::Result<bool> {
        if replaces {
            self.replace().map(|()| true)
        } else {
            self.make()
        }
    }

    /// Renames the file over the existing target.
    fn replace(&mut self) -> io::Result<()> {
        self.root.step("rename")?;
        fs::rename(&self.path, &self.target)?;
        self.is_renamed = true;
        Ok(())
    }

    /// Renames the file unless the target exists. Returns true if it was renamed.
    fn make(&mut self) -> io::Result<bool> {
        self.root.step("name")?;
        let renamed = renameat_with(CWD, &self.path, CWD, &self.target, RenameFlags::NOREPLACE);
        match renamed.map_err(io::Error::from) {
            Ok(()) => {
                self.is_renamed = true;
                return Ok(true);
            }
            Err(error) if error.kind() == ErrorKind::AlreadyExists => return Ok(false),
            Err(error) if is_unsupported(&error) => {}
            Err(error) => return Err(error),
        }
        // Network mounts lack such a rename, but have hard links.
        match fs::hard_link(&self.path, &self.target) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == ErrorKind::AlreadyExists => Ok(false),
            // Without hard links a plain rename is safe, because every writer holds this swap file.
            Err(error) if is_unsupported(&error) => match self.target.symlink_metadata() {
                Ok(_) => Ok(false),
                Err(_) => self.replace().map(|()| true),
            },
            Err(error) => Err(error),
        }
    }
}

fn is_unsupported(error: &io::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::Unsupported | ErrorKind::InvalidInput | ErrorKind::PermissionDenied
    )
}

fn swap_path(target: &Path) -> PathBuf {
    let mut name = target.as_os_str().to_owned();
    name.push(ENDING);
    name.into()
}

/// Creates the swap file and locks it. If it exists, this waits while a process holds it, and
/// otherwise removes it, because it may be a hard link to the target.
fn hold(path: &Path, make: impl Fn() -> io::Result<File>) -> io::Result<File> {
    let (deadline, mut pause) = (Instant::now() + TIMEOUT, Duration::from_millis(1));
    loop {
        match make() {
            Ok(file) => match file.try_lock() {
                // Whoever looks for leftovers may have removed it before it was locked.
                Ok(()) if is_at(&file, path) => return Ok(file),
                Ok(()) => continue,
                Err(TryLockError::WouldBlock) => {}
                Err(TryLockError::Error(error)) => return Err(error),
            },
            Err(error) if error.kind() != ErrorKind::AlreadyExists => return Err(error),
            Err(_) if is_leftover(path) => continue,
            Err(_) => {}
        }
        if Instant::now() >= deadline {
            return Err(ErrorKind::TimedOut.into());
        }
        std::thread::sleep(pause);
        pause = (pause * 2).min(Duration::from_millis(20));
    }
}

/// Creates a file that must not exist, readable only by the owner of the state.
pub(super) fn make(path: &Path) -> io::Result<File> {
    let mut options = OpenOptions::new();
    let file = options
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)?;
    if let Some(directory) = path.parent() {
        owner::keep(&file, directory)?;
    }
    Ok(file)
}

/// Opens the target, and gives it a further name that must not exist. Where that fails it makes an
/// empty file, as for a write.
fn link(target: &Path, path: &Path) -> io::Result<File> {
    let opened = OpenOptions::new().read(true).write(true).open(target);
    let linked = opened.and_then(|file| fs::hard_link(target, path).map(|()| file));
    linked.or_else(|_| make(path))
}

/// Removes a file that a crashed writer left, unless a process holds it. Returns true if it was
/// removed.
pub(super) fn is_leftover(path: &Path) -> bool {
    let Ok(file) = OpenOptions::new().write(true).open(path) else {
        return false;
    };
    file.try_lock().is_ok() && is_at(&file, path) && fs::remove_file(path).is_ok()
}

/// Returns true if the path still refers to the open file.
fn is_at(file: &File, path: &Path) -> bool {
    let (Ok(held), Ok(named)) = (file.metadata(), fs::symlink_metadata(path)) else {
        return false;
    };
    (held.dev(), held.ino()) == (named.dev(), named.ino())
}
