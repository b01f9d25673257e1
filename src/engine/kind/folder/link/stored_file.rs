//! Reads Terraform's state file, and replaces it if it is still the version that was read.
//!
//! This is the only code that writes that file. `publisher.rs` decides what it gets.

use super::digest::DigestItem;
use crate::backend::{local_file, server};
use crate::context::Context;
use crate::error::Error;
use pravo_bucket::{Bucket, Change};
use pravo_model::meta::{Cloud, StoredVersion, TfstateSync};
use pravo_model::terraform::{LockInfo, TfstateVersion};
use pravo_model::{BucketLocation, StateLocation};
use pravo_spec::terraform::Tfstate;
use pravo_store::{Durability, ObjectStore, Version, WriteOutcome};
use std::cmp::Reverse;
use std::sync::Arc;

/// The state file as it was at one moment.
#[derive(PartialEq)]
pub(crate) struct StoredFile {
    /// Its bytes, or `None` if there was no file.
    bytes: Option<Vec<u8>>,
    /// Its version, if it is in a bucket.
    version: Option<Version>,
}

/// The result of a read that may be spared.
pub(super) enum Reading {
    /// The file in a bucket still has this version, and was not downloaded.
    Unchanged(StoredVersion),
    Read(StoredFile),
}

impl StoredFile {
    /// Reads the state file, unless it is still the last one that this command or the sync record
    /// has seen in the bucket. `is_enough` says if the digest of that one is all that is needed.
    pub(super) fn read_if_changed(
        context: &Context,
        place: &Tfstate,
        sync: &TfstateSync,
        is_enough: impl Fn(&str) -> bool,
    ) -> Result<Reading, Error> {
        let seen = last_seen_in_bucket(context, place)
            .into_iter()
            .chain(sync.stored().cloned());
        let last = seen
            .filter(|it| is_enough(&it.file.sha256))
            .min_by_key(|it| Reverse(it.file.serial));
        let Some((location, last)) = place.bucket.as_ref().zip(last) else {
            return Self::read(context, place).map(Reading::Read);
        };

        let bucket = context.storage.file_bucket(location)?;
        Ok(
            match context.wait(bucket.get_if_changed(&place.path, &Version::new(&last.tag)))? {
                Change::Unchanged => Reading::Unchanged(last),
                Change::Changed(object) => {
                    let (bytes, version) = object.map(|it| (it.bytes, it.version)).unzip();
                    Reading::Read(Self { bytes, version })
                }
            },
        )
    }

    /// Returns a file in a bucket without its bytes, which is enough to replace it.
    pub(super) fn at(stored: &StoredVersion) -> Self {
        Self {
            bytes: None,
            version: Some(Version::new(&stored.tag)),
        }
    }

    /// Lets the rest of the command recognise this file by its version in the bucket.
    pub(super) fn remember(
        &self,
        context: &Context,
        place: &Tfstate,
        file: impl FnOnce() -> TfstateVersion,
    ) {
        if let Some((version, bytes)) = self.version.as_ref().zip(self.bytes.as_ref()) {
            remember(context, place, version, bytes.len(), file());
        }
    }

    /// Returns its bytes, unless it is absent.
    pub(super) fn bytes(&self) -> Option<&[u8]> {
        self.bytes.as_deref()
    }

    /// Reads the state file of a place.
    pub(crate) fn read(context: &Context, place: &Tfstate) -> Result<Self, Error> {
        let (bytes, version) = match (&place.bucket, &place.server) {
            (Some(bucket), _) => {
                let object = context.wait(context.storage.file_bucket(bucket)?.get(&place.path))?;
                object.map(|it| (it.bytes, it.version)).unzip()
            }
            (None, Some(host)) => {
                let bytes = server::read(&context.storage, place, host);
                (bytes.map_err(|error| server::failure(place, &error))?, None)
            }
            (None, None) => (local_file::read(&context.storage, place)?, None),
        };
        Ok(Self { bytes, version })
    }

    /// Returns its text, unless the file is absent or has no bytes.
    pub(crate) fn text(&self) -> Option<String> {
        let bytes = self.bytes.as_deref().filter(|it| !it.is_empty())?;
        Some(pravo_spec::decode(bytes).text)
    }

    /// Writes a new text over this version, under a lock that the caller holds. `new` describes
    /// that text. Returns false if the file has changed since it was read.
    pub(super) fn replace(
        &self,
        context: &Context,
        place: &Tfstate,
        lock: &LockInfo,
        text: &str,
        new: &TfstateVersion,
    ) -> Result<bool, Error> {
        let old = self.bytes.as_deref();
        match (&place.bucket, &place.server) {
            (Some(bucket), _) => match self.replace_object(context, place, bucket, lock, text)? {
                WriteOutcome::Done(version) => {
                    remember(context, place, &version, text.len(), new.clone());
                    Ok(true)
                }
                WriteOutcome::Refused => Ok(false),
            },
            (None, Some(host)) => server::ask(&context.storage, place, host, |it| {
                it.replace(lock, old, text)
            }),
            (None, None) => self.replace_on_disk(context, place, text),
        }
    }

    /// Like [`StoredFile::replace`], for a local file.
    pub(crate) fn replace_on_disk(
        &self,
        context: &Context,
        place: &Tfstate,
        text: &str,
    ) -> Result<bool, Error> {
        local_file::replace(
            &context.storage,
            place,
            self.bytes().unwrap_or_default(),
            text,
        )
    }

    /// Returns true if there is a file, even an empty one.
    pub(crate) fn exists(&self) -> bool {
        self.bytes.is_some()
    }

    /// Deletes this version from a disk or a bucket, with its digest in DynamoDB.
    pub(crate) fn delete(&self, context: &Context, place: &Tfstate) -> Result<(), Error> {
        let Some((location, version)) = place.bucket.as_ref().zip(self.version.as_ref()) else {
            return local_file::remove(&context.storage, place);
        };

        let bucket = probed_bucket(context, place, location)?;
        if !context.wait(bucket.delete_for_good(place.path.clone(), version.clone()))? {
            return Err(Error::stale(format!(
                "{place} has changed in the meantime; run the command again"
            )));
        }
        DigestItem::of(context, place)?.map_or(Ok(()), |it| it.delete())
    }

    fn replace_object(
        &self,
        context: &Context,
        place: &Tfstate,
        location: &BucketLocation,
        lock: &LockInfo,
        text: &str,
    ) -> Result<WriteOutcome, Error> {
        let bucket = context.storage.file_bucket(location)?;
        if let (Cloud::Azure, Some(version)) = (location.cloud, self.version.clone()) {
            return context.wait(bucket.replace_leased(
                place.path.clone(),
                text.to_owned(),
                version,
                lock.id.clone(),
            ));
        }

        let bucket = probed_bucket(context, place, location)?;
        let bytes = text.as_bytes().to_vec();
        context.wait(match &self.version {
            Some(version) => bucket.replace(&place.path, bytes, version, Durability::Synced),
            None => bucket.create(&place.path, bytes, Durability::Synced),
        })
    }
}

/// Returns the file in a bucket as this command has last read or written it.
pub(super) fn last_seen_in_bucket(context: &Context, place: &Tfstate) -> Option<StoredVersion> {
    let files = context.folder_facts.stored_files.lock().ok()?;
    files.get(&place.to_string()).cloned()
}

fn remember(
    context: &Context,
    place: &Tfstate,
    version: &Version,
    size: usize,
    file: TfstateVersion,
) {
    let stored = StoredVersion {
        tag: version.to_string(),
        size: size as u64,
        file,
    };
    if let Ok(mut files) = context.folder_facts.stored_files.lock() {
        files.insert(place.to_string(), stored);
    }
}

/// Returns the bucket of a file, ready for a conditional request. Its probe writes below the prefix
/// of pravo's state, since a job may have no right to write anywhere else.
fn probed_bucket(
    context: &Context,
    place: &Tfstate,
    location: &BucketLocation,
) -> Result<Arc<Bucket>, Error> {
    let bucket = context.storage.file_bucket(location)?;
    if let StateLocation::Bucket(beside) = place.usual_state() {
        context.wait(bucket.probe_through(&*context.storage.bucket(&beside)?))?;
    }
    Ok(bucket)
}

/// Returns the bytes of the state file, unless it is absent.
pub(crate) fn read_tfstate(context: &Context, place: &Tfstate) -> Result<Option<Vec<u8>>, Error> {
    Ok(StoredFile::read(context, place)?.bytes)
}
