//! Requests that only save other requests. Each is sent once, and a failure is only logged.

use super::Requests;
use crate::failure::Failure;
use crate::service::{IfMatch, Service};
use std::collections::HashSet;

impl Requests {
    /// Reads an object that is only a cache.
    pub(crate) async fn get_cache(&self, key: &str) -> Option<Vec<u8>> {
        let answer = Box::pin(self.service.get(&self.full_key(key))).await;
        Some(self.ignore_failure("read", key, answer)??.bytes)
    }

    /// Writes an object that is only a cache, without a condition.
    pub(crate) async fn put_cache(&self, key: &str, bytes: Vec<u8>) {
        let answer = Box::pin(self.service.put(&self.full_key(key), &bytes, None)).await;
        self.ignore_failure("write", key, answer);
    }

    /// Returns true if the store has a request for [`Self::delete_many`].
    pub(crate) fn deletes_many(&self) -> bool {
        matches!(self.service, Service::S3(_))
    }

    /// Deletes up to 1,000 objects, each under its condition. Returns the keys that the store
    /// reports as deleted.
    pub(crate) async fn delete_many(
        &self,
        objects: &[(&str, IfMatch<'_>)],
    ) -> Option<HashSet<String>> {
        let Service::S3(s3) = &self.service else {
            return None;
        };
        let objects = objects
            .iter()
            .map(|(key, condition)| (self.full_key(key), *condition))
            .collect();
        let answer = Box::pin(s3.delete_many(objects)).await;

        let deleted = self.ignore_failure("delete", "many objects", answer)?;
        let keys = deleted
            .iter()
            .filter_map(|key| key.strip_prefix(&self.location.prefix));
        Some(keys.map(str::to_owned).collect())
    }

    fn ignore_failure<T>(&self, verb: &str, key: &str, answer: Result<T, Failure>) -> Option<T> {
        match answer {
            Ok(answer) => Some(answer),
            Err(failure) => {
                let text = self.secrets.mask(failure.text);
                tracing::debug!(verb, key, text, "an optional request failed");
                None
            }
        }
    }
}
