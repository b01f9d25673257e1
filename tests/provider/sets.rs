//! The resource types for `tests/conformance/requests`. They are small, so that their requests can
//! be read, and are offered only with the capability `sets`.

use crate::kinds::{attribute, of};
use pravo_model::schema::{NestedBlock, Nesting};
use pravo_model::{Attribute, AttributeKind, Block, Type};

/// The names of the types.
pub(crate) const NAMES: [&str; 3] = ["test_team", "test_firewall", "test_settings"];

/// Returns the schema of one of these types.
pub(crate) fn block(name: &str) -> Option<Block> {
    let text = |name, flags| attribute(name, Type::String, flags);
    let tags = || attribute("tags", Type::Map(Type::String.into()), "o");
    let note = || text("note", "o");

    Some(match name {
        "test_team" => {
            let size = attribute("size", Type::Number, "o");
            let member = of(vec![
                text("id", "c"),
                text("name", "o"),
                text("role", "oc"),
                size,
            ]);
            let row = Type::Object([("key".to_owned(), Type::String)].into(), Vec::new());
            let rows = attribute("rows", Type::List(row.into()), "o");
            with_set(vec![note(), rows], "member", member)
        }
        "test_firewall" => {
            let zones = attribute("zones", Type::Set(Type::String.into()), "oc");
            let port = of(vec![
                attribute("number", Type::Number, "o"),
                text("protocol", "o"),
            ]);
            with_set(
                vec![note()],
                "rule",
                with_set(vec![text("id", "c"), zones], "port", port),
            )
        }
        "test_settings" => {
            let nested = |name, nesting| Attribute {
                kind: AttributeKind::Nested(nesting, vec![tags(), text("value", "oc")]),
                ..text(name, "o")
            };
            of(vec![
                attribute("any", Type::Dynamic, "o"),
                nested("list", Nesting::List),
                nested("map", Nesting::Map),
                note(),
                nested("set", Nesting::Set),
                nested("single", Nesting::Single),
                tags(),
            ])
        }
        _ => return None,
    })
}

fn with_set(attributes: Vec<Attribute>, name: &str, block: Block) -> Block {
    let set = NestedBlock {
        name: name.to_owned(),
        nesting: Nesting::Set,
        block,
        min_items: 0,
        max_items: 0,
    };
    Block {
        blocks: vec![set],
        ..of(attributes)
    }
}
