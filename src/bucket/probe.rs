//! Probes which conditions a store supports, before pravo first writes to it.

use crate::Store;
use crate::service::{Deleted, IfMatch, Tag};
use pravo_store::Error;
use pravo_store::cache::write_file;
use serde::{Deserialize, Serialize};
use std::io::Write;
use std::path::PathBuf;
use uuid::Uuid;

/// The time for which the result of a probe is cached, in milliseconds.
const GOOD_FOR: u64 = 3_600_000;

/// The key under which the result of the last probe serves machines without a cache. The number
/// names its encoding.
pub(crate) const NOTE: &str = "cache/probe.1";

/// The time of a probe in milliseconds, and what it has found unless it has failed.
type ProbeResult = (i64, Option<Support>);

/// The ways in which usable stores differ.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Support {
    /// True if the store takes ETags in quotes. Old versions of Ceph do not.
    pub quoted: bool,
    /// True if the store deletes only an object that exists and has the given ETag.
    pub conditional_deletes: bool,
    /// True if the store refuses `If-Match` on a missing object instead of creating it.
    pub refuses_missing: bool,
}

impl Store {
    /// Returns the result of a recent probe, or of a new one.
    pub(crate) async fn support(&self) -> Result<Support, Error> {
        let find = || async {
            if let Some(support) = self.cached_support() {
                return Ok(support);
            }
            if let Some(support) = self.noted_support().await {
                return Ok(support);
            }

            let support = self.probe().await?;
            self.leave_note(support).await;
            Ok(support)
        };
        self.support.get_or_try_init(find).await.copied()
    }

    fn support_file(&self) -> Option<PathBuf> {
        Some(
            self.options
                .cache
                .as_ref()?
                .join(self.requests.cache_name(false)),
        )
    }

    fn cached_support(&self) -> Option<Support> {
        let bytes = std::fs::read(self.support_file()?).ok()?;
        self.if_recent(postcard::from_bytes_exact(&bytes).ok()?)
    }

    /// Returns what another machine has found. A copy of the bucket on another store has the note
    /// too, so that names the endpoint.
    async fn noted_support(&self) -> Option<Support> {
        let bytes = self.requests.get_cache(NOTE).await?;
        let (store, result): (String, ProbeResult) = postcard::from_bytes_exact(&bytes).ok()?;
        let support = self
            .if_recent(result)
            .filter(|_| store == self.requests.cache_name(false))?;
        self.cache(result);
        Some(support)
    }

    fn if_recent(&self, (at, support): ProbeResult) -> Option<Support> {
        support.filter(|_| self.options.clock.now().unix_ms().abs_diff(at) < GOOD_FOR)
    }

    fn cache(&self, result: ProbeResult) {
        if let (Some(file), Ok(bytes)) = (self.support_file(), postcard::to_vec(&result))
            && let Err(error) = write_file(&file, |file| file.write_all(&bytes))
        {
            tracing::debug!(%error, "the next command probes the store again");
        }
    }

    pub(crate) async fn probe(&self) -> Result<Support, Error> {
        let key = probe_key();
        let found = self.try_conditions(&key).await;
        let cleared = self.requests.delete(&key, None).await;
        let found = found.and_then(|support| cleared.map(|_| support));

        self.cache((
            self.options.clock.now().unix_ms(),
            found.as_ref().ok().copied(),
        ));
        if matches!(found, Err(Error::Unfit { .. })) {
            self.requests.delete(NOTE, None).await.ok();
        }
        found
    }

    async fn leave_note(&self, support: Support) {
        let result: ProbeResult = (self.options.clock.now().unix_ms(), Some(support));
        if let Ok(note) = postcard::to_vec(&(self.requests.cache_name(false), result)) {
            self.requests.put_cache(NOTE, note).await;
        }
    }

    async fn try_conditions(&self, key: &str) -> Result<Support, Error> {
        let Some(first) = self.put(key, b"1", None, true).await? else {
            return Err(self.unfit("refuses If-None-Match on PUT for a new object"));
        };
        if self.put(key, b"2", None, true).await?.is_some() {
            return Err(self.unfit("ignores If-None-Match on PUT"));
        }
        let (second, quoted) = self.replace_either_way(key, &first).await?;
        if self
            .put(key, b"4", Some(first.clone()), quoted)
            .await?
            .is_some()
        {
            return Err(self.unfit("ignores If-Match on PUT"));
        }
        let (old, right) = (
            IfMatch {
                tag: &first,
                quoted,
            },
            IfMatch {
                tag: &second,
                quoted,
            },
        );
        let is_refused = |answer| matches!(answer, Deleted::No | Deleted::Perhaps);
        let conditional_deletes = is_refused(self.requests.delete(key, Some(old)).await?)
            && self.delete_if(key, right).await.unwrap_or(false)
            && is_refused(self.requests.delete(key, Some(right)).await?);
        if !conditional_deletes {
            self.requests.delete(key, None).await?;
        }
        let refuses_missing = self.put(key, b"5", Some(second), quoted).await?.is_none();
        Ok(Support {
            quoted,
            // Needs both, or a late renewal would create a deleted lock again.
            conditional_deletes: conditional_deletes && refuses_missing,
            refuses_missing,
        })
    }

    /// Returns true if a request that deletes many objects leaves one that has another tag. Only a
    /// large apply needs to know, so this is probed apart.
    pub(crate) async fn checks_tags_in_bulk(&self) -> Result<bool, Error> {
        let Support {
            quoted,
            conditional_deletes,
            ..
        } = self.support().await?;
        let probe = || async {
            let key = probe_key();
            let found = self.try_wrong_tag_in_bulk(&key, quoted).await;
            self.requests.delete(&key, None).await.and(found)
        };
        Ok(conditional_deletes
            && self.requests.deletes_many()
            && *self.checks_tags_in_bulk.get_or_try_init(probe).await?)
    }

    async fn try_wrong_tag_in_bulk(&self, key: &str, quoted: bool) -> Result<bool, Error> {
        let Some(first) = self.put(key, b"1", None, quoted).await? else {
            return Ok(false);
        };
        self.put(key, b"2", Some(first.clone()), quoted).await?;

        let deleted = self
            .requests
            .delete_many(&[(
                key,
                IfMatch {
                    tag: &first,
                    quoted,
                },
            )])
            .await;
        Ok(deleted.is_some_and(|keys| keys.is_empty()) && self.requests.get(key).await?.is_some())
    }

    async fn replace_either_way(&self, key: &str, tag: &Tag) -> Result<(Tag, bool), Error> {
        for quoted in [true, false] {
            if let Some(next) = self.put(key, b"3", Some(tag.clone()), quoted).await? {
                return Ok((next, quoted));
            }
        }
        Err(self.unfit("refuses If-Match on PUT with the right ETag"))
    }

    fn unfit(&self, fault: &str) -> Error {
        Error::Unfit {
            backend: self.requests.backend.clone(),
            problem: format!(
                "cannot be locked: its store {fault}; use a store with conditional writes"
            ),
        }
    }
}

fn probe_key() -> String {
    format!("locks/.probe-{}", Uuid::new_v4())
}

#[cfg(test)]
mod tests {
    use super::{ProbeResult, Support};

    /// Builds of different ages share the note. These are the bytes that postcard 1.2 writes.
    #[test]
    fn the_note_of_an_earlier_build_says_the_same() {
        let bytes = b"\x05store\x80\xc0\xe2\x85\xe3h\x01\x01\x00\x01";
        let support = Support {
            quoted: true,
            conditional_deletes: false,
            refuses_missing: true,
        };

        let note: (String, ProbeResult) = postcard::from_bytes_exact(bytes).unwrap();
        assert_eq!(note, ("store".into(), (1_800_000_000_000, Some(support))));
    }
}
