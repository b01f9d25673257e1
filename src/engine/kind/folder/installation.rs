//! Gives the evaluator the providers and modules that `pravo init` has installed. It downloads
//! only the modules that another commit, such as the base of a branch, has in other versions.

use crate::context::Context;
use crate::init::InitOptions;
use crate::platform::git::Snapshot;
use crate::providers::installer_for;
use pravo_actors::{FoundProvider, Functions, Installer};
use pravo_install::InstallError;
use pravo_install::modules::{ModuleRequest, Modules, VersionChoice};
use pravo_model::{Data, InputFiles, OutputNames, ProviderSchema};
use pravo_terraform::{
    CallError, Category, Installation, RemoteModule, RemoteOutput, RemoteState, Requirement,
};
use std::collections::{BTreeMap, HashMap};
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

pub(crate) struct FolderInstallation {
    context: Context,
    modules: OnceLock<Result<Modules, InstallError>>,
    /// The plugins whose schemas were asked for, by source.
    plugins: Mutex<HashMap<String, Plugin>>,
}

struct Plugin {
    found: FoundProvider,
    /// Its process, from the first call of a function on.
    functions: Option<Functions>,
    /// The result of each call so far, by the function and its arguments.
    results: HashMap<(String, Vec<Data>), Result<Data, CallError>>,
}

impl FolderInstallation {
    pub(crate) fn new(context: &Context) -> Self {
        Self {
            context: context.clone(),
            modules: OnceLock::new(),
            plugins: Mutex::default(),
        }
    }

    fn read_modules(&self, files: &InputFiles) -> Result<Modules, InstallError> {
        let context = &self.context;
        let root = context.locate(context.provider_dir.clone());
        modules_at(context, files, &root)
    }

    /// Installs a module for another commit. The modules of the checkout are not touched.
    fn install_for(
        &self,
        snapshot: &Snapshot,
        module: &RemoteModule,
    ) -> Result<String, InstallError> {
        let context = &self.context;
        let data = context.provider_dir.join(context.data_directory());
        snapshot
            .unshare(&data)
            .and_then(|()| snapshot.unshare(&data.join("modules")))
            .map_err(|error| {
                InstallError::io(format!("cannot install it for {}", data.display()), error)
            })?;

        let options = crate::init::options(&context.storage, &InitOptions::default());
        let listener = |event: pravo_install::Event<'_>| crate::init::emit(&context.storage, event);
        let installer = pravo_install::Installer::new(options, &listener)?;
        let registry = || super::Folder::of(&self.context).dialect().registry();
        self.read_modules(&context.files().live())?.install_from(
            &installer,
            wanted(module),
            &registry,
        )
    }

    /// Returns an installer that stores schemas only if a plan follows. Other folders of a checkout
    /// are loaded just to see which outputs they read, and must get no new files from that.
    fn installer(&self, constraints: BTreeMap<String, String>) -> Installer {
        let mut installer = installer_for(&self.context, constraints);
        if self.context.early_plugins.strong_count() == 0 {
            installer.store_schema = installer.store_schema.and(Some(|_, _, _| ()));
        }
        installer
    }

    fn plugins(&self) -> MutexGuard<'_, HashMap<String, Plugin>> {
        self.plugins.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Installation for FolderInstallation {
    fn module_directory(&self, module: &RemoteModule) -> Result<String, String> {
        let modules = self
            .modules
            .get_or_init(|| self.read_modules(self.context.files()));
        let modules = modules.as_ref().map_err(ToString::to_string)?;

        let mut found = modules.find(wanted(module), &self.context.command_hints());
        if let Some(snapshot) = &self.context.snapshot {
            found = found.or_else(|_| self.install_for(snapshot, module));
        }
        found.map_err(|error| error.to_string())
    }

    fn remote_outputs(
        &self,
        state: RemoteState,
        read: &OutputNames,
    ) -> Result<Vec<RemoteOutput>, String> {
        super::remote_state::outputs(&self.context, &state, read)
    }

    fn current_remote_outputs(
        &self,
        state: RemoteState,
        read: &OutputNames,
    ) -> Result<Vec<RemoteOutput>, String> {
        // With -all, the other root may not have been applied yet, so its plan counts.
        if self.context.is_one_of_many_roots() {
            return self.remote_outputs(state, read);
        }
        super::remote_state::outputs(&self.context.with_current_outputs(), &state, read)
    }

    fn schema(
        &self,
        source: &str,
        requirement: &Requirement,
    ) -> Result<Arc<ProviderSchema>, String> {
        // Another commit is read with the provider versions of the checkout.
        let constraint = self
            .context
            .snapshot
            .is_none()
            .then(|| requirement.constraint());
        let constraints = BTreeMap::from([(source.to_owned(), constraint.unwrap_or_default())]);
        let installer = Installer {
            types: Some(requirement.types.clone()),
            ..self.installer(constraints)
        };
        let found = installer
            .one(source)
            .map_err(|error| crate::Error::from(error).to_string())?;

        // With ages for its data sources, a provider may have nothing to do.
        let has_ages = || {
            let folder = super::Folder::of(&self.context);
            folder.written_settings().is_some_and(|it| {
                it.refresh_ages
                    .iter()
                    .any(|(_, age)| *age != pravo_spec::Age::Always)
            })
        };
        if requirement.is_always_read
            && let Some(early) = self.context.early_plugins.upgrade()
            && !has_ages()
        {
            early.start(source, &found.located, &installer.launch);
        }

        let schema = Arc::clone(&found.installed.schema);
        self.plugins().entry(source.to_owned()).or_insert(Plugin {
            found,
            functions: None,
            results: HashMap::new(),
        });
        Ok(schema)
    }

    fn type_names(&self, source: &str, category: Category) -> Vec<String> {
        let Ok(found) = self.installer(BTreeMap::new()).one(source) else {
            return Vec::new();
        };
        let schema = &found.installed.schema;
        let types = match category {
            Category::Managed => &schema.resources,
            Category::Data | Category::RemoteState => &schema.data_sources,
            Category::Ephemeral => &schema.ephemerals,
        };
        types.keys().cloned().collect()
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
                let functions = functions
                    .get_or_insert_with(|| self.installer(BTreeMap::new()).functions(found));
                functions
                    .call(function, arguments.clone())
                    .map_err(CallError::Broken)?
                    .map_err(CallError::Refused)
            });
        result.clone()
    }
}

pub(super) fn wanted(module: &RemoteModule) -> ModuleRequest<'_> {
    ModuleRequest {
        key: &module.key,
        source: &module.source,
        version: module.version.as_deref(),
    }
}

/// Reads the modules of a root. OpenTofu may apply a folder too, so both must get the same ones.
pub(super) fn modules_at(
    context: &Context,
    files: &InputFiles,
    root: &Path,
) -> Result<Modules, InstallError> {
    let choice = if context.is_folder() {
        VersionChoice::Newest
    } else {
        VersionChoice::Locked
    };
    Modules::read(files, root, &context.data_directory(), choice)
}
