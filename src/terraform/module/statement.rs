//! Reads the blocks `moved`, `removed` and `import`, and the addresses in them.

use super::provider::ProviderRef;
use super::provisioner::Provisioner;
use crate::error::{Error, Result};
use crate::expression::constant;
use crate::expression::references::{Reference, Step as WrittenStep};
use crate::source::Span;
use crate::syntax::{Block, Expression};
use crate::value::Value;
use pravo_model::Step;
use pravo_model::command::ProvisionerPhase;
use serde::{Deserialize, Serialize};

/// One part of an address: a call such as `module.net["a"]`, or a resource such as `aws_vpc.main`.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub(crate) struct Segment<K = Step> {
    /// The word `module`, or the type of the resource with any `data.` before it.
    pub(crate) kind: String,
    pub(crate) name: String,
    pub(crate) key: Option<K>,
}

#[derive(Clone)]
pub(crate) struct Moved {
    pub(crate) span: Span,
    pub(crate) from: Vec<Segment>,
    pub(crate) to: Vec<Segment>,
}

#[derive(Clone)]
pub(crate) struct Removed {
    pub(crate) span: Span,
    pub(crate) from: Vec<Segment>,
    /// The value of `destroy`. The dialect decides if it is not set.
    pub(crate) destroy: Option<bool>,
    pub(crate) provisioners: Vec<Provisioner>,
}

#[derive(Clone)]
pub(crate) struct Import {
    pub(crate) span: Span,
    pub(crate) to: Vec<Segment<Expression>>,
    /// The value of `id`, or else that of `identity`.
    pub(crate) id: Expression,
    pub(crate) is_by_identity: bool,
    pub(crate) for_each: Option<Expression>,
    pub(crate) provider: Option<ProviderRef>,
}

impl<K> Segment<K> {
    pub(crate) fn is_module(&self) -> bool {
        self.kind == "module"
    }

    /// Returns the name of its block, such as `module.net`.
    pub(crate) fn block(&self) -> String {
        format!("{}.{}", self.kind, self.name)
    }
}

impl Moved {
    pub(super) fn read(mut block: Block) -> Result<Self> {
        let from = constant_address(&block.require("from")?)?;
        let to = constant_address(&block.require("to")?)?;
        block.body.finish()?;

        if from.last().map(Segment::is_module) != to.last().map(Segment::is_module) {
            return Err(block
                .span
                .invalid("from and to must both be resources, or both be modules"));
        }
        if from == to {
            return Err(block.span.invalid("from and to are the same address"));
        }
        Ok(Self {
            span: block.span,
            from,
            to,
        })
    }
}

impl Removed {
    pub(super) fn read(mut block: Block) -> Result<Self> {
        let address = block.require("from")?;
        let from = constant_address(&address)?;
        if from
            .iter()
            .any(|it| it.key.is_some() || it.kind.starts_with("data."))
        {
            return Err(address
                .span()
                .invalid("want a resource or a module, without any key"));
        }
        let provisioners = Provisioner::take(&mut block.body)?;
        let is_module = from.last().is_some_and(Segment::is_module);
        if let Some(wrong) = provisioners
            .iter()
            .find(|it| is_module || it.when != ProvisionerPhase::Destroy)
        {
            return Err(wrong
                .span
                .invalid("a provisioner in a removed block needs a resource, and when = destroy"));
        }

        let mut lifecycle = block
            .body
            .take_block("lifecycle")?
            .map(|it| it.body)
            .unwrap_or_default();
        let destroy = lifecycle.take_flag("destroy")?;
        lifecycle.finish()?;
        block.body.finish()?;
        Ok(Self {
            span: block.span,
            from,
            destroy,
            provisioners,
        })
    }
}

impl Import {
    /// Returns the provider that a resource gets from this import, if it has no block.
    pub(crate) fn provider_for(&self, target: &Segment<Expression>) -> ProviderRef {
        let implied = || ProviderRef::implied_by(&target.kind, &self.span);
        self.provider.clone().unwrap_or_else(implied)
    }
    pub(super) fn read(mut block: Block) -> Result<Self> {
        let (id, is_by_identity) = match (block.body.take("id"), block.body.take("identity")) {
            (Some(id), None) => (id, false),
            (None, Some(identity)) => (identity, true),
            _ => return Err(block.span.invalid("an import needs either id or identity")),
        };

        let import = Self {
            to: address(&block.require("to")?)?,
            id: id.with_templates()?,
            is_by_identity,
            for_each: block.body.take_value("for_each")?,
            provider: block
                .body
                .take("provider")
                .as_ref()
                .map(ProviderRef::read)
                .transpose()?,
            span: block.span,
        };
        block.body.finish()?;
        Ok(import)
    }
}

/// Splits the address of a resource or a module into its segments, of which there is at least one.
pub(crate) fn address(expression: &Expression) -> Result<Vec<Segment<Expression>>> {
    use WrittenStep::{Index, Name};

    let expression = expression.unquoted()?;
    let wrong = || {
        expression
            .span()
            .invalid("want an address, such as aws_vpc.main or module.net")
    };
    let reference = Reference::of(&expression.expr).ok_or_else(wrong)?;
    let steps = [&[Name(reference.root)], &reference.steps[..]].concat();

    let mut segments: Vec<Segment<Expression>> = Vec::new();
    let mut rest = &steps[..];
    while !rest.is_empty() {
        let (kind, name, after) = match rest {
            _ if segments.last().is_some_and(|it| !it.is_module()) => return Err(wrong()),
            [
                Name(word @ ("data" | "ephemeral")),
                Name(kind),
                Name(name),
                after @ ..,
            ] => (format!("{word}.{kind}"), name, after),
            [Name("resource"), Name(kind), Name(name), after @ ..]
            | [Name(kind), Name(name), after @ ..] => ((*kind).to_owned(), name, after),
            _ => return Err(wrong()),
        };
        let key = match after {
            [Index(key), ..] => Some(expression.part(key)),
            _ => None,
        };

        rest = &after[usize::from(key.is_some())..];
        segments.push(Segment {
            kind,
            name: (*name).to_owned(),
            key,
        });
    }
    Ok(segments)
}

pub(crate) fn constant_address(expression: &Expression) -> Result<Vec<Segment>> {
    let segments = constant_target(expression)?;
    if segments.iter().any(|it| it.kind.starts_with("ephemeral.")) {
        return Err(expression
            .span()
            .invalid("an ephemeral resource is not in the state"));
    }
    Ok(segments)
}

/// Like [`constant_address`], but it may also name an ephemeral resource.
pub(crate) fn constant_target(expression: &Expression) -> Result<Vec<Segment>> {
    let mut segments = Vec::new();
    for Segment { kind, name, key } in address(expression)? {
        let key = key.map(|it| instance_key(&constant(&it)?).map_err(|error| error.at(it.span())));
        segments.push(Segment {
            kind,
            name,
            key: key.transpose()?,
        });
    }
    Ok(segments)
}

/// Returns the key that a known value stands for in an address.
pub(crate) fn instance_key(value: &Value) -> Result<Step> {
    if value.marks().sensitive || value.marks().ephemeral {
        return Err(Error::invalid("a key can't be sensitive or ephemeral"));
    }
    if let Some(text) = value.as_str() {
        return Ok(Step::Field(text.to_owned()));
    }

    let index = value
        .as_number()
        .and_then(|it| usize::try_from(it.to_i64()?).ok());
    index
        .map(Step::Index)
        .ok_or_else(|| value.instead_of("a string or a whole number"))
}
