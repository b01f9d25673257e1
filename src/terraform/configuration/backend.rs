//! Evaluates the `backend` block of the root. The engine knows what its settings mean.

use super::constants::Constants;
use super::{Assignment, Configuration, ROOT};
use crate::data::to_plain;
use crate::error::Result;
use crate::module::files;
use crate::source::Source;
use crate::syntax::{Body, Expression};
use pravo_model::{Data, Diagnostic, Entries, Position};

/// The place in which Terraform keeps the state of a root.
pub struct Backend {
    /// Its type, such as `s3`, or `cloud` for that block.
    pub kind: String,
    /// Its settings. A nested block is a map.
    pub settings: Entries,
    /// The position of its block.
    pub position: Position,
}

impl Configuration {
    /// Returns the backend of the root, if it has a block for one.
    ///
    /// # Errors
    /// Fails if a setting is wrong or not known.
    pub fn backend(&self) -> Result<Option<Backend>, Vec<Diagnostic>> {
        let Some(block) = &self.text(ROOT).backend else {
            return Ok(None);
        };

        Ok(Some(Backend {
            kind: block.labels.first().unwrap_or(&block.name).clone(),
            settings: settings(&block.body, &Constants::new(self, ROOT))?,
            position: block.span.start(),
        }))
    }

    /// Returns the settings that the flags `-backend-config` give. The later one wins.
    ///
    /// # Errors
    /// Fails if a file or a value is wrong.
    pub fn backend_flags(&self, flags: &[Assignment]) -> Result<Entries, Vec<Diagnostic>> {
        let constants = Constants::new(self, ROOT);
        let mut given = Entries::default();

        for flag in flags {
            match flag {
                Assignment::Value(name, text) if text.starts_with(['{', '[']) => {
                    let expression = Expression::parse(&Source::new("-backend-config", text))?;
                    given.insert(name.as_str(), to_plain(&constants.known(&expression)?)?);
                }
                Assignment::Value(name, text) => {
                    given.insert(name.as_str(), text.as_str().into());
                }
                Assignment::File(path) => {
                    for (name, value) in settings(&files::parse(&*self.host, path)?, &constants)? {
                        given.insert(name, value);
                    }
                }
            }
        }
        Ok(given)
    }

    /// Returns the position of the root's `encryption` block.
    pub fn encryption(&self) -> Option<Position> {
        Some(self.text(ROOT).encryption.first()?.span.start())
    }
}

pub(super) fn settings(body: &Body, constants: &Constants<'_>) -> Result<Entries> {
    let mut entries = Entries::default();
    for argument in &body.arguments {
        let value = constants.known(&argument.value.clone().with_templates()?)?;
        entries.insert(argument.name.as_str(), to_plain(&value)?);
    }
    for block in &body.blocks {
        entries.insert(
            block.name.as_str(),
            Data::Map(settings(&block.body, constants)?),
        );
    }
    Ok(entries)
}
