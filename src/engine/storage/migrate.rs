//! Corrects the files that an earlier build has left in a root.

use super::Storage;
use super::keys::{IGNORE_FILE, IGNORED};
use pravo_seal::READERS_FILE;
use std::fs;

impl Storage {
    /// Replaces the `.gitignore` with which an earlier build hid the readers file from git.
    pub(crate) fn uncover_readers_file(&self) {
        let path = self.access_root().join(IGNORE_FILE);
        if self.readers_file().exists()
            && fs::read(&path).is_ok_and(|it| it == b"*\n")
            && fs::write(&path, IGNORED).is_ok()
        {
            self.warn_once(format!(
                "{IGNORE_FILE} no longer hides {READERS_FILE} from git; commit that file, or \
                 other clones write new states in the clear"
            ));
        }
    }
}
