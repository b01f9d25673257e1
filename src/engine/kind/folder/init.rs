//! Initialises a Terraform folder: the settings of its backend, its modules and its providers.
//!
//! A backend is contacted only if it has changed, or if its state decides what to install.

mod providers;

use super::Folder;
use super::installation::{FolderInstallation, modules_at, wanted};
use super::plugins::read_lock;
use crate::context::Context;
use crate::error::Error;
use crate::init::{BackendChange, InitOptions, InitReport, InstalledProvider, emit, options};
use crate::invocation::plugins::warn_of_missing_configuration;
use crate::project::Project;
use pravo_install::Installer;
use pravo_install::modules::{DefaultRegistry, Modules};
use pravo_model::meta::Dialect;
use pravo_model::mock::BUILT_IN;
use pravo_model::{Diagnostic, StateLocation};
use pravo_spec::{Settings, modules};
use pravo_terraform::suite::{DEFAULT_DIRECTORY, Recorded, Suite};
use pravo_terraform::{Configuration, Installation, RemoteModule, Requirement};
use std::collections::BTreeMap;
use std::time::Duration;

/// The needs of some modules, by the source of each provider.
type Requirements = BTreeMap<String, Requirement>;

impl Project {
    /// Installs the modules of a Terraform folder and nothing else, as `pravo get` does.
    ///
    /// # Errors
    /// Fails if a module is wrong or can't be installed.
    pub fn install_modules(&self, arguments: &InitOptions) -> Result<(), Error> {
        let context = &Context::begin(&self.for_writing_inputs());
        let listener = |event: pravo_install::Event<'_>| emit(&context.storage, event);
        let installer = Installer::new(options(&context.storage, arguments), &listener)?;
        with_new_modules(context, arguments, &installer).map(drop)
    }
}

/// Writes Terraform's file at the new place of each workspace that an `init` has migrated. That
/// needs the modules and the providers, so it comes last.
pub(crate) fn publish_moved(
    project: &Project,
    of_init: &Context,
    arguments: &InitOptions,
) -> Result<(), Error> {
    let Some(left_places) = of_init.folder_facts.left_places.get() else {
        return Ok(());
    };

    // An earlier attempt may have moved the records, and failed to write the file.
    if left_places.is_empty() && arguments.backend_change == BackendChange::MigrateState {
        return Context::begin(project).catch_up(Duration::ZERO);
    }

    // Without the file, Terraform would find no state there, and create everything again.
    let mut errors = Vec::new();
    for old in left_places {
        let workspace = &old.workspace;
        let context = &super::workspace::begin_in(project, workspace);
        if let Err(error) = Folder::of(context).finish_migration(old) {
            let summary =
                format!("the new place has no current state file of the workspace {workspace}");
            let help = format!(
                "its records have moved; run {} again",
                context.command("init -migrate-state")
            );
            let diagnostic = Diagnostic::error(summary).with_causes(error.diagnostics());
            errors.push(diagnostic.with_help(help));
        }
    }
    Error::failed_if_any(errors)
}

pub(crate) fn init(context: &Context, arguments: &InitOptions) -> Result<InitReport, Error> {
    if arguments.upgrade && arguments.is_lock_file_readonly {
        return Err(Error::failed(
            "-upgrade does not go with -lockfile=readonly",
        ));
    }
    warn_of_missing_configuration(context);
    let root = Folder::of(context).read_root()?;
    context.storage.ignore_own_files();
    context.storage.uncover_readers_file();
    let moved = super::switch::initialise(context, &root, arguments)?;
    context.folder_facts.left_places.get_or_init(|| moved);

    // The commands that need the state report its errors.
    if local_settings(context).is_some() {
        Folder::of(context).find_dialect().ok();
    }
    if let Some(directories) = &arguments.plugin_dirs {
        Folder::of(context).remember_plugin_dirs(directories)?;
    }

    let listener = |event: pravo_install::Event<'_>| emit(&context.storage, event);
    let mut installer = Installer::new(options(&context.storage, arguments), &listener)?;
    let (configuration, of_tests) = if arguments.keeps_modules {
        let installation = FolderInstallation::new(context);
        let of_tests = test_requirements(context, arguments, &mut |it| {
            installation.module_directory(it)
        });
        (with_installed_modules(context)?, of_tests)
    } else {
        with_new_modules(context, arguments, &installer)?
    };

    let providers =
        providers::install_all(context, arguments, &mut installer, &configuration, of_tests)?;

    // Without providers OpenTofu leaves nothing, so Terragrunt passes an edited backend on.
    let has_providers = providers
        .iter()
        .any(|(it, _)| it.located.source.to_string() != BUILT_IN);
    if context.options.shares_lock_file && has_providers {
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
    let mut modules = modules_at(context, context.files(), &context.root)?;
    let registry = || dialect_for_download(context, arguments).registry();
    let configuration = Folder::of(context)
        .read_root()?
        .with_modules(&mut installing(&mut modules, installer, &registry))
        .map_err(Error::Specification)?;
    let of_tests = test_requirements(
        context,
        arguments,
        &mut installing(&mut modules, installer, &registry),
    );
    modules.finish()?;
    Ok((configuration, of_tests))
}

/// Returns a function that installs a module. The loader gives its error the position of the call.
fn installing(
    modules: &mut Modules,
    installer: &Installer<'_>,
    registry: DefaultRegistry<'_>,
) -> impl FnMut(&RemoteModule) -> Result<String, String> {
    move |module| {
        let directory = modules.install_from(installer, wanted(module), registry);
        directory.map_err(|error| error.to_string())
    }
}

/// Reads a folder with the modules that are installed already.
pub(super) fn with_installed_modules(context: &Context) -> Result<Configuration, Error> {
    let installation = FolderInstallation::new(context);
    Folder::of(context)
        .read_root()?
        .with_modules(&mut |it| installation.module_directory(it))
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
    let mut modules = modules_at(context, context.files(), &context.root)?;

    let mut requirements = Vec::new();
    for source in sources {
        let configuration = loader.read(
            source,
            &mut installing(&mut modules, installer, &|| Dialect::OpenTofu.registry()),
        )?;
        for warning in super::version_warnings(&configuration) {
            context.report(warning);
        }
        requirements.extend(configuration.requirements());
    }
    modules.finish()?;
    Ok(requirements)
}

/// Returns the settings of a folder if both its states are on this machine.
fn local_settings(context: &Context) -> Option<Settings> {
    let settings = context.settings().ok()?;
    let tfstate = settings.backend.as_ref()?.place.tfstate.as_ref();
    let is_local =
        matches!(settings.state, StateLocation::Local(_)) && tfstate.is_none_or(|it| it.is_local());
    is_local.then_some(settings)
}

/// Returns the dialect, which says from which registry a package comes. A remote state is asked for
/// it only if no lock file tells.
fn dialect_for_download(context: &Context, arguments: &InitOptions) -> Dialect {
    let folder = Folder::of(context);
    if arguments.backend_change != BackendChange::Ignore
        && read_lock(context).is_ok_and(|it| it.is_empty())
    {
        // The commands that need the state report its errors.
        folder.find_dialect().ok();
    }

    // The lock file that is about to be written must not change the answer.
    let dialect = folder.dialect();
    context.folder_facts.dialect.get_or_init(|| dialect);
    dialect
}
