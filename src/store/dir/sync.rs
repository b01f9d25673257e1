//! Syncs files and directories to disk, sharing one directory sync among concurrent writers.

use super::lock;
use rustix::io::Errno;
use std::collections::HashMap;
use std::fs::File;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, PoisonError};

/// Returns true if the file system does not offer a call, as opposed to a disk that failed or is
/// full. Numbers are compared, since `ENOTSUP` has no [`ErrorKind`] on macOS.
pub(super) fn is_refused(error: &io::Error) -> bool {
    let kinds = [
        ErrorKind::InvalidInput,
        ErrorKind::Unsupported,
        ErrorKind::PermissionDenied,
    ];
    let numbers = [Errno::BADF, Errno::NOTSUP, Errno::OPNOTSUPP, Errno::NOTTY];
    kinds.contains(&error.kind())
        || Errno::from_io_error(error).is_some_and(|number| numbers.contains(&number))
}

/// Waits until a file is on the disk. Where a mount refuses the full sync of macOS it uses the
/// plain one, which reaches the drive but not always its medium.
///
/// # Errors
/// Fails if the disk does, or if the file system offers neither.
pub(super) fn sync_file(file: &File) -> io::Result<()> {
    or_plain(file.sync_all(), file)
}

/// Tries the plain sync if the full one was refused.
pub(super) fn or_plain(full: io::Result<()>, file: &File) -> io::Result<()> {
    match full {
        Err(error) if is_refused(&error) => Ok(rustix::fs::fsync(file)?),
        full => full,
    }
}

/// The directories of a state that have to be synced.
#[derive(Default)]
pub(super) struct Directories(Mutex<HashMap<PathBuf, Arc<Directory>>>);

#[derive(Default)]
struct Directory {
    names: Mutex<Names>,
    synced: Condvar,
}

/// Counts the changes of a directory.
#[derive(Default)]
struct Names {
    changed: u64,
    /// The number of changes that are synced.
    synced: u64,
    /// True while a sync is running.
    is_syncing: bool,
}

impl Directories {
    /// Waits until a change to the directory is on disk. One sync covers all changes made before it
    /// began. Later callers share the next one.
    pub(super) fn sync(&self, path: &Path, sync: impl Fn() -> io::Result<()>) -> io::Result<()> {
        let directory = Arc::clone(lock(&self.0).entry(path.to_owned()).or_default());
        let mut names = lock(&directory.names);
        names.changed += 1;
        let own = names.changed;
        while names.synced < own {
            if names.is_syncing {
                let woken = directory.synced.wait(names);
                names = woken.unwrap_or_else(PoisonError::into_inner);
                continue;
            }
            names.is_syncing = true;
            let all = names.changed;
            drop(names);
            let done = sync();
            names = lock(&directory.names);
            names.is_syncing = false;
            if done.is_ok() {
                names.synced = all;
            }
            directory.synced.notify_all();
            done?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::atomic::{AtomicUsize, Ordering};

    #[test]
    fn a_refused_sync_falls_back_and_a_failed_one_does_not() {
        let file = tempfile::tempfile().unwrap();
        for refusal in [Errno::NOTSUP, Errno::NOTTY, Errno::INVAL] {
            or_plain(Err(refusal.into()), &file).unwrap();
        }
        for failure in [Errno::IO, Errno::NOSPC] {
            or_plain(Err(failure.into()), &file).unwrap_err();
        }
    }

    #[test]
    fn one_sync_serves_all_who_changed_the_directory_before_it() {
        let (directories, path) = (Directories::default(), Path::new("resources"));
        let syncs = AtomicUsize::new(0);
        let sync = || {
            if syncs.fetch_add(1, Ordering::SeqCst) == 0 {
                // The others come while the first one waits for the disk.
                let changed = || lock(&lock(&directories.0)[path].names).changed;
                while changed() < 9 {
                    std::thread::yield_now();
                }
            }
            Ok(())
        };
        std::thread::scope(|scope| {
            for _ in 0..9 {
                scope.spawn(|| directories.sync(path, sync).unwrap());
            }
        });
        assert_eq!(syncs.load(Ordering::SeqCst), 2);
    }

    #[test]
    fn a_sync_that_failed_serves_nobody() {
        let (directories, path) = (Directories::default(), Path::new("resources"));
        let full = || Err(ErrorKind::StorageFull.into());
        assert!(directories.sync(path, full).is_err());
        assert!(directories.sync(path, full).is_err());
        directories.sync(path, || Ok(())).unwrap();
    }
}
