//! Writes the configuration of an imported object as a file of the specification.

use crate::context::Context;
use crate::error::Error;
use pravo_model::{Address, AttributePath, Block, Data};
use pravo_plan::written;
use pravo_render::text;
use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::Path;

/// Writes the file, and warns of each value that the user still has to set.
pub(super) fn write(
    context: &Context,
    file: &Path,
    address: &Address,
    schema: &Block,
    config: &Data,
) -> Result<(), Error> {
    let missing = written::missing(schema, config);
    let (config, secrets) = written::written(schema, config);
    let package = pravo_spec::root_package(&context.root).unwrap_or_default();
    let text = text(&package, address, &config, &secrets, &missing);

    let written =
        File::create_new(context.root.join(file)).and_then(|mut it| it.write_all(text.as_bytes()));
    if let Err(error) = written {
        let summary = match error.kind() {
            ErrorKind::AlreadyExists => super::taken(file),
            _ => format!("{}: {error}", file.display()),
        };
        let advice = format!(
            "  {address} is recorded; to try again, run {} first",
            context.command(&format!("state rm {address}"))
        );
        return Err(Error::detailed(summary, advice));
    }

    for path in &secrets {
        context.warn(&format!(
            "{address}.{path} is sensitive, so it is not in {}; set it yourself",
            file.display()
        ));
    }
    for path in &missing {
        context.warn(&format!(
            "{address}.{path} is required, but the provider did not return it; set it yourself"
        ));
    }
    Ok(())
}

/// Returns the file that adds a configuration to a declared resource. Its comments name what is
/// left to set: `secrets`, and the required attributes that are `missing`.
fn text(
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
        pravo_model::syntax::cue_labels(address),
        text::value(config)
    ));
    pravo_spec::formatted(&out)
}
