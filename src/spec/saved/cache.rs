//! The directory of the evaluation cache. Its files may be deleted at any time.

use crate::cue::specification::LoadOptions;
use pravo_model::NewFile;
use serde::Serialize;
use serde::de::DeserializeOwned;
use sha2::{Digest, Sha256};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The first bytes of a cache file. The digest of the rest follows.
const MAGIC: &[u8] = b"pravo evaluation 1\n";

/// The maximum number of cache files. The oldest are removed first.
const MOST: usize = 64;

/// The location of the evaluation cache.
#[derive(Clone, Debug)]
pub struct Cache {
    directory: PathBuf,
    stamp: String,
}

impl Cache {
    /// Creates a cache in a directory, which is created on the first save. `stamp` identifies the
    /// build, and other builds ignore its entries.
    pub fn new(directory: impl Into<PathBuf>, stamp: impl Into<String>) -> Self {
        let (directory, stamp) = (directory.into(), stamp.into());
        Self { directory, stamp }
    }

    /// Returns the file for a root with its tags.
    fn file(&self, options: &LoadOptions) -> PathBuf {
        let LoadOptions {
            test: _,
            files: _,
            root,
            tags,
            optional_tags: _,
            variables,
            modules,
            environment: _,
            terraform: _,
            called: _,
            command_hints: _,
            unfinished,
        } = options;
        let key = format!(
            "{:?}",
            (&self.stamp, root, tags, variables, modules, unfinished)
        );
        let name = pravo_model::hash::sha256_hex(key.as_bytes());
        self.directory.join(name)
    }

    /// Reads what is saved for a root. Returns `None` if the file is missing or damaged.
    pub(super) fn read<T: DeserializeOwned>(&self, options: &LoadOptions) -> Option<T> {
        let bytes = fs::read(self.file(options)).ok()?;
        let rest = bytes.strip_prefix(MAGIC)?;
        let (digest, payload) = rest.split_at_checked(32)?;
        if Sha256::digest(payload).as_slice() != digest {
            return None;
        }
        postcard::from_bytes_exact(payload).ok()
    }

    /// Writes an entry atomically.
    pub(super) fn write<T: Serialize>(&self, options: &LoadOptions, value: &T) -> io::Result<()> {
        let payload = postcard::to_vec(value).map_err(io::Error::other)?;
        NewFile::in_private_directory(&self.file(options))?
            .with(MAGIC)?
            .with(Sha256::digest(&payload))?
            .with(payload)?
            .replace()?;
        thin(&self.directory)
    }
}

/// Removes the oldest files where there are too many.
fn thin(directory: &Path) -> io::Result<()> {
    let mut files = Vec::new();
    for entry in fs::read_dir(directory)? {
        let entry = entry?;
        if let Ok(time) = entry.metadata().and_then(|m| m.modified()) {
            files.push((time, entry.path()));
        }
    }
    files.sort();
    for (_, path) in files.iter().take(files.len().saturating_sub(MOST)) {
        fs::remove_file(path)?;
    }
    Ok(())
}
