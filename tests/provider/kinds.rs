//! What the provider offers: `test_thing` with every kind of attribute and block, `fake_thing`,
//! which tells in `seen` what it was asked, `test_lookup` as a data source and an ephemeral
//! resource, and the function `join`.

use crate::script::Rule;
use crate::sets;
use pravo_model::schema::{NestedBlock, Nesting};
use pravo_model::{
    Attribute, AttributeKind, Block, Data, Function, Parameter, ProviderSchema, Schema, Type,
};
use pravo_proto::schema::{Capabilities, Offer};
use std::collections::BTreeMap;

/// Every way in which blocks and nested attributes occur.
const NESTINGS: [(&str, Nesting); 5] = [
    ("group", Nesting::Group),
    ("list", Nesting::List),
    ("map", Nesting::Map),
    ("set", Nesting::Set),
    ("single", Nesting::Single),
];

/// The bundle of flags: `r`equired, `o`ptional, `c`omputed, `s`ensitive, `w`rite-only.
pub(crate) fn attribute(name: &str, kind: Type, flags: &str) -> Attribute {
    let large = std::env::var("TEST_START").is_ok_and(|start| start == "large");
    Attribute {
        name: name.into(),
        kind: AttributeKind::Value(kind),
        required: flags.contains('r'),
        optional: flags.contains('o'),
        computed: flags.contains('c'),
        sensitive: flags.contains('s'),
        write_only: flags.contains('w'),
        deprecated: flags.contains('w'),
        description: "x".repeat(if large { 4 << 20 } else { 1 }),
    }
}

pub(crate) fn of(attributes: Vec<Attribute>) -> Block {
    Block {
        attributes,
        ..Block::default()
    }
}

fn nested() -> Vec<Attribute> {
    vec![
        attribute("made", Type::String, "c"),
        attribute("value", Type::String, "o"),
    ]
}

/// The schema of a resource.
pub(crate) fn resource(name: &str, newer: bool) -> Schema {
    if let Some(block) = sets::block(name) {
        return Schema { version: 0, block };
    }

    let texts = || Box::new(Type::String);
    if name == "fake_thing" {
        let block = of(vec![
            attribute("any", Type::Dynamic, "o"),
            attribute("do", Type::String, "o"),
            attribute("secret", Type::String, "ow"),
            attribute("seen", Type::String, "c"),
        ]);
        return Schema { version: 2, block };
    }
    let row = Type::Object([("key".to_owned(), Type::String)].into(), Vec::new());
    let mut attributes = vec![
        attribute("any", Type::Dynamic, "o"),
        attribute("id", Type::String, "c"),
        attribute("mode", Type::String, "oc"),
        attribute("name", Type::String, "r"),
        attribute("names", Type::List(texts()), "o"),
        attribute("note", Type::String, "o"),
        attribute("rows", Type::List(Box::new(row)), "o"),
        attribute("secret", Type::String, "ow"),
        attribute("size", Type::Number, "o"),
        attribute("tags", Type::Map(texts()), "o"),
        attribute("token", Type::String, "os"),
        attribute("zones", Type::Set(texts()), "o"),
    ];
    if newer {
        // Only blocks come in groups.
        for (name, nesting) in NESTINGS.into_iter().filter(|(name, _)| *name != "group") {
            attributes.push(Attribute {
                kind: AttributeKind::Nested(nesting, nested()),
                ..attribute(&format!("n_{name}"), Type::String, "o")
            });
        }
    }
    attributes.sort_by(|one, other| one.name.cmp(&other.name));
    let block = |(name, nesting): (&str, Nesting)| NestedBlock {
        name: format!("b_{name}"),
        nesting,
        block: of(nested()),
        min_items: 0,
        max_items: 0,
    };
    Schema {
        version: 0,
        block: Block {
            blocks: NESTINGS.map(block).into(),
            ..of(attributes)
        },
    }
}

/// The schema of the data source and of the ephemeral resource.
pub(crate) fn lookup() -> Schema {
    Schema {
        version: 0,
        block: of(vec![
            attribute("answer", Type::String, "c"),
            attribute("name", Type::String, "r"),
        ]),
    }
}

/// The schema of the provider's own configuration.
pub(crate) fn provider() -> Schema {
    Schema {
        version: 0,
        block: of(vec![
            attribute("endpoint", Type::String, "o"),
            attribute("token", Type::String, "os"),
        ]),
    }
}

/// A function that joins at least one text to others, which may be null.
fn join() -> Function {
    let parameter = |name: &str, allow_null| Parameter {
        name: name.into(),
        kind: Type::String,
        allow_null,
        allow_unknown: false,
        description: String::new(),
    };
    Function {
        parameters: vec![parameter("first", false)],
        variadic: Some(parameter("more", true)),
        result: Type::String,
        summary: String::new(),
    }
}

/// Everything, with what a rule says of it.
pub(crate) fn offer(newer: bool, rule: &Rule) -> Offer {
    let resources = ["fake_thing", "test_thing"];
    let mut resources = BTreeMap::from(resources.map(|name| (name.into(), resource(name, newer))));
    if let Some(thing) = resources.get_mut("test_thing") {
        thing.version = rule.version;
        for attribute in &mut thing.block.attributes {
            attribute.sensitive |= rule.sensitive.contains(&attribute.name);
        }
    }
    let mut lookup = lookup();
    for attribute in &mut lookup.block.attributes {
        attribute.sensitive |= rule.sensitive.contains(&attribute.name);
    }
    let mut lookup = BTreeMap::from([("test_lookup".to_owned(), lookup)]);
    let can = |name: &str| rule.can.iter().any(|own| own == name);
    if can("sets") {
        resources.extend(sets::NAMES.map(|name| (name.into(), resource(name, newer))));
    }
    if can("functions_only") {
        resources.clear();
        lookup.clear();
    }
    Offer {
        schema: ProviderSchema {
            provider: provider(),
            resources,
            data_sources: lookup.clone(),
            ephemerals: lookup,
            functions: [("join".to_owned(), join())].into(),
            unasked: None,
        }
        .into(),
        meta: can("meta").then(provider),
        capabilities: Capabilities {
            plan_destroy: can("plan_destroy"),
            schema_optional: can("schema_optional"),
            ..Capabilities::default()
        },
    }
}

/// The object with another value for each computed attribute that `wanted` picks, in blocks too.
pub(crate) fn fill(
    block: &Block,
    value: &Data,
    wanted: &dyn Fn(&Data) -> bool,
    make: &dyn Fn(&Type) -> Data,
) -> Data {
    let Data::Map(entries) = value else {
        return value.clone();
    };
    let mut entries = entries.clone();
    for attribute in &block.attributes {
        let entry = entries.entry(&attribute.name);
        if attribute.computed && wanted(entry) {
            *entry = make(&attribute.kind.implied_type());
        } else if let AttributeKind::Nested(_, attributes) = &attribute.kind {
            *entry = each(&of(attributes.clone()), entry, wanted, make);
        }
        if attribute.write_only {
            *entry = Data::Null;
        }
    }
    for nested in &block.blocks {
        let entry = entries.entry(&nested.name);
        let single = matches!(nested.nesting, Nesting::Group | Nesting::Single);
        *entry = if single {
            fill(&nested.block, entry, wanted, make)
        } else {
            each(&nested.block, entry, wanted, make)
        };
    }
    Data::Map(entries)
}

/// The same for the objects in a list or set, or by name in a map.
fn each(
    block: &Block,
    value: &Data,
    wanted: &dyn Fn(&Data) -> bool,
    make: &dyn Fn(&Type) -> Data,
) -> Data {
    let one = |object: &Data| fill(block, object, wanted, make);
    match value {
        Data::List(items) => Data::List(items.iter().map(one).collect()),
        Data::Map(entries) if entries.values().all(|entry| matches!(entry, Data::Map(_))) => {
            let entries = entries.iter().map(|(key, object)| (key, one(object)));
            Data::Map(entries.collect())
        }
        Data::Map(_) => one(value),
        other => other.clone(),
    }
}
