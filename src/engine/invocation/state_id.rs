//! Gives a state one identity, however its writer and its readers spell its location.

use super::Invocation;
use crate::other_roots::StateId;
use crate::platform::real_path;
use pravo_model::meta::Cloud;
use pravo_model::{BucketLocation, StateLocation};

/// The domains of the clouds' own endpoints, which all lead to the same buckets.
const CLOUD_DOMAINS: [&str; 4] = [
    ".amazonaws.com",
    ".api.aws",
    ".googleapis.com",
    ".blob.core.windows.net",
];

impl Invocation {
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
