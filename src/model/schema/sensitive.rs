//! Finds the values of an object that its schema marks as sensitive.

use crate::schema::{Attribute, AttributeKind, Block, Nesting};
use crate::{AttributePath, Data, PathStep};

/// Returns the paths of an object's sensitive values. A path ends at a set, whose elements can't be
/// addressed.
pub fn sensitive(block: &Block, object: &Data) -> Vec<AttributePath> {
    let mut found = Vec::new();
    in_block(block, object, &AttributePath::default(), &mut found);
    found
}

fn in_block(block: &Block, object: &Data, at: &AttributePath, found: &mut Vec<AttributePath>) {
    in_attributes(&block.attributes, object, at, found);
    for nested in &block.blocks {
        if let Some(value) = object.get(&nested.name) {
            let at = at.then(PathStep::Attribute(nested.name.clone()));
            in_elements(nested.nesting, value, &at, found, &|object, at, found| {
                in_block(&nested.block, object, at, found);
            });
        }
    }
}

fn in_attributes(
    attributes: &[Attribute],
    object: &Data,
    at: &AttributePath,
    found: &mut Vec<AttributePath>,
) {
    for attribute in attributes {
        let Some(value) = object.get(&attribute.name).filter(|value| !value.is_null()) else {
            continue;
        };
        let at = at.then(PathStep::Attribute(attribute.name.clone()));
        if attribute.sensitive {
            found.push(at);
        } else if let AttributeKind::Nested(nesting, inner) = &attribute.kind {
            in_elements(*nesting, value, &at, found, &|object, at, found| {
                in_attributes(inner, object, at, found);
            });
        }
    }
}

/// A callback for each object. It gets the object, its path, and the list to add paths to.
type Element<'a> = dyn Fn(&Data, &AttributePath, &mut Vec<AttributePath>) + 'a;

fn in_elements(
    nesting: Nesting,
    value: &Data,
    at: &AttributePath,
    found: &mut Vec<AttributePath>,
    element: &Element<'_>,
) {
    match (nesting, value) {
        (Nesting::Set, Data::List(items)) => {
            let mut inside = Vec::new();
            items.iter().for_each(|item| element(item, at, &mut inside));
            if !inside.is_empty() {
                found.push(at.clone());
            }
        }
        (Nesting::List, Data::List(items)) => {
            for (index, item) in items.iter().enumerate() {
                element(item, &at.then(PathStep::Index(index)), found);
            }
        }
        (Nesting::Map, Data::Map(entries)) => {
            for (key, item) in entries {
                element(item, &at.then(PathStep::Key(key.to_owned())), found);
            }
        }
        _ => element(value, at, found),
    }
}

#[cfg(test)]
mod tests {
    use super::sensitive;
    use crate::schema::{Attribute, AttributeKind, Block, NestedBlock, Nesting, Type};
    use crate::{Data, json};

    fn attribute(name: &str) -> Attribute {
        Attribute {
            name: name.to_owned(),
            kind: AttributeKind::Value(Type::String),
            required: false,
            optional: true,
            computed: false,
            sensitive: name == "secret",
            write_only: false,
            deprecated: false,
            description: String::new(),
        }
    }

    fn nested(name: &str, nesting: Nesting) -> NestedBlock {
        NestedBlock {
            name: name.to_owned(),
            nesting,
            block: Block {
                attributes: vec![attribute("open"), attribute("secret")],
                ..Block::default()
            },
            min_items: 0,
            max_items: 0,
        }
    }

    #[test]
    fn each_sensitive_value_is_named_where_it_stands() {
        let block = Block {
            attributes: vec![attribute("open"), attribute("secret")],
            blocks: vec![
                nested("list", Nesting::List),
                nested("map", Nesting::Map),
                nested("set", Nesting::Set),
                nested("one", Nesting::Single),
            ],
            ..Block::default()
        };
        let object: Data = json::from_plain(&serde_json::json!({
            "open": "a", "secret": "b",
            "list": [{"open": "a"}, {"secret": "b"}],
            "map": {"k": {"secret": "b"}, "l": {"secret": null}},
            "set": [{"open": "a"}, {"secret": "b"}],
            "one": {"secret": "b"},
        }))
        .unwrap();
        let found = sensitive(&block, &object);
        let found: Vec<String> = found.iter().map(ToString::to_string).collect();
        let want = [
            "secret",
            "list[1].secret",
            "map[\"k\"].secret",
            "set",
            "one.secret",
        ];
        assert_eq!(found, want);
    }
}
