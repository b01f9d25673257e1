//! Says where the values of a Terraform configuration come from, in the terms of the planner.

use crate::{Reference, SensitiveInputs};
use pravo_model::{Address, AttributePath, Data, PathStep, SecretOrigins};
use pravo_terraform::{Evaluation, evaluation};
use rustc_hash::FxHashMap;
use std::collections::BTreeSet;

/// The secrets in the last configuration of each node or provider that had any.
#[derive(Default)]
pub(crate) struct ConfigSecrets {
    parts: FxHashMap<Address, Vec<(AttributePath, Data)>>,
    newly_seen: Vec<String>,
}

impl ConfigSecrets {
    /// Notes the secrets of a configuration, and returns its data.
    pub(crate) fn note(&mut self, address: &Address, mut config: evaluation::Config) -> Data {
        let secrets = config.secrets();
        if secrets.is_empty() {
            self.parts.remove(address);
        } else {
            self.parts.insert(address.clone(), secrets);
        }
        self.newly_seen.append(&mut config.newly_seen_secrets);
        config.data
    }

    pub(crate) fn of(&mut self, address: &Address) -> SensitiveInputs {
        let mut inputs = SensitiveInputs {
            newly_seen: std::mem::take(&mut self.newly_seen),
            ..SensitiveInputs::default()
        };
        for (path, value) in self.parts.get(address).into_iter().flatten() {
            inputs.paths.push(path.clone());
            add_scalars(value, path, &mut inputs.values);
        }
        inputs.paths.sort();
        inputs
    }
}

/// Returns the references that set the secrets of a provider. They are not followed through locals,
/// so they never prove two secrets equal.
pub(crate) fn secret_origins(
    evaluation: &Evaluation,
    provider: usize,
    secrets: &[AttributePath],
) -> SecretOrigins {
    let mut found = SecretOrigins {
        is_computed: !secrets.is_empty(),
        ..SecretOrigins::default()
    };
    for path in secrets {
        let names = BTreeSet::from_iter(evaluation.provider_references(provider, path));
        found
            .origins
            .insert(path.to_string(), names.into_iter().collect());
    }
    found
}

/// Turns a node's references to blocks into references to the instances that it depends on.
pub(crate) fn references(
    to_blocks: Vec<evaluation::Reference>,
    dependencies: &[Address],
) -> Vec<Reference> {
    let mut all = Vec::new();
    for written in to_blocks {
        let instances = dependencies
            .iter()
            .filter(|it| !it.is_group() && it.is_in(written.block.as_str()));
        all.extend(instances.map(|to| Reference {
            from: AttributePath::attribute(&written.argument),
            to: to.clone(),
            attribute: written.attribute.clone(),
        }));
    }
    all
}

/// Adds the known scalars of a value to a list, each with its path.
pub(super) fn add_scalars(
    value: &Data,
    path: &AttributePath,
    found: &mut Vec<(AttributePath, Data)>,
) {
    match value {
        Data::Null | Data::Unknown => {}
        Data::Dynamic(_, inner) => add_scalars(inner, path, found),
        Data::List(items) => {
            for (at, item) in items.iter().enumerate() {
                add_scalars(item, &path.then(PathStep::Index(at)), found);
            }
        }
        Data::Map(entries) => {
            for (key, entry) in entries {
                add_scalars(entry, &path.then(PathStep::Key(key.to_owned())), found);
            }
        }
        Data::Bool(_) | Data::Number(_) | Data::String(_) => {
            found.push((path.clone(), value.clone()))
        }
    }
}
