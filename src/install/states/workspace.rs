//! A workspace of HCP Terraform or of a server with the same API, `tfe.v2`.
//!
//! Such a server answers 404 also to a token that lacks a right. So only the workspace itself can
//! say that it has no state.

use super::{Client, ServerError, StateServer, unexpected};
use crate::Options;
use crate::http_client::{HttpRequest, HttpResponse};
use crate::registry::discover;
use crate::tokens::{CredentialScope, normal};
use base64::prelude::{BASE64_STANDARD, Engine};
use md5::{Digest, Md5};
use pravo_model::hash::hex;
use pravo_model::terraform::LockInfo;
use pravo_provider::find::config;
use reqwest::Method;
use reqwest::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use url::Url;

const SERVICE: &str = "tfe.v2";

/// The maximum number of pages of one list.
const MAX_PAGES: u64 = 1000;

/// The number of pauses for which a release waits while the server still reads the new version.
/// They add up to ten minutes.
const PENDING_PAUSES: u32 = 300;

/// The number of times that a release is tried again after any other failure.
const RELEASE_RETRIES: u32 = 4;

/// A workspace on a server.
pub struct Workspace {
    api: Api,
    /// `ORGANIZATION/NAME`, which is also the ID of its lock.
    name: String,
    id: String,
    status: Status,
    /// False if the server only stores states, and so has no variables.
    has_runs: bool,
    /// The workspace as the server has described it.
    description: Value,
}

/// The facts about a workspace when it was opened.
#[derive(Clone, Debug)]
pub struct Status {
    /// The holder of its lock.
    pub holder: Option<LockInfo>,
    /// Where its runs take place: `local`, `remote` or `agent`.
    pub execution_mode: String,
    has_state: bool,
}

/// The API of one host.
struct Api {
    client: Client,
    host: String,
    base: Url,
    pause: Duration,
}

impl Workspace {
    /// Finds the workspace at `HOST/ORGANIZATION/NAME`. `token` replaces the token of the host.
    ///
    /// # Errors
    /// Fails if the host has no token, or if it does not show the workspace.
    pub fn open(options: &Options, path: &str, token: Option<&str>) -> Result<Self, ServerError> {
        let (host, name) = path.split_once('/').unwrap_or((path, ""));
        let (organization, short_name) = name.split_once('/').unwrap_or((name, ""));
        let api = Api::of(options, host, token)?;

        let url = api.url(&["organizations", organization, "workspaces", short_name]);
        let found = api.get(url)?.ok_or_else(|| {
            ServerError::Denied(format!(
                "{host} shows no workspace {name}; it does not exist, or the token may not see it"
            ))
        })?;
        let data = &found["data"];
        let attributes = &data["attributes"];

        let id = data["id"]
            .as_str()
            .ok_or_else(|| api.odd_answer("a workspace"))?;
        let stated_mode = attributes["execution-mode"].as_str();
        let has_runs = api.has_runs(organization);
        let execution_mode = match stated_mode {
            Some(mode) if has_runs => mode,
            None if has_runs && attributes["operations"] != false => "remote",
            _ => "local",
        };
        Ok(Self {
            has_runs,
            description: data.clone(),
            name: name.to_owned(),
            id: id.to_owned(),
            status: Status {
                holder: holder_in(attributes),
                execution_mode: execution_mode.to_owned(),
                has_state: !data["relationships"]["current-state-version"]["data"].is_null(),
            },
            api,
        })
    }

    /// Returns its status.
    pub fn status(&self) -> &Status {
        &self.status
    }

    /// Returns the names of the variables that the server gives its runs, also through variable
    /// sets.
    ///
    /// # Errors
    /// Fails if a list can't be read.
    pub fn variables(&self) -> Result<BTreeSet<String>, ServerError> {
        if !self.has_runs {
            return Ok(BTreeSet::new());
        }

        let api = &self.api;
        let mut all = api.list(&["workspaces", &self.id, "vars"])?;
        for set in api.list(&["workspaces", &self.id, "varsets"])? {
            let id = set["id"]
                .as_str()
                .ok_or_else(|| api.odd_answer("a variable set"))?;
            all.extend(api.list(&["varsets", id, "relationships", "vars"])?);
        }

        let names = all.iter().filter_map(|variable| {
            let attributes = &variable["attributes"];
            let key = attributes["key"].as_str()?;
            if attributes["category"] == "env" {
                key.strip_prefix("TF_VAR_")
            } else {
                Some(key)
            }
        });
        Ok(names.map(str::to_owned).collect())
    }

    /// Checks that the workspace has some tags, each with its value if one is given.
    ///
    /// # Errors
    /// Names a tag that is missing.
    pub fn require_tags(&self, tags: &BTreeMap<String, Option<String>>) -> Result<(), ServerError> {
        let names = self.description["attributes"]["tag-names"].as_array();
        let mut missing = Vec::from_iter(tags);
        missing.retain(|(key, value)| {
            value.is_some() || !names.is_some_and(|it| it.contains(&json!(key)))
        });

        // The second list has the tags of the project too. An older server has neither.
        for list in ["tag-bindings", "effective-tag-bindings"] {
            if missing.is_empty() {
                break;
            }
            let bindings = match self.api.list(&["workspaces", &self.id, list]) {
                Err(ServerError::Denied(_)) => continue,
                other => other?,
            };
            for bound in bindings.iter().map(|it| &it["attributes"]) {
                missing.retain(|(key, value)| {
                    bound["key"] != **key || value.as_ref().is_some_and(|it| bound["value"] != *it)
                });
            }
        }
        missing.first().map_or(Ok(()), |(key, _)| {
            Err(of_another_root(&format!("lacks the tag {key}")))
        })
    }

    /// Checks that the workspace is in a project, if the server has projects.
    ///
    /// # Errors
    /// Fails if it is in another, or the token may not see its project.
    pub fn require_project(&self, name: &str) -> Result<(), ServerError> {
        let Some(id) = self.description["relationships"]["project"]["data"]["id"].as_str() else {
            return Ok(());
        };

        match self.api.get(self.api.url(&["projects", id]))? {
            Some(project) if project["data"]["attributes"]["name"] == name => Ok(()),
            _ => Err(of_another_root(&format!(
                "is not shown in the project {name}"
            ))),
        }
    }

    /// Asks who holds the lock now.
    fn holder(&self) -> Result<Option<LockInfo>, ServerError> {
        let found = self.api.get(self.api.url(&["workspaces", &self.id]))?;
        let found = found.ok_or_else(|| self.api.odd_answer("a workspace"))?;
        Ok(holder_in(&found["data"]["attributes"]))
    }

    fn action(&self, name: &str, body: &Value) -> HttpRequest<'_> {
        let url = self.api.url(&["workspaces", &self.id, "actions", name]);
        self.api.call(Method::POST, url, body)
    }
}

impl StateServer for Workspace {
    fn read(&self) -> Result<Option<Vec<u8>>, ServerError> {
        let api = &self.api;
        let unreadable = || {
            ServerError::Denied(format!(
                "{} has a state that the token may not read",
                self.name
            ))
        };

        let url = api.url(&["workspaces", &self.id, "current-state-version"]);
        let version = match api.get(url)? {
            Some(version) => version,
            None if self.status.has_state => return Err(unreadable()),
            None => return Ok(None),
        };
        let address = version["data"]["attributes"]["hosted-state-download-url"].as_str();
        let url = address
            .and_then(|it| api.base.join(it).ok())
            .ok_or_else(unreadable)?;

        // The address of a download is a secret, so no error names it.
        let failed = |how: String| format!("the download of the state of {} {how}", self.name);
        let download = api.call(Method::GET, url, &Value::Null);
        match api.client.exchange(&download) {
            Ok(HttpResponse {
                status: 200, body, ..
            }) if !body.is_empty() => Ok(Some(body)),
            Ok(HttpResponse {
                status: 401 | 403 | 404,
                ..
            }) => Err(unreadable()),
            Ok(HttpResponse { status, .. }) => Err(ServerError::Failed(failed(format!(
                "gave no state, with the status {status}"
            )))),
            Err(_) => Err(ServerError::Failed(failed("has failed".to_owned()))),
        }
    }

    fn lock(&self, own: &LockInfo) -> Result<LockInfo, ServerError> {
        let call = self.action("lock", &json!({"reason": own.to_reason()}));
        Ok(match self.api.send(&call, &[200, 409])?.status {
            200 => own.clone(),
            _ => self.holder()?.unwrap_or_default(),
        })
    }

    fn write(&self, _: &LockInfo, text: &str) -> Result<(), ServerError> {
        let file: Value = serde_json::from_str(text).unwrap_or_default();
        let attributes = json!({
            "serial": file["serial"],
            "lineage": file["lineage"],
            "md5": hex(&Md5::digest(text)),
            "state": BASE64_STANDARD.encode(text),
            "json-state-outputs": BASE64_STANDARD.encode(file["outputs"].to_string()),
        });
        let version = json!({"data": {"type": "state-versions", "attributes": attributes}});

        let url = self.api.url(&["workspaces", &self.id, "state-versions"]);
        let call = self.api.call(Method::POST, url, &version);
        self.api.send(&call, &[200, 201]).map(drop)
    }

    /// The request names no lock, so the holder is looked up before each attempt.
    fn unlock(&self, own: &LockInfo) -> Result<(), ServerError> {
        let call = HttpRequest {
            retries: Some(0),
            ..self.action("unlock", &Value::Null)
        };
        let mut pauses = 0;
        let mut retries = 0;
        while self
            .holder()?
            .is_some_and(|it| it.id == own.id || it.id.is_empty())
        {
            let expected: &[u16] = if pauses < PENDING_PAUSES {
                &[200, 400]
            } else {
                &[200]
            };
            match self.api.send(&call, expected) {
                Ok(HttpResponse { status: 200, .. }) => break,
                Ok(_) => pauses += 1,
                Err(ServerError::Failed(_)) if retries < RELEASE_RETRIES => retries += 1,
                Err(error) => return Err(error),
            }
            std::thread::sleep(self.api.pause);
        }
        Ok(())
    }
}

fn of_another_root(difference: &str) -> ServerError {
    ServerError::Failed(format!(
        "the workspace {difference} that the cloud block names, so it may belong to another root; \
         select another workspace"
    ))
}

/// Returns the holder of the lock that the attributes of a workspace show.
fn holder_in(attributes: &Value) -> Option<LockInfo> {
    let reason = attributes["locked-reason"].as_str().unwrap_or_default();
    (attributes["locked"] == true).then(|| LockInfo::of_reason(reason))
}

impl Api {
    /// Asks a host for its API. Nothing is sent to a host without a token.
    fn of(options: &Options, host: &str, token: Option<&str>) -> Result<Self, ServerError> {
        let config = config::load(&options.plugins.config);
        let config = config.map_err(|error| ServerError::Failed(error.to_string()))?;
        let host = normal(host);

        let mut tokens = options.tokens(&config);
        if let Some(token) = token {
            tokens.set(&host, token);
        }
        if !tokens.has(&host).map_err(ServerError::Denied)? {
            return Err(ServerError::Denied(format!(
                "no token is known for {host}; run \"tofu login {host}\", or set its TF_TOKEN_ \
                 variable"
            )));
        }

        let client = Client::new(options, tokens)?;
        let no_host = |_| ServerError::Failed("hostname: want the name of a host".to_owned());
        let start = Url::parse(&format!("https://{host}")).map_err(no_host)?;
        client.refuse_if_offline(&start)?;

        Ok(Self {
            base: discover(&client.http_client, &host, SERVICE, &config.services)?,
            pause: options.pause,
            client,
            host,
        })
    }

    /// Returns true unless the server says that it starts no runs for an organization.
    fn has_runs(&self, organization: &str) -> bool {
        let rights = self.get(self.url(&["organizations", organization, "entitlement-set"]));
        !matches!(rights, Ok(Some(it)) if it["data"]["attributes"]["operations"] == false)
    }

    fn url(&self, segments: &[&str]) -> Url {
        let mut url = self.base.clone();
        if let Ok(mut path) = url.path_segments_mut() {
            path.pop_if_empty().extend(segments);
        }
        url
    }

    /// Returns a call with a document, or without a body if that is null.
    fn call(&self, method: Method, url: Url, document: &Value) -> HttpRequest<'_> {
        let kind = HeaderValue::from_static("application/vnd.api+json");
        let body = (!document.is_null()).then(|| document.to_string());
        HttpRequest {
            method,
            url,
            credential_scope: CredentialScope::Registry {
                host: &self.host,
                service: &self.base,
            },
            headers: HeaderMap::from_iter([(CONTENT_TYPE, kind)]),
            body: body.unwrap_or_default().into_bytes(),
            retries: None,
        }
    }

    /// Sends a request, and fails unless its status is one of those `expected`.
    fn send(&self, call: &HttpRequest<'_>, expected: &[u16]) -> Result<HttpResponse, ServerError> {
        let response = self.client.exchange(call)?;
        if expected.contains(&response.status) {
            return Ok(response);
        }
        let advice = format!("is the token for {} still valid?", self.host);
        Err(unexpected(call, &response, &advice))
    }

    /// Reads a document. Returns `None` if the server does not show it.
    fn get(&self, url: Url) -> Result<Option<Value>, ServerError> {
        let response = self.send(&self.call(Method::GET, url, &Value::Null), &[200, 404])?;
        if response.status == 404 {
            return Ok(None);
        }
        serde_json::from_slice(&response.body)
            .map(Some)
            .map_err(|_| self.odd_answer("JSON"))
    }

    /// Reads all pages of a list.
    fn list(&self, segments: &[&str]) -> Result<Vec<Value>, ServerError> {
        let hidden = || {
            ServerError::Denied(format!(
                "the token may not read {} on {}",
                segments.join("/"),
                self.host
            ))
        };

        let mut all = Vec::new();
        for number in 1..=MAX_PAGES {
            let mut url = self.url(segments);
            url.query_pairs_mut()
                .append_pair("page[number]", &number.to_string());

            let page = self.get(url)?.ok_or_else(hidden)?;
            let items = page["data"]
                .as_array()
                .ok_or_else(|| self.odd_answer("a list"))?;
            all.extend_from_slice(items);
            if page["meta"]["pagination"]["next-page"].is_null() {
                return Ok(all);
            }
        }
        Err(self.odd_answer("a list with an end"))
    }

    fn odd_answer(&self, wanted: &str) -> ServerError {
        ServerError::Failed(format!(
            "{} returned an unexpected response; want {wanted}",
            self.host
        ))
    }
}
