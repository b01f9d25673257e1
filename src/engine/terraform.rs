//! Runs a plain Terraform folder: its options, its installed parts, and its link to Terraform's own
//! state.

mod dialect;
mod host;
pub(crate) mod init;
mod initialised;
pub(crate) mod installation;
pub(crate) mod recorded;
mod remote_state;
mod shelter;
mod switch;
pub(crate) mod take_over;
mod tfstate;
pub(crate) mod workspace;

use crate::context::Context;
use crate::error::Error;
use initialised::Initialised;
use installation::Installed;
use pravo_actors::LocalExec;
use pravo_actors::plugins::{Constraint, Version};
use pravo_plan::saved::TerraformInputs;
use pravo_spec::modules::Loader;
use pravo_spec::terraform::{Options, SETTINGS_FILE};
use pravo_spec::{CachedConfig, LoadOptions, Specified};
use pravo_state::meta::Dialect;
use pravo_state::{Diagnostic, Severity};
use pravo_terraform::{Configuration, Inputs};
use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::sync::Arc;

/// The release of OpenTofu whose language pravo evaluates.
const LANGUAGE: &str = "1.11.5";

/// Says if an operation needs a value for each variable.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Variables {
    Required,
    MayBeUnknown,
}

impl Context {
    /// Returns the options for loading the root, in whichever language it is.
    pub(crate) fn options_for_root(&self, variables: Variables) -> Result<LoadOptions, Error> {
        if !self.is_terraform
            && (!self.options.variables.is_empty() || self.options.workspace.is_some())
        {
            return Err(Error::failed(
                "variables and workspaces are for a Terraform folder; CUE takes tags",
            ));
        }

        let terraform = self.is_terraform.then(|| self.folder_options(variables));
        Ok(LoadOptions {
            terraform: terraform.transpose()?,
            ..self.load_options()
        })
    }

    pub(crate) fn folder_options(&self, variables: Variables) -> Result<Options, Error> {
        self.folder_options_with(&Initialised::read(self)?, variables)
    }

    fn folder_options_with(
        &self,
        files: &Initialised,
        variables: Variables,
    ) -> Result<Options, Error> {
        Ok(Options {
            host: Arc::new(self.clone()),
            installation: Arc::new(Installed::new(self)),
            inputs: self.folder_inputs()?,
            completion: files.completion(),
            needs_values: variables == Variables::Required,
            is_lenient: false,
        })
    }

    fn folder_inputs(&self) -> Result<Inputs, Error> {
        Ok(Inputs {
            assignments: self.options.variables.clone(),
            planned_values: self.planned.as_ref().map(|it| it.variables.clone()),
            workspace: workspace::of(self)?,
            dialect: self.dialect(),
            ..self.module_inputs()
        })
    }

    /// Returns the loader of the Terraform modules that a root in CUE calls.
    pub(crate) fn module_loader(&self) -> Loader {
        Loader::new(
            Arc::new(self.clone()),
            Arc::new(Installed::new(self)),
            self.module_inputs(),
        )
    }

    /// Returns the permission to run the commands of provisioners, if the user has given it.
    pub(crate) fn local_exec(&self) -> Option<LocalExec> {
        let by_variable = self
            .platform
            .variable("PRAVO_ALLOW_LOCAL_EXEC")
            .is_some_and(|it| it == "1");
        (self.options.allow_local_exec || by_variable).then(|| LocalExec {
            directory: self.provider_dir.clone(),
            environment: self.platform.public_variables(),
        })
    }

    fn module_inputs(&self) -> Inputs {
        Inputs {
            assignments: Vec::new(),
            planned_values: None,
            workspace: "default".to_owned(),
            dialect: Dialect::default(),
            plan_time: self.planned.as_ref().map_or(self.began, |it| it.time),
        }
    }

    /// Returns the inputs that a saved plan has to keep, if any part of the root is in Terraform's
    /// language.
    pub(crate) fn terraform_inputs(
        &self,
        root: &mut CachedConfig,
    ) -> Result<Option<TerraformInputs>, Error> {
        let has_calls = root.declarations().module_providers.is_some();
        let (inputs, variables) = match root.folder() {
            Some(folder) => (
                self.folder_inputs()?,
                folder
                    .evaluation()
                    .configuration()
                    .given_values()
                    .map_err(Error::Specification)?,
            ),
            None if has_calls => (self.module_inputs(), BTreeMap::new()),
            None => return Ok(None),
        };
        Ok(Some(TerraformInputs {
            variables,
            workspace: inputs.workspace,
            time: inputs.plan_time,
            dialect: inputs.dialect,
        }))
    }

    /// Returns a diagnostic if the root has `.tf` files, which a `.cue` file keeps from being read.
    pub(crate) fn hidden_folder(&self, severity: Severity) -> Option<Diagnostic> {
        let file = pravo_spec::terraform::hiding_file(&self.root)?;
        let summary = format!("{file} makes this a root in CUE, so its .tf files are not read");
        Some(Diagnostic::new(severity, summary).with_help(format!(
            "remove the .cue files, and put settings into {SETTINGS_FILE}; if CUE is meant, remove \
             the .tf files"
        )))
    }

    /// Returns the directory in which Terraform keeps its own files, from the root.
    fn data_directory(&self) -> String {
        self.platform
            .variable("TF_DATA_DIR")
            .unwrap_or_else(|| ".terraform".to_owned())
    }

    /// Reads a file of the root that need not exist.
    fn read_optional(&self, path: &str) -> Result<Option<Vec<u8>>, Error> {
        match std::fs::read(self.provider_dir.join(path)) {
            Ok(bytes) => Ok(Some(bytes)),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(Error::failed(format!("cannot read {path}: {error}"))),
        }
    }
}

/// Returns a warning for each `required_version` that the language of pravo does not meet.
pub(crate) fn version_warnings(configuration: &Configuration) -> Vec<Diagnostic> {
    let mut unmet = configuration.required_versions();
    unmet.retain(|text, _| {
        Constraint::parse(text)
            .ok()
            .zip(Version::parse(LANGUAGE))
            .is_none_or(|(wanted, own)| !wanted.allows(&own))
    });

    let warning = |(text, position)| {
        Diagnostic::warning(format!(
            "required_version is {text:?}, and pravo has the language of OpenTofu {LANGUAGE}"
        ))
        .at(Some(&position))
    };
    unmet.into_iter().map(warning).collect()
}
