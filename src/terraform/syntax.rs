//! Bodies, blocks and expressions, in one form for the native syntax and for JSON.
//!
//! A reader takes what it knows out of a [`Body`], and [`Body::finish`] refuses the rest. In JSON
//! only the reader can tell a block from an argument, so everything there starts out as an
//! argument. Each expression has its own source, because an override file may have replaced it.

mod json;

use crate::convert::require;
use crate::error::{Error, Result};
use crate::expression::constant;
use crate::later;
use crate::source::{Source, Span};
use crate::value::Value;
use pravo_hcl::{Expr, Item, Kind};
use pravo_model::Type;
use std::sync::Arc;

#[derive(Clone, Default)]
pub(crate) struct Body {
    pub(crate) arguments: Vec<Argument>,
    pub(crate) blocks: Vec<Block>,
}

#[derive(Clone)]
pub(crate) struct Argument {
    pub(crate) name: String,
    pub(crate) value: Expression,
    pub(crate) span: Span,
}

#[derive(Clone)]
pub(crate) struct Block {
    pub(crate) name: String,
    pub(crate) labels: Vec<String>,
    pub(crate) body: Body,
    /// The span of its header.
    pub(crate) span: Span,
}

#[derive(Clone)]
pub(crate) struct Expression {
    pub(crate) source: Source,
    pub(crate) expr: Arc<Expr>,
    /// True for JSON whose strings are still plain text.
    is_json: bool,
}

impl Body {
    /// Parses a file in the native syntax.
    pub(crate) fn parse(source: &Source) -> Result<Self> {
        Ok(Self::native(source, source.parse(pravo_hcl::parse)?))
    }

    /// Parses a file in JSON.
    pub(crate) fn parse_json(source: &Source) -> Result<Self> {
        json::body(&json::parse(source)?)
    }

    fn native(source: &Source, parsed: pravo_hcl::Body) -> Self {
        let mut body = Self::default();
        for item in parsed.items {
            match item {
                Item::Attribute(attribute) => body.arguments.push(Argument {
                    name: attribute.name,
                    value: Expression::new(source, attribute.value),
                    span: source.span(&attribute.range),
                }),
                Item::Block(block) => body.blocks.push(Block {
                    name: block.name,
                    labels: block.labels,
                    body: Self::native(source, block.body),
                    span: source.span(&block.header),
                }),
            }
        }
        body
    }

    /// Takes an argument as it is written.
    pub(crate) fn take(&mut self, name: &str) -> Option<Expression> {
        let index = self.arguments.iter().position(|it| it.name == name)?;
        Some(self.arguments.remove(index).value)
    }

    /// Takes an argument that is going to be evaluated.
    pub(crate) fn take_value(&mut self, name: &str) -> Result<Option<Expression>> {
        self.take(name).map(Expression::with_templates).transpose()
    }

    /// Takes an argument that is a constant bool.
    pub(crate) fn take_flag(&mut self, name: &str) -> Result<Option<bool>> {
        let value = self.take(name).map(|it| it.constant(&Type::Bool));
        Ok(value.transpose()?.and_then(|it| it.as_bool()))
    }

    /// Takes an argument that is a constant string.
    pub(crate) fn take_text(&mut self, name: &str) -> Result<Option<String>> {
        self.take(name).map(|it| it.text()).transpose()
    }

    /// Takes an argument that is a list of addresses, such as `depends_on`.
    pub(crate) fn take_addresses(&mut self, name: &str) -> Result<Vec<Expression>> {
        self.take(name)
            .map_or(Ok(Vec::new()), |it| it.unquoted()?.items())
    }

    /// Takes the blocks of a type, which has so many labels.
    pub(crate) fn take_blocks(&mut self, name: &str, labels: usize) -> Result<Vec<Block>> {
        self.recognize_blocks(name, labels)?;
        let blocks = Vec::from_iter(self.blocks.extract_if(.., |it| it.name == name));
        for block in &blocks {
            block.check_labels(labels)?;
        }
        Ok(blocks)
    }

    /// Takes a block without labels that may come once.
    pub(crate) fn take_block(&mut self, name: &str) -> Result<Option<Block>> {
        let mut blocks = self.take_blocks(name, 0)?;
        match blocks.get(1) {
            Some(second) => Err(second
                .span
                .invalid(format!("the block {name} may come only once"))),
            None => Ok(blocks.pop()),
        }
    }

    /// Turns the properties of JSON that have this name into blocks.
    pub(crate) fn recognize_blocks(&mut self, name: &str, labels: usize) -> Result<()> {
        for property in self
            .arguments
            .extract_if(.., |it| it.value.is_json && it.name == name)
        {
            self.blocks.extend(json::blocks(&property, labels)?);
        }
        Ok(())
    }

    /// Moves up what stands in the block `_`. It holds the names that would mean something to
    /// Terraform itself.
    pub(crate) fn unescape(&mut self) -> Result<()> {
        if let Some(escaped) = self.take_block("_")? {
            self.arguments.extend(escaped.body.arguments);
            self.blocks.extend(escaped.body.blocks);
        }
        Ok(())
    }

    /// Fails if this body of a block uses a feature of a later release.
    pub(crate) fn refuse_later_features(&self, block: &str) -> Result<()> {
        let arguments = self.arguments.iter().map(|it| (&it.name, &it.span));
        let blocks = self.blocks.iter().map(|it| (&it.name, &it.span));
        for (name, span) in arguments.chain(blocks) {
            if let Some(error) = later::refusal(block, name) {
                return Err(error.at(span.clone()));
            }
        }
        Ok(())
    }

    /// Returns the arguments of a body that may have no blocks.
    pub(crate) fn into_arguments(self) -> Result<Vec<Argument>> {
        match self.blocks.first() {
            Some(block) => Err(block.unexpected()),
            None => Ok(self.arguments),
        }
    }

    /// Fails if anything has not been taken.
    pub(crate) fn finish(self) -> Result<()> {
        match self.into_arguments()?.first() {
            Some(argument) => Err(argument.unexpected()),
            None => Ok(()),
        }
    }
}

impl Argument {
    pub(crate) fn unexpected(&self) -> Error {
        self.span
            .invalid(format!("the argument {} is not expected here", self.name))
    }
}

impl Block {
    /// Takes an argument that has to be there.
    pub(crate) fn require(&mut self, name: &str) -> Result<Expression> {
        self.body.take(name).ok_or_else(|| {
            self.span
                .invalid(format!("the argument {name} is required"))
        })
    }

    pub(crate) fn check_labels(&self, count: usize) -> Result<()> {
        if self.labels.len() == count {
            return Ok(());
        }

        let wanted = ["no label", "one label", "two labels"][count];
        Err(self
            .span
            .invalid(format!("the block {} takes {wanted}", self.name)))
    }

    pub(crate) fn unexpected(&self) -> Error {
        self.span
            .invalid(format!("the block {} is not expected here", self.name))
    }

    /// Returns the type of the blocks that it stands for, which for `dynamic` is its label.
    pub(crate) fn generated_name(&self) -> &str {
        match &self.labels[..] {
            [label] if self.name == "dynamic" => label,
            _ => &self.name,
        }
    }
}

impl Expression {
    pub(crate) fn new(source: &Source, expr: Expr) -> Self {
        Self {
            source: source.clone(),
            expr: expr.into(),
            is_json: false,
        }
    }

    /// Parses a whole text as one expression.
    pub(crate) fn parse(source: &Source) -> Result<Self> {
        Ok(Self::new(
            source,
            source.parse(pravo_hcl::parse_expression)?,
        ))
    }

    pub(crate) fn span(&self) -> Span {
        self.source.span(&self.expr.range)
    }

    /// Returns a part of it as an expression of its own.
    pub(crate) fn part(&self, expr: &Expr) -> Self {
        Self {
            is_json: self.is_json,
            ..Self::new(&self.source, expr.clone())
        }
    }

    /// Prepares it for evaluation. In JSON, each string is a template.
    pub(crate) fn with_templates(self) -> Result<Self> {
        if self.is_json {
            json::parse_strings(&self, pravo_hcl::parse_template_at)
        } else {
            Ok(self)
        }
    }

    /// Reads each string as an expression. JSON and old files put addresses and types in quotes.
    pub(crate) fn unquoted(&self) -> Result<Self> {
        json::parse_strings(self, pravo_hcl::parse_expression_at)
    }

    /// Returns the items of a list that is written out.
    pub(crate) fn items(&self) -> Result<Vec<Self>> {
        match &*self.expr.kind {
            Kind::Tuple(items) => Ok(items.iter().map(|(item, _)| self.part(item)).collect()),
            _ => Err(self.span().invalid("want a list in brackets")),
        }
    }

    /// Returns the keys and values of an object that is written out.
    pub(crate) fn entries(&self) -> Result<Vec<(Self, Self)>> {
        match &*self.expr.kind {
            Kind::Object(entries) => Ok(entries
                .iter()
                .map(|it| (self.part(&it.key), self.part(&it.value)))
                .collect()),
            _ => Err(self.span().invalid("want an object in braces")),
        }
    }

    /// Returns the entries of an object that is written out, as arguments.
    pub(crate) fn as_body(&self) -> Result<Body> {
        json::body(self)
    }

    /// Returns the word that it is, with or without quotes.
    pub(crate) fn keyword(&self) -> Option<&str> {
        match &*self.expr.kind {
            Kind::Name(word) => Some(word),
            _ => self.expr.as_str(),
        }
    }

    /// Returns the value of a constant string.
    pub(crate) fn text(&self) -> Result<String> {
        Ok(self
            .constant(&Type::String)?
            .as_str()
            .unwrap_or_default()
            .to_owned())
    }

    fn constant(&self, kind: &Type) -> Result<Value> {
        let value = constant(self).map_err(|error| match kind {
            Type::Bool => error.with_help("write true or false"),
            Type::Number => error.with_help("write the number itself"),
            _ => error,
        })?;
        require(&value, kind).map_err(|error| error.at(self.span()))
    }
}

pub(crate) fn is_identifier(name: &str) -> bool {
    name.starts_with(|c: char| c.is_alphabetic() || c == '_')
        && name
            .chars()
            .all(|c| c.is_alphanumeric() || c == '_' || c == '-')
}
