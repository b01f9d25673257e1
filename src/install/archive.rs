//! Unpacks the archive of a package into a directory of its own.

use crate::error::InstallError;
use pravo_model::hash::hex;
use pravo_provider::package::{checksum_of, executable, sha256};
use std::fs::{self, File, Permissions};
use std::io::{self, Read, Seek, Write};
use std::os::unix::fs::{OpenOptionsExt, PermissionsExt};
use std::path::{Component, Path};
use zip::ZipArchive;

/// The maximum number of files and the most bytes that a package may have.
pub(crate) const LIMITS: (usize, u64) = (10_000, 8 << 30);

/// Returns the checksum over a whole archive, with its scheme `zh:`.
pub(crate) fn checksum(file: &mut File) -> io::Result<String> {
    file.rewind()?;
    Ok(format!("zh:{}", hex(&sha256(file)?)))
}

/// The checksums over the files of a package, each with its scheme `h1:`. They differ where an
/// archive names directories, or writes `./` before its names.
pub(crate) struct PackageChecksums {
    /// As the files lie in a directory.
    pub(crate) unpacked: String,
    /// As other programs compute it over an archive.
    pub(crate) packed: String,
}

/// Unpacks an archive into an empty directory and looks for the executable of a provider in it.
///
/// # Errors
/// Fails if the archive is invalid, escapes the directory, is too large, or has no executable.
pub(crate) fn unpack(
    file: &mut File,
    directory: &Path,
    kind: &str,
) -> Result<PackageChecksums, InstallError> {
    let sums = unzip(file, directory)?;
    let program = executable(directory, kind).ok_or_else(|| {
        InstallError::BadPackage(format!("it holds no executable terraform-provider-{kind}"))
    })?;
    fs::set_permissions(&program, Permissions::from_mode(0o755))
        .map_err(|error| InstallError::file(&program, error))?;
    Ok(sums)
}

/// Unpacks a zip archive into an empty directory.
pub(crate) fn unzip(file: &mut File, directory: &Path) -> Result<PackageChecksums, InstallError> {
    let broken = |error: zip::result::ZipError| {
        InstallError::BadPackage(format!("it is not a usable archive: {error}"))
    };
    let mut archive = ZipArchive::new(file).map_err(broken)?;
    if archive.len() > LIMITS.0 {
        return Err(InstallError::BadPackage(format!(
            "it holds more than {} files",
            LIMITS.0
        )));
    }
    let (mut files, mut entries, mut space) = (Vec::new(), Vec::new(), LIMITS.1);
    for index in 0..archive.len() {
        let mut entry = archive.by_index(index).map_err(broken)?;
        let name = entry.name().map_err(broken)?.into_owned();
        let plain = plain_name(&name)?;
        let path = directory.join(&plain);
        if entry.is_dir() {
            fs::create_dir_all(&path).map_err(|error| InstallError::io(&name, error))?;
            let nothing = sha256(io::empty())?;
            entries.push((name, nothing));
        } else if entry.is_file() {
            let mode = entry.unix_mode().unwrap_or(0o644);
            let sum = store(&mut entry, &path, mode, &mut space);
            let sum = sum.map_err(|error| InstallError::io(&name, error))?;
            files.push((plain, sum));
            entries.push((name, sum));
        } else {
            return Err(InstallError::BadPackage(format!(
                "its entry {name:?} is a link"
            )));
        }
    }
    let sum =
        |files| checksum_of(files).map_err(|error| InstallError::BadPackage(error.to_string()));
    Ok(PackageChecksums {
        unpacked: sum(files)?,
        packed: sum(entries)?,
    })
}

/// Returns the name of an entry without empty steps, if it stays inside its directory.
pub(crate) fn plain_name(name: &str) -> Result<String, InstallError> {
    let inside = |part: Component<'_>| matches!(part, Component::Normal(_) | Component::CurDir);
    if !Path::new(name).components().all(inside) || name.contains(['\\', '\0']) {
        return Err(InstallError::BadPackage(format!(
            "its entry {name:?} leaves the directory of the package"
        )));
    }
    let parts = name.split('/').filter(|part| !matches!(*part, "" | "."));
    Ok(Vec::from_iter(parts).join("/"))
}

/// Writes one file and returns its SHA-256. It is an error if the name exists.
pub(crate) fn store(
    from: &mut impl Read,
    path: &Path,
    mode: u32,
    space: &mut u64,
) -> io::Result<[u8; 32]> {
    if let Some(parent) = path.parent() {
        fs::create_dir_all(parent)?;
    }
    let mode = if mode & 0o111 == 0 { 0o644 } else { 0o755 };
    let mut options = File::options();
    let mut file = options.write(true).create_new(true).mode(mode).open(path)?;
    let mut copied = Copied {
        from: from.take(*space + 1),
        to: &mut file,
        bytes: 0,
    };
    let sum = sha256(&mut copied)?;
    *space = space.checked_sub(copied.bytes).ok_or_else(|| {
        io::Error::other(format!("the package is larger than {} GiB", LIMITS.1 >> 30))
    })?;
    Ok(sum)
}

/// Reads what it writes elsewhere at the same time, so that a large file is read once.
struct Copied<R, W> {
    from: R,
    to: W,
    bytes: u64,
}

impl<R: Read, W: Write> Read for Copied<R, W> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let read = self.from.read(buffer)?;
        self.to.write_all(&buffer[..read])?;
        self.bytes += read as u64;
        Ok(read)
    }
}
