//! Gives the evaluator the providers and modules that `pravo init` has installed. It downloads
//! nothing.

use crate::context::Context;
use crate::providers::installer_for;
use pravo_actors::{Found, Functions, Installer};
use pravo_install::modules::{Modules, Wanted};
use pravo_state::{Data, ProviderSchema};
use pravo_terraform::{
    CallError, Installation, RemoteModule, RemoteOutput, RemoteState, Requirement,
};
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

pub(crate) struct Installed {
    context: Context,
    modules: OnceLock<Result<Modules, String>>,
    /// The plugins whose schemas were asked for, by source.
    plugins: Mutex<HashMap<String, Plugin>>,
}

struct Plugin {
    found: Found,
    /// Its process, from the first call of a function on.
    functions: Option<Functions>,
    /// The result of each call so far, by the function and its arguments.
    results: HashMap<(String, Vec<Data>), Result<Data, CallError>>,
}

impl Installed {
    pub(crate) fn new(context: &Context) -> Self {
        Self {
            context: context.clone(),
            modules: OnceLock::new(),
            plugins: Mutex::default(),
        }
    }

    fn plugins(&self) -> MutexGuard<'_, HashMap<String, Plugin>> {
        self.plugins.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Installation for Installed {
    fn module_directory(&self, module: &RemoteModule) -> Result<String, String> {
        let modules = self.modules.get_or_init(|| {
            Modules::read(&self.context.provider_dir, &self.context.data_directory())
        });
        modules.as_ref()?.find(wanted(module))
    }

    fn remote_outputs(&self, state: RemoteState) -> Result<Vec<RemoteOutput>, String> {
        super::remote_state::outputs(&self.context, state)
    }

    fn schema(
        &self,
        source: &str,
        requirement: &Requirement,
    ) -> Result<Arc<ProviderSchema>, String> {
        let constraints = BTreeMap::from([(source.to_owned(), requirement.constraint())]);
        let installer = Installer {
            types: Some(requirement.types.clone()),
            ..installer_for(&self.context, constraints)
        };
        let found = installer
            .one(&self.context.root, source)
            .map_err(|error| crate::Error::from(error).to_string())?;

        let schema = Arc::clone(&found.installed.schema);
        self.plugins().insert(
            source.to_owned(),
            Plugin {
                found,
                functions: None,
                results: HashMap::new(),
            },
        );
        Ok(schema)
    }

    fn call(&self, source: &str, function: &str, arguments: Vec<Data>) -> Result<Data, CallError> {
        let mut plugins = self.plugins();
        let Some(Plugin {
            found,
            functions,
            results,
        }) = plugins.get_mut(source)
        else {
            return Err(CallError::Broken(format!(
                "the provider {source} is not installed"
            )));
        };

        let result = results
            .entry((function.to_owned(), arguments))
            .or_insert_with_key(|(_, arguments)| {
                let functions = functions.get_or_insert_with(|| {
                    installer_for(&self.context, BTreeMap::new()).functions(found)
                });
                functions
                    .call(function, arguments.clone())
                    .map_err(CallError::Broken)?
                    .map_err(CallError::Refused)
            });
        result.clone()
    }
}

pub(super) fn wanted(module: &RemoteModule) -> Wanted<'_> {
    Wanted {
        key: &module.key,
        source: &module.source,
        version: module.version.as_deref(),
    }
}
