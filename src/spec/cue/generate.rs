//! Generates the CUE package of a provider from its schema, and holds the built-in packages.
//!
//! A package is a directory below `cue.mod/gen`. It has formatted CUE files, and the schema as JSON
//! so that a run with nothing to do starts no provider. Each type has its own file, which is read
//! only if the specification refers to the type. Definitions are closed, so an attribute that the
//! schema lacks is an error.

mod body;
mod module;
mod names;
mod package;
mod partial;
mod sheet;
mod types;

use crate::{Ephemeral, function_schema};
use pravo_model::{Function, Mode, ProviderSchema, Schema};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::HashMap;
use std::path::{Path, PathBuf};

pub use module::module_import;
pub(crate) use module::{module_file, module_of_import, module_package};
pub use names::{import_path, module_path, package_name, source_of_import};
pub(crate) use package::member_of;
pub use package::{is_part, parameter_name};
pub use partial::read_schema_of;
pub(crate) use types::is_flat;

/// The import path of the package with pravo's own definitions.
pub const PRAVO_IMPORT: &str = "pravo.dev/pravo";

/// The text of the package with pravo's own definitions, [`PRAVO_IMPORT`].
pub const PRAVO_TEXT: &str = include_str!("generate/pravo.cue");

/// The import path of the package with Terraform's functions.
pub const FUNCTIONS_IMPORT: &str = "pravo.dev/terraform";

/// The part of that package that is written in CUE.
pub(crate) const FUNCTIONS_TEXT: &str = include_str!("generate/terraform.cue");

/// The flag on `$type` which says that nested attributes of flat types allow null. Packages
/// that were generated without it are still in use.
pub(crate) const NULLABLE: &str = "nullable";

/// The directory of generated packages, relative to a module.
const DIRECTORY: &str = "cue.mod/gen";

/// The file of a schema, beside the CUE text. It is JSON, but `cue lsp` would parse a file with
/// that ending.
const SCHEMA_FILE: &str = "schema.pravo";

/// A file to write, relative to a root.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GeneratedFile {
    /// The path relative to the root, with `/`.
    pub path: String,
    /// The whole content.
    pub bytes: Vec<u8>,
}

/// A provider's schema as it is stored beside its CUE package.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredSchema {
    /// The format version, which is 1.
    pub format: u32,
    /// The provider's source address, with host.
    pub source: String,
    /// The version of the plugin that gave the schema, where it is known.
    pub version: Option<String>,
    /// The schema.
    pub schema: ProviderSchema,
}

/// The format version of a stored schema.
const FORMAT: u32 = 1;

/// Returns the files of the built-in packages, for editors and the `cue` command.
pub fn built_in_files() -> [GeneratedFile; 2] {
    let functions = crate::cue::functions::package::text_with_signatures();
    [(PRAVO_IMPORT, PRAVO_TEXT), (FUNCTIONS_IMPORT, &functions)].map(|(import, text)| {
        let name = import.rsplit('/').next().unwrap_or(import);
        GeneratedFile {
            path: format!("{DIRECTORY}/{import}/{name}.cue"),
            bytes: text.as_bytes().to_vec(),
        }
    })
}

/// Returns the built-in packages, in the form in which the loader takes them.
pub(crate) fn built_in_packages() -> Vec<(Cow<'static, str>, Cow<'static, str>)> {
    vec![
        (PRAVO_IMPORT.into(), PRAVO_TEXT.into()),
        (
            FUNCTIONS_IMPORT.into(),
            crate::cue::functions::package::text().into(),
        ),
    ]
}

/// Generates the files of a provider's package. The provider's own file is first, and the schema is
/// last.
///
/// `source` includes the host, as in `registry.opentofu.org/hashicorp/random`.
///
/// # Errors
/// Fails if `source` is not a valid source address.
pub fn generate(
    source: &str,
    version: Option<&str>,
    schema: &ProviderSchema,
) -> Result<Vec<GeneratedFile>, String> {
    let directory = directory(source)?;
    let json = stored_schema(source, version, schema)?;
    let texts = package::texts(source, version, schema)?.into_iter();
    let texts = texts.map(|(name, text)| (name, text.into_bytes()));
    let files = texts.chain([(SCHEMA_FILE.to_owned(), json)]);
    let file = |(name, bytes)| GeneratedFile {
        path: format!("{directory}/{name}"),
        bytes,
    };
    Ok(files.map(file).collect())
}

/// Returns the content of the file in which a provider's schema is stored.
///
/// # Errors
/// Fails if it can't be written as JSON.
pub fn stored_schema(
    source: &str,
    version: Option<&str>,
    schema: &ProviderSchema,
) -> Result<Vec<u8>, String> {
    let mut json = partial::to_json(source, version, schema)
        .map_err(|e| format!("schema of {source}: {e}"))?;
    json.push(b'\n');
    Ok(json)
}

/// Returns the path of a provider's stored schema, in the directory of a root's schemas.
///
/// # Errors
/// Fails if `source` is not a valid source address.
pub fn schema_path(schemas: &Path, source: &str) -> Result<PathBuf, String> {
    Ok(schemas.join(import_path(source)?).join(SCHEMA_FILE))
}

/// Returns the directory of the packages that are generated for a root in CUE.
pub fn generated_directory(root: &Path) -> PathBuf {
    crate::module_directory(root).join(DIRECTORY)
}

/// Returns the source addresses of the providers whose schemas are in a directory, sorted.
pub fn generated_sources(schemas: &Path) -> Vec<String> {
    let (mut sources, mut open) = (Vec::new(), vec![names::PREFIX.to_owned()]);
    while let Some(path) = open.pop() {
        let directory = schemas.join(&path);
        if directory.join(SCHEMA_FILE).is_file() {
            sources.extend(source_of_import(path.trim_end_matches('/')));
        } else if path.matches('/').count() < 5 {
            let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
            open.extend(entries.map(|entry| format!("{path}{}/", entry.file_name().display())));
        }
    }
    sources.sort();
    sources
}

/// Reads a schema as [`generate`] wrote it.
///
/// # Errors
/// Fails if the bytes are not a stored schema, or have a newer format.
pub fn read_schema(bytes: &[u8]) -> Result<StoredSchema, String> {
    read(bytes)
}

/// The categories of things that a provider has schemas for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Category {
    /// The provider's own configuration.
    Provider,
    /// Managed resources.
    Resource,
    /// Data sources.
    Data,
    /// Ephemeral resources.
    Ephemeral,
    /// Functions.
    Function,
    /// A Terraform module, which belongs to no provider.
    Module,
}

/// A stored schema whose types are parsed on demand.
#[derive(Debug, Deserialize)]
pub struct StoredTypes {
    /// The version of the plugin that gave the schema, if it is known.
    #[serde(default)]
    pub version: Option<String>,
    schema: RawTypes,
}

#[derive(Debug, Deserialize)]
struct RawTypes {
    provider: Box<RawValue>,
    resources: HashMap<String, Box<RawValue>>,
    data_sources: HashMap<String, Box<RawValue>>,
    #[serde(default)]
    ephemerals: HashMap<String, Box<RawValue>>,
    #[serde(default)]
    functions: HashMap<String, Box<RawValue>>,
}

impl StoredTypes {
    /// Splits a stored schema into its types.
    ///
    /// # Errors
    /// See [`read_schema`].
    pub fn read(bytes: &[u8]) -> Result<Self, String> {
        read(bytes)
    }

    /// Returns the schema of a type; `None` if the provider has no such type.
    ///
    /// # Errors
    /// See [`read_schema`].
    pub fn get(&self, mode: Mode, kind: &str) -> Result<Option<Schema>, String> {
        match mode {
            Mode::Managed => self.find(Category::Resource, kind),
            Mode::Data => self.find(Category::Data, kind),
        }
    }

    /// Returns the names of the types in a category.
    pub fn names(&self, category: Category) -> impl Iterator<Item = &str> {
        let types = self.types(category).into_iter();
        types.flat_map(HashMap::keys).map(String::as_str)
    }

    /// Returns the schema of a type. For [`Category::Provider`] the name does not matter.
    ///
    /// # Errors
    /// See [`read_schema`].
    pub fn find(&self, category: Category, name: &str) -> Result<Option<Schema>, String> {
        let text = match self.types(category) {
            Some(types) => types.get(name),
            None => Some(&self.schema.provider),
        };
        let schema = text.map(|text| match category {
            Category::Function => {
                serde_json::from_str::<Function>(text.get()).map(|it| function_schema(&it))
            }
            _ => serde_json::from_str(text.get()),
        });
        schema.transpose().map_err(broken)
    }

    fn types(&self, category: Category) -> Option<&HashMap<String, Box<RawValue>>> {
        match category {
            Category::Resource => Some(&self.schema.resources),
            Category::Data => Some(&self.schema.data_sources),
            Category::Ephemeral => Some(&self.schema.ephemerals),
            Category::Function => Some(&self.schema.functions),
            Category::Provider | Category::Module => None,
        }
    }

    /// Returns the schema of an ephemeral resource or of the calls of a function; `None` if the
    /// provider has none of that name.
    ///
    /// # Errors
    /// See [`read_schema`].
    pub fn ephemeral(&self, what: &Ephemeral) -> Result<Option<Schema>, String> {
        match what {
            Ephemeral::Variable(_)
            | Ephemeral::Sensitive(_)
            | Ephemeral::Unread
            | Ephemeral::OfCall { .. } => Ok(None),
            Ephemeral::Ephemeral(resource_type) => {
                self.find(Category::Ephemeral, &resource_type.type_name)
            }
            Ephemeral::Call(resource_type) => {
                self.find(Category::Function, &resource_type.type_name)
            }
        }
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
            "the provider schema has format {}, this pravo reads format {FORMAT}",
            head.format
        ));
    }
    serde_json::from_slice(bytes).map_err(broken)
}

fn broken(error: serde_json::Error) -> String {
    format!("not a provider schema: {error}")
}

fn directory(source: &str) -> Result<String, String> {
    Ok(format!("{DIRECTORY}/{}", import_path(source)?))
}

#[cfg(test)]
mod tests;
