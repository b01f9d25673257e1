//! Gets a token from the settings of Terraform's backend `gcs`, or from Google's application
//! default credentials. The first source that exists is used, and no other is tried if it fails.

use super::{emulator, endpoint};
use crate::blobs::login::Grant;
use crate::blobs::settings::Settings;
use crate::blobs::web::{Token, Web};
use crate::failure::Failure;
use crate::lock;
use bytes::Bytes;
use http::{Request, Response};
use reqsign_core::{Context, HttpSend, ProvideCredential, StaticEnv};
use reqsign_file_read_tokio::TokioFileRead;
use reqsign_google::{
    AuthorizedUserCredentialProvider, Credential, ServiceAccountTokenCredentialProvider,
    StaticCredentialProvider,
};
use serde_json::{Value, json};
use std::path::Path;
use std::sync::{Arc, Mutex};

const SCOPE: &str = "https://www.googleapis.com/auth/cloud-platform";
const TOKEN_URL: &str = "https://oauth2.googleapis.com/token";
const IAM_URL: &str = "https://iamcredentials.googleapis.com/v1/";

/// The start of the full name of a service account.
const ACCOUNTS: &str = "projects/-/serviceAccounts/";

const ADVICE: &str =
    "run \"gcloud auth application-default login\", or set GOOGLE_APPLICATION_CREDENTIALS";

pub(in crate::blobs) async fn log_in(settings: &Settings, web: &Web) -> Result<Grant, Failure> {
    let token = own_token(settings, web)
        .await
        .map_err(|failure| failure.with_advice(ADVICE))?;
    let Some(mut token) = token else {
        return Ok(Grant::Anonymous);
    };

    if let Some(account) = settings.text("impersonate_service_account") {
        token = impersonate(settings, web, &token, account).await?;
    }
    Ok(Grant::token(token, &settings.secrets))
}

/// Returns the token of the caller, or `None` for an emulator.
async fn own_token(settings: &Settings, web: &Web) -> Result<Option<String>, Failure> {
    if emulator(settings).is_some() {
        return Ok(None);
    }
    if let Some(token) = settings.text("access_token") {
        return Ok(Some(token.to_owned()));
    }

    if let Some((name, given)) = find_file(settings) {
        let token = token_of_file(settings, web, &given)
            .await
            .map_err(|failure| failure.with_context(&name))?;
        return Ok(Some(token));
    }

    let host = match settings.variable(&["GCE_METADATA_HOST"]) {
        Some(host) => host,
        // The machine's token is not sent without TLS unless somebody asks for that.
        None if endpoint(settings).starts_with("http://") => return Ok(None),
        None => "metadata.google.internal",
    };
    let url = format!("http://{host}/computeMetadata/v1/instance/service-accounts/default/token");
    let request = Request::get(url).header("metadata-flavor", "Google");
    let token: Token = web.for_metadata()?.ask(request, String::new()).await?;
    Ok(Some(token.access_token))
}

/// Finds a file of credentials. Returns a name for messages, and its path or its text.
fn find_file(settings: &Settings) -> Option<(String, String)> {
    const VARIABLE: &str = "GOOGLE_APPLICATION_CREDENTIALS";

    if let Some(given) = settings.text("credentials") {
        return Some((
            "credentials or GOOGLE_CREDENTIALS".to_owned(),
            given.to_owned(),
        ));
    }
    if let Some(given) = settings.variable(&[VARIABLE]) {
        // People also put the key itself there, in some encoding.
        if !given.ends_with(".json") {
            settings.secrets.add(given);
        }
        return Some((VARIABLE.to_owned(), given.to_owned()));
    }

    let directory = match settings.variable(&["CLOUDSDK_CONFIG"]) {
        Some(directory) => directory.to_owned(),
        None => format!("{}/.config/gcloud", settings.variable(&["HOME"])?),
    };
    let path = format!("{directory}/application_default_credentials.json");
    Path::new(&path)
        .try_exists()
        .unwrap_or(true)
        .then(|| (path.clone(), path))
}

/// Exchanges the key of a service account, the login of a user or a federated identity for a token.
async fn token_of_file(settings: &Settings, web: &Web, given: &str) -> Result<String, Failure> {
    let text = if given.starts_with('{') {
        given.to_owned()
    } else {
        settings.read(given)?
    };
    let file: Value = serde_json::from_str(&text)
        .map_err(|error| Failure::permanent(format!("want JSON: {error}")))?;
    for part in [&file, &file["source_credentials"]] {
        for name in ["private_key", "client_secret", "refresh_token"] {
            settings
                .secrets
                .add(part[name].as_str().unwrap_or_default());
        }
    }

    let exchange = Arc::new(Exchange {
        web: web.clone(),
        failure: Mutex::default(),
    });
    let context = Context::new()
        .with_file_read(TokioFileRead)
        .with_http_send(Arc::clone(&exchange))
        .with_env(StaticEnv {
            home_dir: None,
            envs: settings.variables.clone(),
        });

    match provide(&context, file).await {
        Ok(Some(Credential {
            token: Some(token), ..
        })) => Ok(token.access_token),
        Ok(_) => Err(Failure::permanent("these credentials give no token")),
        Err(error) => Err(lock(&exchange.failure)
            .take()
            .unwrap_or_else(|| Failure::permanent(error.to_string()))),
    }
}

async fn provide(context: &Context, file: Value) -> reqsign_core::Result<Option<Credential>> {
    let token_url = file["token_uri"].as_str().unwrap_or(TOKEN_URL).to_owned();
    let incomplete =
        |error: serde_json::Error| reqsign_core::Error::config_invalid(error.to_string());

    match file["type"].as_str() {
        Some("service_account") => {
            let account = serde_json::from_value(file).map_err(incomplete)?;
            ServiceAccountTokenCredentialProvider::new(account)
                .with_scope(SCOPE)
                .with_token_uri(token_url)?
                .provide_credential(context)
                .await
        }
        Some("authorized_user") => {
            let user = serde_json::from_value(file).map_err(incomplete)?;
            AuthorizedUserCredentialProvider::new(user)
                .with_token_uri(token_url)?
                .provide_credential(context)
                .await
        }
        _ => {
            StaticCredentialProvider::new(file.to_string())
                .with_scope(SCOPE)
                .provide_credential(context)
                .await
        }
    }
}

/// Exchanges the caller's token for that of a service account.
async fn impersonate(
    settings: &Settings,
    web: &Web,
    token: &str,
    account: &str,
) -> Result<String, Failure> {
    let service = settings
        .variable(&["GOOGLE_IAM_CREDENTIALS_CUSTOM_ENDPOINT"])
        .unwrap_or(IAM_URL)
        .trim_end_matches('/');
    let url = format!("{service}/{ACCOUNTS}{account}:generateAccessToken");
    let request = Request::post(url)
        .header("authorization", format!("Bearer {token}"))
        .header("content-type", "application/json");

    let mut body = json!({"scope": [SCOPE]});
    let delegates = settings
        .location
        .settings
        .list("impersonate_service_account_delegates");
    if !delegates.is_empty() {
        let full_name = |it: &String| format!("{ACCOUNTS}{}", it.trim_start_matches(ACCOUNTS));
        body["delegates"] = delegates.iter().map(full_name).collect();
    }

    let advice = format!("you need the role roles/iam.serviceAccountTokenCreator on {account}");
    let token: Token = web
        .ask(request, body.to_string())
        .await
        .map_err(|failure| failure.with_advice(&advice))?;
    Ok(token.access_token)
}

/// Sends the requests of reqsign, and keeps the message of a refusal, which reqsign would drop.
#[derive(Debug)]
struct Exchange {
    web: Web,
    failure: Mutex<Option<Failure>>,
}

impl HttpSend for Exchange {
    async fn http_send(&self, request: Request<Bytes>) -> reqsign_core::Result<Response<Bytes>> {
        let answer = self.web.exchange(request).await;
        *lock(&self.failure) = answer.as_ref().err().cloned();
        answer.map_err(|_| reqsign_core::Error::unexpected("the request failed"))
    }
}
