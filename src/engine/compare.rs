//! Compares a new plan of a folder with one that OpenTofu or Terraform has made.

use crate::context::Context;
use crate::error::Error;
use crate::plan::{EarlierRounds, PlanOptions, Purpose};
use crate::project::Project;
use pravo_model::{Diagnostic, Time};
use pravo_render::terraform_json::compare::{PlanComparison, compare, other_variables};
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
            unattended: false,
            purpose: Purpose::Show,
            ..options.clone()
        };

        // `plantimestamp` has to return the same time in both plans.
        let mut earlier = EarlierRounds::default();
        earlier.began = theirs["timestamp"]
            .as_str()
            .and_then(|it| Time::parse(it).ok());
        let document = self.plan_after(&options, earlier)?.into_document();
        let ours = document.to_terraform_json_with_secrets(self);

        let variables = other_variables(&ours, &theirs);
        if !variables.is_empty() {
            Context::begin(self).warn(&format!(
                "{} was made with another value of {}; give both plans the same variables",
                file.display(),
                variables.join(", ")
            ));
        }
        Ok(compare(document.plan(), &ours, &theirs))
    }
}

/// Returns the JSON of a plan, or the end of a sentence about the file.
fn read_plan(path: &Path) -> Result<Value, String> {
    let bytes = std::fs::read(path).map_err(|error| format!("can't be read: {error}"))?;
    if bytes.starts_with(b"PK") {
        return Err("is a binary plan, and not its JSON".to_owned());
    }

    let text = pravo_spec::decode(bytes).text;
    let problem = match pravo_model::json::from_str::<Value>(&text) {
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
