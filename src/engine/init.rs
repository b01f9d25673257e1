//! Creates the module file, installs the providers, and writes a CUE package for each.

mod buckets;
mod dependencies;
mod packages;

use crate::context::Context;
use crate::error::Error;
use crate::project::Project;
use crate::providers::{constraints, installer_for, warn_of_missing_configuration};
use crate::root::folder::init::install_called;
use buckets::ModuleBuckets;
use packages::Module;
use pravo_actors::Found;
use pravo_actors::plugins::{LOCK_FILE, TERRAFORM_LOCK_FILE};
use pravo_install::{Installer, Options, Taken};
use pravo_spec::generate::{built_in_files, generate};
use pravo_spec::{Specification, provider_imports, provider_versions};
use pravo_state::Event;
use pravo_state::meta::Dialect;
use pravo_store::State;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// The options of [`Project::init`]. Start from the default and set the fields that you need.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct InitOptions {
    /// If true, chooses the newest allowed versions, whatever the lock file says.
    pub upgrade: bool,
    /// For a Terraform folder, the values of `-backend-config`. They are kept for all later
    /// operations. With `None`, those of an earlier `init` stay.
    pub backend: Option<Vec<crate::Assignment>>,
    /// For a Terraform folder, what to do if its backend names another place than before.
    pub backend_change: BackendChange,
    /// For a Terraform folder, the only directories to take providers from, as with `-plugin-dir`.
    /// With `None`, those of an earlier `init` stay.
    pub plugin_dirs: Option<Vec<PathBuf>>,
    /// If true, fails rather than change the lock file, as `-lockfile=readonly` does.
    pub is_lock_file_readonly: bool,
    /// For a Terraform folder, true if no module is installed, as with `-get=false`.
    pub keeps_modules: bool,
    /// The directory with the tests of a Terraform folder, if it is not `tests`.
    pub test_directory: Option<String>,
}

/// Tells [`Project::init`] how to handle a Terraform folder whose backend has changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum BackendChange {
    /// Fails.
    #[default]
    Refuse,
    /// Takes the new place, and leaves the old state where it is, as `-reconfigure` does.
    Reconfigure,
    /// Copies the states of all workspaces to the new place, as `-migrate-state` does.
    MigrateState,
    /// Does not look at the backend unless it is given settings, as `-backend=false` does.
    Ignore,
}

/// A provider that is ready to use.
#[derive(Clone, Debug, serde::Serialize)]
#[non_exhaustive]
pub struct InstalledProvider {
    /// Its source, with the host.
    pub source: String,
    /// Its version, which is empty for a build without one.
    pub version: String,
    /// The place that it was taken from, such as `bundled`.
    pub origin: String,
}

impl InstalledProvider {
    pub(crate) fn new((found, origin): (Found, String)) -> Self {
        Self {
            source: found.located.source.to_string(),
            version: found.located.version.to_string(),
            origin,
        }
    }
}

/// The result of [`Project::init_with_report`]. It serialises as `pravo init --json`.
#[derive(Clone, Debug, serde::Serialize)]
#[non_exhaustive]
pub struct InitReport {
    /// The providers.
    pub providers: Vec<InstalledProvider>,
    /// True if the module file is new.
    pub created_module: bool,
    /// The directories of the packages that were written.
    pub wrote: Vec<String>,
    /// True if the specification did not load before the providers were installed.
    #[serde(skip)]
    pub was_incomplete: bool,
    /// True if it loads now.
    pub loads: bool,
    /// For a Terraform folder, the tool whose reading pravo follows. A state in a bucket is not
    /// asked, and may still say otherwise.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub dialect: Option<Dialect>,
}

impl Project {
    /// Installs the providers and modules and writes their CUE packages, as `pravo init` does.
    /// Errors of the specification are only warnings here.
    ///
    /// # Errors
    /// Fails if a provider can't be installed or a file can't be written.
    pub fn init(&self, options: &InitOptions) -> Result<(), Error> {
        self.init_with_report(options).map(drop)
    }

    /// Like [`Project::init`], and says what was done.
    ///
    /// # Errors
    /// Fails if a provider can't be installed or a file can't be written.
    pub fn init_with_report(&self, arguments: &InitOptions) -> Result<InitReport, Error> {
        let context = &Context::begin(self);
        context.kind.init(context, arguments)
    }
}

/// Installs the providers and modules of a root in CUE, and generates their packages.
pub(crate) fn init_cue(context: &Context, arguments: &InitOptions) -> Result<InitReport, Error> {
    look(context)?;
    warn_of_missing_configuration(context);

    let listener = |event: pravo_install::Event<'_>| emit(context, event);
    let module = Module::of(&context.root);
    let made = module.make()?;
    for file in built_in_files() {
        module.write(&file)?;
    }
    if made {
        module.ignore_generated()?;
    }
    if context.root.join(TERRAFORM_LOCK_FILE).exists() && !context.root.join(LOCK_FILE).exists() {
        context.warn(&format!(
            "{TERRAFORM_LOCK_FILE} is not read; to keep its versions, copy it to {LOCK_FILE} and \
             run \"pravo init\" again"
        ));
    }
    let mut work = Work {
        context,
        installer: Installer::new(options(context, arguments), &listener)?,
        done: BTreeMap::new(),
        module,
        wrote: Vec::new(),
    };

    dependencies::install(context, &work.installer)?;

    let imports = provider_imports(&context.load_options());
    let calls_modules = !pravo_spec::modules::sources(&context.load_options())?.is_empty();
    let early = !imports.is_empty() && !calls_modules && context.load().is_err();
    let versions = provider_versions(&context.load_options())?;
    for instance in &versions.undecided {
        context.warn(&format!(
            "{instance}.$version has no value, so it does not limit the version; if it comes from \
             a tag, give that to \"pravo init\" too"
        ));
    }
    work.install_with_modules(imports.into_keys().collect(), versions.constraints)?;
    if made {
        work.module.lower_language(|| {
            context
                .load()
                .err()
                .map(|broken| broken.diagnostics().to_vec())
        })?;
    }
    let loads = match context.load() {
        Ok(specification) => {
            work.meet(&specification)?;
            true
        }
        Err(broken) => {
            context.warn_of_errors("the specification has errors", broken.diagnostics());
            false
        }
    };
    Ok(InitReport {
        dialect: None,
        providers: work
            .done
            .into_values()
            .map(InstalledProvider::new)
            .collect(),
        created_module: made,
        wrote: work.wrote,
        was_incomplete: early,
        loads,
    })
}

pub(crate) fn emit(context: &Context, event: pravo_install::Event<'_>) {
    match event {
        pravo_install::Event::Warning(text) => context.warn(text),
        pravo_install::Event::Module {
            source,
            version,
            done,
            total,
        } => context.emit(&Event::Downloading {
            source: source.to_owned(),
            version: version.to_owned(),
            done,
            total,
        }),
        pravo_install::Event::Waiting { why, pause } => context.emit(&Event::Retrying {
            reason: why.to_owned(),
            pause,
        }),
        pravo_install::Event::Download {
            source,
            version,
            done,
            total,
        } => context.emit(&Event::Downloading {
            source: source.to_string(),
            version: version.to_string(),
            done,
            total,
        }),
    }
}

pub(crate) fn options(context: &Context, arguments: &InitOptions) -> Options {
    let plugins = installer_for(context, BTreeMap::new()).options;
    let mut options = Options::new(plugins, context.platform.public_variables());
    options.cache = context.platform.path("TF_PLUGIN_CACHE_DIR");
    options.buckets = Some(Arc::new(ModuleBuckets(context.clone())));
    options.upgrade = arguments.upgrade;
    options.is_lock_readonly = arguments.is_lock_file_readonly;
    options.offline = context.platform.variable("PRAVO_OFFLINE").is_some();
    options
}

/// Returns the word for the place that a plugin was taken from.
pub(crate) fn origin(taken: Taken, found: &Found) -> String {
    match taken {
        Taken::Found => found.located.origin.to_string(),
        taken => taken.to_string(),
    }
}

/// Checks that the directory has readable CUE files.
fn look(context: &Context) -> Result<(), Error> {
    let unreadable = |name: &Path, error| format!("cannot read {}: {error}", name.display());
    let mut found = false;
    for entry in fs::read_dir(&context.root).map_err(|error| unreadable(&context.root, error))? {
        let entry = entry.map_err(|error| unreadable(&context.root, error))?;
        let name = entry.file_name();
        let name = Path::new(&name);
        if name.extension().is_some_and(|e| e == "cue") && !entry.path().is_dir() {
            fs::read(entry.path()).map_err(|error| unreadable(name, error))?;
            found = true;
        }
    }
    if found {
        return Ok(());
    }
    Err(Error::failed(
        "the directory has no .tf or .cue file, so there is nothing to initialise; write one, or \
         name the directory of the configuration with -C DIR",
    ))
}

/// The providers of one `init`.
struct Work<'a> {
    context: &'a Context,
    installer: Installer<'a>,
    /// The plugins that answered, and where each was taken from.
    done: BTreeMap<String, (Found, String)>,
    module: Module,
    /// The directories of the packages that were written.
    wrote: Vec<String>,
}

impl Work<'_> {
    /// Installs the Terraform modules, then their providers with these, and writes all packages.
    fn install_with_modules(
        &mut self,
        mut providers: BTreeSet<String>,
        mut constraints: BTreeMap<String, String>,
    ) -> Result<(), Error> {
        let modules = pravo_spec::modules::sources(&self.context.load_options())?;
        for (source, mut requirement) in install_called(self.context, &self.installer, &modules)? {
            requirement.versions.extend(constraints.remove(&source));
            if !requirement.versions.is_empty() {
                constraints.insert(source.clone(), requirement.constraint());
            }
            providers.insert(source);
        }
        self.install(providers.into_iter(), constraints)?;

        let loader = self.context.module_loader();
        for module in &modules {
            self.wrote
                .extend(self.module.write_package(&[loader.package(module)?])?);
        }
        Ok(())
    }

    /// Installs providers, asks each for its schema and writes its package.
    fn install(
        &mut self,
        sources: impl Iterator<Item = String>,
        constraints: BTreeMap<String, String>,
    ) -> Result<(), Error> {
        let plugins = installer_for(self.context, constraints);
        for source in sources {
            let constraint = plugins.constraints.get(&source).map_or("", String::as_str);
            let taken = self.installer.install(&source, constraint)?;
            let found = plugins.ask_schema(&source)?;
            let version =
                Some(found.located.version.as_str()).filter(|version| !version.is_empty());
            let files = generate(&source, version, &found.installed.schema)?;
            for directory in self.module.write_package(&files)? {
                if !self.wrote.contains(&directory) {
                    self.wrote.push(directory);
                }
            }
            let origin = origin(taken, &found);
            self.done.insert(source, (found, origin));
        }
        Ok(())
    }

    /// Installs again what the constraints of the specification ask for, and what only its values
    /// name.
    fn meet(&mut self, specification: &Specification) -> Result<(), Error> {
        let constraints = constraints(specification.providers());
        let sources: BTreeSet<String> = specification
            .providers()
            .iter()
            .map(|provider| provider.source.clone())
            .filter(|source| constraints.contains_key(source) || !self.done.contains_key(source))
            .collect();
        self.install(sources.into_iter(), constraints.clone())?;
        self.sync_recorded(specification, constraints)
    }

    /// Installs the providers that only recorded resources need, so that these can be destroyed,
    /// and removes all others from the lock file.
    fn sync_recorded(
        &mut self,
        specification: &Specification,
        mut constraints: BTreeMap<String, String>,
    ) -> Result<(), Error> {
        // A bucket needs credentials and a network, and `init` has to work without both.
        let location @ pravo_state::StateLocation::Local(_) = &specification.settings().state
        else {
            return Ok(());
        };
        let objects = self.context.objects(location)?;
        let records = self
            .context
            .wait(async { State::open_read(objects).await?.records().await });
        // Commands that need the state report its errors.
        let Ok(records) = records else {
            return Ok(());
        };
        for source in self.done.keys() {
            constraints.entry(source.clone()).or_default();
        }
        let recorded = records
            .into_values()
            .map(|record| record.value.origin.provider.clone());
        for source in recorded.collect::<BTreeSet<_>>() {
            if constraints.contains_key(source.as_str()) {
                continue;
            }
            if let Err(error) = self.installer.install(&source, "") {
                self.context.warn(&format!(
                    "the state holds resources of a provider that is not there: {error}"
                ));
            }
            constraints.insert(source.to_string(), String::new());
        }
        Ok(self.installer.keep(&constraints)?)
    }
}
