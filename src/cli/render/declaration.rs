//! A resource as a file of the specification.

use super::text;
use pravo_state::{Address, AttributePath, Data};

/// Returns the file that adds a configuration to a declared resource. Its comments name what is
/// left to set: `secrets`, and the required attributes that are `missing`.
pub(crate) fn text(
    package: &str,
    address: &Address,
    config: &Data,
    secrets: &[AttributePath],
    missing: &[String],
) -> String {
    let mut out = format!("package {package}\n\n");
    if !secrets.is_empty() {
        let names: Vec<String> = secrets.iter().map(ToString::to_string).collect();
        let names = names.join(", ");
        out.push_str(&format!("// Left to set, as it is sensitive: {names}\n"));
    }
    if !missing.is_empty() {
        let names = missing.join(", ");
        out.push_str(&format!(
            "// Left to set, as the provider did not return it: {names}\n"
        ));
    }
    out.push_str(&format!(
        "{} {}\n",
        super::plan::labels(address),
        text::value(config)
    ));
    pravo_spec::formatted(&out)
}
