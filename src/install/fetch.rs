//! From a package that was found to one that is installed.

use crate::choose::Found;
use crate::installer::Installer;
use crate::web::shown;
use crate::{Event, Offer, archive};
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
        found: Found,
        locked: &BTreeSet<String>,
    ) -> Result<BTreeSet<String>, String> {
        let (mut archive, offer) = match found {
            Found::Ready(directory) => {
                let sums = BTreeSet::from([self.checksum(&directory).map_err(text)?]);
                return self.check_locked(locked, &sums).map(|()| sums);
            }
            Found::Archive(path) => {
                let file = File::open(path).map_err(text)?;
                (Archive::new(file, None).map_err(text)?, None)
            }
            Found::Server(offer) => (self.download(source, version, &offer)?, Some(offer)),
        };
        let size = archive.file.metadata().map_err(text)?.len();
        if let Some(stated) = offer.as_ref().and_then(|offer| offer.size)
            && stated != size
        {
            return Err(format!(
                "the archive has {size} bytes, but the registry says {stated}; report this to its operator"
            ));
        }
        let plugin_dir = self.plugin_dir().map_err(text)?;
        let shared = self.shared().map_err(text)?;
        let staging = plugin_dir.staging(shared.as_deref()).map_err(text)?;
        let package = archive::unpack(&mut archive.file, staging.path(), &source.kind)?;
        let mine = [archive.sum, package.unpacked];
        let sums: BTreeSet<String> = mine.iter().cloned().chain([package.packed]).collect();
        if let Some(offer) = &offer
            && !offer.wanted.is_empty()
            && offer.wanted.is_disjoint(&sums)
        {
            return Err(altered(offer));
        }
        self.check_locked(locked, &sums)?;
        let put = plugin_dir.put(&staging, &mine[1], shared.as_deref(), source, version);
        put.map_err(text)?;
        if let Some(path) = archive.left {
            fs::remove_file(path).map_err(text)?;
        }
        let known = offer.map(|offer| offer.known).unwrap_or_default();
        Ok(known.into_iter().chain(mine).collect())
    }

    /// Compares the checksums of a package with those of the lock file, if it has any.
    fn check_locked(
        &self,
        locked: &BTreeSet<String>,
        sums: &BTreeSet<String>,
    ) -> Result<(), String> {
        if locked.is_empty() || !locked.is_disjoint(sums) {
            return Ok(());
        }
        let file = self.options.plugins.lock_file.name();
        Err(format!(
            "the package has none of the checksums in {file}. Either it was changed, or the file \
             was written on another kind of machine from a mirror: if you trust the package, \
             remove the provider's block from {file} and run {} again",
            self.options.plugins.commands.quote("init")
        ))
    }

    /// Downloads an archive. If its checksum is known, an earlier partial download is resumed.
    fn download(
        &self,
        source: &Source,
        version: &Version,
        offer: &Offer,
    ) -> Result<Archive, String> {
        let plugin_dir = self.plugin_dir().map_err(text)?;
        let web = self.web().map_err(text)?;
        let read = |file: &mut File| {
            let mut progress = |done, total| {
                self.emit(Event::Download {
                    source,
                    version,
                    done,
                    total,
                });
            };
            let read = web.download(&offer.address, offer.login, file, &mut progress);
            read.map_err(text)
        };
        let Some(wanted) = offer.wanted.iter().find(|sum| sum.starts_with("zh:")) else {
            let mut file = plugin_dir.scratch().map_err(text)?;
            read(&mut file)?;
            return Archive::new(file, None).map_err(text);
        };
        let (path, mut file) = plugin_dir.archive(wanted).map_err(text)?;
        let is_right = |file: &mut File| archive::checksum(file).map(|sum| sum == *wanted);
        let early = file.metadata().map_err(text)?.len() > 0;
        if !early || !is_right(&mut file).map_err(text)? {
            read(&mut file)?;
        }
        if early && !is_right(&mut file).map_err(text)? {
            // The partial download was not the start of this archive.
            file.set_len(0).map_err(text)?;
            read(&mut file)?;
        }
        let archive = Archive::new(file, Some(path.clone())).map_err(text)?;
        if archive.sum == *wanted {
            return Ok(archive);
        }
        fs::remove_file(path).map_err(text)?;
        Err(altered(offer))
    }
}

fn text(error: impl std::fmt::Display) -> String {
    error.to_string()
}

/// Returns the message for an archive with a wrong checksum.
fn altered(offer: &Offer) -> String {
    format!(
        "{} has the wrong checksum: it was changed or damaged on its way; \
         nothing was installed. Try again, or report this to the server's operator",
        shown(&offer.address)
    )
}
