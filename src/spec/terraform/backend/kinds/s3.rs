//! Reads the backend `s3`.

use super::{ENDPOINT, Names, Tfstate, Written, endpoint_url, is_key, names, store_name};
use crate::terraform::seconds_in_go;
use pravo_model::file_path::clean;
use pravo_model::meta::{AssumeRole, Encryption, is_bucket_name};
use pravo_model::time::saturating_seconds;
use pravo_model::{BucketLocation, StaticKeys};

pub(super) fn locate(settings: &Written<'_>) -> Result<(Tfstate, Names), String> {
    let key = settings.required("key", is_key)?;
    let prefix = settings.values.get("workspace_key_prefix");
    let before_workspace = match prefix.and_then(|it| it.as_str()) {
        Some("") => String::new(),
        prefix => format!("{}/", prefix.unwrap_or("env:")),
    };

    let keys = match (settings.text("access_key")?, settings.text("secret_key")?) {
        (Some(access), Some(secret)) => Some(StaticKeys {
            access,
            secret,
            token: settings.text("token")?,
        }),
        (None, None) => None,
        _ => return Err("want both access_key and secret_key, or neither".to_owned()),
    };
    let encryption = settings
        .text("kms_key_id")?
        .map_or(Encryption::Managed, Encryption::Kms);

    let bucket = BucketLocation {
        bucket: settings.required("bucket", is_bucket_name)?,
        region: settings.text("region")?,
        endpoint: aws_endpoint(settings, "endpoints.s3", "endpoint")?,
        path_style: settings.flag("use_path_style")? | settings.flag("force_path_style")?,
        profile: settings.text("profile")?,
        encryption: settings.flag("encrypt")?.then_some(encryption),
        sts_endpoint: aws_endpoint(settings, "endpoints.sts", "sts_endpoint")?,
        assume_role: nested_role(settings, "assume_role")?.or(older_role(settings)?),
        web_identity: nested_role(settings, "assume_role_with_web_identity")?,
        settings: settings.for_access()?,
        keys,
        ..BucketLocation::default()
    };

    // All endpoints of AWS itself lead to the same buckets.
    let endpoint = bucket.endpoint.clone();
    let endpoint = endpoint.or(settings.text_or_variable("endpoint")?);
    let store = endpoint.filter(|url| !url.contains(".amazonaws.com") && !url.contains(".api.aws"));
    let names = names([
        ("bucket", Some(bucket.bucket.clone())),
        ("key", Some(key.clone())),
        ("workspace_key_prefix", Some(clean(&before_workspace))),
        (ENDPOINT, store.map(store_name)),
    ]);

    let around_workspace = (before_workspace, format!("/{key}"));
    Ok((Tfstate::new(Some(bucket), key, around_workspace), names))
}

/// Reads an endpoint of AWS by its two names. The variables that the SDK reads are left to it.
fn aws_endpoint(settings: &Written<'_>, name: &str, older: &str) -> Result<Option<String>, String> {
    let from_variable = settings
        .variable(older)
        .filter(|(variable, _)| !variable.starts_with("AWS_ENDPOINT_URL"))
        .map(|(_, url)| url);
    let written = settings.text(name)?.or(settings.text(older)?);
    written.or(from_variable).map(endpoint_url).transpose()
}

/// Reads the role in an object such as `assume_role`, if that is set.
fn nested_role(settings: &Written<'_>, object: &str) -> Result<Option<AssumeRole>, String> {
    let path = |name: &str| format!("{object}.{name}");
    let text = |name: &str| settings.text_or_variable(&path(name));
    let is_set = |name: &String| name.starts_with(&path(""));
    if !settings.values.keys().any(is_set) {
        return Ok(None);
    }
    let Some(role_arn) = text("role_arn")? else {
        return Ok(None);
    };

    let wrong = || format!("{}: want a duration such as 1h", path("duration"));
    let duration = text("duration")?.map(|it| {
        seconds_in_go(&it)
            .or(saturating_seconds(&it))
            .ok_or_else(wrong)
    });
    Ok(Some(AssumeRole {
        role_arn,
        session_name: text("session_name")?,
        external_id: text("external_id")?,
        duration: duration.transpose()?,
        policy: text("policy")?,
        policy_arns: settings.list(&path("policy_arns"))?,
        tags: settings.map(&path("tags"))?,
        transitive_tag_keys: settings.list(&path("transitive_tag_keys"))?,
        source_identity: text("source_identity")?,
    }))
}

/// Reads the role in the settings from before `assume_role`.
fn older_role(settings: &Written<'_>) -> Result<Option<AssumeRole>, String> {
    let Some(role_arn) = settings.text("role_arn")? else {
        return Ok(None);
    };

    let seconds = settings.text("assume_role_duration_seconds")?;
    let duration = seconds.map(|it| it.parse()).transpose();
    Ok(Some(AssumeRole {
        role_arn,
        session_name: settings.text("session_name")?,
        external_id: settings.text("external_id")?,
        duration: duration.map_err(|_| "assume_role_duration_seconds: want a whole number")?,
        policy: settings.text("assume_role_policy")?,
        policy_arns: settings.list("assume_role_policy_arns")?,
        tags: settings.map("assume_role_tags")?,
        transitive_tag_keys: settings.list("assume_role_transitive_tag_keys")?,
        source_identity: None,
    }))
}
