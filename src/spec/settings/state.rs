//! Reads a field `state`, of `$settings` or of remote outputs.

use super::{may_be_struct, may_be_text, setting};
use crate::view::{Shape, View};
use crate::{Settings, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_state::meta::{
    AssumeRole, Cloud, Encryption, SettingKind, is_account_name, is_bucket_name, is_endpoint,
    is_plain_name, is_prefix,
};
use pravo_state::time::saturating_seconds;
use pravo_state::{BucketLocation, StateLocation, StaticKeys};

const EITHER: &str = "want {path: FOLDER} or {bucket: NAME}";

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
pub(crate) fn wrong_parts(view: &mut View, state: VId, name: &str) -> Vec<(VId, String)> {
    if !may_be_struct(view, state) {
        return vec![(state, format!("{name}: {EITHER}"))];
    }
    let Some(inner) = view.composite(state) else {
        return Vec::new();
    };

    let cloud = cloud_of(view, inner);
    let known = fields_of(cloud);
    let problem = |part: VId| {
        let field = view.label(view.ev.label(part));
        if known.contains(&&*field) || field == "backend" {
            return wanted(view, cloud, &field, part)
                .map(|want| format!("{name}.{field}: want {want}"));
        }
        Some(match cloud {
            Some(_) => format!(
                "{name} has no field {field:?}; a bucket has {}",
                known.join(", ")
            ),
            None => format!("{name} has no field {field:?}; {EITHER}"),
        })
    };
    let parts = view.children(state).into_iter();
    let mut wrong: Vec<_> = parts
        .filter_map(|part| Some((part, problem(part)?)))
        .collect();
    let role = view.named(inner, "assume_role");
    for part in role.map(|role| view.children(role)).unwrap_or_default() {
        let field = view.label(view.ev.label(part));
        if !OF_ROLE.contains(&&*field) {
            let known = OF_ROLE.join(", ");
            wrong.push((
                part,
                format!("{name}.assume_role has no field {field:?}; it has {known}"),
            ));
        } else if let Some(want) = wanted(view, cloud, &field, part) {
            wrong.push((part, format!("{name}.assume_role.{field}: want {want}")));
        }
    }
    wrong
}

/// Returns the cloud that a state names or implies, or `None` for a directory.
fn cloud_of(view: &mut View, state: VId) -> Option<Cloud> {
    match view.named(state, "backend").map(|v| view.shape(v)) {
        Some(Shape::String(backend)) if backend == "local" => None,
        Some(Shape::String(backend)) => Some(Cloud::of_backend(&backend).unwrap_or_default()),
        _ if view.named(state, "container_name").is_some() => Some(Cloud::Azure),
        _ => view.named(state, "bucket").map(|_| Cloud::Aws),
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
fn wanted(view: &View, cloud: Option<Cloud>, field: &str, v: VId) -> Option<&'static str> {
    let text = |fits: fn(&str) -> bool| match view.shape(v) {
        Shape::String(text) => fits(&text),
        _ => may_be_text(view, v),
    };
    let is_flag = match cloud.and_then(|cloud| cloud.setting(field)) {
        Some(setting) => setting.kind == SettingKind::Flag,
        None => matches!(field, "path_style" | "encrypt"),
    };

    let (fits, want) = match field {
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
        "assume_role" => (may_be_struct(view, v), "{role_arn: ARN}"),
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
        _ if is_flag => (
            matches!(
                view.shape(v),
                Shape::Bool(_) | Shape::Open | Shape::Error(_)
            ),
            "true or false",
        ),
        _ => (text(|text| !text.is_empty()), "a non-empty string"),
    };
    (!fits).then_some(want)
}

/// Reads the field `state` of the struct at a path.
pub(crate) fn read(view: &mut View, top: &[Label]) -> Result<StateLocation, SpecErrors> {
    let name = view.text(top);
    let position = view.vertex(top).and_then(|v| view.position(v));
    let wrong = |problem| {
        Err(SpecErrors::at(
            format!("{name}.state: {problem}"),
            position.as_ref(),
        ))
    };
    let path_style = setting(view, top, &["state", "path_style"])? == Some(Shape::Bool(true));
    let encrypt = setting(view, top, &["state", "encrypt"])?;
    let assume_role = assume_role(view, top)?;
    if assume_role
        .as_ref()
        .is_some_and(|role| role.role_arn.is_empty())
    {
        return wrong("assume_role needs a role_arn");
    }
    let mut text = |field| -> Result<_, SpecErrors> {
        Ok(match setting(view, top, &["state", field])? {
            Some(Shape::String(text)) => Some(text),
            Some(Shape::Bool(flag)) => Some(flag.to_string()),
            _ => None,
        })
    };

    let backend = text("backend")?;
    let account = text("storage_account_name")?;
    let cloud = match backend.as_deref().and_then(Cloud::of_backend) {
        Some(cloud) => Some(cloud),
        None => text("container_name")?.map(|_| Cloud::Azure),
    };
    let bucket = match (cloud, text("bucket")?.or(text("container_name")?)) {
        (Some(Cloud::Azure), container) if container.is_none() || account.is_none() => {
            return wrong("Azure needs a storage_account_name and a container_name");
        }
        (_, Some(bucket)) => bucket,
        (Some(Cloud::Google), None) => return wrong("the backend \"gcs\" needs a bucket"),
        (Some(_), None) => return wrong("the backend \"s3\" needs a bucket"),
        (None, None) => {
            let named = text("path")?.map(|path| StateLocation::Local(path.into()));
            return Ok(named.unwrap_or(Settings::default().state));
        }
    };
    let prefix = match text("prefix")?.unwrap_or_default().trim_matches('/') {
        "" => String::new(),
        prefix => format!("{prefix}/"),
    };
    let mut location = BucketLocation {
        cloud: cloud.unwrap_or_default(),
        account: account.unwrap_or_default(),
        bucket,
        prefix,
        endpoint: text("endpoint")?,
        ..BucketLocation::default()
    };

    if location.cloud != Cloud::Aws {
        for setting in location.cloud.settings() {
            if let Some(value) = text(setting.name)? {
                location.settings.insert(setting, value);
            }
        }
        return Ok(StateLocation::Bucket(Box::new(location)));
    }

    let keys = match (text("access_key")?, text("secret_key")?) {
        (Some(access), Some(secret)) => Some(StaticKeys {
            access,
            secret,
            token: None,
        }),
        (None, None) => None,
        _ => return wrong("want both access_key and secret_key, or neither"),
    };
    let encryption = match (encrypt, text("kms_key_id")?) {
        (Some(Shape::Bool(false)), Some(_)) => {
            return wrong("kms_key_id contradicts encrypt: false; remove one of them");
        }
        (_, Some(key)) => Some(Encryption::Kms(key)),
        (Some(Shape::Bool(true)), None) => Some(Encryption::Managed),
        (_, None) => None,
    };
    Ok(StateLocation::Bucket(Box::new(BucketLocation {
        region: text("region")?,
        profile: text("profile")?,
        path_style,
        encryption,
        assume_role,
        keys,
        ..location
    })))
}

/// Reads `state.assume_role` of the struct at a path. A missing ARN is read as an empty one.
fn assume_role(view: &mut View, top: &[Label]) -> Result<Option<AssumeRole>, SpecErrors> {
    if setting(view, top, &["state", "assume_role"])?.is_none() {
        return Ok(None);
    }
    let mut text = |field| -> Result<_, SpecErrors> {
        Ok(
            match setting(view, top, &["state", "assume_role", field])? {
                Some(Shape::String(text)) => Some(text),
                _ => None,
            },
        )
    };
    Ok(Some(AssumeRole {
        role_arn: text("role_arn")?.unwrap_or_default(),
        session_name: text("session_name")?,
        external_id: text("external_id")?,
        duration: text("duration")?.and_then(|text| saturating_seconds(&text)),
        policy: text("policy")?,
        ..AssumeRole::default()
    }))
}
