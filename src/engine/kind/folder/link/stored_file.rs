//! Reads Terraform's state file, and replaces it if it is still the version that was read.
//!
//! This is the only code that writes that file. `publisher.rs` decides what it gets.

use super::digest::DigestItem;
use crate::backend::{local_file, server};
use crate::context::Context;
use crate::error::Error;
use pravo_bucket::Bucket;
use pravo_model::meta::Cloud;
use pravo_model::terraform::LockInfo;
use pravo_model::{BucketLocation, StateLocation};
use pravo_spec::terraform::Tfstate;
use pravo_store::{Durability, ObjectStore, Version, WriteOutcome};
use std::sync::Arc;

/// The state file as it was at one moment.
#[derive(PartialEq)]
pub(crate) struct StoredFile {
    /// Its bytes, or `None` if there was no file.
    bytes: Option<Vec<u8>>,
    /// Its version, if it is in a bucket.
    version: Option<Version>,
}

impl StoredFile {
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

    /// Writes a new text over this version, under a lock that the caller holds. Returns false if
    /// the file has changed since it was read.
    pub(crate) fn replace(
        &self,
        context: &Context,
        place: &Tfstate,
        lock: &LockInfo,
        text: &str,
    ) -> Result<bool, Error> {
        let old = self.bytes.as_deref();
        match (&place.bucket, &place.server) {
            (Some(bucket), _) => self.replace_object(context, place, bucket, lock, text),
            (None, Some(host)) => server::ask(&context.storage, place, host, |it| {
                it.replace(lock, old, text)
            }),
            (None, None) => {
                local_file::replace(&context.storage, place, old.unwrap_or_default(), text)
            }
        }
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
    ) -> Result<bool, Error> {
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
        let written = context.wait(match &self.version {
            Some(version) => bucket.replace(&place.path, bytes, version, Durability::Synced),
            None => bucket.create(&place.path, bytes, Durability::Synced),
        })?;
        Ok(written != WriteOutcome::Refused)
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
