//! The requests for what Terraform keeps around its state file: the lock, and the digest.
//!
//! The ID in a lock tells who holds it, so each request here can be repeated after a lost answer.

use super::Requests;
use crate::Bucket;
use crate::blobs::Lease;
use crate::failure::Failure;
use crate::s3::JsonCall;
use crate::service::Tag;
use crate::service::{Guard, Service};
use pravo_model::terraform::LockInfo;
use pravo_store::{Error, Version, WriteOutcome};

/// The attribute of an item that describes a lock.
const INFO: &str = "Info";

/// The attribute of an item that holds the MD5 of the state file.
const DIGEST: &str = "Digest";

/// The number of times that a lock is asked for while others take and release it.
const ROUNDS: usize = 8;

/// The place of Terraform's lock.
#[derive(Clone, Debug)]
pub enum LockPlace {
    /// The object with this key.
    File(String),
    /// The lease of the blob with this name, on Azure.
    Lease(String),
    /// An item in DynamoDB.
    Item {
        /// The name of the table.
        table: String,
        /// The `LockID` of the item.
        key: String,
    },
}

/// The result of asking for Terraform's lock.
#[derive(Debug)]
pub struct LockAnswer {
    /// The holder that it has now.
    pub holder: LockInfo,
    /// True if that holder had it before.
    pub was_held: bool,
}

impl LockPlace {
    /// Returns the verb and the key for the error of a request.
    fn words(&self, verb: &str) -> (String, &str) {
        match self {
            Self::File(key) => (verb.to_owned(), key),
            Self::Lease(key) => (format!("{verb} the lease of"), key),
            Self::Item { table, .. } => (format!("{verb} the lock in the table {table} for"), ""),
        }
    }
}

impl Bucket {
    /// Returns the holder of Terraform's lock, if it has one.
    ///
    /// # Errors
    /// Fails if the lock can't be read. A missing table counts as a denial.
    pub async fn lock_holder(&self, place: LockPlace) -> Result<Option<LockInfo>, Error> {
        self.run(async move |store| {
            let requests = &store.requests;
            let (verb, key) = place.words("read");
            requests
                .repeat(&verb, key, |_| requests.holder(&place))
                .await
        })
        .await
    }

    /// Takes Terraform's lock if it is free. With `is_new`, no other job has the ID of `own`, so a
    /// lock file is written without a look at it first.
    ///
    /// # Errors
    /// Fails if the lock can't be read or written.
    pub async fn take_lock(
        &self,
        place: LockPlace,
        own: LockInfo,
        is_new: bool,
    ) -> Result<LockAnswer, Error> {
        self.run(async move |store| {
            let requests = &store.requests;
            let (verb, key) = place.words("write");
            requests
                .repeat(&verb, key, |_| requests.take(&place, &own, is_new))
                .await
        })
        .await
    }

    /// Releases Terraform's lock if it has this ID.
    ///
    /// # Errors
    /// Fails if the lock can't be read or deleted.
    pub async fn release_lock(&self, place: LockPlace, id: String) -> Result<(), Error> {
        self.run(async move |store| {
            let requests = &store.requests;
            let (verb, key) = place.words("delete");
            requests
                .repeat(&verb, key, |_| requests.release(&place, &id))
                .await
        })
        .await
    }

    /// Deletes a file of Terraform's. Returns false unless it had this version. A store that
    /// ignores the condition on deletes gets no mark in its place, which Terraform would take for a
    /// state.
    ///
    /// # Errors
    /// Fails if the object can't be deleted.
    pub async fn delete_for_good(&self, key: String, version: Version) -> Result<bool, Error> {
        self.run(async move |store| {
            let Some(tag) = Tag::new(version.as_str()) else {
                return Ok(false);
            };
            if store.support().await?.conditional_deletes {
                return store.delete(&key, tag).await;
            }

            let found = store.requests.get(&key).await?;
            if found.is_none_or(|it| it.tag != tag) {
                return Ok(false);
            }
            store.requests.delete(&key, None).await.map(|_| true)
        })
        .await
    }

    /// Replaces a blob on Azure under its lease, if it has this version.
    ///
    /// # Errors
    /// Fails if the blob can't be written, or the lease was broken.
    pub async fn replace_leased(
        &self,
        key: String,
        text: String,
        over: Version,
        id: String,
    ) -> Result<WriteOutcome, Error> {
        self.run(async move |store| {
            let requests = &store.requests;
            let has_snapshots = requests.location.settings.is_on("snapshot");
            let replace = |_| async {
                let lease = requests.lease(&key)?;
                if has_snapshots {
                    lease.snapshot(&id).await?;
                }
                lease.replace(&id, text.as_bytes(), over.as_str()).await
            };
            let tag = requests.repeat("write", &key, replace).await?;
            Ok(tag.map_or(WriteOutcome::Refused, |it| WriteOutcome::Done(it.version())))
        })
        .await
    }

    /// Returns the MD5 that an item of a table has for Terraform's state file.
    ///
    /// # Errors
    /// Fails if the table can't be read. A missing table counts as a denial.
    pub async fn digest(&self, table: String, key: String) -> Result<Option<String>, Error> {
        self.run(async move |store| {
            let requests = &store.requests;
            let verb = format!("read the table {table} for");
            requests
                .repeat(&verb, "", |_| requests.attribute(&table, &key, DIGEST))
                .await
        })
        .await
    }

    /// Writes that item.
    ///
    /// # Errors
    /// Fails if the table can't be written.
    pub async fn put_digest(&self, table: &str, key: &str, md5: &str) -> Result<(), Error> {
        self.write_table(table, JsonCall::put_item(table, key, DIGEST, md5))
            .await
    }

    /// Deletes that item.
    ///
    /// # Errors
    /// Fails if the table can't be written.
    pub async fn delete_digest(&self, table: &str, key: &str) -> Result<(), Error> {
        self.write_table(table, JsonCall::delete_item(table, key))
            .await
    }

    async fn write_table(&self, table: &str, call: JsonCall) -> Result<(), Error> {
        let verb = format!("write the table {table} for");
        self.run(async move |store| {
            let requests = &store.requests;
            requests
                .repeat(&verb, "", |_| requests.call(&call))
                .await
                .map(drop)
        })
        .await
    }
}

impl Requests {
    async fn holder(&self, place: &LockPlace) -> Result<Option<LockInfo>, Failure> {
        let description = match place {
            LockPlace::Lease(key) => return self.lease(key)?.holder().await,
            LockPlace::File(key) => self.service.get(key).await?.map(|it| it.bytes),
            LockPlace::Item { table, key } => self
                .attribute(table, key, INFO)
                .await?
                .map(String::into_bytes),
        };
        Ok(description.as_deref().map(LockInfo::parse))
    }

    async fn take(
        &self,
        place: &LockPlace,
        own: &LockInfo,
        is_new: bool,
    ) -> Result<LockAnswer, Failure> {
        let text = own.to_text();
        let mut holder = match place {
            LockPlace::File(_) if is_new => None,
            _ => self.holder(place).await?,
        };

        // A lease gets its description in a second request, so an unknown holder may be this state.
        holder.take_if(|it| it.id.is_empty());
        let was_held = holder.is_some();
        for _ in 0..ROUNDS {
            if holder.is_some() {
                break;
            }

            match place {
                LockPlace::Lease(key) => self.lease(key)?.take(own).await?,
                LockPlace::File(key) => {
                    let guard = Guard {
                        over: None,
                        nonce: &own.id,
                    };
                    if self
                        .service
                        .put(key, text.as_bytes(), Some(guard))
                        .await?
                        .is_some()
                    {
                        holder = Some(own.clone());
                        break;
                    }
                }
                LockPlace::Item { table, key } => {
                    self.call(&JsonCall::put_item(table, key, INFO, &text).if_absent())
                        .await?;
                }
            }
            holder = self.holder(place).await?;
        }
        Ok(LockAnswer {
            holder: holder.unwrap_or_default(),
            was_held,
        })
    }

    /// Nobody else replaces a lock that is held, so the delete needs no condition.
    async fn release(&self, place: &LockPlace, id: &str) -> Result<(), Failure> {
        let Some(holder) = self.holder(place).await? else {
            return Ok(());
        };

        match place {
            LockPlace::Lease(key) if holder.id == id || holder.id.is_empty() => {
                self.lease(key)?.release(id).await
            }
            LockPlace::File(key) if holder.id == id => {
                self.service.delete(key, None).await.map(drop)
            }
            LockPlace::Item { table, key } if holder.id == id => self
                .call(&JsonCall::delete_item(table, key))
                .await
                .map(drop),
            _ => Ok(()),
        }
    }

    /// Returns an attribute of an item, or `None` if there is no such item.
    async fn attribute(
        &self,
        table: &str,
        key: &str,
        name: &str,
    ) -> Result<Option<String>, Failure> {
        let answer = self.call(&JsonCall::get_item(table, key)).await?;
        let item = answer.get("Item");
        Ok(item.map(|it| it[name]["S"].as_str().unwrap_or_default().to_owned()))
    }

    async fn call(&self, call: &JsonCall) -> Result<serde_json::Value, Failure> {
        match &self.service {
            Service::S3(s3) => Box::pin(s3.call(call)).await,
            Service::Blobs(_) => Err(Failure::permanent("only AWS has tables")),
        }
    }

    fn lease<'a>(&'a self, key: &'a str) -> Result<Lease<'a>, Failure> {
        match &self.service {
            Service::Blobs(blobs) => Ok(blobs.lease(key)),
            Service::S3(_) => Err(Failure::permanent("only Azure has leases")),
        }
    }
}
