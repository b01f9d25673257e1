//! Initialises a Terraform folder: the settings of its backend, its modules and its providers.
//!
//! A backend is contacted only if it has changed.

use super::Folder;
use super::installation::{FolderInstallation, wanted};
use super::plugins::read_lock;
use crate::context::Context;
use crate::error::Error;
use crate::init::{InitOptions, InitReport, InstalledProvider, emit, options, origin};
use crate::invocation::plugins::{lock_file, warn_of_missing_configuration};
use crate::invocation::write;
use crate::kind::StateAccess;
use crate::project::Project;
use crate::providers::installer_for;
use crate::storage::{IGNORE_FILE, IGNORED};
use pravo_actors::FoundProvider;
use pravo_actors::plugins::{LOCK_FILE, Located, Lock, LockFile, Source, TERRAFORM_LOCK_FILE};
use pravo_install::Installer;
use pravo_install::modules::Modules;
use pravo_model::StateLocation;
use pravo_model::hash::sha256_hex;
use pravo_spec::generate::{read_schema_of, schema_path, stored_schema};
use pravo_spec::{Settings, modules};
use pravo_terraform::suite::{DEFAULT_DIRECTORY, Recorded, Suite};
use pravo_terraform::{Configuration, Installation, RemoteModule, Requirement};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self};
use std::path::PathBuf;

/// The needs of some modules, by the source of each provider.
type Requirements = BTreeMap<String, Requirement>;

impl Project {
    /// Installs the modules of a Terraform folder and nothing else, as `pravo get` does.
    ///
    /// # Errors
    /// Fails if a module is wrong or can't be installed.
    pub fn install_modules(&self, arguments: &InitOptions) -> Result<(), Error> {
        let context = &Context::begin(self);
        let listener = |event: pravo_install::Event<'_>| emit(&context.storage, event);
        let installer = Installer::new(options(&context.storage, arguments), &listener)?;
        with_new_modules(context, arguments, &installer).map(drop)
    }
}

pub(crate) fn init(context: &Context, arguments: &InitOptions) -> Result<InitReport, Error> {
    if arguments.upgrade && arguments.is_lock_file_readonly {
        return Err(Error::failed(
            "-upgrade does not go with -lockfile=readonly",
        ));
    }
    warn_of_missing_configuration(context);
    let root = Folder::of(context).read_root()?;
    context.storage.uncover_readers_file();
    write(&context.root.join(IGNORE_FILE), IGNORED.as_bytes(), 0o644)?;
    super::switch::initialise(context, &root, arguments)?;

    // The commands that need the state report its errors.
    if local_settings(context).is_some() {
        Folder::of(context).find_dialect().ok();
    }
    if let Some(directories) = &arguments.plugin_dirs {
        Folder::of(context).remember_plugin_dirs(directories)?;
    }
    let terraform_lock = match lock_file(context) {
        LockFile::Own if !arguments.upgrade => read_terraform_lock(context)?,
        _ => Lock::default(),
    };

    let listener = |event: pravo_install::Event<'_>| emit(&context.storage, event);
    let mut options = options(&context.storage, arguments);
    options.installed_by_terraform = Some(
        context
            .root
            .join(context.data_directory())
            .join("providers"),
    );
    let mut installer = Installer::new(options, &listener)?;
    let (configuration, of_tests) = if arguments.keeps_modules {
        let installed = FolderInstallation::new(context);
        let of_tests =
            test_requirements(context, arguments, &mut |it| installed.module_directory(it));
        (with_installed_modules(context)?, of_tests)
    } else {
        with_new_modules(context, arguments, &installer)?
    };

    let mut requirements = configuration.requirements();
    let mut providers = Vec::new();
    for (source, requirement) in &requirements {
        providers.push(install(
            context,
            &mut installer,
            source,
            requirement.constraint(),
        )?);
    }
    for (source, requirement) in of_tests {
        if requirements.contains_key(&source) {
            continue;
        }
        match install(context, &mut installer, &source, requirement.constraint()) {
            Ok(provider) => providers.push(provider),
            Err(error) => context.warn(&format!(
                "the tests need a provider that is not there: {error}"
            )),
        }
        requirements.insert(source, requirement);
    }
    for source in recorded_providers(context)
        .iter()
        .filter(|it| !requirements.contains_key(*it))
    {
        match install(context, &mut installer, source, String::new()) {
            Ok(provider) => providers.push(provider),
            Err(error) => context.warn(&format!(
                "the state holds resources of a provider that is not there: {error}"
            )),
        }
    }

    for (FoundProvider { located, .. }, _) in &providers {
        if let Some(theirs) = terraform_lock.get(&located.source)
            && theirs.version.to_string() != located.version
        {
            context.warn(&format!(
                "pravo uses {} of {}, and {TERRAFORM_LOCK_FILE} has {}; to follow that, delete \
                 {LOCK_FILE} and run {} again",
                located.version,
                located.source,
                theirs.version,
                context.command("init")
            ));
        }
    }
    if context.options.shares_lock_file {
        Folder::of(context).finish_shared_init(arguments.is_lock_file_readonly)?;
    }

    Ok(InitReport {
        providers: providers.into_iter().map(InstalledProvider::new).collect(),
        created_module: false,
        wrote: Vec::new(),
        was_incomplete: false,
        loads: true,
        dialect: Some(Folder::of(context).dialect()),
    })
}

/// Returns the providers that the modules of the tests need. A wrong test is only a warning here,
/// so that it stops no plan.
fn test_requirements(
    context: &Context,
    arguments: &InitOptions,
    locate: &mut dyn FnMut(&RemoteModule) -> Result<String, String>,
) -> Requirements {
    let options = Folder::of(context).options_for_tests();
    let suite = Suite::new(options.host, options.inputs);

    let mut all = Requirements::new();
    let mut collect = || -> Result<(), Vec<pravo_model::Diagnostic>> {
        for file in suite.files(
            arguments
                .test_directory
                .as_deref()
                .unwrap_or(DEFAULT_DIRECTORY),
        )? {
            for run in (0..file.runs.len()).filter(|it| file.runs[*it].module.is_some()) {
                for (source, own) in suite
                    .configuration(&file, run, &Recorded::default(), locate)?
                    .requirements()
                {
                    all.entry(source).or_default().versions.extend(own.versions);
                }
            }
        }
        Ok(())
    };
    if let Err(errors) = collect() {
        context.warn_of_errors("the tests can't run", &errors);
    }
    all
}

/// Reads a folder, and installs the modules that it and its tests call. Also returns the providers
/// of the tests.
fn with_new_modules(
    context: &Context,
    arguments: &InitOptions,
    installer: &Installer<'_>,
) -> Result<(Configuration, Requirements), Error> {
    let mut modules = Modules::read(&context.root, &context.data_directory())?;
    let configuration = Folder::of(context)
        .read_root()?
        .with_modules(&mut installing(&mut modules, installer))
        .map_err(Error::Specification)?;
    let of_tests = test_requirements(context, arguments, &mut installing(&mut modules, installer));
    modules.finish()?;
    Ok((configuration, of_tests))
}

/// Returns a function that installs a module. The loader gives its error the position of the call.
fn installing(
    modules: &mut Modules,
    installer: &Installer<'_>,
) -> impl FnMut(&RemoteModule) -> Result<String, String> {
    move |module| {
        let directory = modules.install(installer, wanted(module));
        directory.map_err(|error| error.to_string())
    }
}

/// Reads a folder with the modules that are installed already.
pub(super) fn with_installed_modules(context: &Context) -> Result<Configuration, Error> {
    let installed = FolderInstallation::new(context);
    Folder::of(context)
        .read_root()?
        .with_modules(&mut |it| installed.module_directory(it))
        .map_err(Error::Specification)
}

/// Installs the modules that a root in CUE names. Returns each provider that one needs, with its
/// constraints.
pub(crate) fn install_called(
    context: &Context,
    installer: &Installer<'_>,
    sources: &[modules::Source],
) -> Result<Vec<(String, Requirement)>, Error> {
    if sources.is_empty() {
        return Ok(Vec::new());
    }
    let loader = context.module_loader();
    let mut modules = Modules::read(&context.root, &context.data_directory())?;

    let mut requirements = Vec::new();
    for source in sources {
        let configuration = loader.read(source, &mut installing(&mut modules, installer))?;
        for warning in super::version_warnings(&configuration) {
            context.report(warning);
        }
        requirements.extend(configuration.requirements());
    }
    modules.finish()?;
    Ok(requirements)
}

fn read_terraform_lock(context: &Context) -> Result<Lock, Error> {
    let Some(bytes) = context.read_optional(TERRAFORM_LOCK_FILE)? else {
        return Ok(Lock::default());
    };
    let lock = Lock::parse(&pravo_spec::decode(bytes).text)
        .map_err(|problem| format!("{TERRAFORM_LOCK_FILE}: {problem}"))?;

    Ok(lock)
}

/// Installs a provider and stores its schema. Returns it with the place that it was taken from.
fn install(
    context: &Context,
    installer: &mut Installer<'_>,
    source: &str,
    constraint: String,
) -> Result<(FoundProvider, String), Error> {
    // The two public registries build their packages apart, so the locked checksums fit only one of
    // them.
    let lock = read_lock(context)?;
    let spelt = Source::parse(&Folder::of(context).dialect().spell(source))?;
    let taken = installer.install(&lock.spelling(&spelt).to_string(), &constraint)?;
    let found = store_schema(context, source, constraint)?;
    let origin = origin(taken, &found);
    Ok((found, origin))
}

/// Stores the schema of an installed provider in the root. Its plugin is started only if no package
/// with the same checksum has given the schema on this machine before.
fn store_schema(
    context: &Context,
    source: &str,
    constraint: String,
) -> Result<FoundProvider, Error> {
    let mut plugins = installer_for(context, BTreeMap::from([(source.to_owned(), constraint)]));
    let own = schema_path(&context.schema_directory(), source)?;
    let shared = shared_schema(context, &plugins.locate(source)?);

    if let Some(bytes) = shared.as_ref().and_then(|path| fs::read(path).ok())
        && read_schema_of(&bytes[..], &BTreeSet::new()).is_ok()
    {
        write(&own, &bytes, 0o644)?;
        plugins.types = Some(BTreeSet::new());
        return Ok(plugins.one(source)?);
    }

    let found = plugins.ask_schema(source)?;
    let version = Some(found.located.version.as_str()).filter(|it| !it.is_empty());
    let bytes = stored_schema(source, version, &found.installed.schema)?;
    write(&own, &bytes, 0o644)?;
    if let Some(path) = shared {
        // A cache that can't be written only costs time.
        write(&path, &bytes, 0o644).ok();
    }
    Ok(found)
}

/// Returns the file in which this machine caches the schema of a package.
fn shared_schema(context: &Context, plugin: &Located) -> Option<PathBuf> {
    let key = format!(
        "{} {} {} {}",
        env!("CARGO_PKG_VERSION"),
        plugin.source,
        plugin.version,
        plugin.package.as_ref()?.checksum().ok()?
    );
    let directory = context.platform.cache_dir()?.join("schemas");
    Some(directory.join(sha256_hex(key.as_bytes())))
}

/// Returns the settings of a folder if both its states are on this machine.
fn local_settings(context: &Context) -> Option<Settings> {
    let settings = context.settings().ok()?;
    let tfstate = settings.backend.as_ref()?.place.tfstate.as_ref();
    let is_local =
        matches!(settings.state, StateLocation::Local(_)) && tfstate.is_none_or(|it| it.is_local());
    is_local.then_some(settings)
}

/// Returns the providers of the records in a local state, which are needed to destroy their
/// objects. The commands that need the state report its errors.
fn recorded_providers(context: &Context) -> BTreeSet<String> {
    let read = || {
        let settings = local_settings(context)?;
        let opened = context.open_root(&settings, StateAccess::Show, None).ok()?;
        let records = context.wait(opened.state.records()).ok()?;
        Some(
            records
                .values()
                .map(|it| it.origin.provider.to_string())
                .collect(),
        )
    };
    read().unwrap_or_default()
}
