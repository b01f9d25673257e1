//! The record index: a cache file that saves a command from opening and parsing every record. An
//! entry is used only if its file is still listed and has the same [`FileStamp`].
//!
//! The index is a sequence of blocks, each encrypted separately so that several threads can read
//! them.

mod stamp;
#[cfg(test)]
mod tests;

use super::blocking::{Root, read, version_of};
use super::local::is_local;
use super::lock;
use crate::cache::{Key, write_file};
use crate::state::{is_own, record_key};
use crate::{Error, IndexedRecords, META, RECORDS, Version, Versioned};
use chacha20poly1305::aead::Generate;
use pravo_model::record::PackedRecords;
use pravo_model::{Address, Name, Record, Time, hash};
use rustc_hash::FxHashSet;
use rustix::fs::{self as system, AtFlags, Mode, OFlags, XattrFlags};
use stamp::FileStamp;
use std::fs::{self, File};
use std::io::{self, Read, Write};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::thread;

/// The extended attribute of `meta.json` from which the key is derived.
const SECRET: &str = "user.pravo.index";

/// The number of records in a block. A smaller state gets no index.
const BLOCK: usize = 256;

/// The index is rewritten when more than one in this many entries is outdated.
const OUTDATED: usize = 100;

/// The maximum number of indexes in a cache directory.
const MOST: usize = 32;

/// The maximum number of reading threads.
const THREADS: usize = 8;

/// The settings of an index.
#[derive(Clone, Debug)]
pub struct IndexOptions {
    /// The directory of the indexes, which is made when one is written.
    pub directory: PathBuf,
    /// The name of this build. Another build does not read its indexes.
    pub build: String,
    /// A recent time on this machine's own clock. Files that changed later are not indexed.
    pub now: Time,
}

/// The file name, stamp and version of each record, and the records.
type Block<'a> = (Vec<(&'a str, FileStamp, &'a str)>, PackedRecords<'a>);

/// A record, and the file that it was read from.
struct Entry {
    file: Name,
    stamp: FileStamp,
    address: Address,
    stored: Arc<Versioned<Record>>,
}

struct Index<'a> {
    options: &'a IndexOptions,
    path: PathBuf,
    key: Key,
    /// The directory of the records.
    directory: PathBuf,
}

/// Adds the secret to the state's metadata file, unless it has one.
pub(super) fn make_secret(root: &Root) {
    let head = root.path_of(META);
    if root.index.is_none() || !is_local(&head) || secret(&head).is_some() {
        return;
    }
    if let Err(error) = system::setxattr(&head, SECRET, &<[u8; 32]>::generate(), XattrFlags::CREATE)
    {
        tracing::debug!(%error, "could not write the secret for the state's index");
    }
}

fn secret(head: &Path) -> Option<[u8; 32]> {
    let mut secret = [0; 32];
    let length = system::getxattr(head, SECRET, &mut secret).ok()?;
    (length == secret.len()).then_some(secret)
}

/// Reads all records, using the index for files that have not changed. Returns `None` if the
/// directory can't have an index.
pub(super) fn records(root: &Root) -> Result<Option<IndexedRecords>, Error> {
    let Some(index) = Index::of(root) else {
        return Ok(None);
    };
    let cores = thread::available_parallelism().map_or(2, usize::from);
    let (listed, blocks) = thread::scope(|scope| {
        let blocks = scope.spawn(|| {
            in_parallel(cores.min(THREADS), index.blocks(), |bytes| {
                index.confirm(bytes)
            })
        });
        (
            root.names(RECORDS).map(FxHashSet::from_iter),
            joined(blocks),
        )
    });
    let (sizes, mut known): (Vec<usize>, Vec<Vec<Entry>>) = blocks.into_iter().flatten().unzip();
    let mut unknown = listed?;
    for entries in &mut known {
        entries.retain(|entry| unknown.remove(&entry.file));
    }
    let (read, others) = index.read_all(unknown);
    let (indexed, confirmed): (usize, usize) =
        (sizes.iter().sum(), known.iter().map(Vec::len).sum());
    tracing::debug!(confirmed, read = read.len(), "used the index");

    let new = read.iter().filter(|entry| index.takes(entry)).count();
    if new.max(indexed - confirmed) > indexed / OUTDATED
        && indexed.max(new) >= BLOCK
        && let Err(error) = index.save(known.iter().flatten().chain(&read))
    {
        tracing::warn!(%error, "the index of the records could not be saved");
    }
    let entries = known.into_iter().flatten().chain(read);
    let records = entries.map(|entry| (entry.address, entry.stored)).collect();
    Ok(Some(IndexedRecords { records, others }))
}

impl<'a> Index<'a> {
    fn of(root: &'a Root) -> Option<Self> {
        let options = root.index.as_ref()?;
        let directory = root
            .path_of(RECORDS)
            .canonicalize()
            .ok()
            .filter(|directory| is_local(directory))?;
        let secret = secret(&root.path_of(META))?;
        Some(Self {
            options,
            path: options
                .directory
                .join(hash::sha256_hex(directory.as_os_str().as_encoded_bytes())),
            key: Key::new([&secret, options.build.as_bytes()].concat()),
            directory,
        })
    }

    /// Reads the blocks of the file. Each is prefixed with its length.
    fn blocks(&self) -> impl Iterator<Item = Vec<u8>> {
        let mut file = File::open(&self.path).ok();
        std::iter::from_fn(move || {
            let (file, mut length) = (file.as_mut()?, [0; 4]);
            file.read_exact(&mut length).ok()?;
            let length = u32::from_le_bytes(length);
            let mut bytes = Vec::with_capacity(length.min(1 << 20) as usize);
            file.take(length.into()).read_to_end(&mut bytes).ok()?;
            (length > 0).then_some(bytes)
        })
        .fuse()
    }

    /// Unpacks a block. Returns the number of its entries, and those whose files have not changed.
    fn confirm(&self, mut bytes: Vec<u8>) -> Option<(usize, Vec<Entry>)> {
        let (files, packed): Block<'_> = self.key.decrypt(&mut bytes)?;
        let directory = File::open(&self.directory).ok()?;
        let is_same = |&(file, stamp, _): &(&str, FileStamp, &str)| {
            let now = system::statat(&directory, file, AtFlags::SYMLINK_NOFOLLOW);
            now.is_ok_and(|now| FileStamp::of(&now) == stamp)
        };
        let same: Vec<bool> = files.iter().map(is_same).collect();
        let mut entries = Vec::with_capacity(files.len());
        for ((&(file, stamp, version), record), is_same) in
            files.iter().zip(packed.records()).zip(same)
        {
            if is_same {
                entries.push(Entry::new(file, stamp, record?, Version::new(version)));
            }
        }
        Some((files.len(), entries))
    }

    /// Reads the records in these files. Also returns the keys of those that could not be read.
    fn read_all(&self, files: FxHashSet<Name>) -> (Vec<Entry>, Vec<String>) {
        let keys = files.into_iter().map(|file| [RECORDS, &file].concat());
        let mut keys: Vec<String> = keys.filter(|key| is_own(key, RECORDS, ".json")).collect();
        keys.sort_unstable();
        // More threads than cores pay off when the files have to come from the disk.
        let read = in_parallel(THREADS, keys.chunks(BLOCK), |keys| self.read_files(keys));
        let (mut entries, mut others) = (Vec::new(), Vec::new());
        for (key, entry) in keys.into_iter().zip(read.into_iter().flatten()) {
            match entry {
                Some(entry) => entries.push(entry),
                None => others.push(key),
            }
        }
        (entries, others)
    }

    /// Reads records from their files. A link, or a file with any problem, gives `None`; the state
    /// then reads it again and reports the problem.
    fn read_files(&self, keys: &[String]) -> Vec<Option<Entry>> {
        let directory = File::open(&self.directory).ok();
        let read_one = |key: &String| {
            let (name, flags) = (
                &key[RECORDS.len()..],
                OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::CLOEXEC,
            );
            let file = system::openat(directory.as_ref()?, name, flags, Mode::empty()).ok()?;
            // The stamp comes first, so that a write during the read outdates the entry.
            let stamp = FileStamp::of(&system::fstat(&file).ok()?);
            let bytes = read(&file.into()).ok()?;
            let record = Record::parse(&bytes)
                .ok()
                .filter(|record| record_key(&record.addr) == *key)?;
            Some(Entry::new(name, stamp, record, version_of(&bytes)))
        };
        keys.iter().map(read_one).collect()
    }

    fn takes(&self, entry: &Entry) -> bool {
        entry.stamp.is_reliable(self.options.now)
    }

    fn save<'e>(&self, entries: impl Iterator<Item = &'e Entry>) -> io::Result<()> {
        let mut entries: Vec<&Entry> = entries.filter(|entry| self.takes(entry)).collect();
        if entries.len() < BLOCK {
            return fs::remove_file(&self.path);
        }
        entries.sort_by_key(|entry| &entry.address);
        write_file(&self.path, |file| {
            entries.chunks(BLOCK).try_for_each(|entries| {
                let files = entries
                    .iter()
                    .map(|e| (e.file.as_str(), e.stamp, e.stored.version.as_str()));
                let block: Block<'_> = (
                    files.collect(),
                    PackedRecords::new(entries.iter().map(|e| &e.stored.value)),
                );
                let bytes = self.key.encrypt(&block)?;
                file.write_all(
                    &u32::try_from(bytes.len())
                        .map_err(io::Error::other)?
                        .to_le_bytes(),
                )?;
                file.write_all(&bytes)
            })
        })?;
        self.remove_oldest()
    }

    fn remove_oldest(&self) -> io::Result<()> {
        let mut files: Vec<_> = fs::read_dir(&self.options.directory)?.flatten().collect();
        files.sort_by_cached_key(|file| file.metadata().and_then(|about| about.modified()).ok());
        files
            .iter()
            .rev()
            .skip(MOST)
            .try_for_each(|file| fs::remove_file(file.path()))
    }
}

impl Entry {
    fn new(file: &str, stamp: FileStamp, value: Record, version: Version) -> Self {
        Self {
            file: file.into(),
            stamp,
            address: value.addr.clone(),
            stored: Arc::new(Versioned { value, version }),
        }
    }
}

/// Maps items on several threads, and returns the results in order.
fn in_parallel<T: Send, R: Send>(
    threads: usize,
    items: impl Iterator<Item = T> + Send,
    work: impl Fn(T) -> R + Sync,
) -> Vec<R> {
    let items = Mutex::new(items.enumerate());
    let results = || std::iter::from_fn(|| lock(&items).next()).map(|(at, item)| (at, work(item)));
    // A small state needs no further thread.
    let mut all: Vec<_> = results().take(2).collect();
    if all.len() == 2 {
        thread::scope(|scope| {
            let others: Vec<_> = (1..threads)
                .map(|_| scope.spawn(|| results().collect::<Vec<_>>()))
                .collect();
            all.extend(results());
            all.extend(others.into_iter().flat_map(joined));
        });
    }
    all.sort_unstable_by_key(|(at, _)| *at);
    all.into_iter().map(|(_, result)| result).collect()
}

fn joined<T>(thread: thread::ScopedJoinHandle<'_, T>) -> T {
    thread
        .join()
        .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
