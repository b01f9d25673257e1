//! Finds the state file and the names of its place, for each kind of backend.

mod s3;

use super::place::Names;
use super::server;
use super::tfstate::{DEFAULT_FILE, Tfstate};
use super::written::Written;
use pravo_model::file_path::clean;
use pravo_model::meta::{
    Cloud, SettingSupport, is_account_name, is_endpoint, is_plain_name, is_prefix,
};
use pravo_model::{BucketLocation, json};
use std::path::Path;

/// The key under which a place keeps a custom endpoint.
pub(super) const ENDPOINT: &str = "endpoint";

/// Returns the state file of the default workspace, if pravo can read it, and the names of its
/// place. Two ways to write one place give the same names.
pub(super) fn locate(
    kind: &str,
    settings: &Written<'_>,
) -> Result<(Option<Tfstate>, Names), String> {
    let (tfstate, names) = match kind {
        "local" => local(settings)?,
        "s3" => s3::locate(settings)?,
        "azurerm" => azurerm(settings)?,
        "gcs" => gcs(settings)?,
        _ => {
            let names = names_by_table(settings)?;
            return Ok((server::locate(kind, settings, &names), names));
        }
    };
    Ok((Some(tfstate), names))
}

/// Returns the settings without which a backend names no state.
pub(super) fn required(kind: &str) -> &'static [&'static str] {
    match Cloud::of_backend(kind) {
        Some(Cloud::Aws) => &["bucket", "key"],
        Some(Cloud::Azure) => &["storage_account_name", "container_name", "key"],
        Some(Cloud::Google) => &["bucket"],
        None => &[],
    }
}

fn local(settings: &Written<'_>) -> Result<(Tfstate, Names), String> {
    let path = settings.text("path")?;
    let path = path.unwrap_or_else(|| DEFAULT_FILE.to_owned());
    let directory = settings.text("workspace_dir")?;
    let directory = directory.unwrap_or_else(|| format!("{DEFAULT_FILE}.d"));

    // The path is kept relative, so that it names the same place in every checkout.
    let from_root = |path: &str| {
        let path = clean(path);
        match Path::new(&path).strip_prefix(settings.host.root()) {
            Ok(inner) => Some(inner.display().to_string()),
            Err(_) => Some(path),
        }
    };
    let names = names([
        ("path", from_root(&path)),
        ("workspace_dir", from_root(&directory)),
    ]);

    let around_workspace = (format!("{directory}/"), format!("/{DEFAULT_FILE}"));
    Ok((Tfstate::new(None, path, around_workspace), names))
}

fn azurerm(settings: &Written<'_>) -> Result<(Tfstate, Names), String> {
    let key = settings.required("key", is_key)?;
    let bucket = BucketLocation {
        cloud: Cloud::Azure,
        account: settings.required("storage_account_name", is_account_name)?,
        bucket: settings.required("container_name", is_plain_name)?,
        settings: settings.for_access()?,
        ..BucketLocation::default()
    };

    let environment = settings.text_or_variable("environment")?;
    let environment = environment
        .map(|it| it.to_lowercase())
        .filter(|it| !matches!(it.as_str(), "public" | "global"));
    let names = names([
        ("storage_account_name", Some(bucket.account.clone())),
        ("container_name", Some(bucket.bucket.clone())),
        ("key", Some(key.clone())),
        ("environment", environment),
    ]);

    let around_workspace = (format!("{key}env:"), String::new());
    Ok((Tfstate::new(Some(bucket), key, around_workspace), names))
}

fn gcs(settings: &Written<'_>) -> Result<(Tfstate, Names), String> {
    // Terraform cleans the prefix as a path.
    let written = settings.text("prefix")?.unwrap_or_default();
    let prefix = match clean(written.trim_start_matches('/')).as_str() {
        "." => String::new(),
        cleaned => format!("{cleaned}/"),
    };
    if !is_prefix(&prefix) || prefix.starts_with(char::is_whitespace) {
        return Err("the prefix is not valid".to_owned());
    }

    let endpoint = settings.text("storage_custom_endpoint")?;
    let bucket = BucketLocation {
        cloud: Cloud::Google,
        bucket: settings.required("bucket", is_plain_name)?,
        endpoint: endpoint.map(endpoint_url).transpose()?,
        settings: settings.for_access()?,
        ..BucketLocation::default()
    };

    let endpoint = settings.text_or_variable("storage_custom_endpoint")?;
    let store = endpoint.filter(|url| !url.contains(".googleapis.com"));
    let names = names([
        ("bucket", Some(bucket.bucket.clone())),
        ("prefix", Some(prefix.clone())),
        (ENDPOINT, store.map(store_name)),
    ]);

    let path = format!("{prefix}default.tfstate");
    let around_workspace = (prefix, ".tfstate".to_owned());
    Ok((Tfstate::new(Some(bucket), path, around_workspace), names))
}

/// Returns the names of a place that is neither on a disk nor in a bucket. For an unknown type of
/// backend, each setting counts unless its name suggests a credential.
fn names_by_table(settings: &Written<'_>) -> Result<Names, String> {
    let mut names = Names::new();
    for row in settings
        .rows
        .iter()
        .filter(|it| it.support == SettingSupport::Place)
    {
        let value = settings.text_or_variable(row.name)?;
        if let Some(value) = value.as_deref().or(row.default) {
            names.insert(row.name.to_owned(), without_credentials(value));
        }
    }

    if settings.rows.is_empty() {
        for (name, value) in settings.values.iter().filter(|it| !is_credential(it.0)) {
            let plain = json::to_plain(value).map_err(|_| format!("{name} is not known"))?;
            let text = value
                .as_str()
                .map_or_else(|| plain.to_string(), str::to_owned);
            names.insert(name.clone(), without_credentials(&text));
        }
    }
    Ok(names)
}

/// Removes the credentials from a URL, or from a connection string such as `host=a password=b`.
fn without_credentials(text: &str) -> String {
    let is_kept = |pair: &&str| !pair.split_once('=').is_some_and(|it| is_credential(it.0));
    let Some((scheme, rest)) = text.split_once("://") else {
        let words = shlex::split(text).filter(|_| text.contains('='));
        let words = words.unwrap_or_else(|| vec![text.to_owned()]);
        return Vec::from_iter(words.iter().map(String::as_str).filter(is_kept)).join(" ");
    };

    let (address, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (authority, path) = address.split_at(address.find('/').unwrap_or(address.len()));
    let host = authority.rsplit('@').next().unwrap_or_default();
    let query = Vec::from_iter(query.split('&').filter(is_kept)).join("&");

    let url = format!("{scheme}://{host}{path}?{query}");
    url.trim_end_matches('?').to_owned()
}

/// Returns true if a name says that its value is about logging in. `key` alone names a state.
fn is_credential(name: &str) -> bool {
    let name = name.to_lowercase();
    let is_part = |word| name.contains(word);
    matches!(name.as_str(), "user" | "username" | "sig")
        || name.starts_with("ssl")
        || ["token", "secret", "password", "credential", "signature"]
            .into_iter()
            .any(is_part)
        || (name.ends_with("key") && name != "key")
}

fn names<const COUNT: usize>(all: [(&str, Option<String>); COUNT]) -> Names {
    all.into_iter()
        .filter_map(|(name, value)| Some((name.to_owned(), value?)))
        .collect()
}

/// Returns one spelling for the URL of a store.
fn store_name(url: String) -> String {
    without_credentials(url.trim_end_matches('/'))
}

fn is_key(key: &str) -> bool {
    !key.contains(char::is_control)
}

fn endpoint_url(mut endpoint: String) -> Result<String, String> {
    if !endpoint.contains("://") {
        endpoint.insert_str(0, "https://");
    }
    if !is_endpoint(&endpoint) {
        return Err("the endpoint is not a URL without a password".to_owned());
    }
    Ok(endpoint)
}
