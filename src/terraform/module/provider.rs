//! Reads `provider` blocks, `required_providers`, and the references to configurations.

use super::Module;
use crate::data::to_plain;
use crate::error::Result;
use crate::expression::{constant, references};
use crate::source::Span;
use crate::syntax::{Argument, Block, Body, Expression};
use pravo_hcl::Kind;
use pravo_model::terraform::full_source;
use pravo_model::{Data, Entries, json};
use std::fmt;

pub(crate) use pravo_model::mock::BUILT_IN;

#[derive(Clone)]
pub(crate) struct Provider {
    pub(crate) name: LocalName,
    pub(crate) span: Span,
    pub(crate) version: Option<String>,
    pub(crate) for_each: Option<Expression>,
    pub(crate) body: Body,
}

/// The name that one module has for a configuration, such as `aws.west`.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct LocalName {
    pub(crate) provider: String,
    pub(crate) alias: Option<String>,
}

/// A reference such as `aws.by_region[each.key]`.
#[derive(Clone)]
pub(crate) struct ProviderRef {
    pub(crate) name: LocalName,
    pub(crate) key: Option<Expression>,
    pub(crate) span: Span,
}

#[derive(Clone, Default)]
pub(crate) struct RequiredProvider {
    source: Option<String>,
    /// The source as it is written, if that has a host.
    pub(crate) with_host: Option<String>,
    /// Its entry, if that may name a source.
    pub(crate) span: Option<Span>,
    pub(crate) version: Option<String>,
    /// The configurations that a caller has to pass.
    pub(crate) aliases: Vec<ProviderRef>,
    /// The expressions of `source` and `version`, until their variables are known.
    written: Option<[Option<Expression>; 2]>,
}

impl Module {
    /// Returns the source of the provider that it calls by a name.
    pub(crate) fn source_of(&self, provider: &str) -> String {
        match self
            .required_providers
            .get(provider)
            .and_then(|it| it.source.as_ref())
        {
            Some(source) => source.clone(),
            None if provider == "terraform" => BUILT_IN.to_owned(),
            None => full_source(provider),
        }
    }
}

impl Provider {
    pub(crate) fn read(block: Block) -> Result<Self> {
        let mut body = block.body;
        let alias = body.take_text("alias")?;
        let for_each = body.take_value("for_each")?;
        if let (Some(for_each), None) = (&for_each, &alias) {
            return Err(for_each
                .span()
                .invalid("a provider with for_each needs an alias"));
        }

        let version = body.take_text("version")?;
        body.unescape()?;

        Ok(Self {
            name: LocalName {
                provider: block.labels.concat(),
                alias,
            },
            span: block.span,
            version,
            for_each,
            body,
        })
    }

    /// Returns true if it sets nothing. In a module, such a block gives way to a configuration
    /// that the call passes.
    pub(crate) fn is_empty(&self) -> bool {
        self.body.arguments.is_empty() && self.body.blocks.is_empty() && self.for_each.is_none()
    }
}

impl ProviderRef {
    pub(crate) fn read(expression: &Expression) -> Result<Self> {
        let expression = expression.unquoted()?;
        let (named, key) = match &*expression.expr.kind {
            Kind::Index(named, key) => (named, Some(expression.part(key))),
            _ => (&*expression.expr, None),
        };
        let (provider, alias) = match &*named.kind {
            Kind::Get(provider, alias) => (provider, Some(alias.clone())),
            _ => (named, None),
        };
        let provider = match &*provider.kind {
            _ if key.is_some() && alias.is_none() => None,
            Kind::Name(name) => Some(name.clone()),
            Kind::Null => Some("null".to_owned()),
            _ => None,
        };
        let provider = provider.ok_or_else(|| {
            expression
                .span()
                .invalid("want a provider, such as aws or aws.west")
        })?;

        Ok(Self {
            name: LocalName { provider, alias },
            key,
            span: expression.span(),
        })
    }

    /// Returns the default configuration of the provider that the first word of a type names.
    pub(crate) fn implied_by(kind: &str, span: &Span) -> Self {
        let provider = kind.split('_').next().unwrap_or(kind).to_owned();
        Self {
            name: LocalName {
                provider,
                alias: None,
            },
            key: None,
            span: span.clone(),
        }
    }
}

impl RequiredProvider {
    pub(crate) fn read(argument: &Argument) -> Result<Self> {
        if !matches!(*argument.value.expr.kind, Kind::Object(_)) {
            return Ok(Self {
                version: Some(argument.value.text()?),
                ..Self::default()
            });
        }

        let mut body = argument.value.as_body()?;
        let written = [body.take_value("source")?, body.take_value("version")?];
        let is_constant = written
            .iter()
            .flatten()
            .all(|it| references::find(&it.expr).is_empty());
        let required = Self {
            span: Some(argument.span.clone()),
            written: Some(written),
            aliases: body
                .take_addresses("configuration_aliases")?
                .iter()
                .map(ProviderRef::read)
                .collect::<Result<_>>()?,
            ..Self::default()
        };
        body.finish()?;

        if is_constant && let Some(known) = required.evaluated(|it| it.text().map(Some))? {
            return Ok(known);
        }
        Ok(required)
    }

    /// Returns the entry with its source and version, unless it has them already.
    pub(crate) fn evaluated(
        &self,
        text_of: impl Fn(&Expression) -> Result<Option<String>>,
    ) -> Result<Option<Self>> {
        let Some([source, version]) = &self.written else {
            return Ok(None);
        };

        let source = source.as_ref().map_or(Ok(None), &text_of)?;
        Ok(Some(Self {
            source: source.as_deref().map(full_source),
            with_host: source.filter(|it| it.split('/').count() == 3),
            version: version.as_ref().map_or(Ok(None), &text_of)?,
            written: None,
            ..self.clone()
        }))
    }
}

impl fmt::Display for LocalName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.alias {
            Some(alias) => write!(f, "{}.{alias}", self.provider),
            None => f.write_str(&self.provider),
        }
    }
}

/// Returns the arguments of a `provider_meta` block as JSON. They have to be constants.
pub(super) fn read_meta(block: Block) -> Result<String> {
    let mut entries = Entries::new();
    for argument in block.body.into_arguments()? {
        entries.insert(argument.name, to_plain(&constant(&argument.value)?)?);
    }

    let json = json::to_plain(&Data::Map(entries));
    Ok(json
        .map_err(|error| block.span.invalid(error.to_string()))?
        .to_string())
}
