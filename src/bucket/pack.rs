//! Reads listed objects from the local copy, the pack or the bucket, and keeps the pack useful.
//!
//! The pack serves machines whose own copy is missing or old. It is only a cache: nobody has to
//! write it, the last writer wins, and one that can't be read counts as empty.

use crate::copy::{Entries, find, is_copied};
use crate::service::Tag;
use crate::{Store, lock, probe};
use flate2::Compression;
use flate2::read::DeflateDecoder;
use flate2::write::DeflateEncoder;
use pravo_store::cache::Key;
use pravo_store::{Error, ListedObject, META, Object, RECORDS};
use std::collections::{BTreeMap, HashSet};
use std::io::{self, Read, Write};

/// The key of the pack. The number names its encoding.
const PACK: &str = "cache/records.1";

/// The number of single reads that are never worth a pack.
const FEW: usize = 32;

/// The work of one command, which decides what happens to the pack.
#[derive(Default)]
pub(crate) struct Usage {
    /// True once the state is open for writing.
    pub(crate) may_write: bool,
    /// The number of objects in each directory that was listed.
    listed: BTreeMap<String, usize>,
    /// The objects that were read, written or deleted one by one.
    touched: HashSet<String>,
    has_deleted_records: bool,
    /// True if the key of the pack is gone, because the metadata was replaced or deleted.
    is_void: bool,
    /// True if the metadata was deleted, so that nothing of the state may stay.
    is_deleted: bool,
}

impl Usage {
    /// Returns true for more than a few objects, and more than one in a hundred.
    fn is_many(&self, count: usize) -> bool {
        count > FEW && count * 100 > self.listed.values().sum()
    }
}

/// The request that ends a command.
enum Update {
    Write(Vec<u8>),
    Delete,
}

impl Store {
    pub(crate) async fn list_versions(
        &self,
        directory: String,
    ) -> Result<Vec<ListedObject>, Error> {
        let listing = Vec::from_iter(self.list(&directory, None).await?.into_iter().map(|entry| {
            ListedObject {
                key: entry.key,
                version: entry.tag.map(|tag| tag.version()),
            }
        }));

        if is_copied(&directory) {
            lock(&self.copy).prune(&directory, &listing);
            lock(&self.usage).listed.insert(directory, listing.len());
        }
        Ok(listing)
    }

    pub(crate) async fn get_listed(
        &self,
        listing: Vec<ListedObject>,
    ) -> Result<Vec<Option<Object>>, Error> {
        let mut objects = Vec::from_iter(
            listing
                .iter()
                .map(|it| find(lock(&self.copy).entries(), it)),
        );
        let mut unknown = Vec::from_iter(
            listing
                .iter()
                .zip(&mut objects)
                .filter(|(_, it)| it.is_none()),
        );

        if self.is_pack_worth_reading(unknown.len()) {
            let pack = self
                .pack
                .get_or_init(async || self.read_pack().await.unwrap_or_default())
                .await;
            for (listed, slot) in &mut unknown {
                **slot = find(pack, listed)
                    .inspect(|object| lock(&self.copy).insert(&listed.key, object));
            }
            unknown.retain(|(_, slot)| slot.is_none());
        }

        let keys = unknown
            .iter()
            .map(|(listed, _)| listed.key.clone())
            .collect();
        for ((listed, slot), object) in unknown.into_iter().zip(self.get_many(keys).await?) {
            *slot = object.inspect(|object| self.note_object(&listed.key, object));
        }
        Ok(objects)
    }

    fn is_pack_worth_reading(&self, unknown: usize) -> bool {
        let usage = lock(&self.usage);
        unknown > 0 && (self.pack.initialized() || usage.is_many(usage.touched.len() + unknown))
    }

    /// Adds an object that was read or written to the copy.
    pub(crate) fn note_object(&self, key: &str, object: &Object) {
        if is_copied(key) {
            lock(&self.copy).insert(key, object);
            lock(&self.usage).touched.insert(key.to_owned());
        }
    }

    /// Takes the nonce of metadata that this command has written.
    pub(crate) fn note_own_head(&self, tag: &Tag, bytes: &[u8], nonce: &str) {
        let is_key_lost = lock(&self.copy).set_own_head(tag, bytes, nonce);
        lock(&self.usage).is_void |= is_key_lost;
    }

    pub(crate) fn note_deleted(&self, key: &str) {
        if key == META {
            let mut usage = lock(&self.usage);
            usage.is_void = true;
            usage.is_deleted = true;
        }
        if is_copied(key) {
            lock(&self.copy).remove(key);
            let mut usage = lock(&self.usage);
            usage.touched.insert(key.to_owned());
            usage.has_deleted_records |= key.starts_with(RECORDS);
        }
    }

    fn pack_key(&self) -> Option<Key> {
        lock(&self.copy).key(&format!("pack {}", self.requests.backend))
    }

    async fn read_pack(&self) -> Option<Entries> {
        let key = self.pack_key()?;
        decode(&key, self.requests.get_cache(PACK).await?)
    }

    /// Writes the pack if that spares others many requests, or deletes one that is of no more use.
    pub(crate) async fn update_pack(&self) -> Result<(), Error> {
        if lock(&self.usage).is_deleted {
            self.requests.delete(probe::NOTE, None).await?;
        }
        match self.next_pack() {
            Some(Update::Write(bytes)) => self.requests.put_cache(PACK, bytes).await,
            Some(Update::Delete) => drop(self.requests.delete(PACK, None).await?),
            None => {}
        }
        Ok(())
    }

    fn next_pack(&self) -> Option<Update> {
        let usage = std::mem::take(&mut *lock(&self.usage));
        if usage.is_void {
            return Some(Update::Delete);
        }
        if !usage.may_write || !usage.listed.contains_key(RECORDS) {
            return None;
        }

        let key = self.pack_key();
        let mut copy = lock(&self.copy);
        let own = &*copy.entries();
        if usage.has_deleted_records && !own.keys().any(|key| key.starts_with(RECORDS)) {
            return Some(Update::Delete);
        }
        if !usage.is_many(usage.touched.len()) {
            return None;
        }

        // The stored plans of the old pack stay if this command has not looked at them.
        let is_listed = |key: &str| usage.listed.keys().any(|it| key.starts_with(it));
        let kept = self
            .pack
            .get()
            .into_iter()
            .flatten()
            .filter(|(key, _)| !is_listed(key));
        let entries = BTreeMap::from_iter(own.iter().chain(kept));
        encode(&key?, &entries).ok().map(Update::Write)
    }
}

fn encode(key: &Key, entries: &impl serde::Serialize) -> io::Result<Vec<u8>> {
    let mut deflated = DeflateEncoder::new(Vec::new(), Compression::new(2));
    deflated.write_all(&postcard::to_vec(entries).map_err(io::Error::other)?)?;
    key.encrypt(&deflated.finish()?)
}

fn decode(key: &Key, mut bytes: Vec<u8>) -> Option<Entries> {
    let deflated: &[u8] = key.decrypt(&mut bytes)?;
    let mut plain = Vec::new();
    DeflateDecoder::new(deflated).read_to_end(&mut plain).ok()?;
    postcard::from_bytes_exact(&plain).ok()
}

#[cfg(test)]
mod tests {
    use super::{Compression, DeflateEncoder, Entries, Key, Write, decode};

    /// The entries of a pack, as postcard 1.2 writes them.
    const EARLIER: &[u8] = b"\x01\x10resources/a.json\x02v1\x02{}";

    fn read(plain: &[u8]) -> Option<Entries> {
        let key = Key::new("secret");
        let mut deflated = DeflateEncoder::new(Vec::new(), Compression::fast());
        deflated.write_all(plain).unwrap();
        decode(&key, key.encrypt(&deflated.finish().unwrap()).unwrap())
    }

    #[test]
    fn the_pack_of_an_earlier_build_is_read() {
        let entry = ("resources/a.json".into(), ("v1".into(), "{}".into()));
        assert_eq!(read(EARLIER), Some(Entries::from([entry])));
    }

    #[test]
    fn a_pack_with_further_fields_is_ignored() {
        assert_eq!(read(&[EARLIER, b"\x01"].concat()), None);
    }
}
