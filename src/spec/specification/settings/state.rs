//! Reads a field `state`, of `$settings` or of remote outputs.

use super::{may_be_struct, may_be_text, setting};
use crate::settings::parse_duration;
use crate::view::{Shape, View};
use crate::{Settings, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_state::meta::{AssumeRole, Encryption};
use pravo_state::{BucketLocation, StateLocation, StaticKeys};

const EITHER: &str = "want {path: FOLDER} or {bucket: NAME}";

const OF_BUCKET: [&str; 11] = [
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
    let is_bucket = match view.named(inner, "backend").map(|v| view.shape(v)) {
        Some(Shape::String(backend)) => backend != "local",
        _ => view.named(inner, "bucket").is_some(),
    };
    let problem = |part: VId| {
        let field = view.label(view.ev.label(part));
        let is_own = if is_bucket {
            OF_BUCKET.contains(&&*field)
        } else {
            field == "path"
        };
        if is_own || field == "backend" {
            return wanted(view, &field, part).map(|want| format!("{name}.{field}: want {want}"));
        }
        Some(if is_bucket {
            format!(
                "{name} has no field {field:?}; a bucket has {}",
                OF_BUCKET.join(", ")
            )
        } else {
            format!("{name} has no field {field:?}; {EITHER}")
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
        } else if let Some(want) = wanted(view, &field, part) {
            wrong.push((part, format!("{name}.assume_role.{field}: want {want}")));
        }
    }
    wrong
}

/// Describes what a field takes, if its value is something else.
fn wanted(view: &View, field: &str, v: VId) -> Option<&'static str> {
    let text = |fits: fn(&str) -> bool| match view.shape(v) {
        Shape::String(text) => fits(&text),
        _ => may_be_text(view, v),
    };
    let (fits, want) = match field {
        "backend" => (
            text(|name| matches!(name, "local" | "s3")),
            "\"local\" or \"s3\"",
        ),
        "path" => (
            text(|path| !path.is_empty()),
            "the path of a directory, such as \"states/dev\"",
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
            text(|text| parse_duration(text).is_some_and(|time| (900..=43_200).contains(&time))),
            "a duration from \"15m\" to \"12h\"",
        ),
        "path_style" | "encrypt" => (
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

pub(crate) fn is_bucket_name(name: &str) -> bool {
    name.starts_with("arn:") || !name.is_empty() && !name.contains(['/', ' '])
}

/// Stores and proxies fold `a//b` and `a/../b`, and would then list other keys than were written.
pub(crate) fn is_prefix(prefix: &str) -> bool {
    let mut names = prefix.trim_matches('/').split_terminator('/');
    names.all(|name| !matches!(name, "" | "." | "..") && !name.contains(char::is_control))
}

pub(crate) fn is_endpoint(url: &str) -> bool {
    let rest = url.strip_prefix("https://").or(url.strip_prefix("http://"));
    rest.is_some_and(|rest| !rest.is_empty() && !rest.contains(['@', '?', ' ']))
}

/// Reads the field `state` of the struct at a path.
pub(crate) fn read(view: &mut View, top: &[Label]) -> Result<StateLocation, SpecErrors> {
    let (name, position) = (
        view.text(top),
        view.vertex(top).and_then(|v| view.position(v)),
    );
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
            _ => None,
        })
    };
    let bucket = match (text("backend")?.as_deref(), text("bucket")?) {
        (_, Some(bucket)) => bucket,
        (Some("s3"), None) => return wrong("the backend \"s3\" needs a bucket"),
        (_, None) => {
            let named = text("path")?.map(|path| StateLocation::Local(path.into()));
            return Ok(named.unwrap_or(Settings::default().state));
        }
    };
    let keys = match (text("access_key")?, text("secret_key")?) {
        (Some(access), Some(secret)) => Some(StaticKeys { access, secret }),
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
    let prefix = match text("prefix")?.unwrap_or_default().trim_matches('/') {
        "" => String::new(),
        prefix => format!("{prefix}/"),
    };
    let (region, endpoint, profile) = (text("region")?, text("endpoint")?, text("profile")?);
    Ok(StateLocation::Bucket(Box::new(BucketLocation {
        bucket,
        prefix,
        region,
        endpoint,
        path_style,
        profile,
        encryption,
        assume_role,
        keys,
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
        duration: text("duration")?.and_then(|text| parse_duration(&text)),
        policy: text("policy")?,
    }))
}
