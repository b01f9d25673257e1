//! Shows the state of a Terraform folder as `tofu show` does.

use super::{RecordedResource, State};
use crate::document::TextOptions;
use crate::error::Error;
use crate::surroundings::unchanged;
use pravo_render::{terraform_json, terraform_text};
use serde_json::Value;

impl State {
    /// Returns the document of `terraform show -json`.
    ///
    /// # Errors
    /// Fails if the state can't be read.
    pub fn to_terraform_json_with_secrets(&self) -> Result<Value, Error> {
        let mut records = self.records()?;
        records.retain(|it| !it.is_gone());
        records.sort_by_cached_key(RecordedResource::terraform_sort_key);

        let resources = records
            .iter()
            .map(|it| unchanged(&it.0, &mut self.schemas()));
        let resources: Vec<_> = resources.collect::<Result<_, _>>()?;
        let outputs = match self.terraform_outputs_with_secrets()? {
            Value::Object(outputs) => outputs,
            _ => Default::default(),
        };
        Ok(terraform_json::state(&resources, outputs))
    }

    /// Renders a record as `tofu state show` does.
    ///
    /// # Errors
    /// Fails if its attributes can't be read.
    pub fn opentofu_text(
        &self,
        record: &RecordedResource,
        options: TextOptions,
    ) -> Result<String, Error> {
        self.block(record, options.opentofu_style(false))
    }

    /// Returns the same text with its sensitive values, as `-show-sensitive` does.
    ///
    /// # Errors
    /// Fails if its attributes can't be read.
    pub fn opentofu_text_with_secrets(
        &self,
        record: &RecordedResource,
        options: TextOptions,
    ) -> Result<String, Error> {
        self.block(record, options.opentofu_style(true))
    }

    fn block(
        &self,
        record: &RecordedResource,
        style: terraform_text::Style,
    ) -> Result<String, Error> {
        let mut schemas = self.schemas();
        let resource = unchanged(&record.0, &mut schemas)?;
        let schema = schemas.of(record.provider(), record.mode(), record.type_name());
        Ok(terraform_text::resource(
            &resource,
            schema.map(|it| &it.block),
            style,
        ))
    }
}
