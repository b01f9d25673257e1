//! The CUE package of a provider, from its schema, and the package `pravo.dev/pravo` itself.
//!
//! A package is a folder below `cue.mod/gen`: CUE texts, formatted as `cue fmt` formats, and beside
//! them the schema as JSON, so that a run with nothing to do starts no provider. Each type has a
//! text of its own, which a run reads only when the specification refers to the type. Definitions
//! are closed: an attribute that the schema does not list is a conflict.

mod body;
mod names;
mod package;
mod partial;
mod sheet;
mod types;

use crate::{Transient, function_schema};
use pravo_state::{Function, Mode, ProviderSchema, Schema};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::collections::HashMap;

pub use names::{import_path, package_name, source_of_import};
pub(crate) use package::member_of;
pub use package::{is_part, parameter_name};
pub use partial::read_schema_of;
pub(crate) use types::is_flat;

/// The import path of the package with pravo's own definitions.
pub const PRAVO_IMPORT: &str = "pravo.dev/pravo";

/// The text of the package with pravo's own definitions, [`PRAVO_IMPORT`].
pub const PRAVO_TEXT: &str = include_str!("generate/pravo.cue");

/// The flag on `$type` which says that nested attributes of flat types allow null. Packages
/// that were generated without it are still in use.
pub(crate) const NULLABLE: &str = "nullable";

/// Where generated packages lie, relative to a root.
const FOLDER: &str = "cue.mod/gen";

/// The file of a schema, beside the CUE text.
const SCHEMA_FILE: &str = "schema.json";

/// A file to write, relative to a root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GeneratedFile {
    /// The path relative to the root, with `/`.
    pub path: String,
    /// The whole content.
    pub bytes: Vec<u8>,
}

/// A provider's schema as it is kept beside its CUE package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSchema {
    /// The version of this form; 1.
    pub format: u32,
    /// The provider's source address, with host.
    pub source: String,
    /// The version of the plugin that gave the schema, where it is known.
    pub version: Option<String>,
    /// The schema.
    pub schema: ProviderSchema,
}

/// The version of the form of a stored schema.
const FORMAT: u32 = 1;

/// The file with pravo's own definitions, for editors and the `cue` command.
pub fn pravo_package() -> GeneratedFile {
    GeneratedFile {
        path: format!("{FOLDER}/{PRAVO_IMPORT}/pravo.cue"),
        bytes: PRAVO_TEXT.as_bytes().to_vec(),
    }
}

/// The files of a provider's package: the CUE texts, first that of the provider, last the schema.
///
/// `source` is the source address with host, such as `registry.opentofu.org/hashicorp/random`.
///
/// # Errors
/// The sentence of the error, when the source is no source address.
pub fn generate(
    source: &str,
    version: Option<&str>,
    schema: &ProviderSchema,
) -> Result<Vec<GeneratedFile>, String> {
    let folder = folder(source)?;
    let stored = StoredSchema {
        format: FORMAT,
        source: source.to_owned(),
        version: version.map(str::to_owned),
        schema: schema.clone(),
    };
    let mut json = serde_json::to_vec(&stored).map_err(|e| format!("schema of {source}: {e}"))?;
    json.push(b'\n');
    let texts = package::texts(source, version, schema)?.into_iter();
    let texts = texts.map(|(name, text)| (name, text.into_bytes()));
    let files = texts.chain([(SCHEMA_FILE.to_owned(), json)]);
    let file = |(name, bytes)| GeneratedFile {
        path: format!("{folder}/{name}"),
        bytes,
    };
    Ok(files.map(file).collect())
}

/// The path, relative to a root, of the file that keeps a provider's schema.
///
/// # Errors
/// The sentence of the error, when the source is no source address.
pub fn schema_path(source: &str) -> Result<String, String> {
    Ok(format!("{}/{SCHEMA_FILE}", folder(source)?))
}

/// Reads a schema as [`generate`] wrote it.
///
/// # Errors
/// The sentence of the error, when the bytes are no such file or one of a newer form.
pub fn read_schema(bytes: &[u8]) -> Result<StoredSchema, String> {
    read(bytes)
}

/// The schemas of a provider's types, as [`generate`] wrote them: each is looked at only when it is
/// asked for.
#[derive(Debug, Deserialize)]
pub struct StoredTypes {
    schema: RawTypes,
}

#[derive(Debug, Deserialize)]
struct RawTypes {
    resources: HashMap<String, Box<RawValue>>,
    data_sources: HashMap<String, Box<RawValue>>,
    #[serde(default)]
    ephemerals: HashMap<String, Box<RawValue>>,
    #[serde(default)]
    functions: HashMap<String, Box<RawValue>>,
}

impl StoredTypes {
    /// Takes the file of a schema apart.
    ///
    /// # Errors
    /// As for [`read_schema`].
    pub fn read(bytes: &[u8]) -> Result<Self, String> {
        read(bytes)
    }

    /// The schema of a type; nothing where the provider has no such type.
    ///
    /// # Errors
    /// As for [`read_schema`].
    pub fn get(&self, mode: Mode, kind: &str) -> Result<Option<Schema>, String> {
        let types = match mode {
            Mode::Managed => &self.schema.resources,
            Mode::Data => &self.schema.data_sources,
        };
        let schema = types.get(kind).map(|text| serde_json::from_str(text.get()));
        schema.transpose().map_err(broken)
    }

    /// The schema of an ephemeral resource or of the calls of a function; nothing where the
    /// provider has none of that name.
    ///
    /// # Errors
    /// As for [`read_schema`].
    pub fn transient(&self, what: &Transient) -> Result<Option<Schema>, String> {
        let found = match what {
            Transient::Variable(_) | Transient::Sensitive(_) | Transient::Unread => {
                return Ok(None);
            }
            Transient::Ephemeral(offered) => {
                let text = self.schema.ephemerals.get(&*offered.kind);
                text.map(|text| serde_json::from_str(text.get()))
            }
            Transient::Call(offered) => {
                let text = self.schema.functions.get(&*offered.kind);
                let function = text.map(|text| serde_json::from_str::<Function>(text.get()));
                function.map(|function| Ok(function_schema(&function?)))
            }
        };
        found.transpose().map_err(broken)
    }
}

fn read<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    #[derive(Deserialize)]
    struct Head {
        format: u32,
    }
    let head: Head = serde_json::from_slice(bytes).map_err(broken)?;
    if head.format != FORMAT {
        return Err(format!(
            "the provider schema has format {}, this pravo reads format {FORMAT}; run \"pravo init\"",
            head.format
        ));
    }
    serde_json::from_slice(bytes).map_err(broken)
}

fn broken(error: serde_json::Error) -> String {
    format!("not a provider schema: {error}; run \"pravo init\"")
}

fn folder(source: &str) -> Result<String, String> {
    Ok(format!("{FOLDER}/{}", import_path(source)?))
}

#[cfg(test)]
mod tests;
