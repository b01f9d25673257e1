//! Sends requests to Azure Blob Storage and Google Cloud Storage.
//!
//! OpenDAL builds the requests and reads the successful answers. Credentials and errors are left to
//! `transport`, because OpenDAL takes a missing container for a missing object, and goes on to
//! another source of credentials when the chosen one fails.

mod azure;
mod google;
mod lease;
mod login;
mod settings;
mod transport;
mod web;

pub(crate) use lease::Lease;
pub(crate) use login::Login;

use crate::Options;
use crate::failure::{Cause, Failure};
use crate::meter::Meter;
use crate::service::{Deleted, Fetched, Guard, IfMatch, Listed, Page, Tag};
use bytes::Bytes;
use http::{Method, Response};
use opendal_core::options::{DeleteOptions, ListOptions, WriteOptions};
use opendal_core::{ErrorKind, HttpTransporter, Metadata, OperationContext, Operator};
use opendal_service_azblob::Azblob;
use opendal_service_gcs::Gcs;
use pravo_model::BucketLocation;
use pravo_model::meta::is_prefix;
use std::error::Error;
use transport::Transport;

/// The name of the metadata that holds the nonce of a write. Azure allows no hyphen in it.
const NONCE: &str = "pravononce";

pub(crate) struct Blobs {
    operator: Operator,
    transport: Transport,
}

impl Blobs {
    pub(crate) fn new(
        location: &BucketLocation,
        options: &Options,
        meter: Meter,
    ) -> Result<Self, Failure> {
        let transport = Transport::new(location, options, meter)?;
        let endpoint = &transport.endpoint;
        let operator = if transport.is_google() {
            Operator::new(
                Gcs::default()
                    .endpoint(endpoint)
                    .bucket(&location.bucket)
                    .skip_signature(),
            )?
        } else {
            Operator::new(
                Azblob::default()
                    .endpoint(endpoint)
                    .container(&location.bucket)
                    .skip_signature(),
            )?
        };

        let context =
            OperationContext::new().with_http_transport(HttpTransporter::new(transport.clone()));
        Ok(Self {
            operator: operator.with_context(context),
            transport,
        })
    }

    pub(crate) fn endpoint(&self) -> &str {
        &self.transport.endpoint
    }

    pub(crate) async fn get(&self, key: &str) -> Result<Option<Fetched>, Failure> {
        if self.needs_exact_name(key) {
            return self.get_exactly(key).await;
        }

        let reader = self.operator.reader(key).await?;
        let body = match reader.read(..).await {
            Err(error) if error.kind() == ErrorKind::NotFound => {
                // Google may give this answer for a missing bucket too, which a listing tells
                // apart.
                if self.transport.is_google() && !self.transport.has_seen_bucket() {
                    self.list(key, None).await?;
                }
                return Ok(None);
            }
            body => body?,
        };

        let tag = Tag::answered(reader.metadata().and_then(|metadata| self.tag(metadata)))?;
        Ok(Some(Fetched {
            bytes: body.to_vec(),
            tag,
            nonce: None,
        }))
    }

    /// Returns true if an object is known to have this tag.
    pub(crate) async fn has_tag(&self, key: &str, tag: &Tag) -> Result<bool, Failure> {
        if self.needs_exact_name(key) {
            return Ok(false);
        }
        let metadata = self.stat(key).await?;
        let found = metadata.as_ref().and_then(|it| Tag::new(self.tag(it)?));
        Ok(found.as_ref() == Some(tag))
    }

    /// Returns true for a blob on Azure whose name OpenDAL would change, such as `/a` or `a//b`.
    fn needs_exact_name(&self, key: &str) -> bool {
        let is_plain = is_prefix(key) && key.trim().trim_matches('/') == key;
        !is_plain && !self.transport.is_google()
    }

    async fn get_exactly(&self, key: &str) -> Result<Option<Fetched>, Failure> {
        let Some(blob) = self.transport.ask_for_blob(Method::GET, key).await? else {
            return Ok(None);
        };
        Ok(Some(Fetched {
            tag: Tag::answered(header(&blob, "etag"))?,
            bytes: blob.into_body().to_vec(),
            nonce: None,
        }))
    }

    /// Returns the nonce of an object, if it still has this tag.
    pub(crate) async fn nonce(&self, key: &str, tag: &Tag) -> Result<Option<String>, Failure> {
        let Some(metadata) = self.stat(key).await? else {
            return Ok(None);
        };
        let is_same = Tag::answered(self.tag(&metadata))? == *tag;
        Ok(user_value(&metadata, NONCE).filter(|_| is_same))
    }

    /// Returns the lease of a blob on Azure.
    pub(crate) fn lease<'a>(&'a self, name: &'a str) -> Lease<'a> {
        Lease::new(&self.transport, name)
    }

    pub(crate) async fn put(
        &self,
        key: &str,
        bytes: &[u8],
        guard: Option<Guard<'_>>,
    ) -> Result<Option<Tag>, Failure> {
        let mut options = WriteOptions::default();
        if let Some(Guard { over, nonce }) = guard {
            options.content_type = Some("application/json".to_owned());
            options.user_metadata = Some([(NONCE.to_owned(), nonce.to_owned())].into());
            match over {
                None => options.if_not_exists = true,
                Some(over) if self.transport.is_google() => {
                    options.if_version_match = Some(over.tag.as_str().to_owned())
                }
                Some(over) => options.if_match = Some(over.header()),
            }
        }

        match self
            .operator
            .write_options(key, bytes.to_vec(), options)
            .await
        {
            Err(error) if is_lost_race(&error) => Ok(None),
            written => Tag::answered(self.tag(&written?)).map(Some),
        }
    }

    pub(crate) async fn delete(
        &self,
        key: &str,
        condition: Option<IfMatch<'_>>,
    ) -> Result<Deleted, Failure> {
        let mut options = DeleteOptions::default();
        if self.transport.is_google() {
            options.if_version_match = condition.map(|it| it.tag.as_str().to_owned());
        } else {
            options.if_match = condition.map(IfMatch::header);
        }

        match self.operator.delete_options(key, options).await {
            Ok(()) => Ok(Deleted::Yes),
            Err(error) if is_lost_race(&error) => Ok(Deleted::No),
            Err(error) => Err(error.into()),
        }
    }

    /// Returns a whole listing as one page. Azure can't start one after a key.
    pub(crate) async fn list(&self, prefix: &str, after: Option<&str>) -> Result<Page, Failure> {
        let options = ListOptions {
            start_after: after
                .filter(|_| self.transport.is_google())
                .map(str::to_owned),
            ..ListOptions::default()
        };

        let mut page = Page::default();
        for entry in self.operator.list_options(prefix, options).await? {
            let (key, metadata) = entry.into_parts();
            if metadata.is_file() {
                page.objects.push(Listed {
                    key,
                    tag: self.tag(&metadata).and_then(Tag::new),
                    size: metadata.content_length().try_into().unwrap_or(usize::MAX),
                });
            } else if key != prefix {
                page.directories.push(key);
            }
        }
        Ok(page)
    }

    pub(crate) async fn renew_credentials(&self) {
        self.transport.log_out().await;
    }

    async fn stat(&self, key: &str) -> Result<Option<Metadata>, Failure> {
        match self.operator.stat(key).await {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            metadata => Ok(Some(metadata?)),
        }
    }

    /// Returns the value that conditions compare. Google checks an ETag only in reads.
    fn tag<'a>(&self, metadata: &'a Metadata) -> Option<&'a str> {
        if self.transport.is_google() {
            metadata.version()
        } else {
            metadata.etag()
        }
    }
}

fn header<'a>(response: &'a Response<Bytes>, name: &str) -> Option<&'a str> {
    response.headers().get(name)?.to_str().ok()
}

fn user_value(metadata: &Metadata, name: &str) -> Option<String> {
    let value = metadata.user_metadata()?.get(name)?;
    (!value.is_empty()).then(|| value.to_owned())
}

fn is_lost_race(error: &opendal_core::Error) -> bool {
    matches!(
        error.kind(),
        ErrorKind::ConditionNotMatch | ErrorKind::NotFound
    )
}

impl From<opendal_core::Error> for Failure {
    fn from(error: opendal_core::Error) -> Self {
        if let Some(failure) = error.source().and_then(|it| it.downcast_ref::<Self>()) {
            return failure.clone();
        }

        let cause = if error.is_temporary() {
            Cause::Temporary
        } else {
            Cause::Permanent
        };
        let text = format!("the store's response is not usable ({})", error.message());
        Self { cause, text }.with_advice("check the endpoint")
    }
}
