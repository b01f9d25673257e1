//! The schemas, in the form of `terraform providers schema -json` without descriptions.

use pravo_bundled::kit::Shape;
use pravo_bundled::{Environment, names, plugin};
use pravo_model::schema::{Attribute, AttributeKind, Function, Nesting};
use pravo_model::{Block, Schema, Type};
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;

#[test]
fn schemas_are_those_of_the_released_plugins() {
    // The built-in provider of OpenTofu is not released as a plugin.
    for name in names().into_iter().filter(|name| *name != "terraform") {
        let plugin = plugin(name, &Environment::default()).unwrap();
        let schema = plugin.schema();
        let mut all = Map::new();
        let mut put = |key: &str, value: Value| {
            if value.as_object().is_some_and(|map| !map.is_empty()) {
                all.insert(key.into(), value);
            }
        };
        let own = json!({"block": block(&schema.provider.block), "version": 0});
        put("provider", own);
        put("resource_schemas", schemas(&schema.resources));
        put("data_source_schemas", schemas(&schema.data_sources));
        put("ephemeral_resource_schemas", schemas(&schema.ephemerals));
        put("functions", functions(&schema.functions));
        let actions = plugin.actions().map(|action| {
            let shape = plugin.action_shape(action).unwrap();
            (
                action.to_owned(),
                json!({"block": block(&shape.schema().block)}),
            )
        });
        put("action_schemas", Value::Object(actions.collect()));
        let released = crate::data("schemas", name);
        let expected = &released["provider_schemas"][format!("hashicorp/{name}")];
        assert_eq!(&Value::Object(all), expected, "{name}");
    }
}

#[test]
fn everything_is_described() {
    for name in names() {
        let plugin = plugin(name, &Environment::default()).unwrap();
        let schema = plugin.schema();
        let groups = [&schema.resources, &schema.data_sources, &schema.ephemerals];
        for (kind, schema) in groups.into_iter().flatten() {
            assert!(!schema.block.description.is_empty(), "{kind}");
            for attribute in &schema.block.attributes {
                assert!(
                    !attribute.description.is_empty(),
                    "{kind}.{}",
                    attribute.name
                );
            }
        }
        let shapes = plugin
            .actions()
            .filter_map(|action| plugin.action_shape(action));
        assert!(
            shapes
                .into_iter()
                .all(|shape: &Shape| !shape.about.is_empty())
        );
    }
}

fn schemas(all: &BTreeMap<String, Schema>) -> Value {
    all.iter()
        .map(|(name, schema)| {
            let entry = json!({"block": block(&schema.block), "version": schema.version});
            (name.clone(), entry)
        })
        .collect::<Map<_, _>>()
        .into()
}

fn block(from: &Block) -> Value {
    let attributes = from.attributes.iter();
    let attributes: Map<String, Value> =
        attributes.map(|a| (a.name.clone(), attribute(a))).collect();
    let nested = from.blocks.iter().map(|nested| {
        assert_eq!((nested.nesting, nested.max_items), (Nesting::List, 0));
        let entry = json!({"block": block(&nested.block), "nesting_mode": "list"});
        (nested.name.clone(), entry)
    });
    let nested: Map<String, Value> = nested.collect();
    let mut block = Map::new();
    for (key, entries) in [("attributes", attributes), ("block_types", nested)] {
        if !entries.is_empty() {
            block.insert(key.into(), entries.into());
        }
    }
    if from.deprecated {
        block.insert("deprecated".into(), true.into());
    }
    block.into()
}

fn attribute(attribute: &Attribute) -> Value {
    let AttributeKind::Value(kind) = &attribute.kind else {
        panic!("protocol 5 has no nested attributes");
    };
    let flags = [
        ("computed", attribute.computed),
        ("deprecated", attribute.deprecated),
        ("optional", attribute.optional),
        ("required", attribute.required),
        ("sensitive", attribute.sensitive),
        ("write_only", attribute.write_only),
    ];
    let set = flags.into_iter().filter(|(_, on)| *on);
    let mut entry: Map<_, _> = set.map(|(name, _)| (name.into(), true.into())).collect();
    entry.insert("type".into(), type_text(kind));
    entry.into()
}

fn functions(all: &BTreeMap<String, Function>) -> Value {
    all.iter()
        .map(|(name, function)| {
            let parameters = function.parameters.iter();
            let parameters: Vec<Value> = parameters
                .map(|p| json!({"name": p.name, "type": type_text(&p.kind)}))
                .collect();
            let result = type_text(&function.result);
            let entry = json!({"parameters": parameters, "return_type": result});
            (name.clone(), entry)
        })
        .collect::<Map<_, _>>()
        .into()
}

fn type_text(kind: &Type) -> Value {
    match kind {
        Type::Bool => "bool".into(),
        Type::Number => "number".into(),
        Type::String => "string".into(),
        Type::List(element) => json!(["list", type_text(element)]),
        Type::Map(element) => json!(["map", type_text(element)]),
        Type::Object(attributes, _) => {
            let attributes = attributes.iter();
            let attributes = attributes.map(|(name, kind)| (name.clone(), type_text(kind)));
            json!(["object", attributes.collect::<Map<_, _>>()])
        }
        other => panic!("no attribute has {other:?}"),
    }
}
