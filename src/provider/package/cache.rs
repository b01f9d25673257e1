//! Remembers the checksums of plugin packages, so that a large plugin is not read for each command.
//!
//! A checksum is reused while every file has the same inode, size and times. Nobody can set the
//! change time of a file, so each write shows. The cache lies outside of the root, where a checkout
//! can't bring entries along.

use super::{checksum, files, sha256};
use pravo_model::hash::hex;
use std::fs::{self, Metadata};
use std::io::{self, Write as _};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::Path;
use tempfile::NamedTempFile;

/// The number of nanoseconds between two writes that guarantees different timestamps, on file
/// systems with and without fractions of seconds.
const FINE_TICK: i128 = 20_000_000;
const COARSE_TICK: i128 = 2_000_000_000;

/// Returns the [`checksum`] of a package, from the `cache` directory if no file has changed since
/// it was computed. A cache that can't be used is ignored.
///
/// # Errors
/// See [`checksum`].
pub fn cached_checksum(package: &Path, cache: Option<&Path>) -> io::Result<String> {
    let Some(cache) = cache else {
        return checksum(package);
    };
    let before = Snapshot::of(package)?;
    let name = sha256(fs::canonicalize(package)?.as_os_str().as_bytes())?;
    let entry = cache.join(hex(&name));
    let cached = fs::read_to_string(&entry).unwrap_or_default();
    if let Some((digest, sum)) = cached
        .strip_suffix('\n')
        .and_then(|line| line.split_once(' '))
        && digest == before.digest
    {
        return Ok(sum.to_owned());
    }
    let draft = new_entry(cache);
    let sum = checksum(package)?;
    let stored = draft.and_then(|mut draft| {
        // A write during the tick in which hashing began might leave the times as they are.
        let began = change_time(&draft.as_file().metadata()?);
        if before.stable_from <= began && Snapshot::of(package)?.digest == before.digest {
            writeln!(draft, "{} {sum}", before.digest)?;
            draft.persist(entry)?;
        }
        Ok(())
    });
    if let Err(error) = stored {
        tracing::debug!(%error, "the checksum of a plugin could not be cached");
    }
    Ok(sum)
}

fn new_entry(cache: &Path) -> io::Result<NamedTempFile> {
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(cache)?;
    NamedTempFile::new_in(cache)
}

/// The file system metadata of a package's files.
struct Snapshot {
    digest: String,
    /// The time from which any write is certain to change the digest.
    stable_from: i128,
}

impl Snapshot {
    fn of(package: &Path) -> io::Result<Self> {
        let (mut lines, mut stable_from) = (Vec::new(), i128::MIN);
        for (name, path) in files(package)? {
            let file = fs::metadata(path)?;
            let (changed, modified) = (change_time(&file), (file.mtime(), file.mtime_nsec()));
            let fields = (name, file.dev(), file.ino(), file.size(), changed, modified);
            lines.push(format!("{fields:?}\n"));
            let tick = if file.ctime_nsec() == 0 {
                COARSE_TICK
            } else {
                FINE_TICK
            };
            stable_from = stable_from.max(changed + tick);
        }
        lines.sort();
        Ok(Self {
            digest: hex(&sha256(lines.concat().as_bytes())?),
            stable_from,
        })
    }
}

fn change_time(file: &Metadata) -> i128 {
    i128::from(file.ctime()) * 1_000_000_000 + i128::from(file.ctime_nsec())
}
