//! Provides what Terraform's language needs in any root: in a folder, and in a module that CUE
//! calls.

use super::Context;
use crate::error::Error;
use crate::kind::folder::installation::Installed;
use pravo_actors::LocalExec;
use pravo_model::meta::Dialect;
use pravo_plan::saved::TerraformInputs;
use pravo_spec::modules::Loader;
use pravo_spec::{CachedConfig, Specified};
use pravo_terraform::Inputs;
use std::collections::BTreeMap;
use std::sync::Arc;

impl Context {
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

    /// Returns the inputs of a module that has no variables of its own.
    pub(crate) fn module_inputs(&self) -> Inputs {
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
        let (inputs, variables) = match self.folder().zip(root.folder()) {
            Some((folder, loaded)) => (
                folder.inputs()?,
                loaded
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

    /// Returns the directory in which Terraform keeps its own files, from the root.
    pub(crate) fn data_directory(&self) -> String {
        self.platform
            .variable("TF_DATA_DIR")
            .unwrap_or_else(|| ".terraform".to_owned())
    }
}
