//! Reads a field `state`, of `$settings` or of remote outputs.

use super::{may_be_struct, may_be_text, setting};
use crate::view::{Shape, View};
use crate::{Settings, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_cue::eval::vertex::VId;
use pravo_state::{BucketLocation, StateLocation, StaticKeys};

const EITHER: &str = "want {path: FOLDER} or {bucket: NAME}";

const OF_BUCKET: [&str; 8] = [
    "bucket",
    "prefix",
    "region",
    "endpoint",
    "path_style",
    "profile",
    "access_key",
    "secret_key",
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
        Some(match is_bucket {
            true => format!(
                "{name} has no field {field:?}; a bucket has {}",
                OF_BUCKET.join(", ")
            ),
            false => format!("{name} has no field {field:?}; {EITHER}"),
        })
    };
    view.children(state)
        .into_iter()
        .filter_map(|part| Some((part, problem(part)?)))
        .collect()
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
            "the path of a folder, such as \"states/dev\"",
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
        "path_style" => (
            matches!(
                view.shape(v),
                Shape::Bool(_) | Shape::Open | Shape::Error(_)
            ),
            "true or false",
        ),
        _ => (text(|text| !text.is_empty()), "a text that is not empty"),
    };
    (!fits).then_some(want)
}

fn is_bucket_name(name: &str) -> bool {
    name.starts_with("arn:") || !name.is_empty() && !name.contains(['/', ' '])
}

/// Stores and proxies fold `a//b` and `a/../b`, and would then list other keys than were written.
fn is_prefix(prefix: &str) -> bool {
    let mut names = prefix.trim_matches('/').split_terminator('/');
    names.all(|name| !matches!(name, "" | "." | "..") && !name.contains(char::is_control))
}

fn is_endpoint(url: &str) -> bool {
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
        keys,
    })))
}
