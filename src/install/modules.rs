//! Finds and installs the modules that are not local.
//!
//! They lie where Terraform puts them, in `.terraform/modules`, because `path.module` stands in
//! states. A copy that is there is used. `pravo.modules.lock` pins calls as `pin.rs` says. Its
//! hash is checked only after a download, since modules write into their own directories.

mod bucket;
mod checksum;
pub mod cue;
mod download;
mod git;
mod pin;
mod resolve;
mod source;
mod tree;
mod unpack;
mod version;

pub use bucket::{Buckets, Receiver};
pub use pin::VersionChoice;

use crate::error::InstallError;
use crate::{Event, Installer};
use download::WantedPackage;
use git::CheckedOut;
use pin::Pin;
use pravo_model::CommandHints;
use pravo_model::InputFiles;
use pravo_model::NewFile;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use source::{Package, Source};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use version::{Constraint, Version};

/// The name of the lock file for modules.
pub const LOCK_FILE: &str = "pravo.modules.lock";

/// A call of a module.
#[derive(Clone, Copy)]
pub struct ModuleRequest<'a> {
    /// The names of the calls that lead to it, joined by dots.
    pub key: &'a str,
    /// Its `source`.
    pub source: &'a str,
    /// Its `version`.
    pub version: Option<&'a str>,
}

/// Returns the host for an address that has none. It may have to ask the state.
pub type DefaultRegistry<'a> = &'a dyn Fn() -> &'static str;

/// The modules of a root.
pub struct Modules {
    root: PathBuf,
    /// The directory of the copies, from the root.
    directory: String,
    choice: VersionChoice,
    manifest: Manifest,
    /// The lock file, by the keys of the calls. The pins of CUE modules are only carried along.
    lock: BTreeMap<String, Pin>,
    /// The calls that this command has installed or found.
    used: BTreeSet<String>,
    downloaded: Vec<Downloaded>,
}

/// A package that this command has downloaded.
struct Downloaded {
    package: Package,
    /// The key of its first call.
    key: String,
    checked_out: Option<CheckedOut>,
}

/// The content of Terraform's `modules.json`.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Manifest {
    modules: Vec<Installed>,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Installed {
    key: String,
    source: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    dir: String,
    /// The hash of the copy when pravo downloaded it. Terraform ignores it.
    #[serde(skip_serializing_if = "Option::is_none")]
    hash: Option<String>,
    /// The digest of the parameters that `source` leaves out.
    #[serde(skip_serializing_if = "Option::is_none")]
    digest: Option<String>,
    /// True if pravo has downloaded it as an exact version or a tag.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    is_fixed: bool,
}

/// A call whose arguments are parsed.
struct Request<'a> {
    key: &'a str,
    source: Source,
    constraint: Constraint,
}

impl Modules {
    /// Reads which modules are installed and locked. `data_directory` is usually `.terraform`.
    ///
    /// # Errors
    /// Fails if one of the two files is damaged.
    pub fn read(
        files: &InputFiles,
        root: &Path,
        data_directory: &str,
        choice: VersionChoice,
    ) -> Result<Self, InstallError> {
        let directory = format!("{data_directory}/modules");
        Ok(Self {
            manifest: read_json(files, &root.join(&directory).join("modules.json"))?,
            lock: read_json(files, &root.join(LOCK_FILE))?,
            root: root.to_owned(),
            directory,
            choice,
            used: BTreeSet::new(),
            downloaded: Vec::new(),
        })
    }

    /// Returns the directory of an installed module, from the root. It needs no network.
    ///
    /// # Errors
    /// Fails if no copy fits both the call and the lock file.
    pub fn find(
        &self,
        module_request: ModuleRequest<'_>,
        command_hints: &CommandHints,
    ) -> Result<String, InstallError> {
        let request = Request::parse(module_request)?;
        match self.copy_for(&request) {
            Some(copy) => Ok(copy.dir.clone()),
            None => Err(InstallError::NotFound(format!(
                "{} is not installed in the version that is asked for; run {}",
                request.source,
                command_hints.quote("init")
            ))),
        }
    }

    /// Like [`Modules::find`], but downloads a module that is not there.
    ///
    /// # Errors
    /// Fails if it can't be downloaded, or is not the one that is locked.
    pub fn install(
        &mut self,
        installer: &Installer<'_>,
        module_request: ModuleRequest<'_>,
    ) -> Result<String, InstallError> {
        self.install_from(installer, module_request, &|| {
            pravo_provider::find::DEFAULT_HOST
        })
    }

    /// Returns true if a module of the root comes from a registry. Only those have versions.
    pub fn use_a_registry(&self) -> bool {
        self.manifest.modules.iter().any(|it| it.version.is_some())
    }

    /// Like [`Modules::install`], with another registry for an address without a host.
    ///
    /// # Errors
    /// See [`Modules::install`].
    pub fn install_from(
        &mut self,
        installer: &Installer<'_>,
        module_request: ModuleRequest<'_>,
        registry: DefaultRegistry<'_>,
    ) -> Result<String, InstallError> {
        let request = Request {
            source: Source::parse_for(module_request.source, registry)
                .map_err(InstallError::Invalid)?,
            ..Request::parse(module_request)?
        };
        let upgrades = installer.options.upgrade;
        let locked = self.pin_for(&request).filter(|_| !upgrades).cloned();
        let (directory, pin) = match self.copy_for(&request).filter(|_| !upgrades) {
            Some(copy) => (copy.dir.clone(), self.pin_of_copy(&request, copy, locked)),
            None => self
                .download(installer, &request, locked)
                .map_err(|problem| problem.in_package(&request.source))?,
        };

        let key = request.key.to_owned();
        let before = match &pin {
            Some(pin) => self.lock.insert(key.clone(), pin.clone()),
            None => self.lock.remove(&key),
        };
        self.used.insert(key);
        if before != pin {
            self.save_lock()?;
        }
        Ok(directory)
    }

    /// Removes the calls that [`Modules::install`] was not asked for from the lock file.
    ///
    /// # Errors
    /// Fails if that can't be written.
    pub fn finish(mut self) -> Result<(), InstallError> {
        let before = self.lock.len();
        self.lock
            .retain(|key, _| self.used.contains(key) || cue::is_key(key));
        if self.lock.len() == before {
            return Ok(());
        }
        self.save_lock()
    }

    /// Writes the lock file, or removes one that has no entry left.
    fn save_lock(&self) -> Result<(), InstallError> {
        let path = self.root.join(LOCK_FILE);
        if !self.lock.is_empty() {
            return write_json(&path, &self.lock);
        }
        fs::remove_file(&path)
            .map_err(|error| InstallError::io(format!("cannot remove {}", path.display()), error))
    }

    fn pin_for(&self, request: &Request<'_>) -> Option<&Pin> {
        let pin = self.lock.get(request.key);
        pin.filter(|it| it.is_for(request, self.choice))
    }

    fn copy_for(&self, request: &Request<'_>) -> Option<&Installed> {
        let copy = self
            .manifest
            .modules
            .iter()
            .find(|it| it.key == request.key)?;
        let is_as_locked = self
            .pin_for(request)
            .is_none_or(|pin| pin.version == copy.version && agree(&pin.hash, &copy.hash));
        let fits = is_as_locked
            && request
                .source
                .is_recorded_as(&copy.source, copy.digest.as_deref())
            && request.allows(copy.version.as_deref());
        (fits && self.root.join(&copy.dir).is_dir()).then_some(copy)
    }

    /// Returns the entry of the lock file for a copy that stays, if it needs one.
    fn pin_of_copy(
        &self,
        request: &Request<'_>,
        copy: &Installed,
        locked: Option<Pin>,
    ) -> Option<Pin> {
        // Only a download shows if the ref of Terraform's copy is a tag.
        let is_fixed = copy.is_fixed || request.constraint.is_exact() && locked.is_some();
        if self.choice == VersionChoice::Newest && !is_fixed {
            return locked;
        }

        let locked = locked.unwrap_or_default();
        Some(Pin {
            source: request.source.digest(),
            source_digest: None,
            version: copy.version.clone(),
            commit: locked.commit,
            hash: locked.hash.or(copy.hash.clone()),
        })
    }

    /// Downloads a module beside its place, checks it, and only then moves it there. Returns its
    /// directory, and its entry of the lock file if it needs one.
    fn download(
        &mut self,
        installer: &Installer<'_>,
        request: &Request<'_>,
        locked: Option<Pin>,
    ) -> Result<(String, Option<Pin>), InstallError> {
        let all = self.root.join(&self.directory);
        let failed = |error: std::io::Error| {
            InstallError::io(format!("cannot write into {}", all.display()), error)
        };
        fs::create_dir_all(&all).map_err(failed)?;
        let temporary = tempfile::tempdir_in(&all).map_err(failed)?;
        let new = temporary.path().join("new");

        let locked = locked.unwrap_or_default();
        let mut version = locked.version.clone();
        let resolved = resolve::resolve(installer, request, &mut version)?;
        let source = &resolved.source;
        let wanted = WantedPackage {
            source: &request.source.to_string(),
            version: version.as_deref(),
            commit: locked
                .commit
                .as_deref()
                .filter(|_| self.choice == VersionChoice::Locked),
        };

        let is_wanted = |it: &&Downloaded| {
            let commit = it.checked_out.as_ref().map(|it| it.commit.as_str());
            it.package == source.package && (wanted.commit.is_none() || wanted.commit == commit)
        };
        let checked_out = match self.downloaded.iter().find(is_wanted) {
            Some(earlier) => {
                tree::copy(&all.join(&earlier.key), &new).map_err(failed)?;
                earlier.checked_out.clone()
            }
            None => download::fetch(installer, &resolved, &wanted, &new)?,
        };

        let cut = tree::cut_stray_links(&new).map_err(failed)?;
        if !cut.is_empty() {
            installer.emit(Event::Warning(&format!(
                "{}: these links lead to nothing in the package, so they can't be read: {}",
                request.source,
                cut.join(", ")
            )));
        }

        let is_tag = matches!(request.source.package, Package::Git(_))
            && checked_out.as_ref().is_some_and(|it| it.is_tag);
        let is_fixed = is_tag || request.constraint.is_exact();
        let is_pinned = is_fixed || self.choice == VersionChoice::Locked;

        // A tag that has become a branch has moved too.
        let hash = Some(tree::checked_hash(&new)?);
        if (is_pinned || !locked.has_text()) && !agree(&locked.hash, &hash) {
            return Err(InstallError::ChecksumMismatch(not_as_locked(
                "its files differ from those",
                &installer.options.plugins.command_hints,
            )));
        }
        let inner =
            tree::subdirectory(&new, &source.subdirectory).map_err(InstallError::NotFound)?;
        let dir = format!("{}/{}{inner}", self.directory, request.key);

        // The manifest never describes another copy than the one that is there.
        let place = all.join(request.key);
        self.manifest.modules.retain(|it| it.key != request.key);
        if place.symlink_metadata().is_ok() {
            write_json(&all.join("modules.json"), &self.manifest)?;
            fs::rename(&place, temporary.path().join("old")).map_err(failed)?;
        }
        fs::rename(&new, &place).map_err(failed)?;
        self.manifest.modules.push(Installed {
            key: request.key.to_owned(),
            source: request.source.to_string(),
            version: version.clone(),
            dir: dir.clone(),
            hash: hash.clone(),
            digest: Some(request.source.digest_of_hidden()),
            is_fixed,
        });
        write_json(&all.join("modules.json"), &self.manifest)?;

        let pin = Pin {
            source: request.source.digest(),
            source_digest: None,
            version,
            commit: checked_out.as_ref().map(|it| it.commit.clone()),
            hash,
        };
        self.downloaded.push(Downloaded {
            package: resolved.source.package,
            key: request.key.to_owned(),
            checked_out,
        });
        Ok((dir, is_pinned.then_some(pin)))
    }
}

impl<'a> Request<'a> {
    fn parse(module_request: ModuleRequest<'a>) -> Result<Self, InstallError> {
        let source = Source::parse(module_request.source).map_err(InstallError::Invalid)?;
        if module_request.version.is_some() && !matches!(source.package, Package::Registry { .. }) {
            return Err(InstallError::Invalid(
                "only a module from a registry has a version; for git, add ?ref=TAG to the source"
                    .into(),
            ));
        }

        Ok(Self {
            key: module_request.key,
            source,
            constraint: Constraint::parse(module_request.version.unwrap_or_default())
                .map_err(InstallError::Invalid)?,
        })
    }

    /// Returns false for a version that the call does not allow.
    fn allows(&self, version: Option<&str>) -> bool {
        version
            .is_none_or(|text| Version::parse(text).is_some_and(|it| self.constraint.allows(&it)))
    }
}

/// Returns true unless both are known and differ.
fn agree(one: &Option<String>, other: &Option<String>) -> bool {
    one.is_none() || other.is_none() || one == other
}

fn not_as_locked(what: &str, command_hints: &CommandHints) -> String {
    format!(
        "{what} in {LOCK_FILE}; if you trust the change, run {}",
        command_hints.quote("init -upgrade")
    )
}

fn read_json<T: DeserializeOwned + Default>(
    files: &InputFiles,
    path: &Path,
) -> Result<T, InstallError> {
    match files.read_to_string(path) {
        Ok(text) => serde_json::from_str(&text).map_err(|error| {
            InstallError::Invalid(format!("{} is damaged: {error}", path.display()))
        }),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(T::default()),
        Err(error) => Err(InstallError::io(
            format!("cannot read {}", path.display()),
            error,
        )),
    }
}

fn write_json(path: &Path, value: &impl Serialize) -> Result<(), InstallError> {
    let text =
        serde_json::to_string_pretty(value).map_err(|error| InstallError::file(path, error))?;
    NewFile::beside(path, NewFile::SHARED)
        .and_then(|file| file.with(text + "\n")?.replace())
        .map_err(|error| InstallError::io(format!("cannot write {}", path.display()), error))
}
