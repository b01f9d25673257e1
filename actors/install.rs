//! Finds the installed plugins of a root, and loads their schemas.

mod functions;
mod validate;

pub use functions::Functions;

use crate::graph::PluginInfo;
use crate::plugin::{Processes, schema_of};
use crate::run::{ErrorKind, RunError};
use pravo_model::Diagnostic;
use pravo_provider::{LaunchOptions, Located, Options, find};
use pravo_spec::generate::{read_schema, read_schema_of, schema_path, stored_schema};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::BufReader;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Finds the plugins of a root.
#[derive(Clone, Debug)]
pub struct Installer {
    /// The locations to search for plugins.
    pub options: Options,
    /// The options for starting them.
    pub launch: LaunchOptions,
    /// The directory of the schemas that `init` wrote.
    pub schemas: PathBuf,
    /// Writes a schema that was missing or out of date. In CUE only `init` writes
    /// schemas, because they have to match the generated packages.
    pub store_schema: Option<StoreSchema>,
    /// Constraints on versions, by source with host.
    pub constraints: BTreeMap<String, String>,
    /// The types of resources and data sources whose schemas are needed, or `None` for all.
    pub types: Option<BTreeSet<String>>,
    /// The plugins that were found so far, in a command that loads many roots.
    pub found: Option<Arc<FoundPlugins>>,
}

/// Takes the directory of the schemas, the path of one, and its contents.
pub type StoreSchema = fn(&Path, &Path, &[u8]);

/// The result of [`Installer::one`] for each source, constraint and set of types.
#[derive(Debug, Default)]
pub struct FoundPlugins(std::sync::Mutex<BTreeMap<Wanted, FoundProvider>>);

type Wanted = (String, Option<String>, Option<BTreeSet<String>>);

/// A provider whose plugin was asked for its schema.
#[derive(Clone, Debug)]
pub struct FoundProvider {
    /// The location of the plugin.
    pub located: Located,
    /// Its version and schema.
    pub installed: PluginInfo,
}

impl Installer {
    /// Finds the plugin of a provider.
    ///
    /// # Errors
    /// Fails if none is installed in a version that fits.
    pub fn locate(&self, source: &str) -> Result<Located, RunError> {
        let constraint = self.constraints.get(source).map_or("", String::as_str);
        find(source, constraint, &self.options).map_err(|error| {
            let text = error.to_string();
            let (summary, detail) = text.split_once('\n').unwrap_or((&text, ""));
            let mut diagnostic = Diagnostic::error(summary);
            diagnostic.detail = detail.to_owned();
            RunError::of(ErrorKind::Failed, diagnostic)
        })
    }

    /// Starts the plugin of a provider to ask for its schema.
    ///
    /// # Errors
    /// Fails if the plugin is not found, does not start, or has no usable schema.
    pub fn ask_schema(&self, source: &str) -> Result<FoundProvider, RunError> {
        let located = self.locate(source)?;
        let schema = schema_of(&located, &self.launch).map_err(RunError::failed)?;
        let installed = PluginInfo {
            version: located.version.clone(),
            schema: Arc::new(schema),
        };
        Ok(FoundProvider { located, installed })
    }

    /// Finds the plugins for these sources, and returns their schemas and a launcher. A schema that
    /// `init` wrote for the same version saves starting the plugin. Optional sources that are
    /// missing are left out.
    ///
    /// # Errors
    /// Fails like [`Installer::ask_schema`] for a required source.
    pub fn installed(
        &self,
        sources: impl IntoIterator<Item = (String, bool)>,
    ) -> Result<(BTreeMap<String, PluginInfo>, Processes), RunError> {
        let mut all = BTreeMap::new();
        let mut indexes = BTreeMap::new();
        for (source, needed) in sources {
            match self.one(&source) {
                Ok(FoundProvider { located, installed }) => {
                    indexes.insert(source.clone(), located);
                    all.insert(source, installed);
                }
                Err(error) if needed => return Err(error),
                Err(_) => {}
            }
        }
        let mut processes = Processes::new(indexes, self.launch.clone());
        processes.command_hints = self.options.command_hints.clone();
        Ok((all, processes))
    }

    /// Finds the plugin of one source, with its schema.
    ///
    /// # Errors
    /// See [`Installer::ask_schema`].
    pub fn one(&self, source: &str) -> Result<FoundProvider, RunError> {
        let Some(mut known) = self.found.as_ref().and_then(|it| it.0.lock().ok()) else {
            return self.read_or_ask(source);
        };

        let wanted = (
            source.to_owned(),
            self.constraints.get(source).cloned(),
            self.types.clone(),
        );
        if !known.contains_key(&wanted) {
            known.insert(wanted.clone(), self.read_or_ask(source)?);
        }
        Ok(known[&wanted].clone())
    }

    fn read_or_ask(&self, source: &str) -> Result<FoundProvider, RunError> {
        let mut located = self.locate(source)?;

        // A plugin without a version is under development, so its stored schema may be of any age.
        if located.version.is_empty() && self.store_schema.is_some() {
            return self.ask_and_store(source);
        }

        let kept = schema_path(&self.schemas, source).ok();
        let read = |path: PathBuf| match &self.types {
            Some(types) => read_schema_of(BufReader::new(File::open(path).ok()?), types).ok(),
            None => read_schema(&std::fs::read(path).ok()?).ok(),
        };
        match kept.and_then(read) {
            Some(stored) if stored.version.as_deref().unwrap_or_default() == located.version => {
                let installed = PluginInfo {
                    version: located.version.clone(),
                    schema: Arc::new(stored.schema),
                };
                // A plugin that is not a package may change without a new version.
                located.known = located.package.as_ref().map(|_| installed.schema.clone());
                Ok(FoundProvider { located, installed })
            }
            _ => self.ask_and_store(source),
        }
    }

    /// Asks for a schema, and leaves it for the commands that start no plugin, such as `show`.
    fn ask_and_store(&self, source: &str) -> Result<FoundProvider, RunError> {
        let found = self.ask_schema(source)?;
        if let Some(store) = self.store_schema {
            let version = Some(found.located.version.as_str()).filter(|it| !it.is_empty());
            let path = schema_path(&self.schemas, source).map_err(RunError::failed)?;
            let bytes = stored_schema(source, version, &found.installed.schema);
            store(&self.schemas, &path, &bytes.map_err(RunError::failed)?);
        }
        Ok(found)
    }
}
