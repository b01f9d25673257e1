//! The location of a state: a directory or a bucket.

use super::{Cloud, CloudSettings};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fmt;
use std::path::PathBuf;

/// The location of a state.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum StateLocation {
    /// A directory, relative to the root unless it is absolute.
    Local(PathBuf),
    /// A bucket.
    Bucket(Box<BucketLocation>),
}

/// A bucket and its connection settings. Settings that are not given come from the environment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketLocation {
    /// The kind of store.
    #[serde(default)]
    pub cloud: Cloud,
    /// The storage account on Azure, and empty elsewhere.
    #[serde(default)]
    pub account: String,
    /// The optional settings that have no field here, by their names in Terraform's backend.
    #[serde(default)]
    pub settings: CloudSettings,
    /// The name of the bucket or container.
    pub bucket: String,
    /// The start of every key: empty, or with a final slash.
    pub prefix: String,
    /// The region.
    pub region: Option<String>,
    /// The URL of the store, if it is not the usual one.
    pub endpoint: Option<String>,
    /// The URL of the token service of AWS, if it is not the usual one.
    #[serde(default)]
    pub sts_endpoint: Option<String>,
    /// True to put the bucket name into the path of a URL instead of its host.
    pub path_style: bool,
    /// A profile in the AWS configuration.
    pub profile: Option<String>,
    /// The server-side encryption to request.
    #[serde(default)]
    pub encryption: Option<Encryption>,
    /// A role to assume with the other credentials.
    #[serde(default)]
    pub assume_role: Option<AssumeRole>,
    /// A role to assume with the token of a web identity, in place of other credentials.
    #[serde(default)]
    pub web_identity: Option<AssumeRole>,
    /// Keys from the specification. They are never serialised.
    #[serde(skip)]
    pub keys: Option<StaticKeys>,
}

/// Server-side encryption.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Encryption {
    /// Uses a key that the store manages.
    Managed,
    /// Uses this AWS KMS key.
    Kms(String),
}

/// A role of AWS, and the session to ask for.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct AssumeRole {
    /// The ARN of the role.
    pub role_arn: String,
    /// The name of the session in the logs of AWS.
    pub session_name: Option<String>,
    /// The external ID that the role asks for.
    pub external_id: Option<String>,
    /// The duration of a session, in seconds.
    pub duration: Option<u64>,
    /// An IAM policy that restricts the session.
    pub policy: Option<String>,
    /// The ARNs of managed policies that restrict it.
    #[serde(default)]
    pub policy_arns: Vec<String>,
    /// The tags of the session.
    #[serde(default)]
    pub tags: BTreeMap<String, String>,
    /// The keys of the tags that further sessions inherit.
    #[serde(default)]
    pub transitive_tag_keys: Vec<String>,
    /// The person or job behind the session.
    #[serde(default)]
    pub source_identity: Option<String>,
}

/// An access key and its secret.
#[derive(Clone, PartialEq, Eq)]
pub struct StaticKeys {
    /// The access key.
    pub access: String,
    /// The secret key.
    pub secret: String,
    /// The token of the session, if the keys are temporary.
    pub token: Option<String>,
}

impl StateLocation {
    /// Returns true if the specification contains credentials.
    pub fn has_keys(&self) -> bool {
        match self {
            Self::Local(_) => false,
            Self::Bucket(bucket) => bucket.keys.is_some() || bucket.settings.has_secrets(),
        }
    }

    /// Returns a name that includes the endpoint, so that buckets with the same name differ.
    pub fn full_name(&self) -> String {
        if let Self::Bucket(bucket) = self
            && let Some(endpoint) = &bucket.endpoint
        {
            return format!("{bucket} at {endpoint}");
        }
        self.to_string()
    }
}

impl fmt::Display for StateLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Local(path) if path.is_absolute() || path.starts_with("..") => {
                path.display().fmt(f)
            }
            Self::Local(path) => {
                write!(f, "./{}", path.strip_prefix(".").unwrap_or(path).display())
            }
            Self::Bucket(bucket) => bucket.fmt(f),
        }
    }
}

impl fmt::Display for BucketLocation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let start = match self.cloud {
            Cloud::Aws => "s3://".to_owned(),
            Cloud::Azure => format!("az://{}/", self.account),
            Cloud::Google => "gs://".to_owned(),
        };
        f.write_str(format!("{start}{}/{}", self.bucket, self.prefix).trim_end_matches('/'))
    }
}

impl fmt::Debug for StaticKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StaticKeys(sensitive)")
    }
}

/// Returns true for the name or the ARN of an S3 bucket.
pub fn is_bucket_name(name: &str) -> bool {
    name.starts_with("arn:") || !name.is_empty() && !name.contains(['/', ' '])
}

/// Returns true for names between single slashes. Stores and proxies fold `a//b` and `a/../b`, and
/// would then list other keys than were written.
pub fn is_prefix(prefix: &str) -> bool {
    let mut names = prefix.trim_matches('/').split_terminator('/');
    names.all(|name| !matches!(name, "" | "." | "..") && !name.contains(char::is_control))
}

/// Returns true for a URL without a password or a query, so that messages can show it.
pub fn is_endpoint(url: &str) -> bool {
    let rest = url.strip_prefix("https://").or(url.strip_prefix("http://"));
    rest.is_some_and(|rest| !rest.is_empty() && !rest.contains(['@', '?', ' ']))
}

/// Returns true for the name of a storage account, which becomes part of a host name.
pub fn is_account_name(name: &str) -> bool {
    (3..=24).contains(&name.len()) && name.chars().all(|c| matches!(c, 'a'..='z' | '0'..='9'))
}

/// Returns true for the name of a container or of a bucket of Google, which becomes part of a URL.
pub fn is_plain_name(name: &str) -> bool {
    name.starts_with(|c: char| c.is_ascii_alphanumeric())
        && name
            .chars()
            .all(|c| matches!(c, 'a'..='z' | '0'..='9' | '-' | '_' | '.'))
}
