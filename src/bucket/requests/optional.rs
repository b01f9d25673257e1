//! Requests that only save other requests. Each is sent once, and a failure is only logged.

use super::failure::Failure;
use super::{IfMatch, Requests, in_time};
use crate::lock;
use aws_sdk_s3::Client;
use aws_sdk_s3::types::{Delete, ObjectIdentifier};
use std::collections::HashSet;

impl Requests {
    /// Reads an object that is only a cache.
    pub(crate) async fn get_cache(&self, key: &str) -> Option<Vec<u8>> {
        let found = self
            .once("read", key, |client| self.send_get(client, key))
            .await??;
        Some(found.bytes)
    }

    /// Writes an object that is only a cache, without a condition.
    pub(crate) async fn put_cache(&self, key: &str, bytes: Vec<u8>) {
        let send = |client: Client| async move {
            let size = bytes.len();
            let request = client
                .put_object()
                .bucket(&self.location.bucket)
                .key(self.whole(key))
                .body(bytes.into());
            Ok(in_time(size, request.send()).await??)
        };
        self.once("write", key, send).await;
    }

    /// Deletes up to 1,000 objects, each under its condition. Returns the keys that the store
    /// reports as deleted.
    pub(crate) async fn delete_many(
        &self,
        objects: &[(&str, IfMatch<'_>)],
    ) -> Option<HashSet<String>> {
        let mut body = Delete::builder();
        for (key, condition) in objects {
            let object = ObjectIdentifier::builder()
                .key(self.whole(key))
                .e_tag(condition.header());
            body = body.objects(object.build().ok()?);
        }
        let body = body.build().ok()?;

        let send = |client: Client| async move {
            let request = client
                .delete_objects()
                .bucket(&self.location.bucket)
                .delete(body);
            Ok(in_time(0, request.send()).await??)
        };
        let answer = self.once("delete", "many objects", send).await?;

        let keys = answer
            .deleted()
            .iter()
            .filter_map(|it| it.key()?.strip_prefix(&self.location.prefix));
        Some(keys.map(str::to_owned).collect())
    }

    async fn once<T, F>(&self, verb: &str, key: &str, send: impl FnOnce(Client) -> F) -> Option<T>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let client = lock(&self.client).clone().ok()?;
        match Box::pin(send(client)).await {
            Ok(answer) => Some(answer),
            Err(failure) => {
                let text = self.secrets.mask(failure.text);
                tracing::debug!(verb, key, text, "an optional request failed");
                None
            }
        }
    }
}
