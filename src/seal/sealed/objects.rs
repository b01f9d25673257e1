//! The backend operations of a sealed state.

use super::{Directory, LOG, Sealed, is_sealed};
use crate::file;
use crate::policy_list::version_of;
use crate::seen::{Presence, Sighting};
use pravo_model::policy::Role;
use pravo_model::transaction::Signer;
use pravo_model::{Address, Time};
use pravo_store::{
    Durability, Error, ListedObject, Object, ObjectStore, POLICIES, RECORDS, Seal, StoreFuture,
    Version, WriteOutcome, address_of,
};

impl Sealed {
    /// Opens and checks the objects that were read for these keys, and keeps their order.
    async fn open_each(
        &self,
        keys: &[String],
        read: StoreFuture<'_, Vec<Option<Object>>>,
    ) -> Result<Vec<Option<Object>>, Error> {
        let found = keys.iter().zip(read.await?);
        let found = found
            .filter_map(|(key, object)| Some((key.clone(), object?)))
            .collect();
        let mut opened = self.open_all(found).await?.into_iter().peekable();
        let mut all = Vec::with_capacity(keys.len());
        for key in keys {
            let object = opened.next_if(|(next, _)| next == key);
            all.push(self.checked(key, object.map(|(_, object)| object)).await?);
        }
        Ok(all)
    }

    /// Refuses an opened object that is too old. It is read once more before that, since it may
    /// come from a local copy that a lagging listing confirmed.
    async fn checked(&self, key: &str, object: Option<Object>) -> Result<Option<Object>, Error> {
        if self.authorize(key, object.as_ref()).await.is_ok() {
            return Ok(object);
        }
        let stored = self.stored.objects().get(key).await?;
        let stored = Directory::from_iter(stored.map(|object| (key.to_owned(), object)));
        let object = self.open_all(stored).await?.pop().map(|(_, object)| object);
        self.authorize(key, object.as_ref()).await.map(|()| object)
    }

    async fn authorize(&self, key: &str, object: Option<&Object>) -> Result<(), Error> {
        let clear = object.map(|object| &object.bytes[..]);
        match clear {
            _ if !is_sealed(key) => Ok(()),
            _ if key.starts_with(POLICIES) => self.authorize_policy(key, clear),
            Some(clear) if key.starts_with(RECORDS) => self.authorize_record(key, clear).await,
            _ => Ok(()),
        }
    }

    async fn write(
        &self,
        key: &str,
        clear: Vec<u8>,
        over: Option<&Version>,
        durability: Durability,
    ) -> Result<WriteOutcome, Error> {
        if key.starts_with(LOG) && self.is_list_behind() {
            // The writer of a policy has not listed it, as happens after a kill.
            self.update_list().await?;
        }
        let record = key.starts_with(RECORDS).then(|| Sighting::of(&clear));
        let policy = key.starts_with(POLICIES).then(|| version_of(&clear));
        let (bytes, backend) = (self.sealed(key, clear).await?, self.stored.objects());
        let written = match over {
            None => backend.create(key, bytes, durability).await?,
            Some(version) => backend.replace(key, bytes, version, durability).await?,
        };
        if written == WriteOutcome::Refused {
            return Ok(written);
        }
        if let Some(sighting) = record.flatten() {
            self.news().note(key.to_owned(), sighting);
        }
        if let Some(version) = policy.flatten() {
            self.news().policies.raise(key, version);
            self.update_list().await?;
        }
        Ok(written)
    }
}

impl ObjectStore for Sealed {
    fn location(&self) -> &str {
        self.stored.location()
    }

    fn prepare(&self) -> StoreFuture<'_, ()> {
        self.stored.objects().prepare()
    }

    fn get<'a>(&'a self, key: &'a str) -> StoreFuture<'a, Option<Object>> {
        Box::pin(async move { Ok(self.get_many(&[key.to_owned()]).await?.pop().flatten()) })
    }

    fn create<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        Box::pin(self.write(key, bytes, None, durability))
    }

    fn replace<'a>(
        &'a self,
        key: &'a str,
        bytes: Vec<u8>,
        version: &'a Version,
        durability: Durability,
    ) -> StoreFuture<'a, WriteOutcome> {
        Box::pin(self.write(key, bytes, Some(version), durability))
    }

    fn delete<'a>(&'a self, key: &'a str, version: &'a Version) -> StoreFuture<'a, bool> {
        Box::pin(async move {
            self.acting_as(Role::Writer)?;
            let is_deleted = self.stored.objects().delete(key, version).await?;
            if is_deleted {
                self.note_deleted(key);
            }
            Ok(is_deleted)
        })
    }

    fn delete_in_bulk<'a>(
        &'a self,
        objects: &'a [(String, Version)],
    ) -> StoreFuture<'a, Vec<bool>> {
        Box::pin(async move {
            self.acting_as(Role::Writer)?;
            let deleted = self.stored.objects().delete_in_bulk(objects).await?;
            for ((key, _), _) in objects.iter().zip(&deleted).filter(|(_, done)| **done) {
                self.note_deleted(key);
            }
            Ok(deleted)
        })
    }

    fn list<'a>(&'a self, prefix: &'a str) -> StoreFuture<'a, Vec<String>> {
        Box::pin(async move {
            if prefix == POLICIES {
                return self.list_policies().await;
            }
            let keys = self.stored.objects().list(prefix).await?;
            if prefix == RECORDS {
                self.note_listing(keys.iter());
            }
            Ok(keys)
        })
    }

    fn get_many<'a>(&'a self, keys: &'a [String]) -> StoreFuture<'a, Vec<Option<Object>>> {
        Box::pin(self.open_each(keys, self.stored.objects().get_many(keys)))
    }

    fn list_after<'a>(&'a self, prefix: &'a str, start: &'a str) -> StoreFuture<'a, Vec<String>> {
        self.stored.objects().list_after(prefix, start)
    }

    fn list_versions<'a>(&'a self, directory: &'a str) -> StoreFuture<'a, Vec<ListedObject>> {
        Box::pin(async move {
            let listing = self.stored.objects().list_versions(directory).await?;
            if directory == RECORDS {
                self.note_listing(listing.iter().map(|listed| &listed.key));
            }
            Ok(listing)
        })
    }

    fn get_listed<'a>(
        &'a self,
        listed: &'a [ListedObject],
    ) -> StoreFuture<'a, Vec<Option<Object>>> {
        let read = self.stored.objects().get_listed(listed);
        Box::pin(async move { self.open_each(&ListedObject::keys(listed), read).await })
    }

    fn protect(&self, bytes: Vec<u8>) -> std::io::Result<Vec<u8>> {
        let mut readers = self.keys().keyring.members.clone();
        readers.0.retain(|it| !self.removed.contains(it));
        file::seal(&readers, &bytes)
    }

    fn seal(&self) -> Option<&dyn Seal> {
        Some(self)
    }
}

impl Seal for Sealed {
    fn stored(&self) -> &dyn ObjectStore {
        self.stored.objects().as_ref()
    }

    fn signer(&self) -> Option<Signer> {
        self.member(&self.access.identity.key()).map(Signer::from)
    }

    fn sign_recovery(&self, text: &str) -> String {
        self.access.identity.sign("recovery", &[text.as_bytes()])
    }

    fn has_signed_recovery(&self, text: &str, signature: &str) -> bool {
        let listed = self.access.readers.0.iter();
        let mut members = listed.filter_map(|it| self.member(&it.key));
        members.any(|it| it.role >= Role::Writer && it.has_signed("recovery", text, signature))
    }

    fn revision_seen(&self, key: &str) -> u64 {
        let record = self.seen_before(key).map(|known| known.revision);
        record.unwrap_or_else(|| self.news().policies.version(key))
    }

    fn records_seen(&self) -> Vec<(Address, Time)> {
        let all = self.access.seen.iter().flat_map(|seen| &seen.records);
        all.filter(|(_, known)| known.presence != Presence::Deleted)
            .filter_map(|(key, known)| Some((address_of(key)?, known.updated_at?)))
            .collect()
    }

    fn repair_policy_list(&self) -> StoreFuture<'_, ()> {
        Box::pin(self.repair_list())
    }
}
