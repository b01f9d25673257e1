//! The local copy of the records. An entry is used only while the listing shows its tag.
//!
//! Records hold secrets, so the file is encrypted. Its key is made from the nonce of `meta.json`,
//! which only the bucket holds: nobody can read or forge a copy who can't read the state.

use crate::requests::Listed;
use crate::{Store, lock};
use pravo_store::cache::{Key, write_file};
use pravo_store::{Directory, Error, META, Object, RECORDS, Version};
use std::collections::{BTreeMap, HashMap, HashSet};
use std::fs;
use std::io::{self, Write};
use std::path::PathBuf;

/// The number of keys in one page of a listing.
const KEYS_PER_PAGE: usize = 1000;

/// The number of single reads that are preferred to one page of a listing.
const READS_PER_PAGE: usize = 8;

/// The tag and the text of each record, by key.
type Entries = BTreeMap<String, (String, String)>;

#[derive(Default)]
pub(crate) struct LocalCopy {
    file: Option<PathBuf>,
    key: Option<Key>,
    /// True if another program wrote the metadata, and gave it no nonce.
    lacks_nonce: bool,
    /// `None` until the records are first needed.
    entries: Option<Entries>,
    is_changed: bool,
}

impl LocalCopy {
    pub(crate) fn new(file: Option<PathBuf>) -> Self {
        Self {
            file,
            ..Self::default()
        }
    }

    /// Derives the key from the nonce of the metadata.
    pub(crate) fn unlock(&mut self, nonce: Option<&str>) {
        self.key = nonce.map(|nonce| Key::new(format!("pravo local copy 2 {nonce}")));
        self.lacks_nonce = nonce.is_none();
    }

    pub(crate) fn insert(&mut self, key: String, object: &Object) {
        if let (Some(entries), Ok(text)) = (&mut self.entries, str::from_utf8(&object.bytes)) {
            entries.insert(key, (object.version.to_string(), text.to_owned()));
            self.is_changed = true;
        }
    }

    /// Returns the number of records at the last listing, or 0 if there was none.
    fn len(&mut self) -> usize {
        if self.entries.is_none() {
            self.entries = self.read();
        }
        self.entries.as_ref().map_or(0, Entries::len)
    }

    /// Keeps the entries that a listing confirms. Returns them, and the keys that have to be read.
    fn confirm(&mut self, listing: Vec<Listed>) -> (Directory, Vec<String>) {
        let mut old = self
            .entries
            .take()
            .or_else(|| self.read())
            .unwrap_or_default();
        let entries = self.entries.insert(Entries::new());
        let (mut known, mut unknown) = (Directory::new(), Vec::new());
        for Listed { key, tag, .. } in listing {
            match old.remove(&key).zip(tag) {
                Some(((kept, text), tag)) if kept == tag.as_str() => {
                    known.push((
                        key.clone(),
                        Object {
                            bytes: text.clone().into(),
                            version: Version::new(&kept),
                        },
                    ));
                    entries.insert(key, (kept, text));
                }
                _ => unknown.push(key),
            }
        }
        self.is_changed |= !old.is_empty();
        (known, unknown)
    }

    /// Reads the file. One that is damaged or has another key counts as empty.
    fn read(&self) -> Option<Entries> {
        self.key
            .as_ref()?
            .decrypt(&mut fs::read(self.file.as_ref()?).ok()?)
    }

    pub(crate) fn save(&mut self) -> io::Result<()> {
        let is_changed = std::mem::take(&mut self.is_changed);
        let (Some(file), Some(key), Some(entries), true) =
            (&self.file, &self.key, &self.entries, is_changed)
        else {
            return Ok(());
        };
        write_file(file, |file| file.write_all(&key.encrypt(entries)?))
    }
}

impl Store {
    /// Returns all records: from the copy where the listing confirms it, else from the bucket.
    pub(crate) async fn records(&self) -> Result<Directory, Error> {
        self.records_where(|_| true).await
    }

    /// Returns the records of some keys. Many are taken from the copy where the listing confirms
    /// it, and a few are read one by one, which is quicker than listing a large state.
    pub(crate) async fn listed_records(
        &self,
        keys: Vec<String>,
    ) -> Result<Vec<Option<Object>>, Error> {
        let pages = lock(&self.copy).len() / KEYS_PER_PAGE + 1;
        if keys.len() <= READS_PER_PAGE * pages {
            return self.get_many(keys).await;
        }
        let wanted: HashSet<&str> = keys.iter().map(String::as_str).collect();
        let found = self.records_where(|key| wanted.contains(key)).await?;
        let found: HashMap<String, Object> = found.into_iter().collect();
        Ok(keys.iter().map(|key| found.get(key).cloned()).collect())
    }

    async fn records_where(&self, is_wanted: impl Fn(&str) -> bool) -> Result<Directory, Error> {
        let listing = self.list(RECORDS).await?;
        let (mut all, mut unknown) = lock(&self.copy).confirm(listing);
        all.retain(|(key, _)| is_wanted(key));
        unknown.retain(|key| is_wanted(key));
        let read = self.get_many(unknown.clone()).await?;
        let mut copy = lock(&self.copy);
        for (key, object) in unknown.into_iter().zip(read) {
            if let Some(object) = object {
                copy.insert(key.clone(), &object);
                all.push((key, object));
            }
        }
        all.sort_by(|a, b| a.0.cmp(&b.0));
        Ok(all)
    }

    /// Rewrites metadata that another program copied into the bucket, so that it has a nonce.
    pub(crate) async fn give_head_a_nonce(&self) -> Result<(), Error> {
        if !lock(&self.copy).lacks_nonce {
            return Ok(());
        }
        if let Some(head) = self.requests.get(META).await? {
            self.write(META, &head.bytes, Some(head.tag)).await?;
        }
        Ok(())
    }
}
