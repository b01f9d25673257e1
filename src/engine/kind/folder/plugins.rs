//! Remembers the choices of a folder's `init` that later commands need to find its plugins: the
//! lock file, and the values of `-plugin-dir`.

use super::Folder;
use super::init::write;
use crate::context::Context;
use crate::error::Error;
use pravo_actors::plugins::{LOCK_FILE, Lock, LockFile, TERRAFORM_LOCK_FILE};
use std::fs;
use std::path::PathBuf;

/// A file that exists if `init` has shared the lock file with OpenTofu.
const SHARED_LOCK: &str = ".pravo/shared-lock";

/// The file with the values of `-plugin-dir`, one a line.
const PLUGIN_DIRS: &str = ".pravo/plugin-dirs";

/// Returns the file that locks the providers of a root.
pub(crate) fn lock_file(context: &Context) -> LockFile {
    let root = &context.root;
    let was_shared = root.join(SHARED_LOCK).exists() && !root.join(LOCK_FILE).exists();
    if context.is_folder() && (context.options.shares_lock_file || was_shared) {
        LockFile::Shared
    } else {
        LockFile::Own
    }
}

pub(super) fn read_lock(context: &Context) -> Result<Lock, Error> {
    Lock::read(&context.root, lock_file(context)).map_err(|error| Error::failed(error.to_string()))
}

/// Returns the directories that `init` was told to take providers from. They also hold for the CUE
/// that `pravo adopt` makes of the folder.
pub(crate) fn plugin_dirs(context: &Context) -> Vec<PathBuf> {
    let text = fs::read_to_string(context.root.join(PLUGIN_DIRS)).unwrap_or_default();
    let lines = text.lines().filter(|line| !line.is_empty());
    lines.map(PathBuf::from).collect()
}

impl Folder<'_> {
    pub(super) fn remember_plugin_dirs(&self, directories: &[PathBuf]) -> Result<(), Error> {
        let lines = directories.iter().map(|it| format!("{}\n", it.display()));
        write(
            &self.root.join(PLUGIN_DIRS),
            String::from_iter(lines).as_bytes(),
            0o644,
        )
    }

    /// Leaves the files that OpenTofu's `init` leaves. Without them, Terragrunt runs `init` before
    /// every command.
    pub(super) fn finish_shared_init(&self, is_lock_file_readonly: bool) -> Result<(), Error> {
        write(&self.root.join(SHARED_LOCK), b"", 0o644)?;

        if !is_lock_file_readonly && !self.root.join(TERRAFORM_LOCK_FILE).exists() {
            let written = LockFile::Shared.write(&self.root, &read_lock(self)?);
            written.map_err(|error| format!("cannot write {TERRAFORM_LOCK_FILE}: {error}"))?;
        }
        for name in ["providers", "modules"] {
            let directory = self.root.join(self.data_directory()).join(name);
            fs::create_dir_all(&directory)
                .map_err(|error| format!("cannot make {}: {error}", directory.display()))?;
        }
        Ok(())
    }
}
