//! Compares a new plan of a folder with one that OpenTofu or Terraform has made.

use crate::context::Context;
use crate::error::Error;
use crate::plan::{PlanOptions, Purpose};
use crate::project::Project;
use pravo_model::Diagnostic;
use pravo_render::terraform_json::compare::{PlanComparison, compare};
use serde_json::Value;
use std::path::Path;

impl Project {
    /// Plans without writing anything, and compares the plan with a file that holds the output of
    /// `tofu show -json PLAN`. A relative path starts from the root.
    ///
    /// # Errors
    /// Fails if the file is no such output, or if the plan fails.
    pub fn compare_plan(
        &self,
        file: &Path,
        options: &PlanOptions,
    ) -> Result<PlanComparison, Error> {
        if !Context::begin(self).is_folder() {
            return Err(Error::failed("-compare is for a Terraform folder"));
        }
        let theirs = read_plan(&self.root().join(file)).map_err(|problem| {
            let error = Diagnostic::error(format!("{} {problem}", file.display()));
            Error::Failed(vec![error.with_help(
                "write it with \"tofu plan -out theirs && tofu show -json theirs > theirs.json\"",
            )])
        })?;

        let options = PlanOptions {
            read_only: true,
            purpose: Purpose::Show,
            ..options.clone()
        };
        let document = self.plan(&options)?.into_document();
        Ok(compare(
            document.plan(),
            &document.to_terraform_json_with_secrets(self),
            &theirs,
        ))
    }
}

/// Returns the JSON of a plan, or the end of a sentence about the file.
fn read_plan(path: &Path) -> Result<Value, String> {
    let bytes = std::fs::read(path).map_err(|error| format!("can't be read: {error}"))?;
    if bytes.starts_with(b"PK") {
        return Err("is a binary plan, and not its JSON".to_owned());
    }

    let text = pravo_spec::decode(bytes).text;
    let problem = match serde_json::from_str::<Value>(text.trim_start_matches('\u{feff}')) {
        Err(error) if error.is_eof() => "is empty or cut off",
        Err(error) => &format!("is not one JSON document: {error}"),
        Ok(plan) if plan["errored"] == true => "is of a plan that has failed",
        Ok(plan) if plan["planned_values"].is_object() => return Ok(plan),
        Ok(other) if other["values"].is_object() || other["lineage"].is_string() => {
            "is a state, and not a plan"
        }
        Ok(_) => "is not the JSON of a plan",
    };
    Err(problem.to_owned())
}
