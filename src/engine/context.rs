//! The context of one operation: its project, and what it has opened and read so far.

mod events;
mod external;
mod keys;
mod seen;
mod state;
mod trust;

use crate::error::Error;
use crate::platform::{self, Machine, Platform};
use crate::project::{Project, ProjectOptions};
use crate::terraform::Variables;
use pravo_plan::saved::{Inputs, Saved, TerraformInputs};
use pravo_spec::settings::Part;
use pravo_spec::{
    Cache, CachedConfig, Environment, ExternalValues, Language, LoadOptions, Settings,
    Specification, root_package,
};
use pravo_state::transaction::Commit;
use pravo_state::{ClockAndRng, Diagnostic, Holder, Host, Time};
use pravo_store::{Locker, State, SystemProcesses};
use std::collections::BTreeSet;
use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Arc, Mutex, OnceLock};

const EVALUATING: &str = "evaluating the specification";

/// The context of one operation.
#[derive(Clone)]
pub(crate) struct Context {
    /// The absolute path of the root.
    pub(crate) root: PathBuf,
    pub(crate) provider_dir: PathBuf,
    pub(crate) options: Arc<ProjectOptions>,
    pub(crate) platform: Arc<Platform>,
    /// The tags of the project, or of the saved plan that is applied.
    pub(crate) tags: Vec<String>,
    pub(crate) inject_vars: bool,
    /// True if the root is a Terraform folder.
    pub(crate) is_terraform: bool,
    /// The inputs of a Terraform folder in the saved plan that is applied.
    pub(crate) planned: Option<TerraformInputs>,
    /// The time at which the operation began.
    pub(crate) began: Time,
    /// The system variables of `-T`, the same for the whole operation.
    system: Option<Vec<(String, String)>>,
    /// The clock, which follows that of a bucket.
    machine: Arc<Machine>,
    pinned: Arc<external::Pinned>,
    /// The buckets that the operation has used.
    buckets: state::Buckets,
    /// The sealed states that the operation has opened.
    seals: seen::Seals,
    /// The git commit of the root, once it was asked for.
    commit: Arc<OnceLock<Option<Commit>>>,
    /// The id of the stored plan that the operation applies.
    stored_plan: Option<String>,
    /// The warnings that [`Context::warn_once`] has emitted.
    warned: Arc<Mutex<BTreeSet<String>>>,
    /// The warnings that were emitted, while a plan collects them.
    collected: Arc<Mutex<Option<Vec<Diagnostic>>>>,
}

/// Owns a context. When it is dropped, it saves what the operation has seen of seals and buckets.
pub(crate) struct ContextGuard(Context);

impl Deref for ContextGuard {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.0
    }
}

impl Drop for ContextGuard {
    fn drop(&mut self) {
        self.leave_seals();
        self.leave_buckets();
    }
}

impl Context {
    /// Begins an operation.
    pub(crate) fn begin(project: &Project) -> ContextGuard {
        let Project {
            root,
            provider_dir,
            options,
            platform,
        } = project.clone();
        ContextGuard(Self {
            is_terraform: project.is_terraform(),
            planned: None,
            began: Machine::default().now(),
            machine: Arc::default(),
            pinned: Arc::default(),
            system: options
                .inject_vars
                .then(|| platform.system_variables(&root)),
            tags: options.tags.clone(),
            inject_vars: options.inject_vars,
            root,
            provider_dir,
            options,
            platform,
            buckets: Arc::default(),
            seals: Arc::default(),
            commit: Arc::default(),
            stored_plan: None,
            warned: Arc::default(),
            collected: Arc::default(),
        })
    }

    /// Returns the values that the specification read from this machine, for a saved plan.
    pub(crate) fn inputs(&self, specification: &mut CachedConfig) -> Result<Inputs, Error> {
        let names = specification.variables().into_iter();
        let values = names.map(|name| (name.clone(), self.variable(&name).ok()));
        Ok(Inputs {
            system: self.system.clone(),
            environment: values.collect(),
            remote: self.pinned.outputs().clone(),
            files: specification.files().clone(),
            terraform: self.terraform_inputs(specification)?,
        })
    }

    /// Returns this context with the tags and variables of a saved plan.
    pub(crate) fn as_planned(&self, saved: &Saved) -> Self {
        let mut context = self.clone();
        context.tags = saved.plan.header.tags.clone();
        context.inject_vars = saved.plan.header.inject_vars;
        context.planned = saved.inputs.terraform.clone();
        context.system = saved.inputs.system.clone();
        context.pinned = Arc::new(self.pinned.with(&saved.inputs));
        context
    }

    /// Returns this context for applying a stored plan, which may take the plan's reservations.
    pub(crate) fn for_stored_plan(&self, id: &str) -> Self {
        Self {
            stored_plan: Some(id.to_owned()),
            ..self.clone()
        }
    }

    /// Returns the clock and randomness.
    pub(crate) fn clock(&self) -> Arc<dyn ClockAndRng> {
        self.machine.clone()
    }

    /// Returns the current time.
    pub(crate) fn now(&self) -> Time {
        self.machine.now()
    }

    /// Returns the options for loading CUE.
    pub(crate) fn load_options(&self) -> LoadOptions {
        LoadOptions {
            root: self.root.clone(),
            tags: self.tags.clone(),
            variables: self.system.clone(),
            modules: self.platform.module_cache_dir(),
            environment: Environment::new(Arc::new(self.clone())),
            unfinished: false,
            terraform: None,
            called: Some(self.module_loader().into()),
        }
    }

    /// Loads and evaluates the specification in the root without reading any state. The outputs of
    /// other roots are unknown values.
    ///
    /// # Errors
    /// Fails if it is wrong.
    pub(crate) fn load(&self) -> Result<Specification, Error> {
        let mut options = self.load_options();
        options.environment = options.environment.without_outputs();
        Ok(self.while_busy(EVALUATING, || Specification::load(&options))?)
    }

    /// Like [`Context::load`], for a root in any language.
    pub(crate) fn load_any(&self) -> Result<Box<dyn Language>, Error> {
        let mut options = self.options_for_root(Variables::MayBeUnknown)?;
        options.environment = options.environment.without_outputs();
        Ok(self.while_busy(EVALUATING, || pravo_spec::load(&options))?)
    }

    /// Loads the specification through the evaluation cache.
    ///
    /// # Errors
    /// Fails if it is wrong.
    pub(crate) fn cached_config(&self) -> Result<CachedConfig, Error> {
        let cache = self.platform.cache_dir().zip(platform::stamp());
        let cache = cache.map(|(dir, stamp)| {
            let directory = dir.join("evaluations");
            Cache::new(directory, stamp)
        });
        let options = self.options_for_root(Variables::Required)?;
        Ok(self.while_busy(EVALUATING, || CachedConfig::load(options, cache))?)
    }

    /// Loads `$settings`, even if the rest of the specification is wrong.
    ///
    /// # Errors
    /// Fails if `$settings` or something that it reads is wrong.
    pub(crate) fn settings(&self) -> Result<Settings, Error> {
        Ok(self.settings_and_error()?.0)
    }

    /// Like [`Context::settings`], and also returns the error of the rest of the specification.
    pub(crate) fn settings_and_error(&self) -> Result<(Settings, Option<Error>), Error> {
        if self.is_terraform {
            let own = self.folder_options(Variables::MayBeUnknown)?;
            return Ok((
                pravo_spec::terraform::settings(&self.load_options(), &own)?,
                None,
            ));
        }

        match self.cached_config() {
            Ok(specification) => Ok((specification.settings().clone(), None)),
            Err(broken) => {
                let part = self.part(Part::Settings, broken.clone())?;
                Ok((part.settings().clone(), Some(broken)))
            }
        }
    }

    /// Loads what a destroy needs, `$settings` and the providers, even if the rest of the
    /// specification is wrong.
    ///
    /// # Errors
    /// Fails if these or something that they read is wrong.
    pub(crate) fn for_destroy(&self) -> Result<CachedConfig, Error> {
        match self.cached_config() {
            Ok(specification) => Ok(specification),
            Err(broken) => {
                let reasons = broken.diagnostics().to_vec();
                let part = self.part(Part::Providers, broken)?;
                self.warn_of_errors(
                    "the specification has errors; what the state records is destroyed with the \
                     providers that it declares",
                    &reasons,
                );
                Ok(CachedConfig::of(self.load_options(), part))
            }
        }
    }

    /// Loads a part of a specification that does not load as a whole.
    fn part(&self, part: Part, broken: Error) -> Result<Specification, Error> {
        if root_package(&self.root).is_none() {
            return Err(broken);
        }
        Specification::load_part(&self.load_options(), part).map_err(|mut errors| {
            let needed = match part {
                Part::Settings => "where the state is kept is not known while $settings has errors",
                Part::Providers => "a destroy needs $settings and the providers, which have errors",
            };
            errors.0.insert(0, Diagnostic::error(needed));
            errors.into()
        })
    }

    /// Runs an operation on the state to completion.
    ///
    /// # Errors
    /// Returns its error.
    pub(crate) fn wait<T, E: Into<Error>>(
        &self,
        work: impl Future<Output = Result<T, E>>,
    ) -> Result<T, Error> {
        let done = self.while_busy("working on the state", || pravo_store::block_on(work));
        let done = done.map_err(|error| format!("no runtime: {error}"))?;
        done.map_err(Into::into)
    }

    /// Returns the holder that this command records in locks and transactions.
    pub(crate) fn holder(&self) -> Holder {
        let label =
            |flag: &Option<String>, name| flag.clone().or_else(|| self.platform.variable(name));
        Holder {
            user: self.platform.user(),
            host: Host::default(),
            pid: std::process::id(),
            pid_start: None,
            command: self.options.command.clone(),
            actor: label(&self.options.actor, "PRAVO_ACTOR"),
            reason: label(&self.options.reason, "PRAVO_REASON"),
            commit: self
                .commit
                .get_or_init(|| platform::git::commit(&self.root, &self.platform))
                .clone(),
            plan: self.stored_plan.clone(),
        }
    }

    /// Returns the locker of this command for a state.
    pub(crate) fn locker(&self, state: State) -> Locker {
        Locker::new(
            state,
            Arc::new(SystemProcesses::new()),
            self.clock(),
            self.holder(),
        )
    }
}
