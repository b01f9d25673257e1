//! Authorises, sends and meters the requests of OpenDAL, and checks the answers.

use super::login::{Grant, Login};
use super::settings::Settings;
use super::web::{Refusal, Web};
use super::{azure, google};
use crate::Options;
use crate::failure::{Api, Cause, Failure, Meaning};
use crate::meter::Meter;
use bytes::Bytes;
use futures_util::stream;
use http::request::Builder;
use http::{Method, Request, Response, StatusCode};
use opendal_core::raw::{Operation, percent_encode_path};
use opendal_core::{Buffer, Error, ErrorKind, HttpBody, HttpTransport};
use pravo_model::BucketLocation;
use pravo_model::meta::Cloud;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

/// The version of Azure's interface, for the requests that OpenDAL does not build.
const AZURE_VERSION: &str = "2022-11-02";

#[derive(Clone)]
pub(super) struct Transport {
    pub(super) endpoint: String,
    settings: Arc<Settings>,
    web: Web,
    login: Login,
    meter: Meter,
    has_seen_bucket: Arc<AtomicBool>,
}

impl Transport {
    pub(super) fn new(
        location: &BucketLocation,
        options: &Options,
        meter: Meter,
    ) -> Result<Self, Failure> {
        let settings = Settings::new(location, options);
        let endpoint = match location.cloud {
            Cloud::Google => google::endpoint(&settings),
            _ => azure::endpoint(&settings)?,
        };
        if !pravo_model::meta::is_endpoint(&endpoint) {
            return Err(Failure::permanent(
                "the endpoint is not a URL without a password or a query",
            ));
        }

        Ok(Self {
            endpoint: endpoint.trim_end_matches('/').to_owned(),
            settings: Arc::new(settings),
            web: Web::new(options.logins.secrets.clone())?,
            login: options.logins.of(location).blobs,
            meter,
            has_seen_bucket: Arc::default(),
        })
    }

    pub(super) fn is_google(&self) -> bool {
        self.settings.location.cloud == Cloud::Google
    }

    /// Returns true if any request has succeeded.
    pub(super) fn has_seen_bucket(&self) -> bool {
        self.has_seen_bucket.load(Ordering::Relaxed)
    }

    pub(super) async fn log_out(&self) {
        *self.login.lock().await = None;
    }

    /// Asks Azure for the blob with exactly this name. Returns `None` if there is none.
    pub(super) async fn ask_for_blob(
        &self,
        method: Method,
        name: &str,
    ) -> Result<Option<Response<Bytes>>, Failure> {
        let response = self
            .send_own(self.blob_request(method, name, ""), &[], &["BlobNotFound"])
            .await?;
        Ok(response.status().is_success().then_some(response))
    }

    /// Starts a request for the blob with exactly this name. A query begins with `?`.
    pub(super) fn blob_request(&self, method: Method, name: &str, query: &str) -> Builder {
        // With its slashes encoded, nothing on the way takes the name for a path to clean.
        let name = percent_encode_path(name).replace('/', "%2F");
        let container = &self.settings.location.bucket;
        Request::builder()
            .method(method)
            .uri(format!("{}/{container}/{name}{query}", self.endpoint))
            .header("x-ms-version", AZURE_VERSION)
    }

    /// Sends such a request. A refusal is a failure, unless its code is one of those `expected`.
    pub(super) async fn send_own(
        &self,
        request: Builder,
        body: &[u8],
        expected: &[&str],
    ) -> Result<Response<Bytes>, Failure> {
        let request = request
            .header("content-length", body.len())
            .body(Buffer::from(body.to_vec()))
            .map_err(|error| Failure::permanent(error.to_string()))?;

        let response = self.send(request).await?;
        if response.status().is_success()
            || expected.contains(&Refusal::read(&response).code.as_str())
        {
            return Ok(response);
        }
        Err(self.error_of(&response, None).into())
    }

    async fn send(&self, request: Request<Buffer>) -> Result<Response<Bytes>, Failure> {
        let (mut head, body) = request.into_parts();
        if self.is_google() {
            google::name_kms_key(&self.settings, &mut head)?;
        }
        // Credentials go only to the endpoint, because the URL of an upload may name another host.
        if head
            .uri
            .to_string()
            .starts_with(&format!("{}/", self.endpoint))
        {
            self.grant().await?.authorise(&mut head).await?;
        }

        self.meter.note_request(body.len() as u64);
        let response = self
            .web
            .send(Request::from_parts(head, body.to_bytes()))
            .await?;
        let date = response
            .headers()
            .get("date")
            .and_then(|it| it.to_str().ok());
        self.meter.note_answer(response.body().len() as u64, date);
        Ok(response)
    }

    /// Returns the credentials. If there are none, one request logs in for all.
    async fn grant(&self) -> Result<Grant, Failure> {
        let mut login = self.login.lock().await;
        if let Some(grant) = login.as_ref() {
            return Ok(grant.clone());
        }

        let granted = if self.is_google() {
            Box::pin(google::log_in(&self.settings, &self.web)).await
        } else {
            Box::pin(azure::log_in(&self.settings, &self.web)).await
        };
        let grant = granted.map_err(|failure| failure.with_context("no credentials"))?;
        Ok(login.insert(grant).clone())
    }

    fn error_of(&self, response: &Response<Bytes>, operation: Option<Operation>) -> Error {
        let refusal = Refusal::read(response);
        let answer = refusal.answer(if self.is_google() {
            Api::Google
        } else {
            Api::Azure
        });
        match answer.meaning() {
            Meaning::Missing if operation != Some(Operation::List) => {
                return Error::new(ErrorKind::NotFound, "the object does not exist");
            }
            Meaning::LostRace => {
                return Error::new(ErrorKind::ConditionNotMatch, "the condition does not hold");
            }
            Meaning::Missing | Meaning::Failed(_) => {}
        }

        let cause = answer.cause();
        let advice = match cause {
            Cause::Temporary | Cause::Busy => "try again later",
            Cause::Full => "make room in the store",
            _ if self.is_google() => google::advice(answer),
            _ => azure::advice(answer),
        };
        wrap(refusal.failure("the store", cause).with_advice(advice))
    }
}

impl HttpTransport for Transport {
    async fn fetch(&self, request: Request<Buffer>) -> Result<Response<HttpBody>, Error> {
        let operation = request.extensions().get::<Operation>().copied();
        let is_listing = operation == Some(Operation::List);
        let response = self.send(request).await.map_err(wrap)?;

        // Google answers a part of a large upload with 308.
        let wants_more = response.status() == StatusCode::PERMANENT_REDIRECT
            && self.is_google()
            && operation == Some(Operation::Write);
        if !response.status().is_success() && !wants_more {
            return Err(self.error_of(&response, operation));
        }

        // OpenDAL would take the page of a proxy for an empty listing, or ask for it without end.
        let mark = if self.is_google() {
            "storage#objects"
        } else {
            "<NextMarker"
        };
        if is_listing && !String::from_utf8_lossy(response.body()).contains(mark) {
            return Err(wrap(Failure::permanent(
                "the store's response is no listing; check the endpoint",
            )));
        }

        self.has_seen_bucket.store(true, Ordering::Relaxed);
        Ok(response.map(|body| HttpBody::new(stream::iter([Ok(Buffer::from(body))]), None)))
    }
}

/// Carries a failure through OpenDAL.
fn wrap(failure: Failure) -> Error {
    Error::new(ErrorKind::Unexpected, "the request failed").set_source(failure)
}
