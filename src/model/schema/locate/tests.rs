//! Tests for resolving paths.

use super::*;
use crate::NestedBlock;

fn attribute(name: &str, kind: AttributeKind) -> Attribute {
    Attribute {
        name: name.to_owned(),
        kind,
        required: false,
        optional: true,
        computed: false,
        sensitive: false,
        write_only: false,
        deprecated: false,
        description: String::new(),
    }
}

fn schema() -> Block {
    let text = || AttributeKind::Value(Type::String);
    let mut id = attribute("id", text());
    (id.optional, id.computed) = (false, true);
    let port = |nesting| NestedBlock {
        name: format!("{nesting:?}").to_lowercase(),
        nesting,
        block: Block {
            attributes: vec![attribute("port", text()), id.clone()],
            ..Block::default()
        },
        min_items: 0,
        max_items: 0,
    };
    Block {
        attributes: vec![
            attribute("any", AttributeKind::Value(Type::Dynamic)),
            id.clone(),
            attribute(
                "labels",
                AttributeKind::Value(Type::Set(Box::new(Type::String))),
            ),
            attribute(
                "names",
                AttributeKind::Value(Type::List(Box::new(Type::String))),
            ),
            attribute(
                "nested",
                AttributeKind::Nested(Nesting::Map, vec![attribute("size", text())]),
            ),
            attribute(
                "tags",
                AttributeKind::Value(Type::Map(Box::new(Type::String))),
            ),
        ],
        blocks: vec![
            port(Nesting::Single),
            port(Nesting::List),
            port(Nesting::Set),
        ],
        ..Block::default()
    }
}

#[test]
fn a_path_is_found_or_the_reason_is_said() {
    let cases = [
        ("tags", Ok("tags")),
        ("tags.owner", Ok(r#"tags["owner"]"#)),
        (r#"tags["cost center"]"#, Ok(r#"tags["cost center"]"#)),
        ("names[3]", Ok("names[3]")),
        ("any.thing[2]", Ok("any.thing[2]")),
        ("nested.big.size", Ok(r#"nested["big"].size"#)),
        ("single.port", Ok("single.port")),
        ("list[0].port", Ok("list[0].port")),
        ("set", Ok("set")),
        ("labels", Ok("labels")),
        ("set[0].port", Err(AttributePathError::InSet)),
        ("labels[0]", Err(AttributePathError::InSet)),
        ("id", Err(AttributePathError::Computed)),
        ("single.id", Err(AttributePathError::Computed)),
        ("tag", Err(AttributePathError::Missing)),
        ("names.first", Err(AttributePathError::Missing)),
        ("list.port", Err(AttributePathError::Missing)),
        ("tags.owner.name", Err(AttributePathError::Missing)),
    ];
    for (path, expected) in cases {
        let found = schema().locate(&AttributePath::parse(path).unwrap());
        assert_eq!(
            found.map(|path| path.to_string()),
            expected.map(str::to_owned),
            "{path}"
        );
    }
}

#[test]
fn all_that_can_be_configured_is_everything_but_what_only_the_provider_sets() {
    let all = schema().configurable();
    let names: Vec<String> = all.iter().map(ToString::to_string).collect();
    assert_eq!(
        names,
        [
            "any", "labels", "names", "nested", "tags", "single", "list", "set"
        ]
    );
}
