//! Creates the module file, installs the providers, and writes a CUE package for each.

mod dependencies;
mod packages;

use crate::context::Context;
use crate::error::Error;
use crate::init::{InitOptions, InitReport, InstalledProvider, emit, options, origin};
use crate::invocation::plugins::warn_of_missing_configuration;
use crate::kind::folder::init::install_called;
use crate::platform::git;
use crate::providers::{constraints, installer_for};
use packages::Module;
use pravo_actors::FoundProvider;
use pravo_actors::plugins::{LOCK_FILE, TERRAFORM_LOCK_FILE};
use pravo_install::Installer;
use pravo_spec::generate::{built_in_files, generate};
use pravo_spec::{Specification, provider_imports, provider_versions};
use pravo_store::State;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

/// Installs the providers and modules of a root in CUE, and generates their packages.
pub(super) fn init(context: &Context, arguments: &InitOptions) -> Result<InitReport, Error> {
    require_cue_file(context)?;
    warn_of_missing_configuration(context);

    let listener = |event: pravo_install::Event<'_>| emit(&context.storage, event);
    let module = Module::of(&context.root);
    let made = module.make()?;
    for file in built_in_files() {
        module.write(&file)?;
    }
    if made {
        module.ignore_generated()?;
        ignore_state_before_git(context)?;
    }
    if context.root.join(TERRAFORM_LOCK_FILE).exists() && !context.root.join(LOCK_FILE).exists() {
        context.warn(&format!(
            "{TERRAFORM_LOCK_FILE} is not read; to keep its versions, copy it to {LOCK_FILE} and \
             run {} again",
            context.command("init")
        ));
    }
    let mut work = Work {
        context,
        installer: Installer::new(options(&context.storage, arguments), &listener)?,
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
             a tag, give that to {} too",
            context.command("init")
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

/// Keeps a later `git init` from staging the usual state. In a work tree a state has a `.gitignore`
/// of its own, but outside of one the specification lists all its files.
fn ignore_state_before_git(context: &Context) -> Result<(), Error> {
    if git::checkout_of(&context.root).is_some() {
        return Ok(());
    }
    git::ignore(&context.root, ["pravo.state/"].into_iter())
        .map_err(|error| Error::failed(format!("cannot write .gitignore: {error}")))
}

/// Checks that the directory has readable CUE files.
fn require_cue_file(context: &Context) -> Result<(), Error> {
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
    done: BTreeMap<String, (FoundProvider, String)>,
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
        let location @ pravo_model::StateLocation::Local(_) = &specification.settings().state
        else {
            return Ok(());
        };
        let objects = self.context.storage.objects(location)?;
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
