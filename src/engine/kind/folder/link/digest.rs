//! The MD5 of the state file, which the backend `s3` keeps in its table of DynamoDB. Terraform
//! refuses a file that does not match.

use crate::context::Context;
use crate::error::Error;
use md5::{Digest, Md5};
use pravo_bucket::{Bucket, Change};
use pravo_model::Diagnostic;
use pravo_model::hash::hex;
use pravo_spec::terraform::Tfstate;
use pravo_store::{Object, ObjectStore, Version};
use std::sync::Arc;

/// The item that holds the MD5 of a file.
pub(crate) struct DigestItem<'a> {
    context: &'a Context,
    place: &'a Tfstate,
    bucket: Arc<Bucket>,
    table: &'a str,
    key: String,
}

impl<'a> DigestItem<'a> {
    /// Returns the item, if the backend has a table.
    pub(crate) fn of(context: &'a Context, place: &'a Tfstate) -> Result<Option<Self>, Error> {
        let Some(location) = &place.bucket else {
            return Ok(None);
        };
        let Some(table) = location.settings.get("dynamodb_table") else {
            return Ok(None);
        };

        Ok(Some(Self {
            context,
            place,
            bucket: context.storage.file_bucket(location)?,
            table,
            key: format!("{}/{}-md5", location.bucket, place.path),
        }))
    }

    /// Returns true if the item has the MD5 of the file.
    pub(crate) fn is_current(&self) -> Result<bool, Error> {
        Ok(self.stored()? == self.of_file()?)
    }

    /// Writes the item. Other jobs may write the file and the item in between. So each checks the
    /// file afterwards, and the last of them leaves the two in agreement.
    /// `own` is the text that this job has just written or found, with its version in the bucket.
    pub(super) fn update(&self, own: Option<(&str, Version)>) -> Result<(), Error> {
        let of_object = |it: Object| (md5_of(&it.bytes), it.version);
        let mut file = match own {
            Some((text, version)) => Some((md5_of(text.as_bytes()), version)),
            None => self
                .context
                .wait(self.bucket.get(&self.place.path))?
                .map(of_object),
        };

        while let Some((md5, version)) = file {
            self.context
                .wait(self.bucket.put_digest(self.table, &self.key, &md5))?;
            file = match self
                .context
                .wait(self.bucket.get_if_changed(&self.place.path, &version))?
            {
                Change::Unchanged => None,
                Change::Changed(object) => object.map(of_object).filter(|it| it.0 != md5),
            };
        }
        Ok(())
    }

    /// Deletes the item. Terraform would otherwise refuse a new file of that name.
    pub(super) fn delete(&self) -> Result<(), Error> {
        self.context
            .wait(self.bucket.delete_digest(self.table, &self.key))
    }

    /// Fails if the item is that of another file, which somebody has deleted or overwritten.
    pub(super) fn refuse_other_file(&self) -> Result<(), Error> {
        let Some(stored) = self.stored()? else {
            return Ok(());
        };
        let problem = match self.of_file()? {
            Some(md5) if md5 == stored => return Ok(()),
            Some(_) => "is not the last version",
            None => "is missing",
        };

        let Self {
            place, table, key, ..
        } = self;
        let error = Diagnostic::error(format!(
            "{place} {problem}, by the digest that the table {table} has of it"
        ));
        let help =
            format!("put the right file back, or delete the item {key} if the bucket is right");
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    fn stored(&self) -> Result<Option<String>, Error> {
        self.context.wait(async {
            match self
                .bucket
                .digest(self.table.to_owned(), self.key.clone())
                .await
            {
                Err(error) if error.is_denial() => {
                    self.context.warn_once(format!(
                        "pravo can't check the digest of {}: {error}",
                        self.place
                    ));
                    Ok(None)
                }
                other => other,
            }
        })
    }

    fn of_file(&self) -> Result<Option<String>, Error> {
        let object = self.context.wait(self.bucket.get(&self.place.path))?;
        Ok(object.map(|it| md5_of(&it.bytes)))
    }
}

fn md5_of(bytes: &[u8]) -> String {
    hex(&Md5::digest(bytes))
}
