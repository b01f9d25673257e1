//! The four requests that pravo needs, each retried while its failure may be temporary.

mod failure;
mod optional;

use crate::client::{Meter, Secrets, connect};
use crate::{Options, lock};
use aws_sdk_s3::Client;
use aws_sdk_s3::error::ProvideErrorMetadata;
use failure::{Cause, Failure, status};
use pravo_state::{BucketLocation, ClockAndRng, hash};
use pravo_store::{Error, Version};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The name of the metadata that holds the nonce of a write.
const NONCE: &str = "pravo-nonce";

/// The maximum number of attempts for a request. The pauses add up to about half a minute.
const ATTEMPTS: u32 = 14;

/// The maximum for a store that has never responded, or that another request has given up on.
const FEW_ATTEMPTS: u32 = 4;

/// The maximum number of times that a request reloads expired credentials.
const RENEWALS: u32 = 3;

/// An entity tag, without quotes. It is never empty: stores take that for "no condition".
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Tag(String);

impl Tag {
    /// Reads a tag. A proxy that compresses an answer puts `W/` before it.
    pub(crate) fn new(text: &str) -> Option<Self> {
        let bare = text.trim().trim_start_matches("W/").trim_matches('"');
        (!bare.is_empty()).then(|| Self(bare.to_owned()))
    }

    fn answered(text: Option<&str>) -> Result<Self, Failure> {
        text.and_then(Self::new)
            .ok_or_else(|| Failure::durability("the store's response has no ETag"))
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
    fn header(self) -> String {
        let quote = if self.quoted { "\"" } else { "" };
        format!("{quote}{}{quote}", self.tag.0)
    }
}

/// An object that was read.
pub(crate) struct Found {
    pub(crate) bytes: Vec<u8>,
    pub(crate) tag: Tag,
    pub(crate) nonce: Option<String>,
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

pub(crate) struct Requests {
    pub(crate) backend: String,
    pub(crate) meter: Meter,
    location: BucketLocation,
    endpoint: Option<String>,
    /// The client, or what is wrong with the configuration of AWS.
    client: Mutex<Result<Client, String>>,
    secrets: Secrets,
    clock: Arc<dyn ClockAndRng>,
    attempts: u32,
    has_proxy: bool,
    has_given_up: AtomicBool,
}

impl Requests {
    pub(crate) async fn new(location: BucketLocation, options: &Options) -> Self {
        let (meter, secrets) = (Meter::default(), Secrets::default());
        let (client, endpoint) = connect(&location, options.has_proxy, &meter, &secrets).await;
        Self {
            backend: location.to_string(),
            meter,
            location,
            endpoint,
            client: Mutex::new(client),
            secrets,
            clock: Arc::clone(&options.clock),
            attempts: options.attempts.unwrap_or(ATTEMPTS),
            has_proxy: options.has_proxy,
            has_given_up: AtomicBool::new(false),
        }
    }

    /// Returns a file name for what is cached of the state, or of its whole bucket.
    pub(crate) fn cache_name(&self, of_state: bool) -> String {
        let what = if of_state {
            &self.backend
        } else {
            &self.location.bucket
        };
        hash::sha256_hex(format!("{what} {:?}", self.endpoint).as_bytes())
    }

    pub(crate) async fn get(&self, key: &str) -> Result<Option<Found>, Error> {
        self.repeat("read", key, |client, _| self.send_get(client, key))
            .await
    }

    async fn send_get(&self, client: Client, key: &str) -> Result<Option<Found>, Failure> {
        let request = client
            .get_object()
            .bucket(&self.location.bucket)
            .key(self.whole(key));
        let answer = match in_time(0, request.send()).await? {
            // Any other 404, as of a missing bucket or a proxy, says nothing of the object.
            Err(error) if error.code() == Some("NoSuchKey") => return Ok(None),
            answer => answer?,
        };
        let tag = Tag::answered(answer.e_tag())?;
        let nonce = answer.metadata().and_then(|all| all.get(NONCE)).cloned();
        let body = in_time(size(answer.content_length()), answer.body.collect()).await?;
        let bytes = body.map_err(|error| Failure::unreachable(&error))?.to_vec();
        Ok(Some(Found { bytes, tag, nonce }))
    }

    /// Writes an object if it has the tag, or if it does not exist. Returns no tag if the store
    /// refuses.
    pub(crate) async fn put(
        &self,
        key: &str,
        bytes: &[u8],
        nonce: &str,
        over: Option<IfMatch<'_>>,
    ) -> Result<Option<Tag>, Error> {
        self.repeat("write", key, |client, _| async move {
            let request = client
                .put_object()
                .bucket(&self.location.bucket)
                .key(self.whole(key))
                .content_type("application/json")
                .metadata(NONCE, nonce)
                .body(bytes.to_vec().into());
            let request = match over {
                Some(condition) => request.if_match(condition.header()),
                None => request.if_none_match("*"),
            };
            match in_time(bytes.len(), request.send()).await? {
                Err(error) if is_lost_race(status(&error), error.code()) => Ok(None),
                answer => Tag::answered(answer?.e_tag()).map(Some),
            }
        })
        .await
    }

    pub(crate) async fn delete(
        &self,
        key: &str,
        condition: Option<IfMatch<'_>>,
    ) -> Result<Deleted, Error> {
        self.repeat("delete", key, |client, attempt| async move {
            let request = client
                .delete_object()
                .bucket(&self.location.bucket)
                .key(self.whole(key));
            let Err(error) = in_time(
                0,
                request.set_if_match(condition.map(IfMatch::header)).send(),
            )
            .await?
            else {
                return Ok(Deleted::Yes);
            };
            match is_lost_race(status(&error), error.code()) {
                true if attempt > 1 => Ok(Deleted::Perhaps),
                true => Ok(Deleted::No),
                false if status(&error) == Some(501) && condition.is_some() => {
                    Ok(Deleted::Unsupported)
                }
                false => Err(error.into()),
            }
        })
        .await
    }

    /// Lists the objects that start with a text and lie in no directory below it, sorted.
    pub(crate) async fn list(
        &self,
        prefix: &str,
        after: Option<&str>,
    ) -> Result<Vec<Listed>, Error> {
        Ok(self.list_with_directories(prefix, after).await?.0)
    }

    /// Like [`Self::list`], but also returns the names of the directories right below the prefix.
    pub(crate) async fn list_with_directories(
        &self,
        prefix: &str,
        after: Option<&str>,
    ) -> Result<(Vec<Listed>, Vec<String>), Error> {
        let mut all = Vec::new();
        let mut directories = Vec::new();
        let mut token = None::<String>;
        loop {
            let page = self
                .repeat("list", prefix, |client, _| {
                    let request = client
                        .list_objects_v2()
                        .bucket(&self.location.bucket)
                        .prefix(self.whole(prefix))
                        .delimiter("/")
                        .set_start_after(after.map(|key| self.whole(key)))
                        .set_continuation_token(token.clone());
                    async move { Ok(in_time(0, request.send()).await??) }
                })
                .await?;
            for entry in page.contents() {
                let key = entry
                    .key()
                    .and_then(|key| key.strip_prefix(&self.location.prefix));
                let Some(key) = key.filter(|key| key.starts_with(prefix)) else {
                    return Err(self.failed(
                        "list",
                        prefix,
                        "the store listed a key from elsewhere",
                    ));
                };
                all.push(Listed {
                    key: key.to_owned(),
                    tag: entry.e_tag().and_then(Tag::new),
                    size: size(entry.size()),
                });
            }
            let names = page
                .common_prefixes()
                .iter()
                .filter_map(|it| it.prefix()?.rsplit('/').nth(1));
            directories.extend(names.map(str::to_owned));
            match (page.is_truncated, page.next_continuation_token) {
                (Some(false), _) => break,
                (_, Some(next)) if Some(&next) != token.as_ref() => token = Some(next),
                _ => return Err(self.failed("list", prefix, "the store's listing breaks off")),
            }
        }
        // A store may ignore where it is told to start.
        all.retain(|listed| Some(listed.key.as_str()) > after);
        all.sort_by(|a, b| a.key.cmp(&b.key));
        Ok((all, directories))
    }

    async fn repeat<T, F>(
        &self,
        verb: &str,
        key: &str,
        send: impl Fn(Client, u32) -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let (mut attempt, mut renewals) = (1, 0);
        loop {
            let client = lock(&self.client).clone();
            let client = client.map_err(|problem| self.failed(verb, key, problem))?;
            let Failure { cause, text } = match Box::pin(send(client, attempt)).await {
                Ok(answer) => {
                    self.has_given_up.store(false, Ordering::Relaxed);
                    return Ok(answer);
                }
                Err(failure) => failure,
            };
            let text = self.secrets.mask(text);
            tracing::debug!(verb, key, attempt, text, "a request failed");
            if !self.tries_again(cause, attempt, renewals) {
                self.has_given_up
                    .fetch_or(cause != Cause::Durability, Ordering::Relaxed);
                return Err(self.failed(verb, key, text));
            }
            if cause == Cause::Expired {
                // Another program may have written new credentials meanwhile.
                let (client, _) = Box::pin(connect(
                    &self.location,
                    self.has_proxy,
                    &self.meter,
                    &self.secrets,
                ))
                .await;
                *lock(&self.client) = client;
                renewals += 1;
            }
            self.pause(attempt).await;
            attempt += 1;
        }
    }

    /// Returns true if a failed request should be retried, given the attempts and renewals so far.
    fn tries_again(&self, cause: Cause, attempt: u32, renewals: u32) -> bool {
        let can_pass = match cause {
            Cause::Durability => false,
            Cause::Expired => renewals < RENEWALS,
            Cause::Passing => true,
        };
        let is_down = self.meter.clock().is_none() || self.has_given_up.load(Ordering::Relaxed);
        can_pass && attempt < self.attempts && (!is_down || attempt < FEW_ATTEMPTS)
    }

    /// Waits twice as long after each attempt, with jitter so that commands fall out of step.
    pub(crate) async fn pause(&self, attempt: u32) {
        let [byte, ..] = self.clock.random();
        let pause = Duration::from_millis(10 << attempt.min(9));
        tokio::time::sleep(pause.mul_f64(0.5 + f64::from(byte) / 255.0)).await;
    }

    fn whole(&self, key: &str) -> String {
        format!("{}{key}", self.location.prefix)
    }

    pub(crate) fn failed(&self, verb: &str, key: &str, why: impl Into<String>) -> Error {
        let at = self
            .endpoint
            .as_ref()
            .map(|endpoint| format!(" at {endpoint}"));
        Error::Io {
            what: format!("{verb} {}/{key}{}", self.backend, at.unwrap_or_default()),
            source: std::io::Error::other(why.into()),
        }
    }
}

fn is_lost_race(status: Option<u16>, code: Option<&str>) -> bool {
    matches!(status, Some(409 | 412)) || code == Some("NoSuchKey")
}

fn size(stated: Option<i64>) -> usize {
    stated.and_then(|size| size.try_into().ok()).unwrap_or(0)
}

/// Gives a transfer 30 seconds, and one more for each 50 kB.
async fn in_time<T>(bytes: usize, work: impl Future<Output = T>) -> Result<T, Failure> {
    let limit = 30 + bytes as u64 / 50_000;
    let done = tokio::time::timeout(Duration::from_secs(limit), work).await;
    done.map_err(|_| Failure {
        cause: Cause::Passing,
        text: format!("no response within {limit} seconds"),
    })
}
