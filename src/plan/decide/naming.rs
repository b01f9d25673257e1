//! Finds the attributes that name the objects of a type, so that a create can be compared with an
//! existing object.
//!
//! Schemas do not say which these are. But an `id` that ends in a configured value is made of the
//! name. Equal required attributes prove nothing: a role requires only its trust policy.

use super::same::distinctive_id;
use pravo_model::{Attribute, Block, Data, json};
use serde_json::Value;
use std::cmp::Reverse;
use std::collections::BTreeSet;

/// The attributes whose values are the name of an object.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct NameAttributes(BTreeSet<String>);

impl NameAttributes {
    /// Learns them from an existing object. Returns `None` if only its provider names it.
    pub fn of(block: &Block, object: &Data) -> Option<Self> {
        let required = block.attributes.iter().filter(|it| it.required);
        let is_name = |it: &&Attribute| ["name", "path"].iter().any(|end| it.name.ends_with(end));

        let mut found = parts_of_id(block, object);
        if found.is_empty() {
            // The `id` of a file is the hash of its content.
            required.clone().find(is_name)?;
            found.extend(required);
        } else {
            // A name may be unique only within its parent.
            found.extend(required.filter(|it| is_name(it) || it.name.ends_with("_id")));
        }
        found.extend(
            block
                .attribute("region")
                .filter(|it| !it.is_only_computed()),
        );
        Some(Self(found.iter().map(|it| it.name.clone()).collect()))
    }

    /// Returns the name of an object, if all of it is known.
    pub fn name_of(&self, object: &Data) -> Option<String> {
        let value = |name: &String| Some((name.clone(), json::to_plain(object.get(name)?).ok()?));
        Some(
            self.0
                .iter()
                .map(value)
                .collect::<Option<Value>>()?
                .to_string(),
        )
    }
}

/// Returns the attributes that the `id` is made of, if it ends in one of them.
fn parts_of_id<'a>(block: &'a Block, object: &Data) -> Vec<&'a Attribute> {
    let id = distinctive_id(object).unwrap_or_default();
    let settable = block
        .attributes
        .iter()
        .filter(|it| !it.is_only_computed() && !matches!(&*it.name, "id" | "arn"));
    let mut texts =
        Vec::from_iter(settable.filter_map(|it| Some((it, object.get(&it.name)?.as_str()?))));

    // Another attribute, such as a description, may repeat the name or a word of it.
    texts.sort_by_key(|(it, text)| (Reverse(text.len()), !it.required, it.name.len()));
    let mut rest = id.to_owned();
    let mut parts = Vec::new();
    for (attribute, text) in texts {
        if let Some(start) = find_word(&rest, text) {
            rest.replace_range(start..start + text.len(), "\n");

            // A part that the provider fills in, such as the account, is unknown in a new object.
            if !attribute.computed || id.ends_with(text) {
                parts.push(attribute);
            }
        }
    }
    if rest.ends_with('\n') {
        parts
    } else {
        Vec::new()
    }
}

/// Returns the last place of a text at which no letter or digit touches it.
fn find_word(id: &str, text: &str) -> Option<usize> {
    id.rmatch_indices(text)
        .map(|(start, _)| start)
        .find(|start| {
            let (before, after) = (&id[..*start], &id[start + text.len()..]);
            !text.is_empty()
                && !before.ends_with(char::is_alphanumeric)
                && !after.starts_with(char::is_alphanumeric)
        })
}

#[cfg(test)]
mod tests {
    use super::*;
    use pravo_model::{AttributeKind, Type};

    #[test]
    fn the_id_shows_which_attributes_are_the_name() {
        for (object, wanted) in [
            ("id=web name=web policy!={}", "name"),
            ("id=sns:alerts display_name=alerts name=alerts", "name"),
            ("id=web-prod name=web-prod stage=prod", "name"),
            ("id=web:read name=read policy!={} role!=web", "name role"),
            (
                "id=allow function_name!=f statement_id=allow",
                "function_name statement_id",
            ),
            ("id=3fa9 content=a filename!=b", "filename"),
            ("id=subnet-1 vpc_id!=vpc-1", ""),
            ("id=acm:eu:3fa9 region=eu", ""),
        ] {
            let pairs = object.split(' ').map(|it| it.split_once('=').unwrap());
            let attribute = |(name, _): (&str, _)| Attribute {
                name: name.replace('!', ""),
                kind: AttributeKind::Value(Type::String),
                required: name.ends_with('!'),
                optional: !name.ends_with('!'),
                computed: false,
                sensitive: false,
                write_only: false,
                deprecated: false,
                description: String::new(),
            };
            let block = Block {
                attributes: pairs.clone().map(attribute).collect(),
                ..Block::default()
            };
            let values =
                Value::from_iter(pairs.map(|(name, value)| (name.replace('!', ""), value)));

            let found = NameAttributes::of(&block, &json::from_plain(&values).unwrap());
            assert_eq!(
                Vec::from_iter(found.into_iter().flat_map(|it| it.0)).join(" "),
                wanted,
                "{object}"
            );
        }
    }
}
