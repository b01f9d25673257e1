//! Finds the names in a test that match nothing. A misspelt `override` would make the real object.

use super::Test;
use crate::{Declarations, Ephemeral, SpecErrors};
use pravo_model::{Address, Groups, Position};
use std::collections::BTreeSet;

/// The names in a test that no root has matched so far.
pub struct UnusedNames<'a> {
    real: Vec<&'a str>,
    /// The groups that are overridden.
    overrides: Vec<(&'a Address, Option<&'a Position>)>,
    /// The types that get values.
    types: Vec<(&'a str, Option<&'a Position>)>,
    position: Option<&'a Position>,
}

impl<'a> UnusedNames<'a> {
    /// Returns all names in a test.
    pub fn of(test: &'a Test) -> Self {
        let mocks = &test.setup.mocks.0;
        let overrides = mocks
            .iter()
            .filter_map(|it| Some((it.target.as_ref()?, it.values.position.as_ref())));
        let types = mocks.iter().flat_map(|it| &it.by_type);

        Self {
            real: test.real.iter().map(String::as_str).collect(),
            overrides: overrides.collect(),
            types: types
                .map(|((_, name), values)| (name.as_str(), values.position.as_ref()))
                .collect(),
            position: test.runs.first().and_then(|it| it.position.as_ref()),
        }
    }

    /// Returns true if all names are matched.
    pub fn is_empty(&self) -> bool {
        self.real.is_empty() && self.overrides.is_empty() && self.types.is_empty()
    }

    /// Takes out the names that the root of a run matches, or may match once it is decided.
    pub fn match_with(&mut self, root: &Declarations) {
        let nodes = root
            .nodes
            .iter()
            .map(|it| (&it.address, &*it.resource_type));
        let ephemerals = root.ephemerals.iter().filter_map(|it| match &it.what {
            Ephemeral::Ephemeral(kind) => Some((&it.address, kind)),
            _ => None,
        });
        let declared = Vec::from_iter(nodes.chain(ephemerals));

        let groups = Groups::among(self.overrides.iter().map(|(group, _)| *group));
        let matched = groups.members(declared.iter().map(|(address, _)| *address));
        let is_open = |group: &Address| {
            let target = Address::from_steps(&group.steps());
            let mut paths = root.open.iter().map(|it| it.path.as_ref());
            paths.any(|path| {
                path.is_none_or(|it| target.is_in(it.as_str()) || it.is_in(target.as_str()))
            })
        };
        self.overrides
            .retain(|(group, _)| !matched.contains_key(group) && !is_open(group));

        let mut providers = BTreeSet::from_iter(root.providers.iter().map(|it| it.key.as_str()));
        let sources = root.providers.iter().map(|it| it.source.as_str());
        let of_nodes = declared.iter().map(|(_, it)| it.source.as_str());
        let of_modules = root.module_providers.iter().flatten().map(String::as_str);
        let sources = sources.chain(of_nodes).chain(of_modules);
        providers.extend(sources.filter_map(|it| it.rsplit('/').next()));
        providers.extend(declared.iter().map(|(_, it)| it.provider_key.as_str()));
        self.real.retain(|name| !providers.contains(name));

        let mut types = BTreeSet::from_iter(declared.iter().map(|(_, it)| it.type_name.as_str()));
        types.extend(root.types.iter().flatten().map(String::as_str));
        self.types
            .retain(|(name, _)| root.open.is_empty() && !types.contains(name));
    }

    /// Returns an error for each name that is left.
    ///
    /// # Errors
    /// Fails if there is any.
    pub fn into_result(mut self) -> Result<(), SpecErrors> {
        let mut errors = SpecErrors::default();
        let mut add = |text: String, position| errors.append(SpecErrors::at(text, position));

        for name in self.real {
            add(
                format!("real: the root has no provider {name}"),
                self.position,
            );
        }
        for (group, position) in self.overrides {
            let target = Address::from_steps(&group.steps());
            let text = format!("override: no run has a resource or data source at {target}");
            add(text, position);
        }

        // A type is listed once as a resource, and once as a data source.
        self.types.sort_by_key(|(name, _)| *name);
        self.types.dedup_by_key(|(name, _)| *name);
        for (name, position) in self.types {
            add(
                format!("mock: no run has anything of the type {name}"),
                position,
            );
        }
        errors.into_result()
    }
}
