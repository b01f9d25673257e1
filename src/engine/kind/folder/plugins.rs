//! Remembers the choices of a folder's `init` that later commands need to find its plugins: the
//! lock file, and the values of `-plugin-dir`.

use super::Folder;
use crate::context::Context;
use crate::error::Error;
use crate::invocation::plugins::{PLUGIN_DIRS, lock_file};
use crate::invocation::write;
use pravo_actors::plugins::{Lock, LockFile, Source, TERRAFORM_LOCK_FILE};
use pravo_terraform::Requirement;
use std::fs;
use std::path::PathBuf;

pub(super) fn read_lock(context: &Context) -> Result<Lock, Error> {
    Lock::read(context.files(), &context.root, lock_file(context))
        .map_err(|error| Error::failed(error.to_string()))
}

impl Folder<'_> {
    /// Returns a source with the host that the text names, else the lock file, else the dialect.
    pub(super) fn source_to_install(
        &self,
        source: &str,
        requirement: &Requirement,
    ) -> Result<Source, Error> {
        if let Some(written) = &requirement.with_host {
            return Ok(Source::parse(written)?);
        }
        let spelt = Source::parse(&self.dialect().spell(source))?;
        Ok(read_lock(self)?.spelling(&spelt).clone())
    }

    pub(super) fn remember_plugin_dirs(&self, directories: &[PathBuf]) -> Result<(), Error> {
        let lines = directories.iter().map(|it| format!("{}\n", it.display()));
        write(
            &self.init_directory().join(PLUGIN_DIRS),
            String::from_iter(lines).as_bytes(),
            0o666,
        )
    }

    /// Leaves the files that OpenTofu's `init` leaves in a folder with providers. Without them,
    /// Terragrunt runs `init` before every command.
    pub(super) fn finish_shared_init(&self, is_lock_file_readonly: bool) -> Result<(), Error> {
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
