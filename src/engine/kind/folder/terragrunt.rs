//! Keeps Terragrunt from applying mock outputs in place of real ones.
//!
//! Terragrunt can read the outputs of a unit straight from its state file in a bucket, and since
//! release 1.2 it does so unless it is told not to. If the file has no outputs, it silently passes
//! on the mocks. A flag of Terragrunt is invisible here, so only a variable can turn that off.

use super::Folder;
use super::link::Publishing;
use crate::error::Error;
use pravo_model::Diagnostic;

/// The variable that makes Terragrunt ask the tool for outputs.
const OFF_VARIABLE: &str = "TG_NO_DEPENDENCY_FETCH_OUTPUT_FROM_STATE";

/// The variables that make the releases before 1.2 read state files.
const ON_VARIABLES: [&str; 3] = [
    "TG_DEPENDENCY_FETCH_OUTPUT_FROM_STATE",
    "TERRAGRUNT_FETCH_DEPENDENCY_OUTPUT_FROM_STATE",
    "TG_EXPERIMENT",
];

/// The name that this has among Terragrunt's experiments.
const EXPERIMENT: &str = "dependency-fetch-output-from-state";

/// The files by which a unit is known, and the directory in which Terragrunt runs a copy of one.
const UNIT_FILES: [&str; 2] = ["terragrunt.hcl", "terragrunt.hcl.json"];
const CACHE: &str = ".terragrunt-cache";

impl Folder<'_> {
    /// Fails if Terragrunt may read this folder's state file, and pravo does not write that.
    pub(crate) fn refuse_mock_outputs(&self) -> Result<(), Error> {
        let is_on = |name: &&str| {
            let value = self.platform.variable(name).unwrap_or_default();
            let value = value.to_lowercase();
            matches!(value.as_str(), "true" | "t" | "1") || value.contains(EXPERIMENT)
        };
        let asked_by = ON_VARIABLES.into_iter().find(is_on);
        if is_on(&OFF_VARIABLE) || asked_by.is_none() && !self.is_unit() {
            return Ok(());
        }

        // The apply reports a folder whose settings are wrong.
        let Ok(settings) = self.kind.early_settings(self) else {
            return Ok(());
        };
        let Some(backend) = &settings.backend else {
            return Ok(());
        };
        let file = backend.place.tfstate.as_ref();
        if asked_by.is_none() && file.is_none_or(|it| it.bucket.is_none()) {
            return Ok(());
        }

        let state = self.storage.open_as_stored(&settings.state)?;
        if self.publishing(backend, &state) == Publishing::Records {
            return Ok(());
        }

        let error = Diagnostic::error(format!(
            "Terragrunt may read {} itself, and pravo does not write its outputs there, so other \
             units would apply mock or old outputs",
            backend.place
        ));
        let mut help = format!("set {OFF_VARIABLE}=true for the jobs of all units");
        if !state.is_sealed() {
            help += &format!(", or publish_tfstate = true in {}", self.settings_file());
        }
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    fn is_unit(&self) -> bool {
        let has_file = |name: &&str| self.files().file_type(&self.root.join(name)).is_ok();
        self.root.iter().any(|it| it == CACHE) || UNIT_FILES.iter().any(has_file)
    }
}
