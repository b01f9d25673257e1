//! Lets the installer read modules from buckets, with the clients that states use.

use crate::storage::Storage;
use pravo_install::InstallError;
use pravo_install::modules::{Buckets, Receiver};
use pravo_model::BucketLocation;
use pravo_store::ObjectStore;
use std::fmt;

/// The credentials that are meant for the backend or the provider. Any module may name any bucket,
/// so it gets only the access token or the default credentials, as in OpenTofu.
const OF_BACKEND: &[&str] = &[
    "GOOGLE_BACKEND_CREDENTIALS",
    "GOOGLE_CREDENTIALS",
    "GOOGLE_BACKEND_IMPERSONATE_SERVICE_ACCOUNT",
    "GOOGLE_IMPERSONATE_SERVICE_ACCOUNT",
];

pub(super) struct ModuleBuckets(pub(super) Storage);

impl Buckets for ModuleBuckets {
    fn read(&self, bucket: &BucketLocation, key: &str) -> Result<Option<Vec<u8>>, InstallError> {
        let bucket = self.0.new_bucket_without(bucket, None, OF_BACKEND);
        let bucket = bucket.map_err(InstallError::unavailable)?;
        let found = self.0.wait(bucket.get(key));
        Ok(found.map_err(InstallError::unavailable)?.map(|it| it.bytes))
    }

    fn read_all(
        &self,
        bucket: &BucketLocation,
        receive: &mut Receiver<'_>,
    ) -> Result<(), InstallError> {
        let bucket = self.0.new_bucket_without(bucket, None, OF_BACKEND);
        let bucket = bucket.map_err(InstallError::unavailable)?;
        let keys = self.0.wait(bucket.all_keys());
        for key in keys.map_err(InstallError::unavailable)? {
            let found = self.0.wait(bucket.get(&key));
            if let Some(object) = found.map_err(InstallError::unavailable)? {
                receive(&key, &object.bytes)?;
            }
        }
        Ok(())
    }
}

impl fmt::Debug for ModuleBuckets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ModuleBuckets")
    }
}
