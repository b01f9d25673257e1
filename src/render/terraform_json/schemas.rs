//! The documents of `providers schema -json` and `metadata functions -json`.

use pravo_model::json::type_to_json;
use pravo_model::schema::{Function, Parameter};
use pravo_model::{Attribute, AttributeKind, Block, Nesting, ProviderSchema, Schema};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

/// Returns the schemas of providers, by their sources.
pub fn providers(all: &BTreeMap<String, ProviderSchema>) -> Value {
    let described = by_name(all, |provider| {
        without_defaults(json!({
            "provider": schema(&provider.provider),
            "resource_schemas": by_name(&provider.resources, schema),
            "data_source_schemas": by_name(&provider.data_sources, schema),
            "ephemeral_resource_schemas": by_name(&provider.ephemerals, schema),
            "functions": by_name(&provider.functions, function),
        }))
    });
    without_defaults(json!({"format_version": "1.0", "provider_schemas": described}))
}

/// Returns the signatures of functions.
pub fn functions(all: &BTreeMap<String, Function>) -> Value {
    json!({"format_version": "1.0", "function_signatures": by_name(all, function)})
}

fn by_name<T>(all: &BTreeMap<String, T>, describe: impl Fn(&T) -> Value) -> Map<String, Value> {
    let entries = all.iter().map(|(name, it)| (name.clone(), describe(it)));
    entries.collect()
}

fn schema(schema: &Schema) -> Value {
    json!({"version": schema.version, "block": block(&schema.block)})
}

fn block(own: &Block) -> Value {
    let nested = own.blocks.iter().map(|nested| {
        let described = without_defaults(json!({
            "nesting_mode": nesting(nested.nesting),
            "block": block(&nested.block),
            "min_items": nested.min_items,
            "max_items": nested.max_items,
        }));
        (nested.name.clone(), described)
    });

    without_defaults(json!({
        "attributes": attributes(&own.attributes),
        "block_types": Map::from_iter(nested),
        "description": own.description,
        "description_kind": "plain",
        "deprecated": own.deprecated,
    }))
}

fn attributes(all: &[Attribute]) -> Map<String, Value> {
    let entries = all.iter().map(|attribute| {
        let mut described = without_defaults(json!({
            "description": attribute.description,
            "description_kind": "plain",
            "deprecated": attribute.deprecated,
            "required": attribute.required,
            "optional": attribute.optional,
            "computed": attribute.computed,
            "sensitive": attribute.sensitive,
            "write_only": attribute.write_only,
        }));
        match &attribute.kind {
            AttributeKind::Value(kind) => described["type"] = type_to_json(kind),
            AttributeKind::Nested(mode, inner) => {
                described["nested_type"] =
                    json!({"attributes": attributes(inner), "nesting_mode": nesting(*mode)});
            }
        }
        (attribute.name.clone(), described)
    });
    entries.collect()
}

fn nesting(nesting: Nesting) -> &'static str {
    match nesting {
        Nesting::Single => "single",
        Nesting::Group => "group",
        Nesting::List => "list",
        Nesting::Set => "set",
        Nesting::Map => "map",
    }
}

fn function(function: &Function) -> Value {
    let parameter = |parameter: &Parameter| {
        without_defaults(json!({
            "name": parameter.name,
            "description": parameter.description,
            "is_nullable": parameter.allow_null,
            "type": type_to_json(&parameter.kind),
        }))
    };

    without_defaults(json!({
        "summary": function.summary,
        "return_type": type_to_json(&function.result),
        "parameters": Vec::from_iter(function.parameters.iter().map(parameter)),
        "variadic_parameter": function.variadic.as_ref().map(parameter),
    }))
}

/// Removes the fields of an object that are empty, false or zero, as OpenTofu does.
fn without_defaults(mut object: Value) -> Value {
    if let Value::Object(fields) = &mut object {
        fields.retain(|_, field| match field {
            Value::Null => false,
            Value::Bool(flag) => *flag,
            Value::Number(number) => number.as_u64() != Some(0),
            Value::String(text) => !text.is_empty(),
            Value::Array(items) => !items.is_empty(),
            Value::Object(inner) => !inner.is_empty(),
        });
    }
    object
}
