//! Reads Terraform's state file, and replaces it if it is still the version that was read.
//!
//! This is the only code that writes that file. `state/exchange/publish.rs` decides what it gets.

use super::server;
use crate::context::Context;
use crate::error::Error;
use md5::{Digest, Md5};
use pravo_spec::terraform::Tfstate;
use pravo_state::{BucketLocation, StateLocation};
use pravo_store::{Durability, ObjectStore, Version, Written};
use rustix::fs::{FlockOperation, fcntl_lock};
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read, Write};
use std::path::Path;

/// The state file as it was at one moment.
#[derive(Default)]
pub(crate) struct StoredFile {
    /// Its bytes, or `None` if there was no file.
    bytes: Option<Vec<u8>>,
    /// Its version, if it is in a bucket.
    version: Option<Version>,
}

impl StoredFile {
    /// Reads the state file of a place.
    pub(crate) fn read(context: &Context, place: &Tfstate) -> Result<Self, Error> {
        let Some(host) = &place.server else {
            return Self::read_at(context, place, &place.path);
        };
        let bytes = server::read(context, place, host);
        Ok(Self {
            bytes: bytes.map_err(|error| server::failure(place, error))?,
            version: None,
        })
    }

    /// Reads a file from the directory or the bucket of a place.
    fn read_at(context: &Context, place: &Tfstate, path: &str) -> Result<Self, Error> {
        let Some(bucket) = &place.bucket else {
            return Ok(Self {
                bytes: context.read_optional(path)?,
                version: None,
            });
        };

        let bucket = context.new_bucket(bucket, None)?;
        let object = context.wait(bucket.get(path))?;
        Ok(object.map_or_else(Self::default, |it| Self {
            bytes: Some(it.bytes),
            version: Some(it.version),
        }))
    }

    /// Returns its text, unless the file is absent or has no bytes.
    pub(crate) fn text(&self) -> Option<String> {
        let bytes = self.bytes.as_deref().filter(|it| !it.is_empty())?;
        Some(pravo_spec::decode(bytes).text)
    }

    /// Writes a new text over this version. Returns false if the file has changed since it was
    /// read.
    pub(crate) fn replace(
        &self,
        context: &Context,
        place: &Tfstate,
        text: &str,
    ) -> Result<bool, Error> {
        if let Some(bucket) = &place.bucket {
            return self.replace_object(context, place, bucket, text);
        }

        if let Some(host) = &place.server {
            return server::replace(context, place, host, self.bytes.as_deref(), text);
        }

        let path = context.provider_dir.join(&place.path);
        replace_on_disk(&path, self.bytes.as_deref(), text).map_err(|error| match error.kind() {
            ErrorKind::WouldBlock => Error::locked(format!("Terraform is working on {place}")),
            _ => Error::failed(format!("cannot write {place}: {error}")),
        })
    }

    fn replace_object(
        &self,
        context: &Context,
        place: &Tfstate,
        location: &BucketLocation,
        text: &str,
    ) -> Result<bool, Error> {
        let bucket = context.new_bucket(location, None)?;
        if let StateLocation::Bucket(beside) = place.usual_state() {
            context.wait(bucket.probe_through(&*context.bucket(&beside)?))?;
        }

        let bytes = text.as_bytes().to_vec();
        let written = context.wait(match &self.version {
            Some(version) => bucket.replace(&place.path, bytes, version, Durability::Synced),
            None => bucket.create(&place.path, bytes, Durability::Synced),
        })?;
        Ok(written != Written::Refused)
    }
}

/// Returns the bytes of the state file, unless it is absent.
pub(super) fn read_tfstate(context: &Context, place: &Tfstate) -> Result<Option<Vec<u8>>, Error> {
    Ok(StoredFile::read(context, place)?.bytes)
}

/// Returns true if the directory or the bucket of the state file has a file with this path.
pub(super) fn has_file_beside(
    context: &Context,
    place: &Tfstate,
    path: &str,
) -> Result<bool, Error> {
    Ok(StoredFile::read_at(context, place, path)?.bytes.is_some())
}

/// Writes the MD5 of the state file into the backend's table of DynamoDB, if it has one. Terraform
/// refuses a file that does not match.
///
/// Others may write the file and the item in between. So whoever writes the item checks the file
/// afterwards, and the last of them leaves the two in agreement.
pub(crate) fn write_digest(context: &Context, place: &Tfstate) -> Result<(), Error> {
    let Some(location) = &place.bucket else {
        return Ok(());
    };
    let Some(table) = location.settings.get("dynamodb_table") else {
        return Ok(());
    };
    let bucket = context.new_bucket(location, None)?;
    let id = format!("{}/{}-md5", location.bucket, place.path);

    let mut written = None;
    while let Some(object) = context.wait(bucket.get(&place.path))? {
        let md5 = format!("{:x}", Md5::digest(&object.bytes));
        if written.as_ref() == Some(&md5) {
            break;
        }
        context.wait(bucket.put_digest(table, &id, &md5))?;
        written = Some(md5);
    }
    Ok(())
}

/// Replaces a file in one step if it has the `old` bytes. A link stays a link, and only the owner
/// can read a new file. Fails with `WouldBlock` while Terraform has locked the file.
fn replace_on_disk(path: &Path, old: Option<&[u8]>, text: &str) -> io::Result<bool> {
    let path = path.canonicalize().unwrap_or_else(|_| path.to_owned());
    let parent = path.parent().unwrap_or(&path);
    fs::create_dir_all(parent)?;

    // If a kill leaves this file behind, the usual rule `*.tfstate.*` keeps it out of git.
    let name = format!("{}.new-", path.file_name().unwrap_or_default().display());
    let mut new = tempfile::Builder::new().prefix(&name).tempfile_in(parent)?;
    new.write_all(text.as_bytes())?;
    new.as_file().sync_all()?;

    // Other commands of pravo wait here. A lock on the file would be lost when that is replaced.
    let directory = File::open(parent)?;
    directory.lock()?;

    let replaced = match (File::options().read(true).write(true).open(&path), old) {
        (Ok(mut present), Some(old)) => {
            fcntl_lock(&present, FlockOperation::NonBlockingLockExclusive)
                .map_err(|_| ErrorKind::WouldBlock)?;

            let mut bytes = Vec::new();
            present.read_to_end(&mut bytes)?;
            if bytes != old {
                return Ok(false);
            }
            new.as_file()
                .set_permissions(present.metadata()?.permissions())?;
            new.persist(&path)
        }
        (Err(error), None) if error.kind() == ErrorKind::NotFound => new.persist_noclobber(&path),
        (Err(error), _) if error.kind() != ErrorKind::NotFound => return Err(error),
        _ => return Ok(false),
    };

    match replaced {
        Ok(_) => directory.sync_all().map(|()| true),
        Err(failure) if failure.error.kind() == ErrorKind::AlreadyExists => Ok(false),
        Err(failure) => Err(failure.error),
    }
}
