//! Loads as much of the specification as an operation needs.
//!
//! A mistake in one resource must not lock anybody out of the state. So reading the state needs
//! only `$settings`, and a destroy needs only that and the providers.

use super::Context;
use crate::error::Error;
use crate::platform;
use pravo_model::Diagnostic;
use pravo_model::text::one_line;
use pravo_plan::saved::PlanInputs;
use pravo_spec::modules::Loader;
use pravo_spec::settings::LoadScope;
use pravo_spec::terraform::Variables;
use pravo_spec::{
    Cache, CachedConfig, Environment, ExternalValues, Language, LoadOptions, Settings,
    Specification, root_package,
};
use std::sync::Arc;

impl Context {
    /// Names the work of loading the root, for the message that it takes long.
    fn evaluating(&self) -> &'static str {
        if self.is_folder() {
            "evaluating the configuration"
        } else {
            "evaluating the specification"
        }
    }

    /// Loads the whole specification for a plan.
    ///
    /// # Errors
    /// Fails if it is wrong.
    pub(crate) fn cached_config(&self) -> Result<CachedConfig, Error> {
        self.kind.load(self)
    }

    /// Loads the specification through the evaluation cache.
    pub(crate) fn load_cached(&self, options: LoadOptions) -> Result<CachedConfig, Error> {
        let cache = self.platform.cache_dir().zip(platform::stamp());
        let cache = cache.map(|(dir, stamp)| {
            let directory = dir.join("evaluations");
            Cache::new(directory, stamp)
        });

        Ok(self.while_busy(self.evaluating(), || CachedConfig::load(options, cache))?)
    }

    /// Loads and evaluates the specification in the root without reading any state. The outputs of
    /// other roots are unknown values.
    ///
    /// # Errors
    /// Fails if it is wrong.
    pub(crate) fn load(&self) -> Result<Specification, Error> {
        let mut options = self.load_options();
        options.environment = options.environment.without_outputs();
        Ok(self.while_busy(self.evaluating(), || Specification::load(&options))?)
    }

    /// Like [`Context::load`], for a root in any language.
    pub(crate) fn load_any(&self, variables: Variables) -> Result<Box<dyn Language>, Error> {
        let mut options = self.kind.load_options(self, variables)?;
        options.environment = options.environment.without_outputs();
        Ok(self.while_busy(self.evaluating(), || pravo_spec::load(&options))?)
    }

    /// Loads `$settings`, even if the rest of the specification is wrong.
    ///
    /// # Errors
    /// Fails if `$settings` or something that it reads is wrong.
    pub(crate) fn settings(&self) -> Result<Settings, Error> {
        Ok(self.kind.settings(self)?.0)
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
                let part = self.load_part(LoadScope::Providers, broken)?;
                let noun = self.syntax.noun();
                self.warn_of_errors(
                    &format!(
                        "the {noun} has errors; what the state records is destroyed with the \
                     providers that it declares"
                    ),
                    &reasons,
                );
                Ok(CachedConfig::of(self.load_options(), part))
            }
        }
    }

    /// Loads a part of a specification that does not load as a whole.
    pub(crate) fn load_part(&self, part: LoadScope, broken: Error) -> Result<Specification, Error> {
        if root_package(self.files(), &self.root).is_none() {
            return Err(broken);
        }
        self.refuse_unknown_tags()?;

        Specification::load_part(&self.load_options(), part).map_err(|mut errors| {
            let needed = match part {
                LoadScope::Settings => {
                    "where the state is kept is not known while $settings has errors"
                }
                LoadScope::Providers => {
                    "a destroy needs $settings and the providers, which have errors"
                }
            };
            errors.0.insert(0, Diagnostic::error(needed));
            errors.into()
        })
    }

    /// Fails if a tag is given that no file declares. A part would load without it, and so would
    /// be that of the default environment.
    fn refuse_unknown_tags(&self) -> Result<(), Error> {
        if self.tags.is_empty() {
            return Ok(());
        }
        let declared = self.kind.sketch(self)?.tags;
        let Some(unknown) = self.tags.iter().find(|it| !declared.contains(it)) else {
            return Ok(());
        };

        // A value may be a secret.
        let name = unknown.split_inclusive('=').next().unwrap_or_default();
        let error = Diagnostic::error(format!(
            "the specification has no tag for -t {}",
            one_line(&name.replace('=', "=VALUE"))
        ));
        let help = if declared.is_empty() {
            "it takes no tags; leave out -t".to_owned()
        } else {
            format!("it takes {}", declared.flags().join(", "))
        };
        Err(Error::Specification(vec![error.with_help(help)]))
    }

    /// Returns the loader of the Terraform modules that a root in CUE calls.
    pub(crate) fn module_loader(&self) -> Loader {
        Loader::new(
            self.shared_host(),
            self.kind.installation(self),
            self.module_inputs(),
        )
    }

    /// Returns the options for loading CUE.
    pub(crate) fn load_options(&self) -> LoadOptions {
        LoadOptions {
            root: self.locate(self.root.clone()),
            files: self.files().clone(),
            tags: self.tags.clone(),
            optional_tags: Vec::new(),
            variables: self.system.clone(),
            modules: self.platform.module_cache_dir(),
            environment: Environment::new(Arc::new(self.clone())),
            command_hints: self.command_hints(),
            unfinished: false,
            terraform: None,
            test: None,
            called: Some(self.module_loader().into()),
        }
    }

    /// Returns the values that the specification read from this machine, for a saved plan. The
    /// outputs of other roots are added once the plan is made.
    pub(crate) fn inputs(&self, specification: &mut CachedConfig) -> Result<PlanInputs, Error> {
        let names = specification.variables().into_iter();
        let values = names.map(|name| (name.clone(), self.variable(&name).ok()));
        Ok(PlanInputs {
            system: self.system.clone(),
            environment: values.collect(),
            files: specification.files().clone(),
            terraform: self.kind.saved_inputs(self, specification)?,
            ..PlanInputs::default()
        })
    }
}
