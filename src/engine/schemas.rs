//! The schemas that `pravo init`, or the first start of a plugin, has stored.

mod values;

pub(crate) use values::{check, fill, recorded};

use crate::invocation::Invocation;
use pravo_model::{Mode, Schema};
use pravo_spec::Ephemeral;
use pravo_spec::generate::{StoredTypes, schema_path};
use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::path::{Path, PathBuf};

/// The schemas of a root, each read when it is first asked for.
pub(crate) struct Schemas {
    directory: PathBuf,
    files: HashMap<String, Option<StoredTypes>>,
    types: HashMap<(String, Mode, String), Option<Schema>>,
}

impl Schemas {
    pub(crate) fn new(invocation: &Invocation) -> Self {
        Self {
            directory: invocation.schema_directory(),
            files: HashMap::new(),
            types: HashMap::new(),
        }
    }

    /// Returns the schema of a type; `None` if `pravo init` has not written it.
    pub(crate) fn of(&mut self, source: &str, mode: Mode, kind: &str) -> Option<&Schema> {
        let found = self.types.entry((source.to_owned(), mode, kind.to_owned()));
        let schema = match found {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(new) => {
                let file = self.files.entry(source.to_owned());
                let file = file
                    .or_insert_with(|| read(&self.directory, source))
                    .as_ref();
                new.insert(file.and_then(|types| types.get(mode, kind).ok()?))
            }
        };
        schema.as_ref()
    }

    /// Returns the schema of an ephemeral resource or a function, or `None` if `pravo init` has not
    /// written it.
    pub(crate) fn of_ephemeral(&mut self, what: &Ephemeral) -> Option<Schema> {
        let (Ephemeral::Ephemeral(resource_type) | Ephemeral::Call(resource_type)) = what else {
            return None;
        };
        let file = self.files.entry(resource_type.source.to_string());
        let file = file
            .or_insert_with(|| read(&self.directory, &resource_type.source))
            .as_ref();
        file.and_then(|types| types.ephemeral(what).ok()?)
    }
}

pub(crate) fn read(directory: &Path, source: &str) -> Option<StoredTypes> {
    let bytes = std::fs::read(schema_path(directory, source).ok()?).ok()?;
    StoredTypes::read(&bytes).ok()
}
