//! Sends requests to S3, or to a store with its interface.

mod client;
mod failure;
mod listing;

pub(crate) use client::{AwsLogin, Surroundings};

pub(crate) use client::JsonCall;

use crate::failure::{Cause, Failure, Meaning, in_time};
use crate::lock;
use crate::meter::Meter;
use crate::secrets::Secrets;
use crate::service::{Change, Deleted, Fetched, Guard, IfMatch, Listed, Page, Tag};
use aws_sdk_s3::Client;
use aws_sdk_s3::error::{BuildError, ProvideErrorMetadata, SdkError};
use aws_sdk_s3::operation::get_object::builders::GetObjectFluentBuilder;
use aws_sdk_s3::operation::get_object::{GetObjectError, GetObjectOutput};
use aws_sdk_s3::types::{Delete, ObjectIdentifier};
use base64::prelude::{BASE64_STANDARD, Engine};
use client::connect;
use failure::{meaning, needing, status};
use md5::{Digest, Md5};
use pravo_model::BucketLocation;
use pravo_store::{META, RECORDS};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

/// The name of the metadata that holds the nonce of a write.
const NONCE: &str = "pravo-nonce";

/// The maximum size of an object that is read.
const MAX_BYTES: usize = 4 << 30;

const RIGHT_TO_WRITE: &str = "s3:PutObject";

const RIGHT_TO_WRITE_FIRST: &str =
    "s3:PutObject, and encrypt or kms_key_id in its settings if the bucket demands encryption";

pub(crate) struct S3 {
    pub(crate) endpoint: Option<String>,
    location: BucketLocation,
    /// The client, or what is wrong with the configuration of AWS.
    client: Mutex<Result<Client, String>>,
    surroundings: Surroundings,
    meter: Meter,
    secrets: Secrets,
    /// True once the store has refused to list a part of a directory, as a directory bucket does.
    lists_whole_directories: AtomicBool,
}

impl S3 {
    pub(crate) async fn new(
        location: BucketLocation,
        surroundings: Surroundings,
        meter: Meter,
        secrets: Secrets,
    ) -> Self {
        let (client, endpoint) = connect(&location, &surroundings, &meter, &secrets).await;
        Self {
            endpoint,
            location,
            client: Mutex::new(client),
            surroundings,
            meter,
            secrets,
            lists_whole_directories: AtomicBool::new(false),
        }
    }

    pub(crate) async fn get(&self, key: &str) -> Result<Option<Fetched>, Failure> {
        let answer = in_time(0, self.get_request(key)?.send()).await?;
        self.fetched(key, answer).await
    }

    /// Reads an object, unless it still has this tag.
    pub(crate) async fn get_if_changed(
        &self,
        key: &str,
        tag: &Tag,
    ) -> Result<Change<Fetched>, Failure> {
        let condition = IfMatch { tag, quoted: true }.header();
        let request = self.get_request(key)?.if_none_match(condition);
        let fetched = match in_time(0, request.send()).await? {
            Err(error) if status(&error) == Some(304) => return Ok(Change::Unchanged),
            // Some stores know this condition only on writes.
            Err(error) if matches!(status(&error), Some(412 | 501)) => self.get(key).await?,
            answer => self.fetched(key, answer).await?,
        };
        Ok(Change::Changed(fetched))
    }

    fn get_request(&self, key: &str) -> Result<GetObjectFluentBuilder, Failure> {
        let request = self.client()?.get_object();
        Ok(request.bucket(&self.location.bucket).key(key))
    }

    async fn fetched(
        &self,
        key: &str,
        answer: Result<GetObjectOutput, SdkError<GetObjectError>>,
    ) -> Result<Option<Fetched>, Failure> {
        let answer = match answer {
            Err(error) if meaning(&error) == Some(Meaning::Missing) => return Ok(None),
            Err(error) if meaning(&error) == Some(Meaning::Failed(Cause::Denied)) => {
                return self.after_denied_read(key, error).await;
            }
            answer => answer.map_err(needing("s3:GetObject"))?,
        };
        if size(answer.content_length()) > MAX_BYTES {
            let limit = MAX_BYTES >> 30;
            return Err(Failure::permanent(format!(
                "the object is larger than {limit} GiB"
            )));
        }

        let tag = Tag::answered(answer.e_tag())?;
        let nonce = answer.metadata().and_then(|all| all.get(NONCE)).cloned();
        let body = in_time(size(answer.content_length()), answer.body.collect()).await?;
        let bytes = body
            .map_err(|error| Failure::unreachable(&error, "AWS_CA_BUNDLE"))?
            .to_vec();
        Ok(Some(Fetched { bytes, tag, nonce }))
    }

    pub(crate) async fn call(&self, call: &JsonCall) -> Result<serde_json::Value, Failure> {
        client::call(&self.location, &self.surroundings, &self.secrets, call).await
    }

    /// Returns no object if a listing shows that there is none. S3 refuses to read a key that a
    /// policy does not name, whether it exists or not.
    async fn after_denied_read(
        &self,
        key: &str,
        error: SdkError<GetObjectError>,
    ) -> Result<Option<Fetched>, Failure> {
        // The key itself would come first, so one page is enough unless it is of a whole directory.
        let is_enough = |page: &Page| {
            page.next.is_none() || !self.lists_whole_directories.load(Ordering::Relaxed)
        };
        let right = match self.list(key, None, None).await {
            Ok(page) if is_enough(&page) && page.objects.iter().all(|it| it.key != key) => {
                return Ok(None);
            }
            Ok(_) => "s3:GetObject".to_owned(),
            Err(failure) if failure.cause.is_temporary() => return Err(failure),
            Err(_) => format!(
                "{}, and s3:GetObject if the object exists",
                right_to_list(key)
            ),
        };
        Err(needing(&right)(error))
    }

    pub(crate) async fn put(
        &self,
        key: &str,
        bytes: &[u8],
        guard: Option<Guard<'_>>,
    ) -> Result<Option<Tag>, Failure> {
        let mut request = self
            .client()?
            .put_object()
            .bucket(&self.location.bucket)
            .key(key)
            .body(bytes.to_vec().into());
        // A bucket with Object Lock demands a checksum. The SDK sends its own only to AWS, and
        // every other store knows this older one.
        if self.endpoint.is_some() {
            request = request.content_md5(BASE64_STANDARD.encode(Md5::digest(bytes)));
        }
        if let Some(Guard { over, nonce }) = guard {
            request = request
                .content_type("application/json")
                .metadata(NONCE, nonce);
            request = match over {
                Some(condition) => request.if_match(condition.header()),
                None => request.if_none_match("*"),
            };
        }

        let answer = match in_time(bytes.len(), request.send()).await? {
            Err(error) if is_lost_race(&error) => return Ok(None),
            answer => answer.map_err(needing(self.right_to_write(key)))?,
        };
        if let Some(expiration) = answer.expiration().filter(|_| self.has_to_last(key)) {
            self.meter.note_expiration(expiration);
        }
        Tag::answered(answer.e_tag()).map(Some)
    }

    /// A bucket that demands encryption refuses the first write of a command, which is that of the
    /// metadata, a lock, the probe or the log. A later denial has another cause.
    fn right_to_write(&self, key: &str) -> &'static str {
        let own = key.strip_prefix(&self.location.prefix).unwrap_or(key);
        if own == META || own.starts_with("locks/") || own.starts_with("txn/") {
            RIGHT_TO_WRITE_FIRST
        } else {
            RIGHT_TO_WRITE
        }
    }

    /// Returns true for the objects of a state that may go unwritten for years.
    fn has_to_last(&self, key: &str) -> bool {
        let own = key.strip_prefix(&self.location.prefix).unwrap_or(key);
        own == META || own.starts_with(RECORDS)
    }

    pub(crate) async fn delete(
        &self,
        key: &str,
        condition: Option<IfMatch<'_>>,
    ) -> Result<Deleted, Failure> {
        let request = self
            .client()?
            .delete_object()
            .bucket(&self.location.bucket)
            .key(key)
            .set_if_match(condition.map(IfMatch::header));

        match in_time(0, request.send()).await? {
            Ok(_) => Ok(Deleted::Yes),
            Err(error) if is_lost_race(&error) => Ok(Deleted::No),
            Err(error) if status(&error) == Some(501) && condition.is_some() => {
                Ok(Deleted::Unsupported)
            }
            Err(error) => Err(needing("s3:DeleteObject")(error)),
        }
    }

    /// Deletes up to 1,000 objects, each under its condition. Returns the keys of the deleted ones.
    pub(crate) async fn delete_many(
        &self,
        objects: Vec<(String, IfMatch<'_>)>,
    ) -> Result<Vec<String>, Failure> {
        let invalid = |error: BuildError| Failure::permanent(error.to_string());
        let mut body = Delete::builder();
        for (key, condition) in objects {
            let object = ObjectIdentifier::builder()
                .key(key)
                .e_tag(condition.header());
            body = body.objects(object.build().map_err(invalid)?);
        }

        let request = self
            .client()?
            .delete_objects()
            .bucket(&self.location.bucket)
            .delete(body.build().map_err(invalid)?);
        let answer = in_time(0, request.send()).await??;
        Ok(answer
            .deleted()
            .iter()
            .filter_map(|it| it.key.clone())
            .collect())
    }

    async fn list_once(
        &self,
        prefix: &str,
        delimiter: Option<&str>,
        after: Option<&str>,
        token: Option<&str>,
    ) -> Result<Page, Failure> {
        let request = self
            .client()?
            .list_objects_v2()
            .bucket(&self.location.bucket)
            .prefix(prefix)
            .set_delimiter(delimiter.map(str::to_owned))
            .set_start_after(after.map(str::to_owned))
            .set_continuation_token(token.map(str::to_owned));
        let answer = in_time(0, request.send()).await?;
        let is_partial = after.is_some() || directory_of(prefix) != prefix;
        if is_partial && answer.as_ref().is_err_and(is_unsupported) {
            self.lists_whole_directories.store(true, Ordering::Relaxed);
        }
        let answer = answer.map_err(needing(&right_to_list(prefix)))?;

        let next = match (answer.is_truncated, answer.next_continuation_token()) {
            (Some(false), _) => None,
            (_, Some(next)) if Some(next) != token => Some(next.to_owned()),
            _ => return Err(Failure::permanent("the store's listing breaks off")),
        };
        let objects = answer.contents().iter().map(|entry| Listed {
            key: entry.key().unwrap_or_default().to_owned(),
            tag: entry.e_tag().and_then(Tag::new),
            size: size(entry.size()),
        });
        let directories = answer
            .common_prefixes()
            .iter()
            .filter_map(|it| it.prefix.clone());
        Ok(Page {
            objects: objects.collect(),
            directories: directories.collect(),
            next,
        })
    }

    /// Reads the configuration again, since another program may have written new credentials.
    pub(crate) async fn renew_credentials(&self) {
        self.surroundings.login.forget().await;
        let (client, _) = connect(
            &self.location,
            &self.surroundings,
            &self.meter,
            &self.secrets,
        )
        .await;
        *lock(&self.client) = client;
    }

    fn client(&self) -> Result<Client, Failure> {
        lock(&self.client).clone().map_err(Failure::permanent)
    }
}

fn right_to_list(prefix: &str) -> String {
    format!("s3:ListBucket on the bucket, with no s3:prefix that excludes {prefix:?}")
}

/// Returns a prefix up to its last slash.
fn directory_of(prefix: &str) -> &str {
    prefix.trim_end_matches(|it| it != '/')
}

fn is_unsupported<E: ProvideErrorMetadata>(error: &SdkError<E>) -> bool {
    status(error) == Some(501) || error.code() == Some("InvalidRequest")
}

/// A condition on the tag of a missing object does not hold either.
fn is_lost_race<E: ProvideErrorMetadata>(error: &SdkError<E>) -> bool {
    matches!(meaning(error), Some(Meaning::LostRace | Meaning::Missing))
}

fn size(stated: Option<i64>) -> usize {
    stated.and_then(|size| size.try_into().ok()).unwrap_or(0)
}
