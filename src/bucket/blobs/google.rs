//! The endpoint, encryption and errors of Google Cloud Storage.

mod credentials;

pub(super) use credentials::log_in;

use super::settings::Settings;
use super::web::with_query;
use crate::failure::{Answer, Failure};
use http::Method;
use http::request::Parts;

/// Returns the URL of the store, without the path of its API.
pub(super) fn endpoint(settings: &Settings) -> String {
    if let Some(url) = custom_endpoint(settings) {
        return url.split("/storage/v1").next().unwrap_or(url).to_owned();
    }
    match emulator(settings) {
        Some(url) if url.contains("://") => url.to_owned(),
        Some(host) => format!("http://{host}"),
        None => "https://storage.googleapis.com".to_owned(),
    }
}

fn custom_endpoint(settings: &Settings) -> Option<&str> {
    let variables = [
        "GOOGLE_BACKEND_STORAGE_CUSTOM_ENDPOINT",
        "GOOGLE_STORAGE_CUSTOM_ENDPOINT",
    ];
    settings
        .location
        .endpoint
        .as_deref()
        .or(settings.variable(&variables))
}

/// Returns the address of an emulator, if the requests go there.
fn emulator(settings: &Settings) -> Option<&str> {
    settings
        .variable(&["STORAGE_EMULATOR_HOST"])
        .filter(|_| custom_endpoint(settings).is_none())
}

/// Names the KMS key of the settings in a request that starts an upload.
pub(super) fn name_kms_key(settings: &Settings, request: &mut Parts) -> Result<(), Failure> {
    if settings.variable(&["GOOGLE_ENCRYPTION_KEY"]).is_some() {
        return Err(
            Failure::permanent("pravo does not support GOOGLE_ENCRYPTION_KEY")
                .with_advice("use kms_encryption_key, or seal the state"),
        );
    }

    if request.method == Method::POST
        && let Some(key) = settings.text("kms_encryption_key")
    {
        let url = with_query(&request.uri.to_string(), &[("kmsKeyName", key)])?;
        request.uri = url
            .parse()
            .map_err(|_| Failure::permanent("kms_encryption_key is too long"))?;
    }
    Ok(())
}

/// Says what to do about a failure that lasts.
pub(super) fn advice(answer: Answer<'_>) -> &'static str {
    match answer.status {
        401 => "renew the credentials, as with \"gcloud auth application-default login\"",
        403 => "pravo needs the role roles/storage.objectUser, on a bucket without retention",
        404 => "check the name and the endpoint, or create the bucket, as pravo never does",
        412 => "set kms_encryption_key if your organisation demands it",
        _ => "check the settings of the state",
    }
}
