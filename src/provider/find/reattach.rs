//! Plugins that somebody started by hand, to debug them. The plugin prints what the variable
//! `TF_REATTACH_PROVIDERS` has to hold.

use super::Source;
use crate::launch::Protocol;
use crate::launch::handshake::Listen;
use serde_json::Value;

/// A plugin that runs already. It serves several commands, so none of them ends it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Running {
    pub(crate) protocol: Protocol,
    pub(crate) location: Listen,
}

/// Returns the running plugin of a provider, if the variable names one.
///
/// # Errors
/// Fails if the variable is invalid.
pub(super) fn running(text: &str, source: &Source) -> Result<Option<Running>, String> {
    let all: serde_json::Map<String, Value> = serde_json::from_str(text)
        .map_err(|error| format!("it is not the JSON that a plugin prints: {error}"))?;
    for (name, about) in &all {
        if Source::parse(name)?.same(source) {
            return understand(about)
                .map(Some)
                .map_err(|problem| format!("{name}: {problem}"));
        }
    }
    Ok(None)
}

fn understand(about: &Value) -> Result<Running, String> {
    if let Some(kind) = about["Protocol"].as_str().filter(|kind| *kind != "grpc") {
        return Err(format!("Protocol is {kind:?}, want grpc"));
    }
    let protocol = match about["ProtocolVersion"].as_u64().unwrap_or_default() {
        0 | 5 => Protocol::V5,
        6 => Protocol::V6,
        other => return Err(format!("ProtocolVersion is {other}, want 5 or 6")),
    };
    let address = &about["Addr"];
    let location = match (address["Network"].as_str(), address["String"].as_str()) {
        (_, None | Some("")) => return Err("Addr.String is missing".into()),
        (Some("unix"), Some(path)) => Listen::Unix(path.into()),
        (Some("tcp"), Some(address)) => Listen::Tcp(address.to_owned()),
        _ => return Err("Addr.Network is neither unix nor tcp".into()),
    };
    Ok(Running { protocol, location })
}
