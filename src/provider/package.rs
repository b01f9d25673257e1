//! Packages of plugins on disk: their directories, the executable in them, their checksum.

mod cache;

pub use cache::{KnownChecksum, cached_checksum};

use crate::Options;
use crate::lock::LockFile;
use crate::{Source, Version};
use aws_lc_rs::digest;
use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use pravo_model::CommandHints;
use pravo_model::hash::hex;
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The directory of a root's installed plugins, which are in `HOST/NAMESPACE/TYPE/VERSION/OS_ARCH`.
pub const INSTALLED: &str = ".pravo/providers";

/// An unpacked package whose checksum has to be one of a lock file.
#[derive(Debug, PartialEq, Eq)]
pub struct Package {
    /// The directory of its files.
    pub directory: PathBuf,
    /// The checksums of the lock file.
    pub hashes: BTreeSet<String>,
    lock_file: LockFile,
    command_hints: CommandHints,
    /// The directory for [`cached_checksum`].
    cache: Option<PathBuf>,
    /// The result of the check, which runs only once.
    checked: OnceLock<Result<(), String>>,
}

impl Package {
    /// A package and the checksums it may have.
    pub fn new(directory: PathBuf, hashes: BTreeSet<String>, options: &Options) -> Self {
        Self {
            directory,
            hashes,
            lock_file: options.lock_file,
            command_hints: options.command_hints.clone(),
            cache: options.checksums.clone(),
            checked: OnceLock::new(),
        }
    }

    /// Returns the checksum of its files.
    ///
    /// # Errors
    /// See [`checksum`].
    pub fn checksum(&self) -> io::Result<String> {
        cached_checksum(&self.directory, self.cache.as_deref())
    }

    /// Compares the files with the checksums. If none has a known scheme, any content is accepted.
    ///
    /// # Errors
    /// Returns a sentence that names the directory and says what to do.
    pub fn check(&self) -> Result<(), String> {
        let look = || {
            let known = |hash: &String| hash.starts_with("h1:") || hash.starts_with("zh:");
            if !self.hashes.iter().any(known) {
                return Ok(());
            }
            let directory = self.directory.display();
            match self.checksum() {
                Ok(sum) if self.hashes.contains(&sum) => Ok(()),
                Ok(_) => Err(format!(
                    "the files in {directory} are not those whose checksum {} holds; run {}",
                    self.lock_file.name(),
                    self.command_hints.quote("init")
                )),
                Err(error) => Err(format!("the files in {directory} can't be read: {error}")),
            }
        };
        self.checked.get_or_init(look).clone()
    }
}

/// Returns the checksum over the files of an unpacked package, with its scheme `h1:`.
///
/// # Errors
/// Fails if a file can't be read, or has a name that the scheme does not allow.
pub fn checksum(directory: &Path) -> io::Result<String> {
    let mut sums = Vec::new();
    for (name, path) in files(directory)? {
        sums.push((name, sha256(fs::File::open(path)?)?));
    }
    checksum_of(sums)
}

/// Lists the files of a package, each with its name inside the package and its path.
fn files(directory: &Path) -> io::Result<Vec<(String, PathBuf)>> {
    let mut files = Vec::new();
    let mut directories = vec![(directory.to_owned(), String::new())];
    while let Some((directory, prefix)) = directories.pop() {
        for entry in fs::read_dir(directory)? {
            let entry = entry?;
            let name = entry.file_name();
            let name = name
                .to_str()
                .ok_or_else(|| io::Error::other(format!("{name:?} is not a string")))?;
            let name = format!("{prefix}{name}");
            if entry.file_type()?.is_dir() {
                directories.push((entry.path(), format!("{name}/")));
            } else {
                files.push((name, entry.path()));
            }
        }
    }
    Ok(files)
}

/// Returns the checksum over names and the SHA-256 of what they hold, with its scheme `h1:`.
///
/// # Errors
/// Fails if a name contains a line break.
pub fn checksum_of(mut files: Vec<(String, [u8; 32])>) -> io::Result<String> {
    files.sort();
    let mut lines = String::new();
    for (name, sum) in files {
        if name.contains('\n') {
            return Err(io::Error::other(format!("{name:?} has a line break")));
        }
        lines.push_str(&format!("{}  {name}\n", hex(&sum)));
    }
    let sum = digest::digest(&digest::SHA256, lines.as_bytes());
    Ok(format!("h1:{}", BASE64_STANDARD.encode(sum)))
}

/// Returns the SHA-256 of everything that can be read.
///
/// # Errors
/// Fails if reading fails.
pub fn sha256(mut from: impl Read) -> io::Result<[u8; 32]> {
    let mut context = digest::Context::new(&digest::SHA256);
    let mut buffer = vec![0; 1 << 16];
    loop {
        match from.read(&mut buffer) {
            Ok(0) => break,
            Ok(read) => context.update(&buffer[..read]),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    let mut sum = [0; 32];
    sum.copy_from_slice(context.finish().as_ref());
    Ok(sum)
}

/// Returns the directories of a provider in a mirror: one for each host that names the same
/// providers.
pub fn directories(mirror: &Path, source: &Source) -> Vec<PathBuf> {
    let of = |host| mirror.join(host).join(&source.namespace).join(&source.kind);
    source.hosts().into_iter().map(of).collect()
}

/// Returns the versions of a provider that a mirror holds unpacked for a platform, each with the
/// directory of its package.
pub fn unpacked(mirror: &Path, source: &Source, platform: &str) -> Vec<(Version, PathBuf)> {
    let version = |entry: fs::DirEntry| {
        let version = Version::parse(entry.file_name().to_str()?)?;
        let package = entry.path().join(platform);
        executable(&package, &source.kind)?;
        Some((version, package))
    };
    let directories = directories(mirror, source).into_iter();
    let entries = directories.filter_map(|directory| fs::read_dir(directory).ok());
    entries.flatten().flatten().filter_map(version).collect()
}

/// Returns the first file of a package directory, by name, that is the executable of a provider:
/// `terraform-provider-TYPE`, alone or followed by `_` or `.` and anything.
pub fn executable(directory: &Path, kind: &str) -> Option<PathBuf> {
    let wanted = format!("terraform-provider-{kind}");
    let fits = |name: &str| {
        name.strip_prefix(&wanted)
            .is_some_and(|rest| rest.is_empty() || rest.starts_with(['_', '.']))
    };
    let entries = fs::read_dir(directory).ok()?;
    entries
        .filter_map(|entry| entry.ok().map(|entry| entry.path()))
        .filter(|path| path.file_name().and_then(|n| n.to_str()).is_some_and(fits))
        .filter(|path| path.is_file())
        .min()
}

/// Returns the name of this machine's kind in packages, such as `linux_amd64`.
pub fn platform() -> String {
    let system = match std::env::consts::OS {
        "macos" => "darwin",
        other => other,
    };
    let machine = match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        "x86" => "386",
        other => other,
    };
    format!("{system}_{machine}")
}

#[cfg(test)]
mod tests;
