//! Sends HTTP requests to a store or to a service that hands out tokens, and reads their errors.

use crate::failure::{Answer, Api, Cause, Failure, describe, in_time};
use crate::secrets::Secrets;
use aws_types::os_shim_internal::Env;
use bytes::Bytes;
use http::{Request, Response};
use pravo_model::encoding::decode;
use pravo_model::proxy::ProxyRules;
use reqwest::redirect::Policy;
use reqwest::{Client, ClientBuilder};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use std::time::Duration;
use url::{Url, form_urlencoded};

/// The time to wait for a connection to a metadata service, which most machines do not have.
const METADATA_TIMEOUT: Duration = Duration::from_secs(2);

/// The length above which a plain text is taken for a page and not for a message.
const LONGEST_MESSAGE: usize = 2000;

#[derive(Clone, Debug)]
pub(super) struct Web {
    client: Client,
    secrets: Secrets,
}

/// The answer of a service that hands out tokens.
#[derive(Deserialize)]
pub(super) struct Token {
    /// The aliases are the names that the Azure CLI, GitHub Actions and Azure Pipelines use.
    #[serde(alias = "accessToken", alias = "value", alias = "oidcToken")]
    pub(super) access_token: String,
}

impl Web {
    pub(super) fn new(secrets: Secrets) -> Result<Self, Failure> {
        let mut builder = Client::builder();
        if let Some(rules) = ProxyRules::read(|name| Env::real().get(name).ok()) {
            let proxy = reqwest::Proxy::custom(move |url| {
                rules.proxy_for(url.scheme(), url.host_str()?, url.port_or_known_default()?)
            });
            builder = builder.proxy(proxy);
        }
        Self::build(builder, secrets)
    }

    /// Returns a client for the metadata service of this machine, which must not go through a
    /// proxy.
    pub(super) fn for_metadata(&self) -> Result<Self, Failure> {
        let builder = Client::builder()
            .no_proxy()
            .connect_timeout(METADATA_TIMEOUT);
        Self::build(builder, self.secrets.clone())
    }

    fn build(builder: ClientBuilder, secrets: Secrets) -> Result<Self, Failure> {
        // A redirect could take credentials to another host.
        let client = builder
            .redirect(Policy::none())
            .user_agent("pravo")
            .build()?;
        Ok(Self { client, secrets })
    }

    /// Sends a request, and returns the whole answer whatever its status.
    pub(super) async fn send(&self, request: Request<Bytes>) -> Result<Response<Bytes>, Failure> {
        let length = request.body().len();
        let answer = in_time(length, self.client.execute(request.try_into()?)).await??;

        let mut response = Response::new(Bytes::new());
        *response.status_mut() = answer.status();
        *response.headers_mut() = answer.headers().clone();

        let length = answer.content_length().and_then(|it| it.try_into().ok());
        *response.body_mut() = in_time(length.unwrap_or(0), answer.bytes()).await??;
        Ok(response)
    }

    /// Sends a request of a login, and returns its JSON.
    pub(super) async fn ask<T: DeserializeOwned>(
        &self,
        request: http::request::Builder,
        body: String,
    ) -> Result<T, Failure> {
        let request = request
            .header("content-length", body.len())
            .body(Bytes::from(body))
            .map_err(|error| Failure::permanent(error.to_string()))?;
        let host = request.uri().host().unwrap_or_default().to_owned();

        let response = self.exchange(request).await?;
        serde_json::from_slice(response.body())
            .map_err(|_| Failure::permanent(format!("the response of {host} holds no credentials")))
    }

    /// Sends a request of a login. Anything but a success is a failure.
    pub(super) async fn exchange(
        &self,
        request: Request<Bytes>,
    ) -> Result<Response<Bytes>, Failure> {
        self.note_secrets(&request);
        let host = request.uri().host().unwrap_or_default().to_owned();

        let response = self
            .send(request)
            .await
            .map_err(|failure| failure.with_context(&format!("cannot reach {host}")))?;
        if response.status().is_success() {
            return Ok(response);
        }
        let refusal = Refusal::read(&response);
        Err(refusal.failure(&host, refusal.answer(Api::Login).cause()))
    }

    /// Notes the secrets of a request, because an error may repeat them.
    fn note_secrets(&self, request: &Request<Bytes>) {
        if let Some(Ok(value)) = request.headers().get("authorization").map(|it| it.to_str()) {
            self.secrets.add(value.rsplit(' ').next().unwrap_or(value));
        }

        for (name, value) in form_urlencoded::parse(request.body()) {
            if ["secret", "token", "assertion"]
                .iter()
                .any(|end| name.ends_with(end))
            {
                self.secrets.add(&value);
            }
        }
    }
}

/// Adds parameters to the query of a URL.
pub(super) fn with_query(url: &str, parameters: &[(&str, &str)]) -> Result<String, Failure> {
    match Url::parse_with_params(url, parameters) {
        Ok(url) => Ok(url.into()),
        Err(error) => Err(Failure::permanent(format!("{url} is not a URL: {error}"))),
    }
}

impl From<reqwest::Error> for Failure {
    fn from(error: reqwest::Error) -> Self {
        // The URL may hold a SAS token.
        Self::unreachable(&error.without_url(), "SSL_CERT_FILE")
    }
}

/// An answer that is no success. The names of the fields in XML are Azure's.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub(super) struct Refusal {
    #[serde(skip)]
    pub(super) status: u16,
    pub(super) code: String,
    pub(super) message: String,
}

impl Refusal {
    /// Reads an error in XML, in JSON or in plain text.
    pub(super) fn read(response: &Response<Bytes>) -> Self {
        let body = decode(response.body()).text;
        let body = body.trim();

        let mut refusal = Self::default();
        if let Ok(json) = serde_json::from_str::<Value>(body) {
            let first = |paths: &[&str]| {
                paths
                    .iter()
                    .find_map(|path| json.pointer(path)?.as_str())
                    .unwrap_or_default()
                    .to_owned()
            };
            refusal.code = first(&["/error/errors/0/reason", "/error/code", "/error"]);
            refusal.message = first(&["/error/message", "/error_description", "/message"]);
        } else if body.starts_with('<') {
            refusal = quick_xml::de::from_str(body).unwrap_or_default();
        } else if body.len() <= LONGEST_MESSAGE {
            refusal.message = body.to_owned();
        }

        refusal.status = response.status().as_u16();
        if let Some(Ok(code)) = response
            .headers()
            .get("x-ms-error-code")
            .map(|it| it.to_str())
        {
            refusal.code = code.to_owned();
        }
        refusal
    }

    pub(super) fn answer(&self, api: Api) -> Answer<'_> {
        Answer {
            api,
            status: self.status,
            code: &self.code,
            message: &self.message,
        }
    }

    pub(super) fn failure(&self, server: &str, cause: Cause) -> Failure {
        // Further lines only identify the request.
        let message = self.message.lines().next().unwrap_or_default();
        Failure {
            cause,
            text: describe(server, self.status, &self.code, message),
        }
    }
}
