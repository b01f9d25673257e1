//! The directory of installed plugins below a root. Whatever appears there appears whole: it is
//! made in a directory beside it and then renamed.

use pravo_provider::package::{checksum, executable, platform};
use pravo_provider::{Source, Version};
use std::fs::{self, File, Permissions, TryLockError};
use std::io;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::{Path, PathBuf};
use tempfile::TempDir;

/// The subdirectory for unfinished downloads and packages.
const UNFINISHED: &str = ".unfinished";

/// The directory of installed plugins, held by this process alone.
pub(crate) struct PluginDir {
    directory: PathBuf,
    _held: File,
}

impl PluginDir {
    /// Opens the directory and waits until no other process installs there. `busy` is
    /// called before a wait.
    pub(crate) fn open(directory: &Path, busy: impl FnOnce()) -> io::Result<Self> {
        let directory = directory.to_owned();
        let unfinished = directory.join(UNFINISHED);
        fs::create_dir_all(&unfinished)?;
        // Plugins are no part of a specification: version control passes the directory over.
        fs::write(directory.join(".gitignore"), "*\n")?;
        let held = File::create(unfinished.join("held"))?;
        match held.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => {
                busy();
                held.lock()?;
            }
            Err(TryLockError::Error(error)) => return Err(error),
        }
        // Half-unpacked packages of an interrupted process are useless. Archives are kept, so that
        // their download can be resumed.
        for entry in fs::read_dir(&unfinished)? {
            let path = entry?.path();
            if path.is_dir() {
                fs::remove_dir_all(path)?;
            }
        }
        Ok(Self {
            directory,
            _held: held,
        })
    }

    /// Returns the file for an archive with this checksum, with what an earlier try left in it.
    pub(crate) fn archive(&self, checksum: &str) -> io::Result<(PathBuf, File)> {
        let name: String = checksum
            .chars()
            .filter(char::is_ascii_alphanumeric)
            .collect();
        let path = self.directory.join(UNFINISHED).join(format!("{name}.zip"));
        let mut options = File::options();
        let file = options.read(true).write(true).create(true).truncate(false);
        Ok((path.clone(), file.open(path)?))
    }

    /// A file without a name, for an archive that nobody can read on later.
    pub(crate) fn scratch(&self) -> io::Result<File> {
        tempfile::tempfile_in(self.directory.join(UNFINISHED))
    }

    /// Returns the path of a package in a directory of packages.
    pub(crate) fn location(directory: &Path, source: &Source, version: &Version) -> PathBuf {
        let provider = directory.join(source.to_string());
        provider.join(version.to_string()).join(platform())
    }

    /// Creates an empty temporary directory on the same disk as a package's destination.
    pub(crate) fn staging(&self, shared: Option<&Path>) -> io::Result<TempDir> {
        let beside = self.directory.join(UNFINISHED);
        tempfile::Builder::new()
            .prefix(UNFINISHED)
            .permissions(Permissions::from_mode(0o755))
            .tempdir_in(shared.unwrap_or(&beside))
    }

    /// Moves a finished package with this checksum to its destination. Returns its path in the
    /// root.
    pub(crate) fn put(
        &self,
        package: &TempDir,
        sum: &str,
        shared: Option<&Path>,
        source: &Source,
        version: &Version,
    ) -> io::Result<PathBuf> {
        let location = Self::location(shared.unwrap_or(&self.directory), source, version);
        // Another root may run the same package from the shared directory.
        if shared.is_none() || checksum(&location).ok().as_deref() != Some(sum) {
            replace(&location, package.path(), &self.staging(shared)?)?;
        }
        match shared {
            Some(_) => self.link(&location, source, version),
            None => Ok(location),
        }
    }

    /// Installs a package from a directory that may be removed later. Its files are shared by hard
    /// links where the disk allows that.
    pub(crate) fn copy(
        &self,
        package: &Path,
        source: &Source,
        version: &Version,
    ) -> io::Result<()> {
        let staging = self.staging(None)?;
        let copy = staging.path().join("new");
        copy_files(package, &copy)?;
        replace(
            &Self::location(&self.directory, source, version),
            &copy,
            &staging,
        )
    }

    /// Installs a package by a link to where it lies. Returns the path of the link.
    pub(crate) fn link(
        &self,
        package: &Path,
        source: &Source,
        version: &Version,
    ) -> io::Result<PathBuf> {
        let staging = self.staging(None)?;
        let link = staging.path().join("new");
        symlink(fs::canonicalize(package)?, &link)?;

        let location = Self::location(&self.directory, source, version);
        replace(&location, &link, &staging)?;
        Ok(location)
    }

    /// Puts an installed package into Terraform's directory too, unless that has the same files.
    pub(crate) fn share(
        &self,
        package: &Path,
        theirs: &Path,
        source: &Source,
        version: &Version,
    ) -> io::Result<()> {
        let location = Self::location(theirs, source, version);
        let inode = |package: &Path| {
            let file = executable(package, &source.kind)?.metadata().ok()?;
            Some((file.dev(), file.ino()))
        };
        if inode(&location) == inode(package) {
            return Ok(());
        }

        fs::create_dir_all(theirs)?;
        let staging = self.staging(Some(theirs))?;
        let new = staging.path().join("new");
        match fs::read_link(package) {
            Ok(target) => symlink(target, &new)?,
            Err(_) => copy_files(package, &new)?,
        }
        replace(&location, &new, &staging)
    }
}

/// Copies a file or a directory, by hard links where the disk allows that.
pub(crate) fn copy_files(from: &Path, to: &Path) -> io::Result<()> {
    if !from.is_dir() {
        let file = fs::canonicalize(from)?;
        return fs::hard_link(&file, to).or_else(|_| fs::copy(&file, to).map(drop));
    }

    fs::create_dir_all(to)?;
    for entry in fs::read_dir(from)? {
        let name = entry?.file_name();
        copy_files(&from.join(&name), &to.join(&name))?;
    }
    Ok(())
}

/// Renames something to its destination. Whatever was there is removed with the temporary
/// directory.
fn replace(location: &Path, new: &Path, staging: &TempDir) -> io::Result<()> {
    if let Some(parent) = location.parent() {
        fs::create_dir_all(parent)?;
    }
    if location.symlink_metadata().is_ok() {
        fs::rename(location, staging.path().join("old"))?;
    }
    fs::rename(new, location)
}
