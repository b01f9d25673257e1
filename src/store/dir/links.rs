//! Many objects with the same bytes as names of one file. A name takes no inode and no block, so it
//! is made and removed several times faster than a file.
//!
//! An object that meets any obstacle is left as it is, for the calls that take one object.

use super::blocking::{Root, read, version_of};
use super::{swap, unnamed};
use crate::Version;
use std::fs::{self, File, Metadata};
use std::path::Path;

impl Root {
    /// Makes objects in one folder. Answers the version of each that it made.
    pub(super) fn create_alike(&self, keys: &[String], bytes: &[u8]) -> Vec<Option<Version>> {
        let first = keys.first().filter(|_| self.is_local());
        let Some(file) = first.and_then(|key| unnamed::write(&self.path_of(key), bytes)) else {
            return vec![None; keys.len()];
        };
        let version = version_of(bytes);
        let link = |key: &String| unnamed::link(&file, &self.path_of(key)) == Some(true);
        let made = keys.iter().map(|key| link(key).then(|| version.clone()));
        made.collect()
    }

    /// Deletes the objects that are names of one file with that version. Answers for each key
    /// whether it did.
    ///
    /// The lock on that file stands for the swap files of all its names, as [`Swap::finds`] waits
    /// for it.
    ///
    /// [`Swap::finds`]: super::swap::Swap::finds
    pub(super) fn delete_alike(&self, keys: &[String], version: &Version) -> Vec<bool> {
        let mut held = None;
        let delete = |key: &String| {
            let target = self.path_of(key);
            if held.is_none() {
                held = Opened::at(&target)
                    .filter(|opened| opened.version == *version && opened.file.try_lock().is_ok());
            }
            held.as_ref().is_some_and(|held| held.is_at(&target))
                && self.step("unlink").is_ok()
                && fs::remove_file(target).is_ok()
        };
        keys.iter().map(delete).collect()
    }

    /// Whether the object of a key has a version. `last` keeps the file that was read last, so that
    /// its other names are not read again.
    pub(super) fn has_version(
        &self,
        (key, version): &(String, Version),
        last: &mut Option<Opened>,
    ) -> bool {
        let target = self.path_of(key);
        if !last.as_ref().is_some_and(|last| last.is_at(&target)) {
            *last = Opened::at(&target);
        }
        last.as_ref().is_some_and(|last| last.version == *version)
    }
}

/// The file of an object. While it is open no other file gets its inode.
pub(super) struct Opened {
    file: File,
    metadata: Metadata,
    version: Version,
}

impl Opened {
    fn at(path: &Path) -> Option<Self> {
        let file = File::open(path).ok()?;
        Some(Self {
            metadata: file.metadata().ok()?,
            version: version_of(&read(&file).ok()?),
            file,
        })
    }

    fn is_at(&self, path: &Path) -> bool {
        swap::is_named(&self.metadata, path)
    }
}
