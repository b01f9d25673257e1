//! Checks the body of a resource or a provider against its schema, and reads its `dynamic` blocks.

use crate::codes;
use crate::error::{Error, Result};
use crate::source::Span;
use crate::syntax::{Argument, Block, Body, Expression};
use pravo_hcl::Expr;
use pravo_model::{
    Attribute, AttributeKind, Block as Schema, NestedBlock, Nesting, PathStep, Type,
};
use std::borrow::Cow;

/// A body in which every name is one that the schema has.
#[derive(Default)]
pub(crate) struct Content {
    pub(crate) arguments: Vec<Argument>,
    pub(crate) blocks: Vec<Nested>,
}

/// A nested block, or the `dynamic` block that makes some.
pub(crate) struct Nested {
    pub(crate) name: String,
    pub(crate) span: Span,
    /// The key of a block in a map of blocks.
    pub(crate) label: Option<Expression>,
    pub(crate) dynamic: Option<Dynamic>,
    pub(crate) content: Content,
}

pub(crate) struct Dynamic {
    pub(crate) for_each: Expression,
    pub(crate) iterator: String,
    /// The mistake in its content, which is an error only if the block may have an element.
    pub(crate) mistake: Option<Error>,
}

impl Content {
    pub(super) fn read(mut body: Body, schema: &Schema) -> Result<Self> {
        let native_blocks = body.blocks.len();
        for nested in &schema.blocks {
            body.recognize_blocks(&nested.name, label_count(nested))?;
        }
        if schema.attribute("dynamic").is_none() {
            body.recognize_blocks("dynamic", 1)?;
        }

        // Those of JSON were found type by type, and a `dynamic` block may stand before the others.
        body.blocks[native_blocks..].sort_by_key(|it| it.span.offset());

        let mut content = Self::default();
        for mut argument in body.arguments {
            check_argument(&argument, schema)?;
            content.check_unset(&argument.name, &argument.span)?;
            argument.value = argument.value.with_templates()?;
            content.arguments.push(argument);
        }
        for block in body.blocks {
            content.check_unset(block.generated_name(), &block.span)?;
            let span = block.span.clone();
            content
                .blocks
                .push(Nested::read(block, schema).map_err(|error| error.at(span))?);
        }
        Ok(content)
    }

    /// Checks that each required argument is written. Nested blocks check their own.
    pub(crate) fn check_required(&self, schema: &Schema) -> Result<()> {
        let is_written = |name: &str| {
            self.argument(name).is_some() || self.blocks.iter().any(|it| it.name == name)
        };
        match schema
            .attributes
            .iter()
            .find(|it| it.required && !is_written(&it.name))
        {
            Some(missing) => Err(Error::invalid(format!(
                "the argument {} is required",
                missing.name
            ))),
            None => Ok(()),
        }
    }

    /// Like [`Content::read`], but also checks the required arguments.
    pub(super) fn read_complete(body: Body, schema: &Schema) -> Result<Self> {
        let content = Self::read(body, schema)?;
        content.check_required(schema)?;
        Ok(content)
    }

    fn check_unset(&self, name: &str, span: &Span) -> Result<()> {
        match self.argument(name) {
            Some(first) => Err(span
                .invalid(format!("{name} is already set"))
                .through(first.span.clone())),
            None => Ok(()),
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.arguments.is_empty() && self.blocks.is_empty()
    }

    pub(crate) fn argument(&self, name: &str) -> Option<&Argument> {
        self.arguments.iter().find(|it| it.name == name)
    }

    /// Calls a function with each expression, and with the names that are bound around it. Within
    /// a `dynamic` block, the last of these is its iterator.
    pub(crate) fn visit<'a>(
        &'a self,
        bound: &[&'a str],
        visit: &mut dyn FnMut(&'a Expression, &[&'a str]),
    ) {
        for argument in &self.arguments {
            visit(&argument.value, bound);
        }

        for nested in &self.blocks {
            let mut inner = bound.to_vec();
            if let Some(dynamic) = &nested.dynamic {
                visit(&dynamic.for_each, bound);
                inner.push(&dynamic.iterator);
            }
            if let Some(label) = &nested.label {
                visit(label, &inner);
            }
            nested.content.visit(&inner, visit);
        }
    }

    /// Returns the mistakes in the content of its `dynamic` blocks, at any depth.
    pub(crate) fn mistakes(&self) -> Vec<&Error> {
        let mut found = Vec::new();
        for nested in &self.blocks {
            found.extend(nested.dynamic.iter().flat_map(|it| &it.mistake));
            found.extend(nested.content.mistakes());
        }
        found
    }

    /// Returns the argument or the block that comes closest to setting a path.
    pub(crate) fn span_of(&self, path: &[PathStep]) -> Option<&Span> {
        let (PathStep::Attribute(name), rest) = path.split_first()? else {
            return None;
        };
        if let Some(argument) = self.argument(name) {
            return Some(&argument.span);
        }

        let (index, rest) = match rest {
            [PathStep::Index(index), rest @ ..] => (*index, rest),
            _ => (0, rest),
        };
        let nested = self
            .blocks
            .iter()
            .filter(|it| it.name == *name)
            .take(index + 1)
            .last()?;
        nested.content.span_of(rest).or(Some(&nested.span))
    }
}

fn check_argument(argument: &Argument, schema: &Schema) -> Result<()> {
    let name = &argument.name;
    let undefined = || {
        Error::new(
            codes::UNDEFINED_FIELD,
            format!("there is no argument {name}"),
        )
        .at(argument.span.clone())
    };

    match schema.attribute(name) {
        Some(_) => Ok(()),
        None if schema.nested(name).is_some() => {
            Err(undefined().with_help(format!("{name} is a block, so leave out the =")))
        }
        None => {
            Err(undefined().suggesting(name, schema.attributes.iter().map(|it| it.name.as_str())))
        }
    }
}

impl Nested {
    fn read(mut block: Block, outer: &Schema) -> Result<Self> {
        let name = block.generated_name().to_owned();
        let span = block.span.clone();
        let Some(schema) = nested_schema(outer, &name) else {
            let error =
                Error::new(codes::UNDEFINED_FIELD, format!("there is no block {name}")).at(span);
            return Err(match outer.attribute(&name) {
                Some(_) => error.with_help(format!("{name} is an argument, so write = after it")),
                None => error.suggesting(&name, outer.blocks.iter().map(|it| it.name.as_str())),
            });
        };

        if block.name == name {
            block.check_labels(label_count(&schema))?;
            let label = block
                .labels
                .first()
                .map(|text| Expression::new(span.source(), Expr::string(text, 1)));
            return Ok(Self {
                name,
                span,
                label,
                dynamic: None,
                content: Content::read_complete(block.body, &schema.block)?,
            });
        }

        let iterator = match block.body.take("iterator") {
            Some(word) => word
                .keyword()
                .ok_or_else(|| word.span().invalid("want a name"))?
                .to_owned(),
            None => name.clone(),
        };
        let mut dynamic = Dynamic {
            for_each: block.require("for_each")?.with_templates()?,
            iterator,
            mistake: None,
        };
        let mut labels = block
            .body
            .take_value("labels")?
            .map_or(Ok(Vec::new()), |it| it.items())?;
        if labels.len() != label_count(&schema) {
            return Err(span.invalid(format!("the block {name} takes another number of labels")));
        }
        let inner = block
            .body
            .take_block("content")?
            .ok_or_else(|| span.invalid("a dynamic block needs a content block"))?;
        block.body.finish()?;

        let content = Content::read_complete(inner.body, &schema.block).unwrap_or_else(|error| {
            dynamic.mistake = Some(error.at(span.clone()));
            Content::default()
        });
        Ok(Self {
            name,
            span,
            label: labels.pop(),
            dynamic: Some(dynamic),
            content,
        })
    }
}

fn label_count(schema: &NestedBlock) -> usize {
    usize::from(schema.nesting == Nesting::Map)
}

/// Returns the schema of the blocks with a name. An attribute that is a list or a set of objects
/// may be written as blocks too, as `ingress` of `aws_security_group` is.
pub(crate) fn nested_schema<'a>(outer: &'a Schema, name: &str) -> Option<Cow<'a, NestedBlock>> {
    if let Some(nested) = outer.nested(name) {
        return Some(Cow::Borrowed(nested));
    }

    let whole = outer.attribute(name)?;
    let (nesting, element) = match &whole.kind {
        AttributeKind::Value(Type::List(element)) => (Nesting::List, element),
        AttributeKind::Value(Type::Set(element)) => (Nesting::Set, element),
        _ => return None,
    };
    let Type::Object(kinds, _) = &**element else {
        return None;
    };

    let attributes = kinds.iter().map(|(name, kind)| Attribute {
        name: name.clone(),
        kind: AttributeKind::Value(kind.clone()),
        required: false,
        description: String::new(),
        ..*whole
    });
    let block = Schema {
        attributes: attributes.collect(),
        ..Schema::default()
    };
    Some(Cow::Owned(NestedBlock {
        name: name.to_owned(),
        nesting,
        block,
        min_items: 0,
        max_items: 0,
    }))
}
