//! From a package that was found to one that is installed.

use crate::choose::PackageLocation;
use crate::error::InstallError;
use crate::http_client::shown;
use crate::installer::Installer;
use crate::{Event, RemoteArchive, archive};
use pravo_provider::package::KnownChecksum;
use pravo_provider::{Source, Version};
use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io;
use std::path::PathBuf;

/// An archive on this machine.
struct Archive {
    file: File,
    /// Its checksum, with the scheme `zh:`.
    sum: String,
    /// Its path until its package is installed.
    left: Option<PathBuf>,
}

impl Archive {
    fn new(mut file: File, left: Option<PathBuf>) -> io::Result<Self> {
        let sum = archive::checksum(&mut file)?;
        Ok(Self { file, sum, left })
    }
}

impl Installer<'_> {
    /// Installs the package that was found, and returns its checksums. If any are locked, one of
    /// them has to match.
    pub(crate) fn take(
        &self,
        source: &Source,
        version: &Version,
        location: PackageLocation,
        locked: &BTreeSet<String>,
    ) -> Result<BTreeSet<String>, InstallError> {
        self.unpack(source, version, location, Some(locked))
    }

    /// Returns the checksums of a package, once they fit what its source says. It installs nothing.
    pub(crate) fn verify(
        &self,
        source: &Source,
        version: &Version,
        location: PackageLocation,
    ) -> Result<BTreeSet<String>, InstallError> {
        self.unpack(source, version, location, None)
    }

    /// Returns the checksums of a package. Given the locked checksums, it also installs it.
    fn unpack(
        &self,
        source: &Source,
        version: &Version,
        location: PackageLocation,
        locked: Option<&BTreeSet<String>>,
    ) -> Result<BTreeSet<String>, InstallError> {
        let (mut archive, remote_archive) = match location {
            PackageLocation::Ready(directory) => {
                let sums = BTreeSet::from([self.checksum(&directory)?]);
                if let Some(locked) = locked {
                    self.check_locked(locked, &sums)?;
                }
                return Ok(sums);
            }
            PackageLocation::Archive(path) => {
                let file = File::open(path)?;
                (Archive::new(file, None)?, None)
            }
            PackageLocation::Server(remote_archive) => (
                self.download(source, version, &remote_archive)?,
                Some(remote_archive),
            ),
        };

        let size = archive.file.metadata()?.len();
        if let Some(stated) = remote_archive
            .as_ref()
            .and_then(|remote_archive| remote_archive.size)
            && stated != size
        {
            return Err(InstallError::ChecksumMismatch(format!(
                "the archive has {size} bytes, but the registry says {stated}; report this to its operator"
            )));
        }

        let plugin_dir = self.plugin_dir()?;
        let shared = self.shared()?;
        let staging = plugin_dir.staging(shared.as_deref())?;
        let package = archive::unpack(&mut archive.file, staging.path(), &source.kind)?;
        let mine = [archive.sum, package.unpacked];
        let sums: BTreeSet<String> = mine.iter().cloned().chain([package.packed]).collect();

        // The registry's checksum is signed, and the lock file's was reviewed. Both have to fit.
        if let Some(remote_archive) = &remote_archive
            && !remote_archive.wanted.is_empty()
            && remote_archive.wanted.is_disjoint(&sums)
        {
            return Err(InstallError::ChecksumMismatch(altered(remote_archive)));
        }

        if let Some(locked) = locked {
            self.check_locked(locked, &sums)?;
            let known = KnownChecksum::of(staging.path(), || Ok(mine[1].clone()))?;
            self.last_checksum.replace(Some(known));
            plugin_dir.put(&staging, &mine[1], shared.as_deref(), source, version)?;
        }

        if let Some(path) = archive.left {
            fs::remove_file(path)?;
        }
        let known = remote_archive
            .map(|remote_archive| remote_archive.known)
            .unwrap_or_default();
        Ok(known.into_iter().chain(mine).collect())
    }

    /// Compares the checksums of a package with those of the lock file, if it has any.
    fn check_locked(
        &self,
        locked: &BTreeSet<String>,
        sums: &BTreeSet<String>,
    ) -> Result<(), InstallError> {
        if locked.is_empty() || !locked.is_disjoint(sums) {
            return Ok(());
        }
        let file = self.options.plugins.lock_file.name();
        Err(InstallError::ChecksumMismatch(format!(
            "the package has none of the checksums in {file}. Either it was changed, or the file \
             was written on another kind of machine from a mirror: if you trust the package, \
             remove the provider's block from {file} and run {} again",
            self.options.plugins.command_hints.quote("init")
        )))
    }

    /// Downloads an archive. If its checksum is known, an earlier partial download is resumed.
    fn download(
        &self,
        source: &Source,
        version: &Version,
        remote_archive: &RemoteArchive,
    ) -> Result<Archive, InstallError> {
        let plugin_dir = self.plugin_dir()?;
        let http_client = self.http_client().map_err(InstallError::unavailable)?;
        let read = |file: &mut File| {
            let mut progress = |done, total| {
                self.emit(Event::Download {
                    source,
                    version,
                    done,
                    total,
                });
            };
            http_client.download(
                &remote_archive.address,
                remote_archive.credential_scope,
                file,
                &mut progress,
            )
        };

        let Some(wanted) = remote_archive
            .wanted
            .iter()
            .find(|sum| sum.starts_with("zh:"))
        else {
            let mut file = plugin_dir.scratch()?;
            read(&mut file)?;
            return Ok(Archive::new(file, None)?);
        };

        // A killed `init` may have left a part of the archive, or all of it.
        let (path, mut file) = plugin_dir.archive(wanted)?;
        let is_right = |file: &mut File| archive::checksum(file).map(|sum| sum == *wanted);
        let early = file.metadata()?.len() > 0;
        if !early || !is_right(&mut file)? {
            read(&mut file)?;
        }
        if early && !is_right(&mut file)? {
            // The partial download was not the start of this archive.
            file.set_len(0)?;
            read(&mut file)?;
        }

        let archive = Archive::new(file, Some(path.clone()))?;
        if archive.sum == *wanted {
            return Ok(archive);
        }
        fs::remove_file(path)?;
        Err(InstallError::ChecksumMismatch(altered(remote_archive)))
    }
}

/// Returns the message for an archive with a wrong checksum.
fn altered(remote_archive: &RemoteArchive) -> String {
    format!(
        "{} has the wrong checksum: it was changed or damaged on its way; \
         nothing was installed. Try again, or report this to the server's operator",
        shown(&remote_archive.address)
    )
}
