//! Conditional writes and deletes whose outcome is known, also after a lost answer.
//!
//! Each write carries a nonce. After a refusal the object is read back: with that nonce the write
//! is done, and if the condition still holds it is sent again.
//!
//! Some stores ignore the condition on deletes. A delete there writes [`FREE`] over the object,
//! which every reader treats as absent.

use crate::freed::LOCKS;
use crate::service::{Deleted, Fetched, IfMatch, Listed, Tag};
use crate::{AT_ONCE, Store, lock};
use pravo_store::{Error, META, Object, PLANS, RECORDS, Version, WriteOutcome};
use std::sync::atomic::Ordering;
use uuid::Uuid;

/// The body of an object that counts as deleted.
const FREE: &[u8] = b"{\"kind\":\"free\"}\n";

/// The MD5 of that body, which most stores list as its tag.
const FREE_TAG: &str = "c2c0521bb3b7d04f3822ee37c0f37f0e";

/// The maximum number of times that a refused write is sent while its condition holds.
const ROUNDS: u32 = 8;

/// The maximum number of objects that one request deletes.
const MAX_IN_BULK: usize = 1000;

impl Fetched {
    pub(crate) fn is_free(&self) -> bool {
        self.bytes == FREE
    }

    /// Returns the object, unless it counts as deleted.
    pub(crate) fn into_object(self) -> Option<Object> {
        (!self.is_free()).then(|| Object {
            version: self.tag.version(),
            bytes: self.bytes,
        })
    }
}

impl Store {
    /// Writes an object if it has the tag, or if it does not exist.
    pub(crate) async fn write(
        &self,
        key: &str,
        bytes: &[u8],
        over: Option<Tag>,
    ) -> Result<WriteOutcome, Error> {
        let support = self.support().await?;
        // Some stores would create a missing object. That does no harm to the log, which a run
        // writes again after a pruning, or to a lock or record that is being deleted.
        let is_freed = bytes == FREE && (key.starts_with(LOCKS) || key.starts_with(RECORDS));
        let must_exist = over.is_some() && !key.starts_with("txn/") && !is_freed;
        if must_exist && !support.refuses_missing && self.requests.get(key).await?.is_none() {
            return Ok(WriteOutcome::Refused);
        }
        let tag = self.put(key, bytes, over, support.quoted).await?;
        Ok(tag.map_or(WriteOutcome::Refused, |tag| {
            WriteOutcome::Done(tag.version())
        }))
    }

    pub(crate) async fn put(
        &self,
        key: &str,
        bytes: &[u8],
        over: Option<Tag>,
        quoted: bool,
    ) -> Result<Option<Tag>, Error> {
        let nonce = self.nonce_for(key, bytes, over.as_ref());
        let mut condition = match &over {
            Some(tag) => Some(tag.clone()),
            None => self.freed_lock(key).await?,
        };
        for round in 0..ROUNDS {
            let if_match = condition.as_ref().map(|tag| IfMatch { tag, quoted });
            let tag = match self.requests.put(key, bytes, &nonce, if_match).await? {
                Some(tag) => tag,
                None => match self.requests.get(key).await? {
                    Some(found) if self.is_own_write(key, &found, bytes, &nonce).await? => {
                        found.tag
                    }
                    found if holds(over.as_ref(), found.as_ref()) => {
                        condition = found.map(|found| found.tag);
                        if round > 0 {
                            self.requests.pause(round - 1).await;
                        }
                        continue;
                    }
                    _ => break,
                },
            };
            if key == META {
                self.note_own_head(&tag, bytes, &nonce);
            }
            return Ok(Some(tag));
        }
        Ok(None)
    }

    /// Returns the nonce for a write. The encryption key of the local copy is derived from the
    /// nonce of `meta.json`, so that nonce needs more bits than one UUID has.
    fn nonce_for(&self, key: &str, bytes: &[u8], over: Option<&Tag>) -> String {
        let fresh = format!("{}{}", Uuid::new_v4().simple(), Uuid::new_v4().simple());
        over.filter(|_| key == META)
            .and_then(|tag| lock(&self.copy).nonce_with_old_secret(tag, bytes, &fresh))
            .unwrap_or(fresh)
    }

    /// Returns true if an object is the result of the write with these bytes and this nonce.
    async fn is_own_write(
        &self,
        key: &str,
        found: &Fetched,
        bytes: &[u8],
        nonce: &str,
    ) -> Result<bool, Error> {
        Ok(
            found.bytes == bytes
                && self.requests.nonce(key, found).await?.as_deref() == Some(nonce),
        )
    }

    /// The tag of a freed lock, on a store that keeps these. Asking first spares a refused write,
    /// after which MinIO closes the connection.
    async fn freed_lock(&self, key: &str) -> Result<Option<Tag>, Error> {
        let keeps = self
            .support
            .get()
            .is_some_and(|support| !support.conditional_deletes);
        if !keeps || !key.starts_with(LOCKS) {
            return Ok(None);
        }
        if lock(&self.freed).knows(key) {
            return Ok(lock(&self.freed).take(key));
        }
        Ok(self
            .requests
            .get(key)
            .await?
            .filter(Fetched::is_free)
            .map(|found| found.tag))
    }

    /// Deletes the object if it has this tag. Returns true if it was deleted.
    pub(crate) async fn delete(&self, key: &str, tag: Tag) -> Result<bool, Error> {
        let support = self.support().await?;
        if support.conditional_deletes {
            return self
                .delete_if(
                    key,
                    IfMatch {
                        tag: &tag,
                        quoted: support.quoted,
                    },
                )
                .await;
        }
        let WriteOutcome::Done(freed) = self.write(key, FREE, Some(tag)).await? else {
            return Ok(false);
        };
        // Nobody makes these again while the caller holds their lock or claim. A freed lock has to
        // stay: a plain delete could hit the lock of the next holder.
        if key.starts_with(RECORDS) || key.starts_with(PLANS) {
            self.requests.delete(key, None).await?;
        } else if let Some(tag) = Tag::new(freed.as_str()) {
            lock(&self.freed).insert(key, tag);
        }
        Ok(true)
    }

    pub(crate) async fn delete_if(&self, key: &str, condition: IfMatch<'_>) -> Result<bool, Error> {
        let mut may_be_done = false;
        for round in 0..ROUNDS {
            match self.requests.delete(key, Some(condition)).await? {
                Deleted::Yes => return Ok(true),
                answer => may_be_done |= answer == Deleted::Perhaps,
            }
            match self.requests.get(key).await? {
                Some(found) if found.tag == *condition.tag => self.requests.pause(round).await,
                None if may_be_done => {
                    self.has_assumed_delete.store(true, Ordering::Relaxed);
                    return Ok(true);
                }
                _ => return Ok(false),
            }
        }
        Err(self
            .requests
            .failed("delete", key, "the store refuses a condition that holds"))
    }

    /// Deletes objects with few requests, where the store checks the tag of each. Returns true for
    /// each that is known to be deleted.
    pub(crate) async fn delete_in_bulk(
        &self,
        objects: Vec<(String, Version)>,
    ) -> Result<Vec<bool>, Error> {
        if objects.len() <= AT_ONCE || !self.checks_tags_in_bulk().await? {
            return Ok(vec![false; objects.len()]);
        }
        let quoted = self.support().await?.quoted;

        let mut results = Vec::with_capacity(objects.len());
        for batch in objects.chunks(MAX_IN_BULK) {
            let tagged =
                Vec::from_iter(batch.iter().filter_map(|(key, version)| {
                    Some((key.as_str(), Tag::new(version.as_str())?))
                }));
            let conditions = Vec::from_iter(
                tagged
                    .iter()
                    .map(|(key, tag)| (*key, IfMatch { tag, quoted })),
            );
            let deleted = self
                .requests
                .delete_many(&conditions)
                .await
                .unwrap_or_default();

            deleted.iter().for_each(|key| self.note_deleted(key));
            results.extend(batch.iter().map(|(key, _)| deleted.contains(key)));
        }
        Ok(results)
    }

    /// Rewrites metadata that another program copied into the bucket, so that it has a nonce.
    pub(crate) async fn give_head_a_nonce(&self) -> Result<(), Error> {
        if lock(&self.copy).lacks_nonce()
            && let Some(head) = self.requests.get(META).await?
            && self.requests.nonce(META, &head).await?.is_none()
        {
            self.write(META, &head.bytes, Some(head.tag)).await?;
        }
        Ok(())
    }

    /// Lists the objects that are not freed.
    pub(crate) async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
    ) -> Result<Vec<Listed>, Error> {
        let has_free_tag = |listed: &Listed| listed.tag.as_ref().map(Tag::as_str) == Some(FREE_TAG);
        let all = self.requests.list(prefix, after).await?.into_iter();
        let (mut freed, mut rest): (Vec<_>, Vec<_>) = all.partition(has_free_tag);
        // A store that encrypts gives other tags.
        let may_be_free = |listed: &Listed| listed.size == FREE.len();
        // No lock is that short, so these need not be read.
        let is_free_lock = |it: &mut Listed| may_be_free(it) && it.key.starts_with(LOCKS);
        freed.extend(rest.extract_if(.., is_free_lock));
        let keys = rest.iter().filter(|listed| may_be_free(listed));
        let keys = keys.map(|listed| listed.key.clone()).collect();
        let mut found = self.get_many(keys).await?.into_iter();
        freed.extend(rest.extract_if(.., |listed| {
            may_be_free(listed) && found.next().flatten().is_none()
        }));
        if prefix == LOCKS {
            let tagged = |listed: Listed| Some((listed.key, listed.tag?));
            lock(&self.freed).set_all(freed.into_iter().filter_map(tagged).collect());
        }
        Ok(rest)
    }
}

/// Returns true if the condition of a write holds for what was found.
fn holds(over: Option<&Tag>, found: Option<&Fetched>) -> bool {
    match over {
        Some(tag) => found.is_some_and(|found| found.tag == *tag),
        None => found.is_none_or(Fetched::is_free),
    }
}
