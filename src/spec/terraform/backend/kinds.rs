//! Finds the state file from the settings of each backend that pravo can read.

use super::written::Written;
use super::{DEFAULT_FILE, Tfstate};
use crate::settings::parse_duration;
use pravo_state::meta::{
    AssumeRole, Cloud, CloudSettings, Encryption, is_account_name, is_bucket_name, is_endpoint,
    is_plain_name, is_prefix,
};
use pravo_state::{BucketLocation, Data, StaticKeys};

/// The settings of `s3` that concern only Terraform's own locks, retries and checks.
const WITHOUT_EFFECT: [&str; 12] = [
    "dynamodb_table",
    "dynamodb_endpoint",
    "iam_endpoint",
    "use_lockfile",
    "lock_tags",
    "max_retries",
    "retry_mode",
    "skip_credentials_validation",
    "skip_metadata_api_check",
    "skip_region_validation",
    "skip_requesting_account_id",
    "skip_s3_checksum",
];

pub(super) fn local(settings: &mut Written) -> Result<Tfstate, String> {
    let directory = settings
        .text("workspace_dir")?
        .unwrap_or_else(|| format!("{DEFAULT_FILE}.d"));
    Ok(Tfstate {
        bucket: None,
        path: settings
            .text("path")?
            .unwrap_or_else(|| DEFAULT_FILE.to_owned()),
        around_workspace: (format!("{directory}/"), format!("/{DEFAULT_FILE}")),
    })
}

pub(super) fn s3(settings: &mut Written) -> Result<Tfstate, String> {
    settings.0.retain(|name, value| {
        !WITHOUT_EFFECT.contains(&name) && (name, value.as_str()) != ("acl", Some("private"))
    });
    let key = settings.required("key", is_prefix)?;
    let before_workspace = match settings
        .0
        .remove("workspace_key_prefix")
        .as_ref()
        .and_then(Data::as_str)
    {
        Some("") => String::new(),
        prefix => format!("{}/", prefix.unwrap_or("env:")),
    };

    let endpoint = settings
        .nested("endpoints")?
        .text("s3")?
        .or(settings.text("endpoint")?);
    let endpoint = endpoint.map(endpoint_url).transpose()?;
    let keys = match (settings.text("access_key")?, settings.text("secret_key")?) {
        (Some(access), Some(secret)) => Some(StaticKeys { access, secret }),
        (None, None) => None,
        _ => return Err("want both access_key and secret_key, or neither".to_owned()),
    };
    let encryption = settings
        .text("kms_key_id")?
        .map_or(Encryption::Managed, Encryption::Kms);
    let mut role = settings.nested("assume_role")?;

    let bucket = BucketLocation {
        bucket: settings.required("bucket", is_bucket_name)?,

        region: settings.text("region")?,
        endpoint,
        path_style: settings.flag("use_path_style")? | settings.flag("force_path_style")?,
        profile: settings.text("profile")?,
        encryption: settings.flag("encrypt")?.then_some(encryption),
        assume_role: assume_role(&mut role)?.or(assume_role(settings)?),
        keys,
        ..BucketLocation::default()
    };
    role.finish()?;
    Ok(Tfstate {
        bucket: Some(bucket),
        around_workspace: (before_workspace, format!("/{key}")),
        path: key,
    })
}

/// Reads `assume_role`, or the older settings of the same names beside it.
fn assume_role(settings: &mut Written) -> Result<Option<AssumeRole>, String> {
    let Some(role_arn) = settings.text("role_arn")? else {
        return Ok(None);
    };

    let duration = settings
        .text("duration")?
        .map(|it| parse_duration(&it).ok_or("want a duration such as 1h"));
    Ok(Some(AssumeRole {
        role_arn,
        session_name: settings.text("session_name")?,
        external_id: settings.text("external_id")?,
        duration: duration.transpose()?,
        policy: settings.text("policy")?,
    }))
}

pub(super) fn azurerm(settings: &mut Written) -> Result<Tfstate, String> {
    // OpenTofu ignores the first too, and the others concern only Terraform's own requests.
    settings
        .0
        .retain(|name, _| !["endpoint", "snapshot", "timeout_seconds"].contains(&name));

    let key = settings.required("key", is_prefix)?;
    let bucket = BucketLocation {
        cloud: Cloud::Azure,
        account: settings.required("storage_account_name", is_account_name)?,
        bucket: settings.required("container_name", is_plain_name)?,
        settings: cloud_settings(settings, Cloud::Azure)?,
        ..BucketLocation::default()
    };
    Ok(Tfstate {
        bucket: Some(bucket),
        around_workspace: (format!("{key}env:"), String::new()),
        path: key,
    })
}

pub(super) fn gcs(settings: &mut Written) -> Result<Tfstate, String> {
    // Terraform cleans the prefix as a path.
    let written = settings.text("prefix")?.unwrap_or_default();
    let prefix: String = written
        .split('/')
        .filter(|name| !matches!(*name, "" | "."))
        .flat_map(|name| [name, "/"])
        .collect();
    if !is_prefix(&prefix) {
        return Err("the prefix is not valid".to_owned());
    }

    let endpoint = settings.text("storage_custom_endpoint")?;
    let bucket = BucketLocation {
        cloud: Cloud::Google,
        bucket: settings.required("bucket", is_plain_name)?,
        endpoint: endpoint.map(endpoint_url).transpose()?,
        settings: cloud_settings(settings, Cloud::Google)?,
        ..BucketLocation::default()
    };
    Ok(Tfstate {
        bucket: Some(bucket),
        path: format!("{prefix}default.tfstate"),
        around_workspace: (prefix, ".tfstate".to_owned()),
    })
}

fn cloud_settings(settings: &mut Written, cloud: Cloud) -> Result<CloudSettings, String> {
    let mut values = CloudSettings::default();
    for setting in cloud.settings() {
        if let Some(value) = settings.text(setting.name)? {
            values.insert(setting, value);
        }
    }
    Ok(values)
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
