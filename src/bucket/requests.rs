//! The four requests that pravo needs, each retried while its failure may be temporary.

mod optional;
mod tfstate;

pub use tfstate::{LockAnswer, LockPlace};

use crate::Options;
use crate::blobs::Blobs;
use crate::failure::{Cause, Failure, TRY_LATER};
use crate::meter::Meter;
use crate::s3::{JsonCall, S3, Surroundings};
use crate::secrets::Secrets;
use crate::service::{Change, Deleted, Fetched, Guard, IfMatch, Listed, Service, Tag};
use pravo_model::meta::Cloud;
use pravo_model::{BucketLocation, ClockAndRng, Time, hash};
use pravo_store::{Error, Retry, RetryBudget, SHORT_WAIT};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

/// The maximum number of attempts for a request outside of an apply. The pauses add up to about
/// half a minute.
const ATTEMPTS: u32 = 14;

/// The maximum for a store that has never responded, or that another request has given up on.
const FEW_ATTEMPTS: u32 = 4;

/// The time for which a login is tried again, although the store has never responded.
const LOGIN_TIME: Duration = Duration::from_secs(8);

/// The maximum number of times that a request reloads expired credentials.
const RENEWALS: u32 = 3;

/// The attempt after which the pauses of an apply stop growing, at under two seconds. So it soon
/// says that it waits, and notices both an interrupt and the end of an outage.
const LAST_GROWING_PAUSE: u32 = 7;

pub(crate) struct Requests {
    pub(crate) backend: String,
    pub(crate) meter: Meter,
    location: BucketLocation,
    service: Service,
    secrets: Secrets,
    clock: Arc<dyn ClockAndRng>,
    attempts: u32,
    retry_budget: RetryBudget,
    has_given_up: AtomicBool,
}

impl Requests {
    pub(crate) async fn new(location: BucketLocation, options: &Options) -> Result<Self, Failure> {
        let meter = Meter::default();
        let secrets = options.logins.secrets.clone();
        let service = match location.cloud {
            Cloud::Aws => {
                let s3 = S3::new(
                    location.clone(),
                    Surroundings {
                        has_proxy: options.has_proxy,
                        directory: options.directory.clone(),
                        login: options.logins.of(&location).aws,
                    },
                    meter.clone(),
                    secrets.clone(),
                );
                Service::S3(Box::new(s3.await))
            }
            Cloud::Azure | Cloud::Google => {
                Service::Blobs(Blobs::new(&location, options, meter.clone())?)
            }
        };

        Ok(Self {
            backend: location.to_string(),
            meter,
            location,
            service,
            secrets,
            clock: Arc::clone(&options.clock),
            attempts: options.attempts.unwrap_or(ATTEMPTS),
            retry_budget: options.retry_budget.clone(),
            has_given_up: AtomicBool::new(false),
        })
    }

    /// Returns a file name for what is cached of the state, or of its whole bucket.
    pub(crate) fn cache_name(&self, of_state: bool) -> String {
        let what = if of_state {
            &self.backend
        } else {
            &self.location.bucket
        };
        hash::sha256_hex(format!("{what} {:?}", self.service.endpoint()).as_bytes())
    }

    pub(crate) async fn get(&self, key: &str) -> Result<Option<Fetched>, Error> {
        let full_key = self.full_key(key);
        self.repeat("read", key, |_| self.service.get(&full_key))
            .await
    }

    /// Reads an object, unless it still has this tag.
    pub(crate) async fn get_if_changed(
        &self,
        key: &str,
        tag: &Tag,
    ) -> Result<Change<Fetched>, Error> {
        let full_key = self.full_key(key);
        self.repeat("read", key, |_| self.service.get_if_changed(&full_key, tag))
            .await
    }

    /// Returns the nonce of an object that was read. Outside S3 that takes a request, which finds
    /// none if the object has changed since.
    pub(crate) async fn nonce(&self, key: &str, found: &Fetched) -> Result<Option<String>, Error> {
        let Service::Blobs(blobs) = &self.service else {
            return Ok(found.nonce.clone());
        };
        let full_key = self.full_key(key);
        self.repeat("read", key, |_| blobs.nonce(&full_key, &found.tag))
            .await
    }

    /// Lets KMS decrypt a data key. Both keys are in base64.
    pub(crate) async fn decrypt(&self, call: &JsonCall) -> Result<String, Error> {
        let Service::S3(s3) = &self.service else {
            return Err(self.failed("decrypt a key for", "", "only AWS has KMS"));
        };
        let answer = self
            .repeat("decrypt a key for", "", |_| s3.call(call))
            .await?;
        Ok(answer["Plaintext"].as_str().unwrap_or_default().to_owned())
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
        let full_key = self.full_key(key);
        let guard = Some(Guard { over, nonce });
        self.repeat("write", key, |_| self.service.put(&full_key, bytes, guard))
            .await
    }

    pub(crate) async fn delete(
        &self,
        key: &str,
        condition: Option<IfMatch<'_>>,
    ) -> Result<Deleted, Error> {
        let full_key = &self.full_key(key);
        let send = |may_be_done| async move {
            match self.service.delete(full_key, condition).await? {
                Deleted::No if may_be_done => Ok(Deleted::Perhaps),
                answer => Ok(answer),
            }
        };
        self.repeat("delete", key, send).await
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
        let full_prefix = self.full_key(prefix);
        let full_after = after.map(|key| self.full_key(key));

        let mut all = Vec::new();
        let mut directories = Vec::new();
        let mut token = None::<String>;
        loop {
            let send = |_| {
                self.service
                    .list(&full_prefix, full_after.as_deref(), token.as_deref())
            };
            let page = self.repeat("list", prefix, send).await?;

            for mut object in page.objects {
                if !object.key.starts_with(&full_prefix) {
                    return Err(self.failed(
                        "list",
                        prefix,
                        "the store listed a key from elsewhere",
                    ));
                }
                object.key.drain(..self.location.prefix.len());
                all.push(object);
            }
            let names = page
                .directories
                .iter()
                .filter_map(|path| path.rsplit('/').nth(1));
            directories.extend(names.map(str::to_owned));

            token = page.next;
            if token.is_none() {
                break;
            }
        }

        // A store may ignore where it is told to start.
        all.retain(|listed| Some(listed.key.as_str()) > after);
        all.sort_by(|a, b| a.key.cmp(&b.key));
        Ok((all, directories))
    }

    /// Sends a request until it succeeds or is given up. `send` gets true if an earlier attempt
    /// may have been carried out.
    async fn repeat<T, F>(
        &self,
        verb: &str,
        key: &str,
        send: impl Fn(bool) -> F,
    ) -> Result<T, Error>
    where
        F: Future<Output = Result<T, Failure>>,
    {
        let sent_at = self.clock.now();
        let mut attempt = 1;
        let mut renewals = 0;
        let mut may_be_done = false;
        loop {
            let Failure { cause, text } = match Box::pin(self.attempt(send(may_be_done))).await {
                Ok(answer) => {
                    self.has_given_up.store(false, Ordering::Relaxed);
                    self.retry_budget.note_answer(attempt > 1);
                    return Ok(answer);
                }
                Err(failure) => failure,
            };
            let text = self.secrets.mask(text);
            tracing::debug!(verb, key, attempt, text, "a request failed");
            may_be_done |= cause == Cause::Temporary;

            let lasting = match cause {
                Cause::Denied => Some(io::ErrorKind::PermissionDenied),
                Cause::NoBucket => Some(pravo_store::Error::MISSING_BUCKET),
                _ => None,
            };
            if let Some(kind) = lasting {
                return Err(self.io_error(verb, key, io::Error::new(kind, text)));
            }

            let may_pass =
                cause.is_temporary() || cause == Cause::Full && self.retry_budget.has_results();
            let retry = if may_pass {
                let problem = self.failed(verb, key, text.trim_end_matches(TRY_LATER));
                self.retry_budget
                    .after_failure(sent_at, self.clock.now(), &problem.to_string())
            } else {
                Retry::AsUsual
            };
            match retry {
                Retry::Again => self.pause(attempt.min(LAST_GROWING_PAUSE)).await,
                Retry::AsUsual if self.tries_again(cause, attempt, renewals, sent_at) => {
                    if cause == Cause::Expired {
                        Box::pin(self.service.renew_credentials()).await;
                        renewals += 1;
                    }
                    self.pause(attempt).await;
                }
                Retry::AsUsual | Retry::GiveUp => {
                    self.has_given_up
                        .fetch_or(cause != Cause::Permanent, Ordering::Relaxed);
                    return Err(self.failed(verb, key, text));
                }
            }
            attempt += 1;
        }
    }

    /// Sends a request once. It is broken off if it holds up an apply that wants to end.
    async fn attempt<T>(
        &self,
        request: impl Future<Output = Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let mut request = std::pin::pin!(request);
        loop {
            match tokio::time::timeout(SHORT_WAIT, &mut request).await {
                Ok(answer) => return answer,
                Err(_) if self.retry_budget.has_run_out() => {
                    return Err(Failure::temporary("the store does not answer"));
                }
                Err(_) => {}
            }
        }
    }

    /// Returns true if a failed request should be retried, given the attempts and renewals so far.
    fn tries_again(&self, cause: Cause, attempt: u32, renewals: u32, sent_at: Time) -> bool {
        let can_pass = match cause {
            Cause::Denied | Cause::Full | Cause::NoBucket | Cause::Permanent => false,
            // Credentials that expire during a long wait still get their first renewal.
            Cause::Expired if renewals == 0 && attempt > self.attempts => return true,
            Cause::Expired => renewals < RENEWALS,
            Cause::LoginDown if self.clock.now().since(sent_at) < LOGIN_TIME => {
                return attempt < self.attempts;
            }
            Cause::Busy | Cause::LoginDown | Cause::NoCredentials | Cause::Temporary => true,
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

    fn full_key(&self, key: &str) -> String {
        format!("{}{key}", self.location.prefix)
    }

    pub(crate) fn failed(&self, verb: &str, key: &str, why: impl Into<String>) -> Error {
        self.io_error(verb, key, io::Error::other(why.into()))
    }

    fn io_error(&self, verb: &str, key: &str, source: io::Error) -> Error {
        let at = self
            .service
            .endpoint()
            .map(|endpoint| format!(" at {endpoint}"));
        Error::Io {
            what: format!("{verb} {}/{key}{}", self.backend, at.unwrap_or_default()),
            source,
        }
    }
}
