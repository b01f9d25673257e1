//! Declares the resources that are in the state and no longer in the configuration.

use crate::code::{self, quote};
use crate::inputs::literal;
use crate::scope::{Scope, Shared};
use crate::{File, Job};
use pravo_model::{Block, Record, Type};
use pravo_spec::generate::Category;
use serde_json::{Map, Value};

/// Returns `left.cue`, which keeps each of these objects as it is under `left."ITS ADDRESS"`.
/// Each comes with the key of its provider instance.
pub fn left_file(job: &Job<'_>, records: &[(String, &Record, String)]) -> File {
    let shared = Shared::new(job);
    let mut scope = Scope::new(&shared);
    let mut body = "// Terraform would have destroyed these at its next apply. Remove one to let pravo do that.\n".to_owned();
    for (name, record, provider) in records {
        let (source, kind) = (&record.origin.provider, &record.origin.type_name);
        let schema = (job.schemas)(source, Category::Resource, kind).unwrap_or_default();
        let mut attributes = record.attributes.value();
        for path in &record.extras.sensitive {
            attributes[path.split(['.', '[']).next().unwrap_or_default()] = Value::Null;
        }
        let mut fields = configurable(&schema, &attributes);
        fields["$lifecycle"] = serde_json::json!({"ignore_changes": "all"});
        let fields = scope.value(&literal(&fields), &Type::Dynamic).text;
        let provider = if provider.is_empty() {
            format!("({})", job.folder.provider(source, &[]))
        } else {
            format!("${provider}")
        };
        body += &format!(
            "left: {}: {provider}.#Resource.{kind} & {fields}\n\n",
            quote(name)
        );
    }
    File {
        path: "left.cue".to_owned(),
        text: code::file(job.folder.package(), &body),
        is_secret: false,
    }
}

/// Returns the attributes that were probably set. A required one that is sensitive is empty.
fn configurable(schema: &Block, object: &Value) -> Value {
    let mut fields = Map::new();
    for attribute in schema
        .attributes
        .iter()
        .filter(|it| it.required || it.optional && !it.computed)
    {
        let value = &object[&attribute.name];
        let is_empty = [Value::Null, "".into(), Value::Array(Vec::new())].contains(value);
        if !attribute.sensitive && !is_empty {
            fields.insert(attribute.name.clone(), value.clone());
        } else if attribute.required {
            fields.insert(attribute.name.clone(), "".into());
        }
    }
    for nested in schema.blocks.iter().filter(|it| it.min_items > 0) {
        let items = object[&nested.name].as_array().into_iter().flatten();
        fields.insert(
            nested.name.clone(),
            items
                .map(|item| configurable(&nested.block, item))
                .collect(),
        );
    }
    fields.into()
}
