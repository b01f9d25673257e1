//! One attempt at a request, on the store of any cloud. Keys here include the prefix of the state.

use crate::blobs::Blobs;
use crate::failure::Failure;
use crate::s3::S3;
use pravo_store::Version;

/// The client of a store.
pub(crate) enum Service {
    S3(Box<S3>),
    /// Azure Blob Storage or Google Cloud Storage.
    Blobs(Blobs),
}

impl Service {
    /// Returns the URL of the store, unless it is that of AWS.
    pub(crate) fn endpoint(&self) -> Option<&str> {
        match self {
            Self::S3(s3) => s3.endpoint.as_deref(),
            Self::Blobs(blobs) => Some(blobs.endpoint()),
        }
    }

    pub(crate) async fn get(&self, key: &str) -> Result<Option<Fetched>, Failure> {
        match self {
            Self::S3(s3) => s3.get(key).await,
            Self::Blobs(blobs) => blobs.get(key).await,
        }
    }

    /// Reads an object, unless it still has this tag.
    pub(crate) async fn get_if_changed(
        &self,
        key: &str,
        tag: &Tag,
    ) -> Result<Change<Fetched>, Failure> {
        match self {
            Self::S3(s3) => s3.get_if_changed(key, tag).await,
            Self::Blobs(blobs) if blobs.has_tag(key, tag).await? => Ok(Change::Unchanged),
            Self::Blobs(blobs) => blobs.get(key).await.map(Change::Changed),
        }
    }

    /// Writes an object. Returns no tag if the condition does not hold.
    pub(crate) async fn put(
        &self,
        key: &str,
        bytes: &[u8],
        guard: Option<Guard<'_>>,
    ) -> Result<Option<Tag>, Failure> {
        match self {
            Self::S3(s3) => s3.put(key, bytes, guard).await,
            Self::Blobs(blobs) => blobs.put(key, bytes, guard).await,
        }
    }

    pub(crate) async fn delete(
        &self,
        key: &str,
        condition: Option<IfMatch<'_>>,
    ) -> Result<Deleted, Failure> {
        match self {
            Self::S3(s3) => s3.delete(key, condition).await,
            Self::Blobs(blobs) => blobs.delete(key, condition).await,
        }
    }

    /// Returns one page of a listing. A store may ignore `after`.
    pub(crate) async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
        token: Option<&str>,
    ) -> Result<Page, Failure> {
        match self {
            Self::S3(s3) => s3.list(prefix, after, token).await,
            Self::Blobs(blobs) => blobs.list(prefix, after).await,
        }
    }

    /// Makes the next request get its credentials anew.
    pub(crate) async fn renew_credentials(&self) {
        match self {
            Self::S3(s3) => s3.renew_credentials().await,
            Self::Blobs(blobs) => blobs.renew_credentials().await,
        }
    }
}

/// The condition of a write, and the nonce by which its writer recognises it.
#[derive(Clone, Copy)]
pub(crate) struct Guard<'a> {
    /// The object to replace, or `None` if there must be none.
    pub(crate) over: Option<IfMatch<'a>>,
    pub(crate) nonce: &'a str,
}

/// A part of a listing.
#[derive(Default)]
pub(crate) struct Page {
    pub(crate) objects: Vec<Listed>,
    /// The prefixes one level below, each with its final slash.
    pub(crate) directories: Vec<String>,
    /// The token of the next page.
    pub(crate) next: Option<String>,
}

/// An entity tag without quotes, or a generation of Google's. It is never empty: stores take that
/// for "no condition".
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Tag(String);

impl Tag {
    /// Reads a tag. A proxy that compresses an answer puts `W/` before it.
    pub(crate) fn new(text: &str) -> Option<Self> {
        let bare = text.trim().trim_start_matches("W/").trim_matches('"');
        (!bare.is_empty()).then(|| Self(bare.to_owned()))
    }

    pub(crate) fn answered(text: Option<&str>) -> Result<Self, Failure> {
        text.and_then(Self::new)
            .ok_or_else(|| Failure::permanent("the store's response has no ETag"))
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    pub(crate) fn version(&self) -> Version {
        Version::new(&self.0)
    }
}

/// The condition that an object has a tag.
#[derive(Clone, Copy)]
pub(crate) struct IfMatch<'a> {
    pub(crate) tag: &'a Tag,
    pub(crate) quoted: bool,
}

impl IfMatch<'_> {
    pub(crate) fn header(self) -> String {
        let quote = if self.quoted { "\"" } else { "" };
        format!("{quote}{}{quote}", self.tag.0)
    }
}

/// An object that was read.
pub(crate) struct Fetched {
    pub(crate) bytes: Vec<u8>,
    pub(crate) tag: Tag,
    /// The nonce, if it came with the body. `Requests::nonce` finds it on any store.
    pub(crate) nonce: Option<String>,
}

/// The answer to a read of an object whose last version is known.
pub enum Change<T> {
    /// It still has that version, and was not sent.
    Unchanged,
    /// The object as it is now, unless it is missing.
    Changed(Option<T>),
}

/// An entry of a listing.
pub(crate) struct Listed {
    pub(crate) key: String,
    pub(crate) tag: Option<Tag>,
    pub(crate) size: usize,
}

/// The answer to a delete.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Deleted {
    Yes,
    No,
    /// The store refused a retry, but an earlier attempt may have succeeded.
    Perhaps,
    /// The store does not know the condition.
    Unsupported,
}
