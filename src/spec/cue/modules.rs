//! The Terraform modules that a CUE specification can call.
//!
//! `$settings.modules` names them, and each gets the package `pravo.dev/modules/NAME`. That package
//! is generated at each load, so it always fits the module's files. `specification::calls`
//! evaluates the calls.

use crate::cue::generate::{
    GeneratedFile, module_file, module_of_import, module_package, source_of_import,
};
use crate::cue::load::module_sources;
use crate::fingerprint::Fingerprint;
use crate::terraform::Watched;
use crate::{LoadOptions, Position, SpecErrors};
use pravo_cue_load::Disk;
use pravo_model::{CommandHints, Diagnostic};
use pravo_terraform::{Callable, Configuration, Host, Inputs, Installation, RemoteModule};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, OnceLock};

/// Reads the modules of one root, at most once.
pub struct Loader {
    host: Arc<Watched>,
    installation: Arc<dyn Installation>,
    inputs: Inputs,
    library: OnceLock<Result<Arc<Library>, SpecErrors>>,
    /// The digests of the files that the first evaluation has read.
    digests: OnceLock<BTreeMap<String, String>>,
}

/// An entry of `$settings.modules`.
pub struct Source {
    /// Its name, its source and its constraint on the version.
    pub module: RemoteModule,
    pub(crate) position: Option<Position>,
}

/// The modules that a root imports.
#[derive(Default)]
pub(crate) struct Library {
    pub(crate) modules: BTreeMap<String, Arc<Callable>>,
    /// The sources of the providers that the root imports too.
    pub(crate) imported_providers: BTreeSet<String>,
    /// True if calls read the states of other roots.
    pub(crate) reads_states: bool,
}

/// Returns the entries of `$settings.modules`. Nothing needs to be installed for that.
///
/// # Errors
/// Fails if an entry is wrong or not concrete.
pub fn sources(options: &LoadOptions) -> Result<Vec<Source>, SpecErrors> {
    module_sources(options)
}

impl Loader {
    /// Creates a loader, which has read nothing yet.
    pub fn new(host: Arc<dyn Host>, installation: Arc<dyn Installation>, inputs: Inputs) -> Self {
        Self {
            host: Arc::new(Watched::new(host)),
            installation,
            inputs,
            library: OnceLock::new(),
            digests: OnceLock::new(),
        }
    }

    /// Reads the text of a module. `locate` returns the directory of each module that is not local.
    ///
    /// # Errors
    /// Fails if one is not there, or has mistakes.
    pub fn read(
        &self,
        source: &Source,
        locate: &mut dyn FnMut(&RemoteModule) -> Result<String, String>,
    ) -> Result<Configuration, SpecErrors> {
        Configuration::read_callable(
            self.host.clone(),
            self.inputs.clone(),
            &source.module,
            locate,
        )
        .map_err(|errors| source.errors(errors))
    }

    /// Reads an installed module, and checks it against the schemas of its providers.
    ///
    /// # Errors
    /// Fails like [`Loader::read`], or if a provider is not installed.
    pub fn load(&self, source: &Source) -> Result<Callable, SpecErrors> {
        let configuration = self.read(source, &mut |it| self.installation.module_directory(it))?;
        Callable::new(configuration, Arc::clone(&self.installation))
            .map_err(|errors| source.errors(errors))
    }

    /// Returns the package of an installed module as a file, for editors and the `cue` command.
    ///
    /// # Errors
    /// See [`Loader::load`].
    pub fn package(&self, source: &Source) -> Result<GeneratedFile, SpecErrors> {
        Ok(module_file(&source.module.key, &self.load(source)?))
    }

    fn load_imported(
        &self,
        options: &LoadOptions,
        imports: &BTreeSet<String>,
    ) -> Result<Arc<Library>, SpecErrors> {
        let sources = module_sources(options)?;
        let mut modules = BTreeMap::new();
        for name in imports.iter().filter_map(|path| module_of_import(path)) {
            let source = sources
                .iter()
                .find(|it| it.module.key == name)
                .ok_or_else(|| unnamed(name, &options.command_hints))?;
            modules.insert(name.to_owned(), Arc::new(self.load(source)?));
        }

        let imported_providers = imports
            .iter()
            .filter_map(|path| source_of_import(path))
            .collect();
        Ok(Arc::new(Library {
            modules,
            imported_providers,
            reads_states: options.environment.reads_outputs,
        }))
    }

    /// Adds the files that the modules have read to the fingerprint of their root.
    pub(crate) fn add_files(&self, fingerprint: &mut Fingerprint) {
        let mut files = self.digests.get_or_init(|| self.host.finish()).clone();
        files.append(&mut fingerprint.files);
        *fingerprint = Fingerprint::of_digests(files);
    }
}

impl Library {
    /// Returns the modules that the files on a disk import.
    pub(crate) fn of(disk: &Disk, options: &LoadOptions) -> Result<Arc<Self>, SpecErrors> {
        let Some(loader) = &options.called else {
            return Ok(Arc::default());
        };
        let imports = options.imports(disk);
        if imports.iter().all(|path| module_of_import(path).is_none()) {
            return Ok(Arc::default());
        }
        loader
            .library
            .get_or_init(|| loader.load_imported(options, &imports))
            .clone()
    }

    /// Returns the import path and the text of each package.
    pub(crate) fn packages(&self) -> impl Iterator<Item = (String, String)> {
        self.modules
            .iter()
            .map(|(name, module)| module_package(name, module))
    }
}

impl From<RemoteModule> for Source {
    fn from(module: RemoteModule) -> Self {
        Self {
            module,
            position: None,
        }
    }
}

impl Source {
    fn errors(&self, errors: Vec<Diagnostic>) -> SpecErrors {
        let subject = format!("$settings.modules.{}", self.module.key);
        SpecErrors::from(
            errors
                .into_iter()
                .map(|error| inside(error, &subject, self.position.as_ref()))
                .collect::<Vec<_>>(),
        )
    }
}

/// Adds the place in the specification that leads to a message about a module.
pub(crate) fn inside(
    mut message: Diagnostic,
    subject: &str,
    position: Option<&Position>,
) -> Diagnostic {
    message.summary = format!("{subject}: {}", message.summary);
    message.at(position)
}

fn unnamed(name: &str, command_hints: &CommandHints) -> Diagnostic {
    Diagnostic::error(format!(
        "the module {name} is imported, but $settings.modules has no entry for it"
    ))
    .with_help(format!(
        "add $settings: modules: {name:?}: source: \"…\", and run {}",
        command_hints.quote("init")
    ))
}

impl fmt::Debug for Loader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Loader").finish_non_exhaustive()
    }
}
