//! Terraform's lock on Azure: an endless lease of the state file, described in its metadata.

use super::header;
use super::transport::Transport;
use crate::failure::Failure;
use crate::service::Tag;
use base64::prelude::{BASE64_STANDARD, Engine};
use http::Method;
use http::request::Builder;
use pravo_model::terraform::LockInfo;

/// The header that holds the description of the lock, in base64.
const DESCRIPTION: &str = "x-ms-meta-terraformlockid";

/// The refusals which say that the lease is not held with the given ID.
const NOT_HELD: [&str; 6] = [
    "LeaseIdMismatchWithBlobOperation",
    "LeaseIdMismatchWithLeaseOperation",
    "LeaseNotPresentWithBlobOperation",
    "LeaseNotPresentWithLeaseOperation",
    "LeaseLost",
    "BlobNotFound",
];

/// The lease of one blob.
pub(crate) struct Lease<'a> {
    transport: &'a Transport,
    name: &'a str,
}

impl<'a> Lease<'a> {
    pub(super) fn new(transport: &'a Transport, name: &'a str) -> Self {
        Self { transport, name }
    }

    pub(crate) async fn holder(&self) -> Result<Option<LockInfo>, Failure> {
        let blob = self.transport.ask_for_blob(Method::HEAD, self.name).await?;
        let leased = blob.filter(|it| header(it, "x-ms-lease-status") == Some("locked"));
        Ok(leased.map(|blob| {
            let text = BASE64_STANDARD.decode(header(&blob, DESCRIPTION).unwrap_or_default());
            LockInfo::parse(&text.unwrap_or_default())
        }))
    }

    /// Takes the lease, unless somebody else holds it. A missing blob is created without bytes.
    pub(crate) async fn take(&self, own: &LockInfo) -> Result<(), Failure> {
        let transport = self.transport;
        if transport
            .ask_for_blob(Method::HEAD, self.name)
            .await?
            .is_none()
        {
            let create = self.upload().header("if-none-match", "*");
            transport
                .send_own(create, &[], &["BlobAlreadyExists", "LeaseIdMissing"])
                .await?;
        }

        let acquire = self
            .put("?comp=lease")
            .header("x-ms-lease-action", "acquire")
            .header("x-ms-lease-duration", "-1")
            .header("x-ms-proposed-lease-id", &own.id);
        let answer = transport
            .send_own(acquire, &[], &["LeaseAlreadyPresent"])
            .await?;
        if answer.status().is_success() {
            self.describe(&own.id, Some(own)).await?;
        }
        Ok(())
    }

    /// Releases the lease if it has this ID.
    pub(crate) async fn release(&self, id: &str) -> Result<(), Failure> {
        self.describe(id, None).await?;

        let release = self
            .put("?comp=lease")
            .header("x-ms-lease-action", "release")
            .header("x-ms-lease-id", id);
        self.transport
            .send_own(release, &[], &NOT_HELD)
            .await
            .map(drop)
    }

    pub(crate) async fn snapshot(&self, id: &str) -> Result<(), Failure> {
        let request = self.put("?comp=snapshot").header("x-ms-lease-id", id);
        self.transport.send_own(request, &[], &[]).await.map(drop)
    }

    /// Replaces the bytes of the blob. Returns its new tag, unless it had another one.
    pub(crate) async fn replace(
        &self,
        id: &str,
        bytes: &[u8],
        tag: &str,
    ) -> Result<Option<Tag>, Failure> {
        let request = self
            .upload()
            .header("x-ms-lease-id", id)
            .header("if-match", format!("\"{tag}\""));
        let request = self.with_metadata(request, |_| true).await?;

        let answer = self
            .transport
            .send_own(request, bytes, &["ConditionNotMet"])
            .await?;
        let is_done = answer.status().is_success();
        is_done
            .then(|| Tag::answered(super::header(&answer, "etag")))
            .transpose()
    }

    async fn describe(&self, id: &str, holder: Option<&LockInfo>) -> Result<(), Failure> {
        let request = self.put("?comp=metadata").header("x-ms-lease-id", id);
        let mut request = self
            .with_metadata(request, |name| name != DESCRIPTION)
            .await?;
        if let Some(holder) = holder {
            request = request.header(DESCRIPTION, BASE64_STANDARD.encode(holder.to_text()));
        }
        self.transport
            .send_own(request, &[], &NOT_HELD)
            .await
            .map(drop)
    }

    /// Adds the present metadata to a write, which would drop it otherwise.
    async fn with_metadata(
        &self,
        mut request: Builder,
        is_kept: fn(&str) -> bool,
    ) -> Result<Builder, Failure> {
        let blob = self.transport.ask_for_blob(Method::HEAD, self.name).await?;
        for (name, value) in blob.unwrap_or_default().headers() {
            if name.as_str().starts_with("x-ms-meta-") && is_kept(name.as_str()) {
                request = request.header(name, value);
            }
        }
        Ok(request)
    }

    fn upload(&self) -> Builder {
        self.put("")
            .header("x-ms-blob-type", "BlockBlob")
            .header("content-type", "application/json")
    }

    fn put(&self, query: &str) -> Builder {
        self.transport.blob_request(Method::PUT, self.name, query)
    }
}
