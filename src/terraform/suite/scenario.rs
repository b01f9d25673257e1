//! Puts the providers, mocks and overrides of one run into the configuration of its module.

use super::mocks::{MockProvider, Override, Written};
use super::scope::{Outputs, TestScope};
use super::{Run, TestFile};
use crate::configuration::{Configuration, ROOT};
use crate::data::to_plain;
use crate::error::{Error, Errors, Result};
use crate::expression::references::Key;
use crate::module::names::Item;
use crate::module::provider::{BUILT_IN, LocalName, Provider};
use crate::module::statement::Segment;
use crate::value::Value;
use pravo_model::mock::{Mock, Mocks, Providers, Values};
use pravo_model::terraform::ProviderName;
use pravo_model::{Address, Mode, Step};
use std::sync::Arc;

const REMOTE_STATE: &str = "terraform_remote_state";

/// The parts of a run that its evaluation has to know.
pub(crate) struct Scenario {
    scope: TestScope,
    mocks: Mocks,
    /// The overridden calls, each with its outputs. The first that fits counts.
    modules: Vec<(Vec<Segment>, Value)>,
    /// The overrides of `terraform_remote_state`, which no provider reads, each with its values.
    states: Vec<(Address, Value)>,
    /// The values of all others, if the built-in provider is mocked.
    mocked_state: Option<Value>,
    /// The overrides whose targets are not declared.
    unmatched: Vec<Error>,
    /// True if no provider of the run can reach the world.
    is_all_mocked: bool,
    /// The mistakes in its providers, mocks and overrides.
    pub(super) errors: Errors,
}

impl Configuration {
    /// Returns true if it is made for a run that mocks a provider.
    pub(crate) fn has_mock_provider(&self) -> bool {
        let scenario = self.scenario.as_ref();
        scenario.is_some_and(|it| it.mocks.0.iter().any(|mock| mock.target.is_none()))
    }

    /// Returns the mocks of the run that it is made for.
    pub fn mocks(&self) -> Mocks {
        self.scenario
            .as_ref()
            .map(|it| it.mocks.clone())
            .unwrap_or_default()
    }

    /// Returns true if its run has neither a real provider nor a provisioner.
    pub fn is_isolated(&self) -> bool {
        let mut resources = self.modules.iter().flat_map(|it| &it.text.resources);
        self.scenario.as_ref().is_some_and(|it| it.is_all_mocked)
            && resources.all(|it| it.provisioners.is_empty())
    }

    /// Returns the first module in which a name stands for a provider that is needed. An example
    /// often leaves the source of a provider to the module that it calls.
    pub(super) fn module_needing(&self, provider: &str) -> Option<&crate::module::Module> {
        let required = self.requirements();
        let mut texts = self.modules.iter().map(|it| &*it.text);
        texts.find(|it| required.contains_key(&it.source_of(provider)))
    }

    /// Returns the names of the root's variables that were given a secret.
    pub fn given_secrets(&self) -> Vec<String> {
        let is_secret = |value: &Value| !value.all_marks().is_empty();
        let variables = self.text(ROOT).variables.iter().zip(&self.values);
        let given =
            variables.filter(|(_, it)| it.iter().flat_map(|it| it.get()).any(|it| is_secret(&it)));
        given.map(|(variable, _)| variable.name.clone()).collect()
    }

    /// Returns the values of the root's variables that are no secrets.
    pub fn plain_variables(&self) -> Outputs {
        let mut plain = Outputs::default();
        for (index, variable) in self.text(ROOT).variables.iter().enumerate() {
            if let Some(value) = self
                .root_value(index)
                .ok()
                .filter(|it| it.all_marks().is_empty())
            {
                // A cleanup evaluates a value again that can't be stored.
                plain.insert(&variable.name, &value).ok();
            }
        }
        plain
    }
}

impl Scenario {
    /// `waits` says if the values of mocks are known only after apply, unless their blocks do.
    pub(super) fn install(configuration: &mut Configuration, scope: TestScope, waits: bool) {
        let file = Arc::clone(&scope.file);
        let run = &file.runs[scope.run];
        let mut scenario = Self {
            scope,
            mocks: Mocks::default(),
            modules: Vec::new(),
            states: Vec::new(),
            mocked_state: None,
            unmatched: Vec::new(),
            is_all_mocked: false,
            errors: Errors::default(),
        };

        for (name, value) in &run.variables {
            if configuration
                .text(ROOT)
                .names
                .get(&format!("var.{name}"))
                .is_none()
            {
                let warning = value
                    .span()
                    .invalid(format!("the module has no variable {name}"));
                configuration.warnings.push(warning.into_warning());
            }
        }
        for written in run.overrides.iter().chain(&file.overrides) {
            scenario.add_override(configuration, written, Providers::All, waits);
        }

        let mut mocked = Vec::new();
        for (name, (block, mock)) in scenario
            .errors
            .keep(providers_of(configuration, &file, run))
            .unwrap_or_default()
        {
            let built_in = (name.provider == "terraform").then(|| ProviderName {
                source: BUILT_IN.to_owned(),
                alias: name.alias.clone(),
                ..ProviderName::default()
            });
            let replaced =
                replace_provider(configuration, name, block, mock.is_some()).or(built_in);
            if let Some((name, mock)) = replaced.zip(mock.as_ref()) {
                scenario.add_mock(configuration, mock, Providers::One(name.key()), waits);
                if name.source == BUILT_IN {
                    scenario.mock_remote_states(mock, waits);
                }
                mocked.push(name);
            }
        }

        scenario.is_all_mocked = all_providers(configuration)
            .iter()
            .all(|it| it.source == BUILT_IN || mocked.contains(it));

        // If its target is misspelt, the real object would be made.
        for error in std::mem::take(&mut scenario.unmatched) {
            if run.applies && !scenario.is_all_mocked {
                scenario.errors.add(error);
            } else {
                configuration.warnings.push(error.into_warning());
            }
        }
        configuration.scenario = Some(Arc::new(scenario));
    }

    fn mock_remote_states(&mut self, mock: &MockProvider, waits: bool) {
        let defaults = mock
            .defaults
            .get(&(Some(Mode::Data), REMOTE_STATE.to_owned()));
        let values = defaults.map(|it| self.values(it, waits).0);
        self.mocked_state = Some(values.unwrap_or_else(|| Value::object([])));
    }

    fn add_mock(
        &mut self,
        configuration: &mut Configuration,
        mock: &MockProvider,
        providers: Providers,
        waits: bool,
    ) {
        let waits = mock.waits_for_apply.unwrap_or(waits);
        for written in &mock.overrides {
            self.add_override(configuration, written, providers.clone(), waits);
        }

        let by_type = mock
            .defaults
            .iter()
            .map(|(kind, it)| (kind.clone(), self.values(it, waits).1));
        let mock = Mock {
            providers,
            target: None,
            values: Values {
                wait_for_apply: waits,
                ..Values::default()
            },
            by_type: by_type.collect(),
        };
        self.mocks.0.push(mock);
    }

    fn add_override(
        &mut self,
        configuration: &mut Configuration,
        written: &Override,
        providers: Providers,
        waits: bool,
    ) {
        let Some(group) = group_of(configuration, &written.target) else {
            // The overrides of a file are meant for the root, and not for its helpers.
            if self.run().module.is_none() {
                let span = &written.values.span;
                self.unmatched
                    .push(span.invalid("the target of this override is not declared"));
            }
            return;
        };

        let (value, values) = self.values(&written.values, waits);
        if written.target.last().is_some_and(Segment::is_module) {
            return self.modules.push((written.target.clone(), value));
        }
        if written
            .target
            .iter()
            .any(|it| it.kind.ends_with(REMOTE_STATE))
        {
            self.states.push((group.clone(), value));
        }
        self.mocks.0.push(Mock {
            providers,
            target: Some(group),
            values,
            ..Mock::default()
        });
    }

    fn values(&mut self, written: &Written, waits: bool) -> (Value, Values) {
        let object = written.expression.as_ref().and_then(|expression| {
            let value = self.errors.keep(self.scope.evaluate(expression))?;
            if value.entries().is_none() && !value.is_null() {
                self.errors
                    .add(value.instead_of("an object").at(expression.span()));
            }
            Some(value)
        });

        let object = object.unwrap_or_else(|| Value::object([]));
        let values = Values {
            given: self.errors.keep(to_plain(&object)).unwrap_or_default(),
            wait_for_apply: written.waits_for_apply.unwrap_or(waits),
            are_strict: false,
            position: Some(written.span.start()),
        };
        (object, values)
    }

    pub(crate) fn run(&self) -> &Run {
        &self.scope.file.runs[self.scope.run]
    }

    /// Returns true if a directory has a module that the tests are about, and not a helper or a
    /// downloaded one.
    pub(crate) fn is_under_test(&self, directory: &str) -> bool {
        let own = self.scope.file.path.rsplit_once('/').map(|(own, _)| own);
        let is_helper = own.is_some_and(|own| std::path::Path::new(directory).starts_with(own));
        directory == "." || !(is_helper || directory.starts_with(['.', '/']))
    }

    /// Resolves `run`, and a variable that only the test has.
    pub(crate) fn resolve(&self, root: &str, keys: &[Key<'_>]) -> Option<Result<(Value, usize)>> {
        let is_own =
            root == "run" || root == "var" && self.scope.module.names.find(root, keys).is_err();
        is_own.then(|| self.scope.resolve(root, keys))
    }

    /// Returns the outputs of the instance of a module, if it is overridden.
    pub(crate) fn outputs_of(&self, path: &[(String, Option<Step>)]) -> Option<&Value> {
        let fits = |target: &[Segment]| {
            let mut pairs = target.iter().zip(path);
            target.len() == path.len()
                && pairs.all(|(it, (name, key))| {
                    it.name == *name && (it.key.is_none() || it.key == *key)
                })
        };
        self.modules
            .iter()
            .find(|(target, _)| fits(target))
            .map(|(_, outputs)| outputs)
    }

    /// Returns the values of a `terraform_remote_state`, if it is overridden or mocked.
    pub(crate) fn values_of(&self, address: &Address) -> Option<&Value> {
        let mut overrides = self.states.iter();
        let found =
            overrides.find(|(group, _)| pravo_model::Groups::among([group]).contains(address));
        found
            .map(|(_, values)| values)
            .or(self.mocked_state.as_ref())
    }
}

type Declared = (Provider, Option<MockProvider>);

/// Returns the provider blocks that a run uses, each with its name in the module.
fn providers_of<'a>(
    configuration: &Configuration,
    file: &'a TestFile,
    run: &'a Run,
) -> Result<Vec<(&'a LocalName, &'a Declared)>> {
    if run.providers.is_empty() {
        return Ok(file.providers.iter().map(|it| (&it.0.name, it)).collect());
    }

    let mut chosen = Vec::new();
    for (inner, outer) in &run.providers {
        // With a misspelt name, the run would silently use the root's own configuration.
        let is_renamed = inner.provider != outer.name.provider;
        if is_renamed && configuration.module_needing(&inner.provider).is_none() {
            let problem = format!("the module has no provider {}", inner.provider);
            return Err(outer.span.invalid(problem));
        }

        let found = file.providers.iter().find(|(it, _)| it.name == outer.name);
        let missing = || {
            outer
                .span
                .invalid(format!("the test file has no provider {}", outer.name))
        };
        chosen.push((inner, found.ok_or_else(missing)?));
    }
    Ok(chosen)
}

/// Puts a block in the place of the root's own. Returns `None` if no module needs its provider.
fn replace_provider(
    configuration: &mut Configuration,
    name: &LocalName,
    block: &Provider,
    is_mock: bool,
) -> Option<ProviderName> {
    let naming = configuration.module_needing(&name.provider)?;
    let source = naming.source_of(&name.provider);
    let entry = naming.required_providers.get(&name.provider).cloned();

    let root = Arc::make_mut(&mut configuration.modules[ROOT].text);
    root.required_providers
        .extend(entry.map(|it| (name.provider.clone(), it)));

    let mut block = Provider {
        name: name.clone(),
        ..block.clone()
    };
    match root.providers.iter_mut().find(|it| it.name == *name) {
        Some(own) => {
            if is_mock && block.for_each.is_none() {
                block.for_each = own.for_each.take();
            }
            *own = block;
        }
        None => root.providers.push(block),
    }
    Some(ProviderName {
        source,
        alias: name.alias.clone(),
        ..ProviderName::default()
    })
}

/// Returns all provider configurations that a resource might use.
fn all_providers(configuration: &Configuration) -> Vec<ProviderName> {
    let mut all = Vec::new();
    for (source, requirement) in configuration.requirements() {
        if !requirement.types.is_empty() {
            all.push(ProviderName {
                source,
                ..ProviderName::default()
            });
        }
    }

    for called in &configuration.modules {
        all.extend(called.text.providers.iter().map(|block| ProviderName {
            modules: called.path.clone(),
            source: called.text.source_of(&block.name.provider),
            alias: block.name.alias.clone(),
            each: None,
        }));
    }
    all
}

/// Returns the group of the instances that a target names, if its block is declared.
fn group_of(configuration: &Configuration, target: &[Segment]) -> Option<Address> {
    let mut path = Vec::new();
    for (at, segment) in target.iter().enumerate() {
        let names = segment.kind.split('.').chain([segment.name.as_str()]);
        path.extend(names.map(|name| Some(Step::Field(name.to_owned()))));

        let (module, item) = configuration.find_block(ROOT, &target[..=at])?;
        let is_keyed_call = match item {
            Item::Call(call) => configuration.text(module).calls[call].repeat.has_keys(),
            _ => false,
        };
        if is_keyed_call || segment.key.is_some() {
            path.push(segment.key.clone());
        }
    }
    Some(Address::group(path))
}
