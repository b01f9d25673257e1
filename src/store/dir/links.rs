//! Many objects with the same bytes as names of one file. A name takes no inode and no block, so it
//! is made and removed several times faster than a file.
//!
//! An object that meets any obstacle is left as it is, for the calls that take one object.

use super::blocking::{Root, read, version_of};
use super::swap::{self, Swap};
use super::unnamed;
use crate::Version;
use std::fs::File;
use std::sync::Arc;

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
    pub(super) fn delete_alike(&self, keys: &[String], version: &Version) -> Vec<bool> {
        let mut held = None;
        let delete = |key: &String| {
            if held.is_none() {
                held = self.hold_file(key, version);
            }
            held.as_ref().is_some_and(|file| self.unlink(key, file))
        };
        keys.iter().map(delete).collect()
    }

    /// Opens and locks the file of an object, if it has that version.
    fn hold_file(&self, key: &str, version: &Version) -> Option<Arc<File>> {
        let file = File::open(self.path_of(key)).ok()?;
        let is_it = version_of(&read(&file).ok()?) == *version;
        (is_it && file.try_lock().is_ok()).then(|| Arc::new(file))
    }

    /// Deletes an object if it is a name of a locked file; whether it did.
    fn unlink(&self, key: &str, file: &Arc<File>) -> bool {
        let target = self.path_of(key);
        let Some(swap) = Swap::hold_as(self, target.clone(), Arc::clone(file)) else {
            return false;
        };
        let unlink = |swap: &mut Swap<'_>| match swap::is_at(file, &target) {
            true => swap.unlink().map(|()| true),
            false => Ok(false),
        };
        swap.run(unlink).unwrap_or(false)
    }
}
