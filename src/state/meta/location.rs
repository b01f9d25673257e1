//! The location of a state: a directory or a bucket.

use serde::{Deserialize, Serialize};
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

/// A bucket and its connection settings. Settings that are not given come from the AWS
/// configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketLocation {
    /// The name of the bucket.
    pub bucket: String,
    /// The start of every key: empty, or with a final slash.
    pub prefix: String,
    /// The region.
    pub region: Option<String>,
    /// The URL of a store other than AWS.
    pub endpoint: Option<String>,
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
}

/// An access key and its secret.
#[derive(Clone, PartialEq, Eq)]
pub struct StaticKeys {
    /// The access key.
    pub access: String,
    /// The secret key.
    pub secret: String,
}

impl StateLocation {
    /// Returns true if the specification contains the access keys.
    pub fn has_keys(&self) -> bool {
        matches!(self, Self::Bucket(bucket) if bucket.keys.is_some())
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
        f.write_str(format!("s3://{}/{}", self.bucket, self.prefix).trim_end_matches('/'))
    }
}

impl fmt::Debug for StaticKeys {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("StaticKeys(sensitive)")
    }
}
