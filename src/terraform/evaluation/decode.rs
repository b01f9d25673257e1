//! Evaluates a body by its schema, into the configuration that a provider gets.

use crate::convert::{convert, require};
use crate::data::{marked_parts, to_data, to_plain};
use crate::error::{Error, Result};
use crate::expression::{Evaluator, pairs};
use crate::limits::Size;
use crate::program::content::{Content, Nested, nested_schema};
use crate::syntax::Argument;
use crate::types;
use crate::value::{Marks, Value};
use pravo_model::{
    Attribute, AttributeKind, AttributePath, Block, Data, Entries, NestedBlock, Nesting, PathStep,
    Type,
};
use std::borrow::Cow;

/// The configuration of a node or a provider.
pub struct Config {
    /// The object, with all attributes and blocks of the schema.
    pub data: Data,
    /// The sensitive strings that the evaluation has first met since the last configuration.
    pub newly_seen_secrets: Vec<String>,
    marked: Vec<(AttributePath, Value)>,
    /// The sets of blocks that have marked parts, each before the sets around it.
    marked_sets: Vec<AttributePath>,
}

/// The places of a body in which an ephemeral value may stand.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Ephemerals {
    Anywhere,
    WriteOnly,
}

impl Config {
    pub(super) fn unknown() -> Self {
        Self {
            data: Data::Unknown,
            newly_seen_secrets: Vec::new(),
            marked: Vec::new(),
            marked_sets: Vec::new(),
        }
    }

    /// Returns the parts that must not be shown, each with its path.
    pub fn secrets(&self) -> Vec<(AttributePath, Data)> {
        self.marked
            .iter()
            .map(|(path, value)| (path.clone(), to_plain(value).unwrap_or_default()))
            .collect()
    }

    /// Returns the paths of the parts that are sensitive by Terraform's own rules. A set is
    /// sensitive as a whole.
    pub fn sensitive_paths(&self) -> impl Iterator<Item = &AttributePath> {
        self.marked
            .iter()
            .filter(|(_, value)| value.marks().sensitive)
            .map(|(path, _)| {
                let mut sets = self.marked_sets.iter();
                sets.rfind(|set| path.0.starts_with(&set.0)).unwrap_or(path)
            })
    }

    /// Returns the marks that the node's object gets. A write-only value is not in it.
    pub(super) fn marks(&self) -> Vec<(AttributePath, Marks)> {
        self.marked
            .iter()
            .map(|(path, value)| {
                (
                    path.clone(),
                    Marks {
                        ephemeral: false,
                        ..value.marks()
                    },
                )
            })
            .collect()
    }
}

pub(super) fn decode<'a>(
    evaluator: &mut Evaluator<'a>,
    content: &'a Content,
    schema: &Block,
    ephemerals: Ephemerals,
) -> Result<Config> {
    let mut decoder = Decoder {
        ephemerals,
        marked: Vec::new(),
        marked_sets: Vec::new(),
        size: Size::default(),
    };
    let data = decoder.object(evaluator, content, schema, &AttributePath::default())?;
    Ok(Config {
        data,
        newly_seen_secrets: Vec::new(),
        marked: decoder.marked,
        marked_sets: decoder.marked_sets,
    })
}

struct Decoder {
    ephemerals: Ephemerals,
    marked: Vec<(AttributePath, Value)>,
    /// The sets of blocks that have marked parts, each before the sets around it.
    marked_sets: Vec<AttributePath>,
    /// The size of the result so far.
    size: Size,
}

/// The blocks of one type, while they are evaluated.
struct Group<'s> {
    schema: &'s NestedBlock,
    path: AttributePath,
    /// Each block with its label, which is empty unless they are a map.
    objects: Vec<(String, Data)>,
    /// True if it is not known which blocks there are.
    is_unknown: bool,
}

/// What a provider gets for a `dynamic` block whose `for_each` is unknown.
#[derive(Clone, Copy)]
enum UnknownBlocks {
    /// All blocks of that type are unknown.
    Unknown,
    /// One element stands for the blocks. This is for an attribute that is written as blocks: the
    /// old plugin SDK takes a wholly unknown one for another change, and plans the wrong action.
    Placeholder,
}

impl Decoder {
    fn object<'a>(
        &mut self,
        evaluator: &mut Evaluator<'a>,
        content: &'a Content,
        schema: &Block,
        path: &AttributePath,
    ) -> Result<Data> {
        let mut entries = Entries::with_capacity(schema.attributes.len() + schema.blocks.len());
        self.size.add(Size {
            elements: schema.attributes.len(),
            ..Size::default()
        });
        self.size.check()?;

        for attribute in &schema.attributes {
            let name = attribute.name.as_str();
            let data = if let Some(argument) = content.argument(name) {
                let value = evaluator.evaluate(&argument.value)?;
                self.argument(&value, attribute, path)
                    .map_err(|error| about(error, argument))?
            } else if content.blocks.iter().any(|it| it.name == name)
                && let Some(nested) = nested_schema(schema, name)
            {
                match self.blocks(
                    evaluator,
                    content,
                    &nested,
                    path,
                    UnknownBlocks::Placeholder,
                )? {
                    // A `dynamic` block without elements leaves the argument unset.
                    Data::List(objects) if objects.is_empty() => Data::Null,
                    objects => objects,
                }
            } else {
                Data::Null
            };
            entries.insert(name, data);
        }

        for nested in &schema.blocks {
            entries.insert(
                nested.name.as_str(),
                self.blocks(evaluator, content, nested, path, UnknownBlocks::Unknown)?,
            );
        }
        Ok(Data::Map(entries))
    }

    fn argument(
        &mut self,
        value: &Value,
        attribute: &Attribute,
        parent: &AttributePath,
    ) -> Result<Data> {
        if attribute.is_only_computed() && !value.is_null() {
            return Err(Error::invalid("only the provider sets this attribute"));
        }

        let kind = constraint(&attribute.kind);
        let value = convert(value, &kind)?;
        self.size.add(value.size());
        self.size.check()?;

        if !value.all_marks().is_empty() {
            let first = self.marked.len();
            marked_parts(
                &value,
                &parent.then(PathStep::Attribute(attribute.name.clone())),
                &mut self.marked,
            );
            for (path, part) in &self.marked[first..] {
                if !is_write_only(attribute, &path.0[parent.0.len() + 1..]) {
                    self.check_recordable(part)?;
                }
            }
        }
        to_data(&value, &kind)
    }

    fn check_recordable(&self, value: &Value) -> Result<()> {
        if value.marks().ephemeral && self.ephemerals == Ephemerals::WriteOnly {
            return Err(
                Error::invalid("the value is ephemeral, and would be recorded")
                    .with_help("give it to a write-only argument or to a provider"),
            );
        }
        Ok(())
    }

    /// Evaluates all blocks of one type in a body.
    fn blocks<'a>(
        &mut self,
        evaluator: &mut Evaluator<'a>,
        content: &'a Content,
        schema: &NestedBlock,
        parent: &AttributePath,
        if_unknown: UnknownBlocks,
    ) -> Result<Data> {
        let mut group = Group {
            schema,
            path: parent.then(PathStep::Attribute(schema.name.clone())),
            objects: Vec::new(),
            is_unknown: false,
        };

        let marked_before = self.marked.len();
        for nested in content.blocks.iter().filter(|it| it.name == schema.name) {
            let Some(dynamic) = &nested.dynamic else {
                self.block(evaluator, nested, &mut group)?;
                continue;
            };

            let collection = evaluator.evaluate(&dynamic.for_each)?;
            let elements = self
                .check_recordable(&collection)
                .and_then(|()| pairs(&collection));
            let elements =
                elements.map_err(|error| error.about("for_each").at(dynamic.for_each.span()))?;
            if let Some(mistake) = &dynamic.mistake
                && (collection.is_unknown() || !elements.is_empty())
            {
                return Err(mistake.clone());
            }
            if collection.is_unknown() {
                match if_unknown {
                    UnknownBlocks::Unknown => group.is_unknown = true,
                    UnknownBlocks::Placeholder => {
                        let object = placeholder(&nested.content, &schema.block);
                        group.objects.push((String::new(), object));
                    }
                }
                evaluator.note_skipped_text();
            }

            for (turn, (key, value)) in elements.into_iter().enumerate() {
                let iterator = Value::iterator(key, value).marked(collection.marks());
                evaluator.in_turn(turn, [(dynamic.iterator.as_str(), iterator)], |it| {
                    self.block(it, nested, &mut group)
                })?;
            }
        }

        if schema.nesting == Nesting::Set && self.marked.len() > marked_before {
            self.marked_sets.push(group.path.clone());
        }
        group.finish()
    }

    fn block<'a>(
        &mut self,
        evaluator: &mut Evaluator<'a>,
        nested: &'a Nested,
        group: &mut Group<'_>,
    ) -> Result<()> {
        let mut label = String::new();
        if let Some(expression) = &nested.label {
            let value = require(&evaluator.evaluate(expression)?, &Type::String)
                .map_err(|error| error.at(expression.span()))?;
            let text = value.as_str().filter(|_| value.marks().is_empty());
            label = text
                .ok_or_else(|| {
                    expression
                        .span()
                        .invalid("a label has to be known, and not sensitive")
                })?
                .to_owned();
        }

        let (path, most) = match group.schema.nesting {
            Nesting::Single | Nesting::Group => (group.path.clone(), 1),
            Nesting::Map => (group.path.then(PathStep::Key(label.clone())), 0),
            Nesting::List | Nesting::Set => (
                group.path.then(PathStep::Index(group.objects.len())),
                group.schema.max_items,
            ),
        };
        if most > 0 && group.objects.len() as u64 == most {
            return Err(nested.span.invalid(format!(
                "there are too many blocks {}; want at most {most}",
                nested.name
            )));
        }

        let object = self.object(evaluator, &nested.content, &group.schema.block, &path);
        group.objects.push((
            label,
            object.map_err(|error| error.at(nested.span.clone()))?,
        ));
        Ok(())
    }
}

impl Group<'_> {
    fn finish(mut self) -> Result<Data> {
        let NestedBlock {
            name, min_items, ..
        } = self.schema;
        if self.is_unknown {
            return Ok(Data::Unknown);
        }
        if (self.objects.len() as u64) < *min_items {
            return Err(Error::invalid(format!(
                "there are too few blocks {name}; want at least {min_items}"
            )));
        }

        let count = self.objects.len();
        let data = match self.schema.nesting {
            Nesting::Single | Nesting::Group => {
                return Ok(self
                    .objects
                    .pop()
                    .map_or_else(|| absent(self.schema), |(_, object)| object));
            }
            Nesting::List | Nesting::Set => {
                Data::List(self.objects.into_iter().map(|(_, object)| object).collect())
            }
            Nesting::Map => Data::Map(self.objects.into_iter().collect()),
        };
        match &data {
            Data::Map(entries) if entries.len() < count => Err(Error::invalid(format!(
                "two blocks {name} have the same label"
            ))),
            _ => Ok(data),
        }
    }
}

/// Returns an object in which each argument that `content` sets is unknown.
fn placeholder(content: &Content, schema: &Block) -> Data {
    let value_of = |name: &str| {
        if content.argument(name).is_some() {
            return Data::Unknown;
        }

        let mut blocks = content
            .blocks
            .iter()
            .filter(|it| it.name == name)
            .peekable();
        match blocks.peek().and_then(|_| nested_schema(schema, name)) {
            Some(inner) => Data::List(
                blocks
                    .map(|it| placeholder(&it.content, &inner.block))
                    .collect(),
            ),
            None => Data::Null,
        }
    };

    let names = schema.attributes.iter().map(|it| it.name.as_str());
    Data::Map(names.map(|name| (name, value_of(name))).collect())
}

/// Returns the value of a nested block type when the body has no such block.
fn absent(schema: &NestedBlock) -> Data {
    match schema.nesting {
        Nesting::Single => Data::Null,
        Nesting::List | Nesting::Set => Data::List(Vec::new()),
        Nesting::Map => Data::Map(Entries::default()),
        Nesting::Group => {
            let attributes = schema
                .block
                .attributes
                .iter()
                .map(|it| (it.name.as_str(), Data::Null));
            Data::Map(
                attributes
                    .chain(
                        schema
                            .block
                            .blocks
                            .iter()
                            .map(|it| (it.name.as_str(), absent(it))),
                    )
                    .collect(),
            )
        }
    }
}

fn about(error: Error, argument: &Argument) -> Error {
    error.about(&argument.name).at(argument.value.span())
}

/// Returns the type that an argument is converted to. Nested attributes that are not required may
/// be absent.
fn constraint(kind: &AttributeKind) -> Cow<'_, Type> {
    let (nesting, attributes) = match kind {
        AttributeKind::Value(kind) => return Cow::Borrowed(kind),
        AttributeKind::Nested(nesting, attributes) => (nesting, attributes),
    };

    let kinds = attributes
        .iter()
        .map(|it| (it.name.clone(), constraint(&it.kind).into_owned()));
    let optional = attributes
        .iter()
        .filter(|it| !it.required)
        .map(|it| it.name.clone());
    let object = Type::Object(kinds.collect(), optional.collect());
    Cow::Owned(match nesting {
        Nesting::Single | Nesting::Group => object,
        Nesting::List => types::list(object),
        Nesting::Set => types::set(object),
        Nesting::Map => types::map(object),
    })
}

/// Returns true if a path into an attribute lies in one that is write-only.
fn is_write_only(attribute: &Attribute, path: &[PathStep]) -> bool {
    match (&attribute.kind, path) {
        _ if attribute.write_only => true,
        (
            AttributeKind::Nested(_, inner),
            [PathStep::Attribute(name), rest @ ..] | [_, PathStep::Attribute(name), rest @ ..],
        ) => inner
            .iter()
            .any(|it| it.name == *name && is_write_only(it, rest)),
        _ => false,
    }
}
