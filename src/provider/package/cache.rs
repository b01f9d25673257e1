//! Remembers the checksums of plugin packages, so that a large plugin is not read for each command.
//!
//! A checksum is reused while every file has the same inode, size and times. Nobody can set the
//! change time of a file, so each write shows. The cache lies outside of the root, where a checkout
//! can't bring entries along.

use super::{checksum, files, sha256};
use pravo_model::NewFile;
use pravo_model::hash::hex;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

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
    match cache {
        Some(cache) => look_up_or(package, cache, || checksum(package)),
        None => checksum(package),
    }
}

/// The checksum of files that an installation goes on to rename or to link. Either gives them a new
/// change time, so the cache alone would have them read again.
#[derive(Clone, Debug)]
pub struct KnownChecksum {
    identity: String,
    sum: String,
}

impl KnownChecksum {
    /// Notes which files a package has, and then gets their checksum.
    ///
    /// # Errors
    /// Fails if the files can't be listed, or if `sum` fails.
    pub fn of(package: &Path, sum: impl FnOnce() -> io::Result<String>) -> io::Result<Self> {
        let identity = Snapshot::of(package)?.identity;
        Ok(Self {
            identity,
            sum: sum()?,
        })
    }

    /// Returns the checksum.
    pub fn sum(&self) -> &str {
        &self.sum
    }

    /// Caches the checksum of a package, without reading it if it has those very files.
    ///
    /// # Errors
    /// See [`checksum`].
    pub fn cache_for(&self, package: &Path, cache: &Path) -> io::Result<()> {
        // The cache takes no entry during the tick of the last change.
        let now = UNIX_EPOCH.elapsed().unwrap_or_default().as_nanos() as i128;
        if Snapshot::of(package)?.stable_from + FINE_TICK > now {
            std::thread::sleep(Duration::from_nanos(2 * FINE_TICK as u64));
        }

        look_up_or(package, cache, || self.sum_of(package)).map(drop)
    }

    /// Returns the checksum of a package, without reading it if it has those very files.
    ///
    /// # Errors
    /// See [`checksum`].
    pub fn sum_of(&self, package: &Path) -> io::Result<String> {
        if Snapshot::of(package)?.identity == self.identity {
            Ok(self.sum.clone())
        } else {
            checksum(package)
        }
    }
}

fn look_up_or(
    package: &Path,
    cache: &Path,
    compute: impl FnOnce() -> io::Result<String>,
) -> io::Result<String> {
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
    let draft = NewFile::in_private_directory(&entry);
    let sum = compute()?;
    let stored = draft.and_then(|mut draft| {
        // A write during the tick in which hashing began might leave the times as they are.
        let began = change_time(&draft.file().metadata()?);
        if before.stable_from <= began && Snapshot::of(package)?.digest == before.digest {
            draft
                .with(format!("{} {sum}\n", before.digest))?
                .replace()?;
        }
        Ok(())
    });
    if let Err(error) = stored {
        tracing::debug!(%error, "the checksum of a plugin could not be cached");
    }
    Ok(sum)
}

/// The file system metadata of a package's files.
struct Snapshot {
    digest: String,
    /// The same without the change times.
    identity: String,
    /// The time from which any write is certain to change the digest.
    stable_from: i128,
}

impl Snapshot {
    fn of(package: &Path) -> io::Result<Self> {
        let (mut lines, mut stable_from) = (Vec::new(), i128::MIN);
        let mut identity = Vec::new();
        for (name, path) in files(package)? {
            let file = fs::metadata(path)?;
            let (changed, modified) = (change_time(&file), (file.mtime(), file.mtime_nsec()));
            identity.push((name.clone(), file.dev(), file.ino(), file.size(), modified));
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
        identity.sort();
        Ok(Self {
            identity: format!("{identity:?}"),
            digest: hex(&sha256(lines.concat().as_bytes())?),
            stable_from,
        })
    }
}

fn change_time(file: &Metadata) -> i128 {
    i128::from(file.ctime()) * 1_000_000_000 + i128::from(file.ctime_nsec())
}

#[cfg(test)]
mod tests {
    use super::{KnownChecksum, cached_checksum, checksum, fs};

    #[test]
    fn a_known_checksum_outlasts_a_link_and_no_write() {
        let [first, linked, cache] = [(); 3].map(|()| tempfile::tempdir().unwrap());
        let (plugin, linked, cache) = (first.path().join("plugin"), linked.path(), cache.path());
        fs::write(&plugin, "one").unwrap();
        let known = KnownChecksum::of(first.path(), || Ok("unread".to_owned())).unwrap();

        fs::hard_link(&plugin, linked.join("plugin")).unwrap();
        known.cache_for(linked, cache).unwrap();
        assert_eq!(cached_checksum(linked, Some(cache)).unwrap(), "unread");

        fs::write(&plugin, "two").unwrap();
        known.cache_for(linked, cache).unwrap();
        assert_eq!(
            cached_checksum(linked, Some(cache)).unwrap(),
            checksum(linked).unwrap()
        );
    }
}
