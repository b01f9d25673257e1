//! Chooses the fields of a plugin's log line that may be shown.
//!
//! A plugin logs a response before pravo has seen it, so a new password in a body can't be masked.
//! Therefore a field is hidden unless it is known to say only which request was made.

use serde_json::{Map, Value};

/// The variable that shows all fields.
pub(crate) const SHOW_ALL: &str = "PRAVO_LOG_SECRETS";

/// The fields with the call, the type, the operation and the status. The plugin libraries write
/// those that begin with `tf_`, and the others are names of OpenTelemetry that AWS uses.
const HARMLESS: [&str; 20] = [
    "aws.operation",
    "aws.region",
    "aws.service",
    "http.duration",
    "http.method",
    "http.request.method",
    "http.response.status_code",
    "http.status_code",
    "rpc.method",
    "rpc.service",
    "tf_data_source_type",
    "tf_ephemeral_resource_type",
    "tf_function_name",
    "tf_http_req_method",
    "tf_http_res_status_code",
    "tf_http_trans_id",
    "tf_req_duration_ms",
    "tf_req_id",
    "tf_resource_type",
    "tf_rpc",
];

/// The fields with the address of a request.
const ADDRESSES: [&str; 3] = ["http.url", "tf_http_req_uri", "url.full"];

/// The part of a plugin's log that is passed on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogDetail {
    Off,
    /// The messages, and the fields that hold no secret.
    Harmless,
    All,
}

/// Returns ` name=value` for each field that may be shown, and true if anything was left out.
pub(super) fn text(fields: &Map<String, Value>, detail: LogDetail) -> (String, bool) {
    let mut text = String::new();
    let mut has_hidden = false;

    // The logger's own fields, such as the time, begin with an `@`.
    for (name, value) in fields.iter().filter(|(name, _)| !name.starts_with('@')) {
        // A string is not quoted, because the masking of secrets has to find it as it is.
        let whole = value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned);
        let shown = if detail == LogDetail::All || HARMLESS.contains(&name.as_str()) {
            Some(whole.clone())
        } else {
            ADDRESSES
                .contains(&name.as_str())
                .then(|| without_credentials(&whole))
        };

        has_hidden |= shown.as_ref() != Some(&whole);
        text.extend(shown.map(|value| format!(" {name}={value}")));
    }
    (text, has_hidden)
}

/// Removes the user, the password and the query from a URL or a path.
fn without_credentials(address: &str) -> String {
    let address = address.split(['?', '#']).next().unwrap_or_default();
    let Some((scheme, rest)) = address.split_once("://") else {
        return address.to_owned();
    };

    let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
    let host = authority.rsplit('@').next().unwrap_or_default();
    format!("{scheme}://{host}{path}")
}
