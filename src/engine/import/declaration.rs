//! Writes the configuration of an imported object to a new file.

use crate::context::Context;
use crate::error::Error;
use pravo_model::syntax::cue_labels;
use pravo_model::{Address, Block, Data};
use pravo_plan::written;
use pravo_render::text;
use std::fs::File;
use std::io::{ErrorKind, Write};
use std::path::Path;

/// The attributes that the user has to add to a generated configuration.
pub(super) struct UnsetValues {
    sensitive: Vec<String>,
    /// The required attributes that the provider did not return.
    missing: Vec<String>,
}

impl UnsetValues {
    /// Returns a configuration without its nulls and secrets, and the values that it lacks.
    pub(super) fn split_off(schema: &Block, config: &Data) -> (Data, Self) {
        let missing = written::missing(schema, config);
        let (config, sensitive) = written::written(schema, config);
        let sensitive = sensitive.iter().map(ToString::to_string).collect();
        (config, Self { sensitive, missing })
    }

    /// Returns comment lines that begin with `marker`.
    pub(super) fn comments(&self, marker: &str) -> String {
        let mut lines = String::new();
        for (names, reason) in [
            (&self.sensitive, "it is sensitive"),
            (&self.missing, "the provider did not return it"),
        ] {
            if !names.is_empty() {
                lines += &format!("{marker} Left to set, as {reason}: {}\n", names.join(", "));
            }
        }
        lines
    }

    pub(super) fn warn(&self, context: &Context, address: &str, file: &Path) {
        for path in &self.sensitive {
            context.warn(&format!(
                "{address}.{path} is sensitive, so it is not in {}; set it yourself",
                file.display()
            ));
        }
        for path in &self.missing {
            context.warn(&format!(
                "{address}.{path} is required, but the provider did not return it; set it yourself"
            ));
        }
    }
}

/// Writes a file in CUE, and warns of each value that the user still has to set.
pub(super) fn write(
    context: &Context,
    file: &Path,
    address: &Address,
    schema: &Block,
    config: &Data,
) -> Result<(), Error> {
    let (config, unset) = UnsetValues::split_off(schema, config);
    let package = pravo_spec::root_package(context.files(), &context.root).unwrap_or_default();
    let text = format!(
        "package {package}\n\n{}{} {}\n",
        unset.comments("//"),
        cue_labels(address),
        text::value(&config)
    );

    create(context, file, &pravo_spec::formatted(&text)).map_err(|summary| {
        let advice = format!(
            "  {address} is recorded; to try again, run {} first",
            context.command(&format!("state rm {address}"))
        );
        Error::detailed(summary, advice)
    })?;
    unset.warn(context, address.as_str(), file);
    Ok(())
}

/// Writes a file that must not exist yet.
pub(super) fn create(context: &Context, file: &Path, text: &str) -> Result<(), String> {
    let path = context.root.join(file);
    File::create_new(&path)
        .and_then(|mut it| it.write_all(text.as_bytes()))
        .map(|()| context.files().note_written(&path, text.as_bytes()))
        .map_err(|error| match error.kind() {
            ErrorKind::AlreadyExists => super::taken(file),
            _ => format!("{}: {error}", file.display()),
        })
}
