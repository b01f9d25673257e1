//! Reads a field `state`, of `$settings` or of remote outputs.

use super::field::Field;
use crate::{Settings, SpecErrors};
use pravo_model::meta::{
    AssumeRole, Cloud, Encryption, SettingKind, is_account_name, is_bucket_name, is_endpoint,
    is_plain_name, is_prefix,
};
use pravo_model::time::saturating_seconds;
use pravo_model::{BucketLocation, StateLocation, StaticKeys};

const OF_S3: [&str; 11] = [
    "bucket",
    "prefix",
    "region",
    "endpoint",
    "path_style",
    "profile",
    "access_key",
    "secret_key",
    "encrypt",
    "kms_key_id",
    "assume_role",
];

const OF_ROLE: [&str; 5] = [
    "role_arn",
    "session_name",
    "external_id",
    "duration",
    "policy",
];

/// Finds the fields that the backend does not have, and wrong values. No value is quoted.
pub(crate) fn mistakes(state: &Field) -> SpecErrors {
    let either = format!(
        "want {} or {}",
        state.example("path", "FOLDER"),
        state.example("bucket", "NAME")
    );
    if !state.may_be_group() {
        return state.error(&either);
    }

    let cloud = cloud_of(state);
    let mut known = fields_of(cloud);
    let advice = cloud.map_or(either, |_| format!("a bucket has {}", known.join(", ")));
    known.push("backend");
    if cloud.is_none() {
        known.push("bucket");
    }

    let mut wrong = mistakes_in(state, cloud, &known, &advice);
    if let Some(role) = state.get("assume_role") {
        wrong.append(mistakes_in(
            role,
            cloud,
            &OF_ROLE,
            &format!("it has {}", OF_ROLE.join(", ")),
        ));
    }
    wrong
}

fn mistakes_in(group: &Field, cloud: Option<Cloud>, known: &[&str], advice: &str) -> SpecErrors {
    let mut wrong = SpecErrors::default();
    for field in &group.fields {
        if !known.contains(&field.label.as_str()) {
            wrong.append(group.unknown(field, known, advice));
        } else if let Some(want) = wanted(cloud, field) {
            wrong.append(field.error(&format!("want {want}")));
        }
    }
    wrong
}

/// Returns the cloud that a state names or implies, or `None` for a directory.
fn cloud_of(state: &Field) -> Option<Cloud> {
    match state.text("backend").as_deref() {
        Some("local") => None,
        Some(backend) => Some(Cloud::of_backend(backend).unwrap_or_default()),
        None if state.get("container_name").is_some() => Some(Cloud::Azure),
        None => state.get("bucket").map(|_| Cloud::Aws),
    }
}

fn fields_of(cloud: Option<Cloud>) -> Vec<&'static str> {
    let mut fields = match cloud {
        None => vec!["path"],
        Some(Cloud::Aws) => OF_S3.to_vec(),
        Some(Cloud::Azure) => vec![
            "storage_account_name",
            "container_name",
            "prefix",
            "endpoint",
        ],
        Some(Cloud::Google) => vec!["bucket", "prefix", "endpoint"],
    };
    fields.extend(
        cloud
            .into_iter()
            .flat_map(Cloud::settings)
            .map(|setting| setting.name),
    );
    fields
}

/// Describes what a field takes, if its value is something else.
fn wanted(cloud: Option<Cloud>, field: &Field) -> Option<String> {
    let text = |fits: fn(&str) -> bool| field.may_be_text(fits);
    let is_flag = match cloud.and_then(|cloud| cloud.setting(&field.label)) {
        Some(setting) => setting.kind == SettingKind::Flag,
        None => matches!(field.label.as_str(), "path_style" | "encrypt"),
    };
    let role = field.example("role_arn", "ARN");

    let (fits, want) = match field.label.as_str() {
        "backend" => (
            text(|name| name == "local" || Cloud::of_backend(name).is_some()),
            r#""local", "s3", "azurerm" or "gcs""#,
        ),
        "path" => (
            text(|path| !path.is_empty()),
            "the path of a directory, such as \"states/dev\"",
        ),
        "storage_account_name" => (
            text(is_account_name),
            "3 to 24 lower-case letters and digits",
        ),
        "container_name" => (
            text(is_plain_name),
            "the name of a container, without a prefix",
        ),
        "bucket" if cloud == Some(Cloud::Google) => (
            text(is_plain_name),
            "the name of a bucket, without gs:// and without a prefix",
        ),
        "bucket" => (
            text(is_bucket_name),
            "the name of a bucket, without s3:// and without a prefix",
        ),
        "prefix" => (
            text(is_prefix),
            "names between single slashes, such as \"teams/web\"",
        ),
        "endpoint" => (
            text(is_endpoint),
            "a URL without a password, such as \"https://s3.example.com\"",
        ),
        "assume_role" => (field.may_be_group(), role.as_str()),
        "kms_key_id" => (
            text(|id| !id.is_empty() && id.chars().all(|c| c.is_ascii_graphic())),
            "the ID, ARN or alias of a key",
        ),
        "duration" => (
            text(|text| {
                saturating_seconds(text).is_some_and(|time| (900..=43_200).contains(&time))
            }),
            "a duration from \"15m\" to \"12h\"",
        ),
        _ if is_flag => (field.may_be_flag(), "true or false"),
        _ => (text(|text| !text.is_empty()), "a non-empty string"),
    };
    (!fits).then(|| want.to_owned())
}

/// Reads a state without mistakes, whose values are all concrete.
pub(crate) fn read(state: Option<&Field>) -> Result<StateLocation, SpecErrors> {
    let Some(state) = state else {
        return Ok(Settings::default().state);
    };
    let wrong = |problem| Err(state.error(problem));
    let text = |label| state.text(label);

    let assume_role = state.get("assume_role").map(role_in);
    if assume_role
        .as_ref()
        .is_some_and(|role| role.role_arn.is_empty())
    {
        return wrong("assume_role needs a role_arn");
    }

    let account = text("storage_account_name");
    let cloud = cloud_of(state);
    let bucket = match (cloud, text("bucket").or(text("container_name"))) {
        (Some(Cloud::Azure), container) if container.is_none() || account.is_none() => {
            return wrong("Azure needs a storage_account_name and a container_name");
        }
        (_, Some(bucket)) => bucket,
        (Some(Cloud::Google), None) => return wrong("the backend \"gcs\" needs a bucket"),
        (Some(_), None) => return wrong("the backend \"s3\" needs a bucket"),
        (None, None) => {
            let named = text("path").map(|path| StateLocation::Local(path.into()));
            return Ok(named.unwrap_or(Settings::default().state));
        }
    };
    let prefix = match text("prefix").unwrap_or_default().trim_matches('/') {
        "" => String::new(),
        prefix => format!("{prefix}/"),
    };
    let mut location = BucketLocation {
        cloud: cloud.unwrap_or_default(),
        account: account.unwrap_or_default(),
        bucket,
        prefix,
        endpoint: text("endpoint"),
        ..BucketLocation::default()
    };

    if location.cloud != Cloud::Aws {
        for setting in location.cloud.settings() {
            if let Some(value) = text(setting.name) {
                location.settings.insert(setting, value);
            }
        }
        return Ok(StateLocation::Bucket(Box::new(location)));
    }

    let keys = match (text("access_key"), text("secret_key")) {
        (Some(access), Some(secret)) => Some(StaticKeys {
            access,
            secret,
            token: None,
        }),
        (None, None) => None,
        _ => return wrong("want both access_key and secret_key, or neither"),
    };
    let encryption = match (state.flag("encrypt"), text("kms_key_id")) {
        (Some(false), Some(_)) => {
            return wrong("kms_key_id contradicts encrypt: false; remove one of them");
        }
        (_, Some(key)) => Some(Encryption::Kms(key)),
        (Some(true), None) => Some(Encryption::Managed),
        (_, None) => None,
    };
    Ok(StateLocation::Bucket(Box::new(BucketLocation {
        region: text("region"),
        profile: text("profile"),
        path_style: state.flag("path_style").unwrap_or_default(),
        encryption,
        assume_role,
        keys,
        ..location
    })))
}

/// Reads `assume_role`. A missing ARN is read as an empty one.
fn role_in(role: &Field) -> AssumeRole {
    AssumeRole {
        role_arn: role.text("role_arn").unwrap_or_default(),
        session_name: role.text("session_name"),
        external_id: role.text("external_id"),
        duration: role
            .text("duration")
            .and_then(|text| saturating_seconds(&text)),
        policy: role.text("policy"),
        ..AssumeRole::default()
    }
}
