//! The endpoints, credentials and errors of Azure Blob Storage.
//!
//! Credentials are chosen as by Terraform's backend `azurerm`, so that the same roles suffice.

mod identity;

use super::login::Grant;
use super::settings::Settings;
use super::web::Web;
use crate::failure::{Answer, Failure};
use http::Request;
use identity::Identity;
use reqsign_azure_storage::Credential;
use serde::Deserialize;
use url::form_urlencoded;

/// The audience of a token for blobs, in all of Azure's clouds.
const STORAGE: &str = "https://storage.azure.com";

/// The hosts of one of Azure's clouds.
struct Hosts {
    storage: &'static str,
    login: &'static str,
    management: &'static str,
}

impl Hosts {
    fn of(settings: &Settings) -> Result<Self, Failure> {
        let name = settings.text("environment").unwrap_or("public");
        match name.to_ascii_lowercase().as_str() {
            "public" | "global" => Ok(Self {
                storage: "blob.core.windows.net",
                login: "https://login.microsoftonline.com",
                management: "https://management.azure.com",
            }),
            "usgovernment" => Ok(Self {
                storage: "blob.core.usgovcloudapi.net",
                login: "https://login.microsoftonline.us",
                management: "https://management.usgovcloudapi.net",
            }),
            "china" => Ok(Self {
                storage: "blob.core.chinacloudapi.cn",
                login: "https://login.chinacloudapi.cn",
                management: "https://management.chinacloudapi.cn",
            }),
            _ => Err(Failure::permanent(format!(
                "the environment is {name:?}; want public, usgovernment or china"
            ))),
        }
    }
}

/// Returns the URL of the storage account.
pub(super) fn endpoint(settings: &Settings) -> Result<String, Failure> {
    let account = &settings.location.account;
    // The variable may be meant for another account than that of this state.
    let from_environment = settings
        .variable(&["AZURE_STORAGE_SERVICE_ENDPOINT"])
        .filter(|url| {
            url.contains(&format!("//{account}."))
                || url.trim_end_matches('/').ends_with(&format!("/{account}"))
        });
    if let Some(endpoint) = settings.location.endpoint.as_deref().or(from_environment) {
        return Ok(endpoint.to_owned());
    }

    if settings
        .variable(&["ARM_METADATA_HOST", "ARM_METADATA_HOSTNAME"])
        .is_some()
    {
        return Err(Failure::permanent(
            "pravo does not look up the endpoints of ARM_METADATA_HOST",
        )
        .with_advice("set AZURE_STORAGE_SERVICE_ENDPOINT to the URL of the account"));
    }
    Ok(format!(
        "https://{account}.{}",
        Hosts::of(settings)?.storage
    ))
}

/// Returns the first of an account key, a SAS token, and what an identity can get.
pub(super) async fn log_in(settings: &Settings, web: &Web) -> Result<Grant, Failure> {
    let account = &settings.location.account;
    if let Some(key) = settings.text("access_key") {
        return Ok(Grant::Azure(Credential::with_shared_key(account, key)));
    }

    if let Some(token) = settings.text("sas_token") {
        let token = token.trim_start_matches('?');
        for pair in token.split('&').filter(|pair| pair.starts_with("sig=")) {
            settings.secrets.add(&pair["sig=".len()..]);
            for (_, decoded) in form_urlencoded::parse(pair.as_bytes()) {
                settings.secrets.add(&decoded);
            }
        }
        return Ok(Grant::Azure(Credential::with_sas_token(token)));
    }

    let identity = Identity::choose(settings, web)?;
    match settings.text("resource_group_name") {
        Some(group) if !settings.is_on("use_azuread_auth")? => {
            let key = fetch_key(settings, web, &identity, group).await?;
            settings.secrets.add(&key);
            Ok(Grant::Azure(Credential::with_shared_key(account, &key)))
        }
        _ => Ok(Grant::token(
            identity.token(STORAGE).await?,
            &settings.secrets,
        )),
    }
}

/// Asks Azure Resource Manager for a key of the account.
async fn fetch_key(
    settings: &Settings,
    web: &Web,
    identity: &Identity<'_>,
    group: &str,
) -> Result<String, Failure> {
    #[derive(Deserialize)]
    struct Keys {
        keys: Vec<Key>,
    }
    #[derive(Deserialize)]
    struct Key {
        value: String,
    }

    let audience = Hosts::of(settings)?.management;
    let token = identity.token(audience).await?;
    let subscription = identity.subscription().await?;

    let manager = settings
        .variable(&["ARM_ENDPOINT"])
        .unwrap_or(audience)
        .trim_end_matches('/');
    let url = format!(
        "{manager}/subscriptions/{subscription}/resourceGroups/{group}/providers/\
         Microsoft.Storage/storageAccounts/{}/listKeys?api-version=2023-01-01",
        settings.location.account
    );
    let request = Request::post(url).header("authorization", format!("Bearer {token}"));

    let advice = "let the identity list the keys of the account, or set use_azuread_auth";
    let answer: Keys = web
        .ask(request, String::new())
        .await
        .map_err(|failure| failure.with_advice(advice))?;
    match answer.keys.into_iter().next() {
        Some(key) => Ok(key.value),
        None => Err(Failure::permanent("the account has no keys").with_advice(advice)),
    }
}

/// Says what to do about a failure that lasts.
pub(super) fn advice(answer: Answer<'_>) -> &'static str {
    match (answer.status, answer.code) {
        (401, _) | (403, "AuthenticationFailed") => {
            "check that the credentials are for this account and have not expired"
        }
        (_, "ContainerNotFound") => "create the container, as pravo never does",
        (_, "KeyBasedAuthenticationNotPermitted") => "use an identity, and set use_azuread_auth",
        (_, "AuthorizationFailure") => "check the credentials, and the firewall of the account",
        (403, _) => {
            "pravo needs the role Storage Blob Data Contributor, or a SAS token that may read, \
             write, delete and list"
        }
        (409 | 412, _) => "remove any lease, snapshot or immutability policy from the blob",
        _ => "check the names of the account and the container, and the endpoint",
    }
}
