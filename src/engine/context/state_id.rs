//! Gives a state one identity, however its writer and its readers spell its location.

use super::Context;
use crate::platform::real_path;
use pravo_model::meta::Cloud;
use pravo_model::{BucketLocation, StateLocation};
use std::path::Path;

/// The domains of the clouds' own endpoints, which all lead to the same buckets.
const CLOUD_DOMAINS: [&str; 4] = [
    ".amazonaws.com",
    ".api.aws",
    ".googleapis.com",
    ".blob.core.windows.net",
];

/// The identity of a state, which need not exist. Regions and credentials are no part of it.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct StateId {
    /// The real path of its directory, or the URL of its prefix.
    pub(crate) path: String,
    /// The host of its store, unless that is a cloud's own.
    endpoint: Option<String>,
}

impl StateId {
    /// Returns the name by which the state of the root at `reader` records this state. It is the
    /// same in every clone.
    pub(crate) fn key_for(&self, reader: &Path) -> String {
        let place = if Path::new(&self.path).is_absolute() {
            pravo_model::file_path::relative(&reader.to_string_lossy(), &self.path)
        } else {
            self.path.clone()
        };
        pravo_model::hash::sha256_hex(place.as_bytes())
    }
}

impl Context {
    pub(crate) fn state_id(&self, location: &StateLocation) -> StateId {
        match location {
            StateLocation::Local(path) => StateId {
                path: real_path(&self.provider_dir.join(path))
                    .display()
                    .to_string(),
                endpoint: None,
            },
            StateLocation::Bucket(bucket) => StateId {
                path: bucket.to_string(),
                endpoint: self.endpoint_of(bucket),
            },
        }
    }

    fn endpoint_of(&self, bucket: &BucketLocation) -> Option<String> {
        let variables: &[&str] = match bucket.cloud {
            Cloud::Aws => &["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"],
            Cloud::Azure => &["AZURE_STORAGE_SERVICE_ENDPOINT"],
            Cloud::Google => &[
                "GOOGLE_BACKEND_STORAGE_CUSTOM_ENDPOINT",
                "GOOGLE_STORAGE_CUSTOM_ENDPOINT",
                "STORAGE_EMULATOR_HOST",
            ],
        };
        let from_variable = || {
            variables
                .iter()
                .find_map(|name| self.platform.variable(name))
        };
        let url = bucket
            .endpoint
            .clone()
            .or_else(from_variable)?
            .to_lowercase();

        let host = url
            .rsplit("://")
            .next()?
            .trim_end_matches('/')
            .trim_end_matches("/storage/v1");
        (!CLOUD_DOMAINS.iter().any(|domain| host.contains(domain))).then(|| host.to_owned())
    }
}
