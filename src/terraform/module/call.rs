//! Reads a `module` block.

use super::provider::{LocalName, ProviderRef};
use super::resource::Repeat;
use crate::error::Result;
use crate::source::Span;
use crate::syntax::{Argument, Block, Expression};
use std::collections::BTreeMap;

#[derive(Clone)]
pub(crate) struct Call {
    pub(crate) name: String,
    pub(crate) span: Span,
    pub(crate) source: Expression,
    pub(crate) version: Option<Expression>,
    pub(crate) repeat: Repeat,
    pub(crate) depends_on: Vec<Expression>,
    /// Each name in the called module, with the configuration of the caller that it stands for.
    pub(crate) providers: Vec<(LocalName, ProviderRef)>,
    /// True if nothing inside the module is to be reported as deprecated.
    pub(crate) ignores_deprecations: bool,
    /// The values of the variables.
    pub(crate) arguments: BTreeMap<String, Argument>,
}

impl Call {
    pub(super) fn read(mut block: Block) -> Result<Self> {
        let source = block.require("source")?.with_templates()?;
        let mut body = block.body;
        let mut lifecycle = body
            .take_block("lifecycle")?
            .map(|it| it.body)
            .unwrap_or_default();

        let mut call = Self {
            name: block.labels.concat(),
            span: block.span,
            source,
            version: body.take_value("version")?,
            repeat: Repeat::take(&mut body, &mut lifecycle)?,
            depends_on: body.take_addresses("depends_on")?,
            providers: Vec::new(),
            ignores_deprecations: body
                .take_flag("ignore_nested_deprecations")?
                .unwrap_or(false),
            arguments: BTreeMap::new(),
        };
        lifecycle.finish()?;

        if let Some(providers) = body.take("providers") {
            for (inner, outer) in providers.entries()? {
                call.providers
                    .push((ProviderRef::read(&inner)?.name, ProviderRef::read(&outer)?));
            }
        }
        body.unescape()?;
        for mut argument in body.into_arguments()? {
            argument.value = argument.value.with_templates()?;
            call.arguments.insert(argument.name.clone(), argument);
        }
        Ok(call)
    }
}
