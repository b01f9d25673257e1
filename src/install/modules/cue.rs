//! Installs the dependencies of a CUE module into the module cache of the `cue` command.
//!
//! CUE's module file names versions but no checksums, and a registry may move a tag. So the hash of
//! each module is pinned in `pravo.modules.lock`, and a copy in the cache has to match it too.

mod logins;
mod oci;
mod routes;

use super::pin::Pin;
use super::{LOCK_FILE, not_as_locked, read_json, tree, write_json};
use crate::error::InstallError;
use crate::{Installer, archive};
use routes::Routes;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// The settings that the `cue` command takes from the environment.
pub struct Settings {
    /// The value of `CUE_REGISTRY`.
    pub registry: String,
    /// The directory that a relative `file:` in it starts from.
    pub start: PathBuf,
    /// Evaluates a file of CUE, given its name and its text.
    pub evaluate: fn(&str, String) -> Result<serde_json::Value, String>,
    /// The file that `cue login` writes.
    pub logins: Option<PathBuf>,
    /// The files that `docker login` and its kin write. The first one that exists is read.
    pub docker: Vec<PathBuf>,
    /// The value of `DOCKER_AUTH_CONFIG`, which counts before those files.
    pub docker_config: Option<String>,
}

/// A module to install.
#[derive(Clone, Copy)]
pub struct CueModuleRequest<'a> {
    /// Its path, without the major version.
    pub path: &'a str,
    /// Its exact version, such as `v1.2.0`.
    pub version: &'a str,
    /// Its directory in the module cache.
    pub directory: &'a Path,
}

/// Installs and pins the modules, and drops the pins of all others. Returns the outcome of each.
///
/// # Errors
/// Fails if the lock file can't be read or written.
pub fn install(
    installer: &Installer<'_>,
    settings: &Settings,
    modules: &[CueModuleRequest<'_>],
) -> Result<Vec<Result<(), InstallError>>, InstallError> {
    let lock_file = installer.options.plugins.root.join(LOCK_FILE);
    let before: BTreeMap<String, Pin> = read_json(&Default::default(), &lock_file)?;

    let mut lock = before.clone();
    lock.retain(|key, _| !is_key(key) || modules.iter().any(|it| it.key() == *key));

    let mut outcomes = Vec::new();
    for module in modules {
        let pin = before
            .get(&module.key())
            .filter(|_| !installer.options.upgrade);
        let hash = module.install(installer, settings, pin.and_then(|it| it.hash.as_deref()));
        if let Ok(hash) = &hash {
            let pin = Pin {
                source: module.path.to_owned(),
                hash: Some(hash.clone()),
                ..Pin::default()
            };
            lock.insert(module.key(), pin);
        }
        outcomes.push(hash.map(drop));
    }

    if lock != before {
        write_json(&lock_file, &lock)?;
    }
    Ok(outcomes)
}

/// Returns true if a key of the lock file names a CUE module rather than a Terraform call.
pub(super) fn is_key(key: &str) -> bool {
    key.contains('@')
}

impl CueModuleRequest<'_> {
    fn key(&self) -> String {
        format!("{}@{}", self.path, self.version)
    }

    /// Downloads the module unless the cache has it, and returns the hash of its files.
    fn install(
        &self,
        installer: &Installer<'_>,
        settings: &Settings,
        pinned: Option<&str>,
    ) -> Result<String, InstallError> {
        self.check_name()?;
        if !self.directory.exists() {
            self.download(installer, settings, pinned)?;
        }

        let directory = self.directory.display();
        let hash = tree::checked_hash(self.directory)
            .map_err(|error| InstallError::io(&directory, error))?;
        if pinned.is_some_and(|it| it != hash) {
            let problem = not_as_locked(
                &format!("the files in {directory} differ from those"),
                &installer.options.plugins.command_hints,
            );
            return Err(InstallError::ChecksumMismatch(format!(
                "{problem}, and otherwise remove that directory"
            )));
        }
        Ok(hash)
    }

    /// Refuses a path or version that could lead elsewhere as a part of a URL or of a directory.
    fn check_name(&self) -> Result<(), InstallError> {
        let is_plain = |part: &str| {
            part.starts_with(|c: char| c.is_ascii_alphanumeric())
                && part
                    .chars()
                    .all(|c| c.is_ascii_alphanumeric() || "-._".contains(c))
        };
        if self.path.split('/').all(is_plain) && is_plain(self.version) {
            return Ok(());
        }
        Err(InstallError::Invalid(
            "cue.mod/module.cue has to name it with a path \
             like example.com/lib@v1 and a version like v1.2.0"
                .into(),
        ))
    }

    /// Unpacks the module beside its directory, checks it, and only then moves it there.
    fn download(
        &self,
        installer: &Installer<'_>,
        settings: &Settings,
        pinned: Option<&str>,
    ) -> Result<(), InstallError> {
        if installer.options.offline {
            return Err(InstallError::unavailable(
                "it is not in the module cache, and PRAVO_OFFLINE is set",
            ));
        }
        let routes = Routes::read(settings)
            .map_err(|problem| InstallError::Invalid(format!("CUE_REGISTRY: {problem}")))?;
        let location = routes
            .locate(self.path, self.version)
            .map_err(InstallError::Invalid)?;

        let parent = self.directory.parent().unwrap_or(self.directory);
        let cannot_write = |error: io::Error| {
            InstallError::io(format!("cannot write into {}", parent.display()), error)
        };
        fs::create_dir_all(parent).map_err(cannot_write)?;
        let temporary = tempfile::tempdir_in(parent).map_err(cannot_write)?;
        let mut zip = tempfile::tempfile_in(parent).map_err(cannot_write)?;

        let credentials = logins::find(settings, &location.host, installer.listener)
            .map_err(InstallError::Invalid)?;
        oci::pull(installer, self, &location, &credentials, &mut zip)?;

        let unpacked = temporary.path().join("module");
        let hash = archive::unzip(&mut zip, &unpacked)?.unpacked;
        if !unpacked.join("cue.mod/module.cue").is_file() {
            return Err(InstallError::BadPackage(
                "its archive has no cue.mod/module.cue".into(),
            ));
        }
        if pinned.is_some_and(|it| it != hash) {
            return Err(InstallError::ChecksumMismatch(not_as_locked(
                "the files in the registry differ from those",
                &installer.options.plugins.command_hints,
            )));
        }

        match fs::rename(&unpacked, self.directory) {
            // Another command was quicker. The caller checks its copy.
            Err(_) if self.directory.is_dir() => Ok(()),
            moved => moved.map_err(cannot_write),
        }
    }
}
