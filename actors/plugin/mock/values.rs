//! Makes up the computed attributes of a mocked object.
//!
//! An attribute gets the value that the test gives, else its recorded one, else some text, 0, false
//! or an empty collection. The text depends only on the address and the path, so instances differ,
//! and a plan agrees with its apply.

use pravo_model::hash::sha256_hex;
use pravo_model::mock::Values;
use pravo_model::{
    Attribute, AttributeKind, Block, Data, Diagnostic, Entries, NestedBlock, Nesting, Type, json,
};
use pravo_provider::CallError;

/// The start of all generated text. Names in most clouds may have these characters.
const PREFIX: &str = "m0ck";

/// The number of hexadecimal digits after it.
const DIGITS: usize = 8;

const NULL: &Data = &Data::Null;

pub(super) struct MockValueFiller<'a> {
    address: &'a str,
    values: Values,
    /// True if computed attributes are unknown.
    waits: bool,
    errors: Vec<Diagnostic>,
    warnings: Vec<Diagnostic>,
}

/// One part of an object, as the three sources of values have it.
#[derive(Clone)]
struct Part<'a> {
    path: String,
    config: &'a Data,
    given: &'a Data,
    prior: &'a Data,
}

impl<'a> MockValueFiller<'a> {
    pub(super) fn new(address: &'a str, values: Values) -> Self {
        Self {
            address,
            values,
            waits: false,
            errors: Vec::new(),
            warnings: Vec::new(),
        }
    }

    /// Makes it the filler of a plan, in which a new object may have to wait for its values.
    pub(super) fn planning(self, is_new: bool) -> Self {
        Self {
            waits: is_new && self.values.wait_for_apply,
            ..self
        }
    }

    /// Returns the whole object for a configuration, and the warnings about the given values.
    pub(super) fn object(
        mut self,
        block: &Block,
        config: &Data,
        prior: &Data,
    ) -> Result<(Data, Vec<Diagnostic>), CallError> {
        let given = &std::mem::take(&mut self.values.given);
        let object = self.body(
            &block.attributes,
            &block.blocks,
            &Part {
                path: String::new(),
                config,
                given,
                prior,
            },
        );

        if !self.errors.is_empty() {
            return Err(CallError::Diagnostics(self.errors));
        }
        Ok((pravo_plan::normal::canonical(block, object), self.warnings))
    }

    fn body(&mut self, attributes: &[Attribute], blocks: &[NestedBlock], part: &Part<'_>) -> Data {
        if !matches!(part.config, Data::Map(_)) {
            return part.config.clone();
        }

        let mut object = Entries::default();
        for attribute in attributes {
            let name = attribute.name.as_str();
            let inner = part.field(name);
            let stays_null = inner.config.is_null() && part.given.get(name) == Some(NULL);
            object.insert(
                name,
                if stays_null {
                    Data::Null
                } else {
                    self.attribute(attribute, &inner)
                },
            );
        }
        for NestedBlock {
            name,
            nesting,
            block,
            ..
        } in blocks
        {
            object.insert(
                name.as_str(),
                self.nested(
                    *nesting,
                    &block.attributes,
                    &block.blocks,
                    &part.field(name),
                ),
            );
        }

        self.check_names(&object, part.given, &part.path);
        Data::Map(object)
    }

    fn attribute(&mut self, attribute: &Attribute, part: &Part<'_>) -> Data {
        if attribute.write_only {
            return Data::Null;
        }
        if !attribute.computed || !part.config.is_null() {
            return match &attribute.kind {
                AttributeKind::Nested(nesting, inner) => self.nested(*nesting, inner, &[], part),
                AttributeKind::Value(_) => part.config.clone(),
            };
        }

        let keeps_prior =
            !part.prior.is_null() && (part.given.is_null() || self.values.wait_for_apply);
        if keeps_prior {
            return part.prior.clone();
        }
        let value = self.value(&attribute.kind.implied_type(), part.given, &part.path);
        if self.waits { Data::Unknown } else { value }
    }

    /// Fills in each configured element. One given object serves for all of them.
    fn nested(
        &mut self,
        nesting: Nesting,
        attributes: &[Attribute],
        blocks: &[NestedBlock],
        part: &Part<'_>,
    ) -> Data {
        let mut fill = |config, given| {
            self.body(
                attributes,
                blocks,
                &Part {
                    config,
                    given,
                    prior: NULL,
                    path: part.path.clone(),
                },
            )
        };

        match (nesting, part.config, part.given) {
            (Nesting::Single | Nesting::Group, config, given) => fill(config, given),
            (_, Data::List(items), Data::List(given)) => {
                let given = given.iter().chain(std::iter::repeat(NULL));
                Data::List(
                    items
                        .iter()
                        .zip(given)
                        .map(|(item, given)| fill(item, given))
                        .collect(),
                )
            }
            (_, Data::List(items), given) => {
                Data::List(items.iter().map(|item| fill(item, given)).collect())
            }
            (_, Data::Map(entries), given) => Data::Map(
                entries
                    .iter()
                    .map(|(key, entry)| (key, fill(entry, given.get(key).unwrap_or(given))))
                    .collect(),
            ),
            (_, other, _) => other.clone(),
        }
    }

    /// Converts a given value to a type, and makes up the parts that are not given.
    fn value(&mut self, kind: &Type, given: &Data, path: &str) -> Data {
        match (kind, given) {
            (Type::String, Data::Null) => {
                let digest = sha256_hex(format!("{} {path}", self.address).as_bytes());
                Data::String(format!("{PREFIX}{}", &digest[..DIGITS]))
            }
            (Type::Number, Data::Null) => Data::Number(0_i64.into()),
            (Type::Bool, Data::Null) => Data::Bool(false),
            (Type::List(_) | Type::Set(_), Data::Null) => Data::List(Vec::new()),
            (Type::Map(_), Data::Null) => Data::Map(Entries::default()),
            (Type::Dynamic | Type::Tuple(_), Data::Null) => Data::Null,

            (Type::Object(types, _), Data::Null | Data::Map(_)) => {
                let mut object = Entries::default();
                for (name, kind) in types {
                    let value = match given.get(name) {
                        Some(Data::Null) => Data::Null,
                        inner => self.value(kind, inner.unwrap_or(NULL), &below(path, name)),
                    };
                    object.insert(name.as_str(), value);
                }
                self.check_names(&object, given, path);
                Data::Map(object)
            }
            (Type::List(kind) | Type::Set(kind), Data::List(items)) => {
                let items = items.iter().enumerate();
                Data::List(
                    items
                        .map(|(at, it)| self.value(kind, it, &format!("{path}[{at}]")))
                        .collect(),
                )
            }
            (Type::List(kind) | Type::Set(kind), Data::Map(_))
                if matches!(**kind, Type::Object(..)) =>
            {
                Data::List(vec![self.value(kind, given, path)])
            }
            (Type::Tuple(kinds), Data::List(items)) if kinds.len() == items.len() => Data::List(
                kinds
                    .iter()
                    .zip(items)
                    .map(|(kind, it)| self.value(kind, it, path))
                    .collect(),
            ),
            (Type::Map(kind), Data::Map(entries)) => Data::Map(
                entries
                    .iter()
                    .map(|(key, it)| (key, self.value(kind, it, &below(path, key))))
                    .collect(),
            ),

            _ => converted(kind, given).unwrap_or_else(|| {
                let error = Diagnostic::error(format!(
                    "the mock's value for {path} does not have the type of that attribute"
                ));
                self.errors.push(error.at(self.values.position.as_ref()));
                Data::Null
            }),
        }
    }

    /// Reports the given values that have no attribute in an object.
    fn check_names(&mut self, object: &Entries, given: &Data, path: &str) {
        let Data::Map(given) = given else { return };
        for name in given.keys().filter(|name| !object.contains_key(name)) {
            let text = format!(
                "the mock has a value for {}, and there is no such attribute",
                below(path, name)
            );
            let position = self.values.position.as_ref();
            if self.values.are_strict {
                self.errors.push(Diagnostic::error(text).at(position));
            } else {
                self.warnings.push(Diagnostic::warning(text).at(position));
            }
        }
    }
}

impl Part<'_> {
    fn field(&self, name: &str) -> Self {
        Self {
            path: below(&self.path, name),
            config: self.config.get(name).unwrap_or(NULL),
            given: self.given.get(name).unwrap_or(NULL),
            prior: self.prior.get(name).unwrap_or(NULL),
        }
    }
}

fn below(path: &str, name: &str) -> String {
    if path.is_empty() {
        name.to_owned()
    } else {
        format!("{path}.{name}")
    }
}

/// Converts a value to a type without elements, as Terraform's language does.
fn converted(kind: &Type, given: &Data) -> Option<Data> {
    Some(match (kind, given) {
        (Type::String, Data::String(_))
        | (Type::Number, Data::Number(_))
        | (Type::Bool, Data::Bool(_)) => given.clone(),
        (Type::String, Data::Number(number)) => Data::String(number.to_string()),
        (Type::String, Data::Bool(flag)) => Data::String(flag.to_string()),
        (Type::Number, Data::String(text)) => json::from_json(&text.parse().ok()?, kind).ok()?,
        (Type::Bool, Data::String(text)) => Data::Bool(text.parse().ok()?),
        (Type::Dynamic, _) => {
            Data::Dynamic(json::infer_type(given).ok()?.into(), given.clone().into())
        }
        _ => return None,
    })
}

/// Returns a configuration in which each string with generated text is unknown. A provider then
/// does not refuse it as an ARN or as JSON.
pub(super) fn without_generated(config: &Data) -> Data {
    match config {
        Data::String(text) if text.to_ascii_lowercase().contains(PREFIX) => Data::Unknown,
        Data::List(items) => Data::List(items.iter().map(without_generated).collect()),
        Data::Map(entries) => Data::Map(
            entries
                .iter()
                .map(|(key, it)| (key, without_generated(it)))
                .collect(),
        ),
        Data::Dynamic(kind, inner) => Data::Dynamic(kind.clone(), without_generated(inner).into()),
        _ => config.clone(),
    }
}

/// Returns true if a configuration sets an attribute that is sensitive or write-only.
pub(super) fn has_secrets(block: &Block, config: &Data) -> bool {
    let is_set = |path: &_| {
        pravo_plan::decide::value_at(config, path)
            .is_none_or(|it| !matches!(it, Data::Null | Data::Unknown))
    };
    pravo_model::sensitive(block, config).iter().any(is_set)
        || block.has_write_only()
            && pravo_plan::normal::without_write_only(block, config.clone()).0 != *config
}
