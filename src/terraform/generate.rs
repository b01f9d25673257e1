//! Writes the resource block of an imported object.

use crate::configuration::{Configuration, ROOT};
use crate::module::provider::ProviderRef;
use crate::syntax::is_identifier;
use pravo_model::Data;
use pravo_model::schema::{Block, Nesting};

/// The target of an `import` block that has no resource block.
pub struct ImportTarget {
    /// The type of the resource.
    pub kind: String,
    /// Its name.
    pub name: String,
    /// The provider that the import names, unless the type implies it.
    provider: Option<String>,
}

impl Configuration {
    /// Returns the resources that [`crate::Inputs::declares_import_targets`] has added.
    pub fn import_targets(&self) -> Vec<ImportTarget> {
        let resources = self.text(ROOT).resources.iter();
        resources
            .filter(|it| it.is_placeholder)
            .map(|resource| {
                let ProviderRef { name, key, .. } = &resource.provider;
                let is_implied =
                    *name == ProviderRef::implied_by(&resource.kind, &resource.span).name;
                let key = key.as_ref().map(|it| format!("[{}]", it.span().text()));
                ImportTarget {
                    kind: resource.kind.clone(),
                    name: resource.name.clone(),
                    provider: (!is_implied).then(|| format!("{name}{}", key.unwrap_or_default())),
                }
            })
            .collect()
    }
}

impl ImportTarget {
    /// Returns the formatted block that sets all entries of a configuration.
    pub fn block(&self, schema: &Block, config: &Data) -> String {
        let provider = self
            .provider
            .as_ref()
            .map(|it| format!("provider = {it}\n\n"));
        let text = format!(
            "resource {} {} {{\n{}{}}}\n",
            string(&self.kind),
            string(&self.name),
            provider.unwrap_or_default(),
            body(schema, config)
        );
        pravo_hcl::format(&text).unwrap_or(text)
    }
}

fn body(schema: &Block, config: &Data) -> String {
    let Data::Map(entries) = untyped(config) else {
        return String::new();
    };

    let mut text = String::new();
    for attribute in &schema.attributes {
        if let Some(value) = entries.get(&attribute.name) {
            text += &format!("{} = {}\n", attribute.name, expression(value));
        }
    }

    for nested in &schema.blocks {
        let labelled = match entries.get(&nested.name).map(untyped) {
            Some(Data::List(items)) => Vec::from_iter(items.iter().map(|it| (String::new(), it))),
            Some(Data::Map(items)) if nested.nesting == Nesting::Map => {
                Vec::from_iter(items.iter().map(|(label, it)| (string(label), it)))
            }
            single => Vec::from_iter(single.map(|it| (String::new(), it))),
        };
        for (label, object) in labelled {
            if !text.is_empty() {
                text.push('\n');
            }
            text += &format!(
                "{} {label} {{\n{}}}\n",
                nested.name,
                body(&nested.block, object)
            );
        }
    }
    text
}

fn untyped(value: &Data) -> &Data {
    match value {
        Data::Dynamic(_, inner) => untyped(inner),
        other => other,
    }
}

fn expression(value: &Data) -> String {
    match value {
        Data::Null | Data::Unknown => "null".to_owned(),
        Data::Bool(flag) => flag.to_string(),
        Data::Number(number) => number.to_string(),
        Data::String(text) => encoded_json(text).unwrap_or_else(|| string(text)),
        Data::Dynamic(_, inner) => expression(inner),
        Data::List(items) => format!(
            "[{}]",
            Vec::from_iter(items.iter().map(expression)).join(", ")
        ),
        Data::Map(entries) if entries.is_empty() => "{}".to_owned(),
        Data::Map(entries) => {
            let lines = entries
                .iter()
                .map(|(name, value)| format!("{} = {}\n", key(name), expression(value)));
            format!("{{\n{}}}", String::from_iter(lines))
        }
    }
}

/// Writes a policy or another JSON object as a call of `jsonencode`, if that gives the same text.
fn encoded_json(text: &str) -> Option<String> {
    let mut value: serde_json::Value = serde_json::from_str(text).ok()?;
    value.sort_all_objects();
    let data = pravo_model::json::from_plain(&value)
        .ok()
        .filter(|_| value.is_object())?;

    // `jsonencode` escapes these characters, and writes numbers in a form of its own.
    let is_exact = serde_json::to_string(&value).is_ok_and(|it| it == text)
        && text.is_ascii()
        && !text.contains(['<', '>', '&', '\\'])
        && has_only_integers(&value);
    is_exact.then(|| format!("jsonencode({})", expression(&data)))
}

fn has_only_integers(value: &serde_json::Value) -> bool {
    match value {
        serde_json::Value::Array(items) => items.iter().all(has_only_integers),
        serde_json::Value::Object(fields) => fields.values().all(has_only_integers),
        other => !other.is_number() || other.is_i64(),
    }
}

fn key(name: &str) -> String {
    if name.is_ascii() && is_identifier(name) && !matches!(name, "for" | "null") {
        name.to_owned()
    } else {
        string(name)
    }
}

/// Quotes a text so that no part of it is read as a template.
fn string(text: &str) -> String {
    let mut quoted = String::from('"');
    for (at, c) in text.char_indices() {
        match c {
            '"' | '\\' | '\n' | '\r' | '\t' => quoted.extend(c.escape_default()),
            '$' | '%' if text[at + 1..].starts_with('{') => quoted.extend([c, c]),
            _ if c.is_control() => quoted += &format!("\\u{:04x}", u32::from(c)),
            _ => quoted.push(c),
        }
    }
    quoted + "\""
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    #[test]
    fn only_json_that_comes_back_unchanged_is_written_with_jsonencode() {
        assert_eq!(
            super::encoded_json(r#"{"a":[1]}"#).unwrap(),
            "jsonencode({\na = [1]\n})"
        );
        for other in [
            r#"{"b":1,"a":1}"#,
            r#"{"a": 1}"#,
            r#"{"a":1.0}"#,
            r#"{"a":"<"}"#,
            "1",
        ] {
            assert_eq!(super::encoded_json(other), None, "{other}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: proptest::test_runner::RngSeed::Fixed(1),
            ..ProptestConfig::default()
        })]

        #[test]
        fn a_quoted_text_reads_back(text in "[$%{}a\"\\\\\n\u{1b}é]{0,8}") {
            let parsed = pravo_hcl::parse_expression(&super::string(&text)).unwrap();
            prop_assert_eq!(parsed.as_str(), Some(text.as_str()));
        }
    }
}
