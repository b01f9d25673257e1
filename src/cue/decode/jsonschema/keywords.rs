//! Finds the keywords that count in a schema, and checks the types of their values.

use super::Decoder;
use super::value::{ANY, Kinds, LIST, STRING, STRUCT, Value};
use Version::{Draft4, Draft6, Draft7, Draft2019, Draft2020, OpenApi};
use std::ops::RangeInclusive;

/// The dialects. OpenAPI 3.0 has a part of draft 4, so it comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(super) enum Version {
    OpenApi,
    Draft4,
    Draft6,
    Draft7,
    Draft2019,
    Draft2020,
}

const URLS: [(&str, Version); 5] = [
    ("http://json-schema.org/draft-04/schema#", Draft4),
    ("http://json-schema.org/draft-06/schema#", Draft6),
    ("http://json-schema.org/draft-07/schema#", Draft7),
    ("https://json-schema.org/draft/2019-09/schema", Draft2019),
    ("https://json-schema.org/draft/2020-12/schema", Draft2020),
];

const ALWAYS: RangeInclusive<Version> = OpenApi..=Draft2020;

/// Keywords by the versions that have them and the kinds of their values. A schema or a count is
/// checked where it is used.
const KEYWORDS: &[(RangeInclusive<Version>, Kinds, &str)] = &[
    (ALWAYS, STRING, "$ref title description format pattern"),
    (OpenApi..=OpenApi, STRING, "type"),
    (Draft4..=Draft2020, STRING | LIST, "type"),
    (ALWAYS, ANY, "minimum maximum multipleOf"),
    (ALWAYS, ANY, "exclusiveMinimum exclusiveMaximum"),
    (ALWAYS, ANY, "uniqueItems"),
    (ALWAYS, LIST, "enum required allOf anyOf oneOf"),
    (ALWAYS, STRUCT, "properties"),
    (ALWAYS, ANY, "not items additionalProperties default"),
    (ALWAYS, ANY, "minLength maxLength minItems maxItems"),
    (ALWAYS, ANY, "minProperties maxProperties"),
    (OpenApi..=OpenApi, ANY, "nullable deprecated"),
    (
        OpenApi..=OpenApi,
        ANY,
        "readOnly writeOnly example $comment",
    ),
    (OpenApi..=OpenApi, ANY, "discriminator externalDocs xml"),
    (Draft4..=Draft4, STRING, "id"),
    (Draft4..=Draft2019, ANY, "additionalItems"),
    (Draft4..=Draft2020, STRING, "$schema"),
    (Draft4..=Draft2020, STRUCT, "definitions"),
    (Draft4..=Draft2020, STRUCT, "patternProperties dependencies"),
    (Draft6..=Draft2020, STRING, "$id"),
    (Draft6..=Draft2020, ANY, "const contains propertyNames"),
    (Draft7..=Draft2020, ANY, "if then else"),
    (Draft2019..=Draft2020, ANY, "deprecated"),
    (Draft2019..=Draft2020, STRUCT, "$defs"),
    (Draft2019..=Draft2020, ANY, "minContains maxContains"),
    (Draft2019..=Draft2020, STRUCT, "dependentRequired"),
    (Draft2019..=Draft2020, STRUCT, "dependentSchemas"),
    (Draft2020..=Draft2020, LIST, "prefixItems"),
];

/// The keywords of one schema that count, in the order of the document.
pub(super) struct Keywords<'a> {
    pub(super) pointer: String,
    pub(super) version: Version,
    entries: Vec<(&'a str, &'a Value)>,
}

impl<'a> Keywords<'a> {
    pub(super) fn get(&self, name: &str) -> Option<&'a Value> {
        self.entries.iter().find(|it| it.0 == name).map(|it| it.1)
    }

    /// Returns true if the schema has `first`, and has no `second` before it.
    pub(super) fn precedes(&self, first: &str, second: &str) -> bool {
        self.among(&[first, second])
            .next()
            .is_some_and(|it| it.0 == first)
    }

    pub(super) fn is_true(&self, name: &str) -> bool {
        self.get(name).and_then(Value::flag) == Some(true)
    }

    pub(super) fn all(&self) -> impl Iterator<Item = (&'a str, &'a Value)> {
        self.entries.iter().copied()
    }

    pub(super) fn among(&self, names: &[&str]) -> impl Iterator<Item = (&'a str, &'a Value)> {
        self.all().filter(|it| names.contains(&it.0))
    }
}

impl<'a> Decoder<'a> {
    pub(super) fn keywords(
        &mut self,
        schema: &'a Value,
        pointer: &str,
        mut version: Version,
    ) -> Keywords<'a> {
        // The address of a schema is read by the draft that holds at its place in the text.
        let mut version_so_far = version;
        if let Some(named) = schema.get("$schema").filter(|_| version != OpenApi) {
            match URLS.iter().find(|it| Some(it.0) == named.text()) {
                Some(known) => version = known.1,
                None => self.error(
                    named.pos,
                    format!("want the URL of a draft, such as {}", URLS[4].0),
                ),
            }
        }

        // Before 2019, a reference stands for the whole schema.
        let is_reference = version < Draft2019 && schema.get("$ref").is_some();
        let mut entries = Vec::new();
        for (name, value) in schema.fields() {
            if name == "$schema" {
                version_so_far = version;
            }
            let version = if matches!(name.as_str(), "id" | "$id") {
                version_so_far
            } else {
                version
            };

            let rule = KEYWORDS
                .iter()
                .find(|it| it.0.contains(&version) && it.2.split(' ').any(|it| it == name));
            match rule {
                None if version == OpenApi && !name.starts_with("x-") => {
                    self.error(value.pos, format!("OpenAPI 3.0 has no keyword {name:?}"));
                }
                None => {}
                Some(_) if is_reference && !matches!(name.as_str(), "$ref" | "$id" | "id") => {}
                Some((_, kinds, _)) if kinds & value.kind() == 0 => {
                    self.error(
                        value.pos,
                        format!("{name} can't be of type {}", value.kind_name()),
                    );
                }
                Some(_) => entries.push((name.as_str(), value)),
            }
        }
        Keywords {
            pointer: pointer.to_owned(),
            version,
            entries,
        }
    }
}
