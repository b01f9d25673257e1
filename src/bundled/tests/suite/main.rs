//! The answers of the released plugins (`tests/providers/` of the project), given by the bundled
//! ones: called in this process and over the wire.

#![expect(clippy::unwrap_used, reason = "a test fails by panicking")]

mod driver;
mod expect;
mod library;
mod life;
mod process;
mod properties;
mod schema;
mod servers;
mod wire;

use serde_json::Value;
use std::path::PathBuf;

/// A directory of `tests/providers/`.
fn place(directory: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR"))
        .join("../../tests/providers")
        .join(directory)
}

/// A file of `tests/providers/`, as JSON.
fn data(directory: &str, plugin: &str) -> Value {
    let path = place(directory).join(format!("{plugin}.json"));
    let text = std::fs::read_to_string(&path).expect("the data is in the project");
    serde_json::from_str(&text).expect("the data is JSON")
}
