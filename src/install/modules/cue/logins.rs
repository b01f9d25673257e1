//! Finds the credentials for a registry: those of `cue login`, or else those of `docker login`.
//!
//! No message quotes these files or the output of a credential helper.

use super::Settings;
use crate::Event;
use docker_credential::{CredentialRetrievalError, DockerCredential, get_credential_from_reader};
use oci_client::secrets::RegistryAuth;
use pravo_model::encoding::decode;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

/// The user name with which Azure's registry accepts an identity token as a password.
const TOKEN_USER: &str = "00000000-0000-0000-0000-000000000000";

#[derive(Deserialize)]
struct Logins {
    registries: Option<BTreeMap<String, Login>>,
}

#[derive(Deserialize)]
struct Login {
    access_token: String,
}

pub(super) fn find(
    settings: &Settings,
    host: &str,
    listener: &dyn Fn(Event<'_>),
) -> Result<RegistryAuth, String> {
    if let Some(file) = settings.logins.as_ref().filter(|it| it.exists())
        && let Some(login) = cue_logins(file)?.remove(host)
    {
        return Ok(RegistryAuth::Bearer(login.access_token));
    }

    let file = settings.docker.iter().find(|it| it.exists());
    let login = match (&settings.docker_config, file) {
        (Some(text), _) => docker_login("DOCKER_AUTH_CONFIG", text, host),
        (None, Some(file)) => {
            read(file).and_then(|text| docker_login(&file.display().to_string(), &text, host))
        }
        (None, None) => Ok(RegistryAuth::Anonymous),
    };

    // A public module needs no credentials, so a broken setup of Docker must not keep it away.
    Ok(login.unwrap_or_else(|problem| {
        listener(Event::Warning(&format!(
            "{host} is asked without credentials: {problem}"
        )));
        RegistryAuth::Anonymous
    }))
}

fn cue_logins(file: &Path) -> Result<BTreeMap<String, Login>, String> {
    let logins: Logins = serde_json::from_str(&read(file)?).map_err(|error| {
        format!(
            "{} is damaged in line {}; remove it and run \"cue login\"",
            file.display(),
            error.line()
        )
    })?;
    Ok(logins.registries.unwrap_or_default())
}

fn docker_login(name: &str, text: &str, host: &str) -> Result<RegistryAuth, String> {
    match get_credential_from_reader(text.as_bytes(), host) {
        Ok(DockerCredential::UsernamePassword(user, password)) => {
            Ok(RegistryAuth::Basic(user, password))
        }
        Ok(DockerCredential::IdentityToken(token)) => {
            Ok(RegistryAuth::Basic(TOKEN_USER.to_owned(), token))
        }
        Err(CredentialRetrievalError::NoCredentialConfigured) => Ok(RegistryAuth::Anonymous),
        Err(CredentialRetrievalError::HelperFailure { helper, stdout, .. }) => {
            if stdout.contains("credentials not found") {
                return Ok(RegistryAuth::Anonymous);
            }
            Err(format!("the credential helper {helper} failed"))
        }
        Err(error) => Err(format!("{name}: {error}")),
    }
}

fn read(file: &Path) -> Result<String, String> {
    let bytes =
        fs::read(file).map_err(|error| format!("cannot read {}: {error}", file.display()))?;
    Ok(decode(bytes).text)
}
