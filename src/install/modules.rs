//! Finds and installs the modules that are not local.
//!
//! They lie where Terraform puts them, in `.terraform/modules`, because `path.module` stands in
//! states. A copy that is there is used. `pravo.modules.lock` pins each call. Its hash is checked
//! only after a download, since modules write into their own directories.

mod bucket;
mod checksum;
pub mod cue;
mod download;
mod git;
mod resolve;
mod source;
mod tree;
mod unpack;
mod version;

pub use bucket::{Buckets, Receiver};

use crate::error::InstallError;
use crate::{Event, Installer};
use pravo_model::CommandHints;
use pravo_model::InputFiles;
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
    manifest: Manifest,
    /// The lock file, by the keys of the calls. The pins of CUE modules are only carried along.
    lock: BTreeMap<String, Pin>,
    /// The calls that this command has installed or found.
    used: BTreeSet<String>,
    /// The packages that this command has downloaded, each with the key of its first call.
    downloaded: Vec<(Package, String)>,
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
    /// The digest of the source, with the parameters that are masked in `source`.
    #[serde(skip_serializing_if = "Option::is_none")]
    digest: Option<String>,
}

/// An entry of the lock file. That of a copy which Terraform installed has neither commit nor hash.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
struct Pin {
    source: String,
    /// The digest of the source, if `source` leaves out a parameter that may be a secret.
    #[serde(skip_serializing_if = "Option::is_none")]
    source_digest: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    version: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    commit: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    hash: Option<String>,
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
    ) -> Result<Self, InstallError> {
        let directory = format!("{data_directory}/modules");
        Ok(Self {
            manifest: read_json(files, &root.join(&directory).join("modules.json"))?,
            lock: read_json(files, &root.join(LOCK_FILE))?,
            root: root.to_owned(),
            directory,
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
        self.lock.values().any(|pin| pin.version.is_some())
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
        let mut pin = locked.unwrap_or_else(|| Pin {
            source: request.source.to_string(),
            ..Pin::default()
        });

        // A copy without a digest may come from another source, so it is downloaded again.
        let is_masked = request.source.has_masked_parameters();
        pin.source_digest = is_masked.then(|| request.source.digest());
        let is_proven = |copy: &&Installed| !is_masked || copy.source_digest().is_some();

        let directory = match self
            .copy_for(&request)
            .filter(|it| !upgrades && is_proven(it))
        {
            Some(copy) => {
                pin.version.clone_from(&copy.version);
                pin.hash = pin.hash.or(copy.hash.clone());
                copy.dir.clone()
            }
            None => self
                .download(installer, &request, &mut pin)
                .map_err(|problem| problem.in_package(&request.source))?,
        };

        self.used.insert(request.key.to_owned());
        if self.lock.insert(request.key.to_owned(), pin.clone()) != Some(pin) {
            write_json(&self.root.join(LOCK_FILE), &self.lock)?;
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
        write_json(&self.root.join(LOCK_FILE), &self.lock)
    }

    /// Returns the entry of the lock file, unless the call has been edited so that it no longer
    /// fits.
    fn pin_for(&self, request: &Request<'_>) -> Option<&Pin> {
        self.lock
            .get(request.key)
            .filter(|pin| request.accepts(&pin.source, pin.version.as_deref()))
            .filter(|pin| request.has_digest(&pin.source_digest))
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
            && request.accepts(&copy.source, copy.version.as_deref())
            && request.has_digest(&copy.source_digest());
        (fits && self.root.join(&copy.dir).is_dir()).then_some(copy)
    }

    /// Downloads a module beside its place, checks it, and only then moves it there. Completes the
    /// pin.
    fn download(
        &mut self,
        installer: &Installer<'_>,
        request: &Request<'_>,
        pin: &mut Pin,
    ) -> Result<String, InstallError> {
        let all = self.root.join(&self.directory);
        let failed = |error: std::io::Error| {
            InstallError::io(format!("cannot write into {}", all.display()), error)
        };
        fs::create_dir_all(&all).map_err(failed)?;
        let temporary = tempfile::tempdir_in(&all).map_err(failed)?;
        let new = temporary.path().join("new");

        let resolved = resolve::resolve(installer, request, &mut pin.version)?;
        let source = &resolved.source;
        let mut earlier = self
            .downloaded
            .iter()
            .filter(|(package, _)| *package == source.package);
        match earlier.find(|(_, key)| pin.commit.is_none() || pin.commit == self.lock[key].commit) {
            Some((_, key)) => {
                tree::copy(&all.join(key), &new).map_err(failed)?;
                pin.commit.clone_from(&self.lock[key].commit);
            }
            None => pin.commit = download::fetch(installer, &resolved, pin, &new)?,
        }

        let cut = tree::cut_stray_links(&new).map_err(failed)?;
        if !cut.is_empty() {
            installer.emit(Event::Warning(&format!(
                "{}: these links lead to nothing in the package, so they can't be read: {}",
                request.source,
                cut.join(", ")
            )));
        }

        let hash = Some(tree::checked_hash(&new)?);
        if !agree(&pin.hash, &hash) {
            return Err(InstallError::ChecksumMismatch(not_as_locked(
                "its files differ from those",
                &installer.options.plugins.command_hints,
            )));
        }
        pin.hash = hash;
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
            source: pin.source.clone(),
            version: pin.version.clone(),
            dir: dir.clone(),
            hash: pin.hash.clone(),
            digest: Some(request.source.digest()),
        });
        write_json(&all.join("modules.json"), &self.manifest)?;

        self.downloaded
            .push((resolved.source.package, request.key.to_owned()));
        Ok(dir)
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

    fn accepts(&self, source: &str, version: Option<&str>) -> bool {
        let is_allowed = |text| Version::parse(text).is_some_and(|it| self.constraint.allows(&it));
        Source::parse(source).is_ok_and(|it| it.is_same(&self.source))
            && version.is_none_or(is_allowed)
    }

    /// Returns true unless a digest shows that a masked parameter of the source was edited.
    fn has_digest(&self, digest: &Option<String>) -> bool {
        digest.is_none() || *digest == Some(self.source.digest())
    }
}

impl Installed {
    /// Returns the digest of its source, if that can be known. Terraform notes the whole source,
    /// and earlier releases of pravo noted only what they showed of it.
    fn source_digest(&self) -> Option<String> {
        let whole = Source::parse(&self.source)
            .ok()
            .filter(|_| self.hash.is_none());
        self.digest.clone().or(whole.as_ref().map(Source::digest))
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
        Ok(text) => serde_json::from_str(text.trim_start_matches('\u{feff}')).map_err(|error| {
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
    let new = path.with_extension(format!("{}.new", std::process::id()));
    fs::write(&new, text + "\n")
        .and_then(|()| fs::rename(new, path))
        .map_err(|error| InstallError::io(format!("cannot write {}", path.display()), error))
}
