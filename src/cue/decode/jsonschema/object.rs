//! Converts the keywords that describe the fields of an object.

use super::Decoder;
use super::keywords::Keywords;
use super::made::{Label, Made, MadeField, Member, What};
use super::value::{ANY, STRING, Value};
use crate::regexp::quote_meta;
use crate::syntax::literal::is_identifier;
use crate::syntax::tree::{Constraint, Op};
use std::collections::{BTreeMap, BTreeSet};

const DEPENDENCIES: [&str; 3] = ["dependentRequired", "dependentSchemas", "dependencies"];

impl<'a> Decoder<'a> {
    pub(super) fn property_names(&mut self, keywords: &Keywords<'a>) -> Option<Made> {
        let names = self.subschema(keywords, "propertyNames", STRING)?.expr;
        let pos = keywords.get("propertyNames")?.pos;
        (!names.is_top()).then(|| pattern(names, Made::top()).placed(pos))
    }

    pub(super) fn object(&mut self, keywords: &Keywords<'a>) -> Option<Made> {
        let own = [
            "properties",
            "required",
            "patternProperties",
            "additionalProperties",
        ];
        let first = own
            .iter()
            .chain(&DEPENDENCIES)
            .find_map(|name| keywords.get(name))?;

        let (properties, required) = self.fields(keywords);
        let mut members = self.dependencies(keywords, properties);
        let named = members.iter().chain(&required).filter_map(Member::name);
        let names = Vec::from_iter(named.map(quote_meta));
        let before_patterns = members.len();

        let mut taken = Vec::new();
        for (text, value) in keywords
            .get("patternProperties")
            .into_iter()
            .flat_map(Value::fields)
        {
            if self.supports_pattern(text, value) {
                let schema = self.entry(keywords, ["patternProperties", text], value, ANY);
                members.push(Member::Embed(pattern(
                    Made::unary(Op::Match, Made::string(text)),
                    schema.expr,
                )));
                taken.push(text.clone());
            }
        }
        let at = if keywords.precedes("required", "patternProperties") {
            before_patterns
        } else {
            members.len()
        };
        members.splice(at..at, required);
        taken.extend((!members.is_empty()).then(|| format!("^({})$", names.join("|"))));

        let allows_others = keywords
            .get("additionalProperties")
            .map_or(Some(true), Value::flag);
        if allows_others.is_none() {
            let others = self.subschema(keywords, "additionalProperties", ANY)?.expr;
            let tests = Vec::from_iter(
                taken
                    .iter()
                    .map(|it| Made::unary(Op::NotMatch, Made::string(it))),
            );
            if tests.is_empty() {
                members.extend(pattern(Made::name("string"), others).into_members());
            } else {
                members.push(Member::Embed(pattern(Made::chain(Op::And, tests), others)));
            }
        }

        members.extend((allows_others == Some(true)).then_some(Member::Ellipsis));
        let object = Made::new(first.pos, What::Struct(members));
        Some(if allows_others == Some(false) {
            object.closed()
        } else {
            object
        })
    }

    /// Returns the properties, and the required names that are not among them.
    fn fields(&mut self, keywords: &Keywords<'a>) -> (Vec<Member>, Vec<Member>) {
        let mut fields = Vec::new();
        let mut indexes = BTreeMap::new();
        for (name, value) in keywords
            .get("properties")
            .into_iter()
            .flat_map(Value::fields)
        {
            let schema = self.entry(keywords, ["properties", name], value, ANY);
            indexes.insert(name.as_str(), fields.len());
            fields.push(MadeField {
                doc: schema.doc,
                apart: !fields.is_empty(),
                deprecated: schema.is_deprecated,
                ..MadeField::new(Label::Text(name.clone()), Constraint::Optional, schema.expr)
            });
        }

        let mut required = Vec::new();
        let mut seen = BTreeSet::new();
        for item in keywords
            .get("required")
            .and_then(Value::items)
            .unwrap_or_default()
        {
            let name = self.property_name(item);
            match indexes.get(name) {
                _ if !seen.insert(name) => {
                    self.error(item.pos, format!("{name:?} is required twice"))
                }
                Some(index) => fields[*index].constraint = Constraint::Required,
                None => required.push(Member::Field(MadeField::required(name, Made::top()))),
            }
        }
        (fields.into_iter().map(Member::Field).collect(), required)
    }

    fn property_name(&mut self, value: &'a Value) -> &'a str {
        value.text().unwrap_or_else(|| {
            self.error(value.pos, "want the name of a property");
            ""
        })
    }

    /// Returns an optional field and a condition on it for each dependency, with the properties in
    /// their place.
    fn dependencies(
        &mut self,
        keywords: &Keywords<'a>,
        mut properties: Vec<Member>,
    ) -> Vec<Member> {
        let mut members = Vec::new();
        let mut aliases = (0..).map(|number| format!("_t{number}"));

        let first = keywords.among(&["dependentRequired", "dependentSchemas"]);
        for (keyword, all) in first.chain(keywords.among(&["dependencies", "properties"])) {
            if keyword == "properties" {
                members.append(&mut properties);
                continue;
            }
            for (name, value) in all.fields() {
                let body = match (value.items(), keyword) {
                    (Some(names), "dependentRequired" | "dependencies") => {
                        let names = names.iter().map(|it| self.property_name(it));
                        names
                            .map(|it| Member::Field(MadeField::required(it, Made::top())))
                            .collect()
                    }
                    (None, "dependentRequired") => {
                        self.error(value.pos, "want a list of names");
                        continue;
                    }
                    _ => self
                        .entry(keywords, [keyword, name], value, ANY)
                        .expr
                        .into_members(),
                };

                let needs_alias = !is_identifier(name);
                let (reference, label) = match needs_alias.then(|| aliases.next()).flatten() {
                    Some(alias) => (alias.clone(), Label::Alias(alias, name.clone())),
                    None => (name.clone(), Label::Name(name.clone())),
                };
                members.push(Member::Field(MadeField::new(
                    label,
                    Constraint::Optional,
                    Made::top(),
                )));
                members.push(Member::IfSet(reference, Made::structure(body)));
            }
            members.push(Member::Embed(Made::structure(Vec::new())));
        }
        members
    }
}

fn pattern(names: Made, value: Made) -> Made {
    Made::structure(vec![Member::Field(MadeField::new(
        Label::Pattern(names),
        Constraint::None,
        value,
    ))])
}
