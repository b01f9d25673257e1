//! Decides which provider configuration each resource uses.
//!
//! A module has its own blocks and those that its call passes. It also inherits each default
//! configuration of its caller, by source. A source without a block has an empty one in the root.
//! An empty block in a module is a configuration of its own, unless the call passes one.

use super::Program;
use super::content::Content;
use super::graph::Symbol;
use crate::configuration::{Configuration, ROOT};
use crate::error::{Error, Result};
use crate::module::names::Item;
use crate::module::provider::{LocalName, ProviderRef};
use crate::source::Span;
use crate::syntax::Expression;
use pravo_model::ProviderSchema;
use pravo_model::terraform::ProviderName;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

/// A provider configuration, with one instance or one for each key of its `for_each`.
#[derive(Default)]
pub(crate) struct ProviderBlock {
    pub(crate) name: ProviderName,
    /// Its block, unless there is nothing to evaluate.
    pub(crate) written: Option<(Symbol, Span)>,
    /// Its block, if that is an empty one in a module. All instances of the module share it.
    pub(crate) empty_in_module: Option<Span>,
    pub(crate) has_keys: bool,
    pub(crate) content: Content,
}

/// The configuration that a resource uses.
pub(crate) struct Choice {
    /// Its index in [`Program::providers`].
    pub(crate) block: usize,
    /// The expression that picks its instance, and the keys of the resource or call that has it.
    pub(crate) key: Option<(Expression, Symbol)>,
}

/// Returns all configurations of a folder.
pub(super) fn blocks(
    configuration: &Configuration,
    schemas: &BTreeMap<String, Arc<ProviderSchema>>,
) -> Result<Vec<ProviderBlock>> {
    let mut all = Vec::new();
    for (module, called) in configuration.modules.iter().enumerate() {
        for (index, provider) in called.text.providers.iter().enumerate() {
            let source = called.text.source_of(&provider.name.provider);
            let name = ProviderName {
                modules: called.path.clone(),
                source: source.clone(),
                alias: provider.name.alias.clone(),
                each: None,
            };
            if (module != ROOT || configuration.is_called()) && provider.is_empty() {
                if !stands_for_callers(configuration, module, &provider.name) {
                    all.push(ProviderBlock {
                        name,
                        empty_in_module: Some(provider.span.clone()),
                        ..ProviderBlock::default()
                    });
                }
                continue;
            }
            check_single_instance(configuration, module)
                .map_err(|error| error.through(provider.span.clone()))?;

            let content = Content::read(provider.body.clone(), &schemas[&source].provider.block);
            all.push(ProviderBlock {
                name,
                empty_in_module: None,
                written: Some((
                    Symbol::new(module, Item::Provider(index)),
                    provider.span.clone(),
                )),
                has_keys: provider.for_each.is_some(),
                content: content
                    .map_err(|error| error.about(&format!("provider {}", provider.name)))?,
            });
        }
    }

    let defaults = schemas.keys().map(|source| ProviderName {
        source: source.clone(),
        ..ProviderName::default()
    });
    for name in defaults.chain(aliases_of_caller(configuration)) {
        if all.iter().all(|it| it.name != name) {
            all.push(ProviderBlock {
                name,
                ..ProviderBlock::default()
            });
        }
    }

    check_keys(configuration, &all)?;
    Ok(all)
}

/// Returns true if an empty block in a module only stands for the configuration of its caller. It
/// always does below CUE, and in a test with a mock, which it must not lead past.
fn stands_for_callers(configuration: &Configuration, module: usize, name: &LocalName) -> bool {
    let is_passed = configuration
        .call_of(module)
        .is_some_and(|(_, call)| call.providers.iter().any(|(inner, _)| inner == name));
    is_passed || configuration.is_called() || configuration.has_mock_provider()
}

/// Returns the configurations that a module asks of a caller that is not there to be read. That
/// is one in another language, or any caller of a module that is validated alone.
fn aliases_of_caller(configuration: &Configuration) -> Vec<ProviderName> {
    if !configuration.is_called() && !configuration.is_validating {
        return Vec::new();
    }
    let text = configuration.text(ROOT);
    let required = text.required_providers.values().flat_map(|it| &it.aliases);
    let names = required
        .map(|it| &it.name)
        .chain(text.providers.iter().map(|it| &it.name));
    Vec::from_iter(names.map(|name| ProviderName {
        source: text.source_of(&name.provider),
        alias: name.alias.clone(),
        ..ProviderName::default()
    }))
}

/// Refuses two configurations that records could not tell apart.
fn check_keys(configuration: &Configuration, all: &[ProviderBlock]) -> Result<()> {
    let mut by_key = HashMap::new();
    for block in all {
        if let Some(other) = by_key.insert(block.name.key(), block) {
            let error = Error::unsupported("two providers of the same name")
                .about(&format!("{} and {}", other.name, block.name));
            let places = [other, block]
                .into_iter()
                .filter_map(|it| it.span(configuration));
            return Err(places.fold(error, Error::through));
        }
    }
    Ok(())
}

impl ProviderBlock {
    /// Returns its block, if it has one.
    pub(crate) fn own_span(&self) -> Option<&Span> {
        let written = self.written.as_ref().map(|(_, span)| span);
        written.or(self.empty_in_module.as_ref())
    }

    /// Returns its block, or else an entry of `required_providers` with its source.
    fn span(&self, configuration: &Configuration) -> Option<Span> {
        if let Some(span) = self.own_span() {
            return Some(span.clone());
        }

        configuration.modules.iter().find_map(|called| {
            let mut entries = called.text.required_providers.iter();
            let (_, entry) =
                entries.find(|(name, _)| called.text.source_of(name) == self.name.source)?;
            entry.span.clone()
        })
    }
}

fn check_single_instance(configuration: &Configuration, mut module: usize) -> Result<()> {
    while let Some((parent, call)) = configuration.call_of(module) {
        if let Some(repeat) = call.repeat.expression() {
            return Err(repeat.span().invalid(
                "a module that configures a provider can't have count, for_each or enabled",
            ));
        }
        module = parent;
    }
    Ok(())
}

impl Program {
    /// Resolves a reference in a resource or a call. `owner` stands for the keys of that block.
    pub(super) fn choose_provider(&self, owner: Symbol, reference: &ProviderRef) -> Result<Choice> {
        let name = &reference.name;
        let source = self
            .configuration
            .text(owner.module)
            .source_of(&name.provider);
        let Some(mut choice) = self.find_provider(owner.module, &source, name.alias.as_deref())?
        else {
            let error = reference
                .span
                .invalid(format!("there is no provider configuration {name}"));
            return Err(
                error.with_help("add its provider block, or pass it to the module in providers")
            );
        };

        let needs_key = self.providers[choice.block].has_keys && choice.key.is_none();
        match (&reference.key, needs_key) {
            (Some(key), true) => choice.key = Some((key.clone(), owner)),
            (None, false) => {}
            (None, true) => {
                return Err(reference
                    .span
                    .invalid(format!("{name} has for_each, so it needs a key")));
            }
            (Some(key), false) => {
                return Err(key.span().invalid(format!("{name} has no for_each")));
            }
        }
        Ok(choice)
    }

    fn find_provider(
        &self,
        module: usize,
        source: &str,
        alias: Option<&str>,
    ) -> Result<Option<Choice>> {
        let called = &self.configuration.modules[module];
        let is_own = |it: &ProviderBlock| {
            it.name.source == source
                && it.name.alias.as_deref() == alias
                && it.name.modules == called.path
        };
        if let Some(block) = self.providers.iter().position(is_own) {
            return Ok(Some(Choice { block, key: None }));
        }
        let Some((parent, call)) = called.caller else {
            return Ok(None);
        };

        let is_wanted = |name: &LocalName| {
            name.alias.as_deref() == alias && called.text.source_of(&name.provider) == source
        };
        let passed = &self.configuration.text(parent).calls[call].providers;
        match passed.iter().find(|(inner, _)| is_wanted(inner)) {
            Some((_, outer)) => self
                .choose_provider(Symbol::new(parent, Item::CallKeys(call)), outer)
                .map(Some),
            None if alias.is_none() => self.find_provider(parent, source, None),
            None => Ok(None),
        }
    }

    /// Checks that the call of a module passes all its `configuration_aliases`, and none that it
    /// ignores.
    pub(super) fn check_passed_providers(&self, module: usize) -> Result<()> {
        let Some((parent, call)) = self.configuration.call_of(module) else {
            return Ok(());
        };
        let text = self.configuration.text(module);

        // With a misspelt name, the module would silently inherit the default configuration.
        for (inner, outer) in &call.providers {
            let wanted = text.source_of(&inner.provider);
            let found = self
                .configuration
                .text(parent)
                .source_of(&outer.name.provider);
            if found != wanted {
                return Err(outer.span.invalid(format!(
                    "in the module, {inner} is the provider {wanted}, and this is {found}"
                )));
            }
        }

        let is_passed = |name: &LocalName| call.providers.iter().any(|(inner, _)| inner == name);

        for ProviderRef { name, span, .. } in
            text.required_providers.values().flat_map(|it| &it.aliases)
        {
            if self
                .find_provider(
                    module,
                    &text.source_of(&name.provider),
                    name.alias.as_deref(),
                )?
                .is_none()
            {
                return Err(call
                    .span
                    .invalid(format!(
                        "module.{} needs {name} in its providers",
                        call.name
                    ))
                    .through(span.clone()));
            }
        }
        if let Some(own) = text
            .providers
            .iter()
            .find(|it| !it.is_empty() && is_passed(&it.name))
        {
            return Err(call
                .span
                .invalid(format!(
                    "module.{} configures {} itself",
                    call.name, own.name
                ))
                .through(own.span.clone()));
        }
        Ok(())
    }
}
