//! Decides which provider instance each configuration in a module stands for.
//!
//! The instance is the one in `$providers`, or else the root's only one of that source. A provider
//! that the root does not import gets an instance without settings. Nothing else is guessed.

use super::{Call, Calls, Member};
use crate::cue::graph::Graph;
use crate::cue::modules::Library;
use crate::cue::specification::build::handed_on::adds_nothing;
use crate::cue::view::View;
use crate::{ProviderDecl, SpecErrors};
use pravo_cue::eval::label::Label;
use pravo_model::terraform::full_source;
use pravo_model::{Address, Step};
use pravo_terraform::PassedProvider;
use pravo_terraform::evaluation::Provider;
use std::collections::BTreeSet;

const PROVIDERS: &str = "$providers";

/// A provider instance that a call uses.
pub(super) struct Instance {
    pub(super) key: String,
    /// Its address, if CUE declares it.
    pub(super) in_cue: Option<Address>,
}

/// The provider instances that CUE declares.
struct Declared<'a> {
    view: &'a mut View,
    graph: &'a Graph<Label>,
    library: &'a Library,
    /// The instance that each provider of the graph stands for.
    instances: &'a [ProviderDecl],
}

impl Calls {
    /// Gives each call its instances. Adds the new ones to `all`, and the modules' constraints on
    /// their versions.
    pub(crate) fn choose_providers(
        &mut self,
        view: &mut View,
        graph: &Graph<Label>,
        instances: &[ProviderDecl],
        all: &mut Vec<ProviderDecl>,
    ) -> Result<(), SpecErrors> {
        let mut declared = Declared {
            view,
            graph,
            library: &self.library,
            instances,
        };
        self.providers.clear();

        for (number, call) in self.list.iter_mut().enumerate() {
            let chosen = call
                .outline
                .providers
                .iter()
                .map(|it| declared.instance_for(call, it));
            call.providers = chosen.collect::<Result<_, _>>()?;

            for (index, instance) in call.providers.iter().enumerate() {
                if let Some(Instance { key, in_cue: None }) = instance
                    && add_instance(all, key, &call.outline.providers[index])?
                {
                    self.providers.insert(
                        key.clone(),
                        Member {
                            call: number,
                            index,
                        },
                    );
                }
            }
        }
        add_constraints(all, &self.library);
        Ok(())
    }
}

impl<'a> Declared<'a> {
    fn instance_for(
        &mut self,
        call: &Call,
        provider: &Provider,
    ) -> Result<Option<Instance>, SpecErrors> {
        let mut wanted = call.module.providers.iter();
        let Some(wanted) = wanted.find(|it| it.name.key() == provider.key) else {
            let key = format!("{}.{}", call.found.address, provider.key);
            return Ok(Some(Instance { key, in_cue: None }));
        };

        let chosen = match self.passed(call, wanted)? {
            _ if !wanted.is_used => return Ok(None),
            Some(passed) => Some(passed),
            None => self.only_instance(call, wanted)?,
        };
        Ok(Some(Instance {
            key: chosen.map_or(&provider.key, |it| &it.key).clone(),
            in_cue: chosen.map(|it| it.address.clone()),
        }))
    }

    /// Returns the instance that `$providers` has under a name.
    fn passed(
        &mut self,
        call: &Call,
        wanted: &PassedProvider,
    ) -> Result<Option<&'a ProviderDecl>, SpecErrors> {
        let path = call.path_to(self.view, &[PROVIDERS, &wanted.label]);
        let name = self.view.text(&path);
        let position = call.position_of(self.view, &path);
        let wrong = |problem: &str| {
            Err(SpecErrors::at(
                format!("{name}: {problem}"),
                position.as_ref(),
            ))
        };

        if !self.view.exists(&path) {
            return match self.view.unknown_of_absent(&path) {
                Some(_) => wrong("it has to be known before a plan"),
                None => Ok(None),
            };
        }
        let [number] = self.graph.instances_at(&path, self.view)[..] else {
            return wrong("want a reference to one provider instance");
        };

        let instance = &self.instances[number];
        let address = &instance.address;
        if full_source(&instance.source) != wanted.name.source {
            return wrong(&format!(
                "the module wants the provider {}, and {address} is {}",
                wanted.name.source, instance.source
            ));
        }
        let origin = self.view.path_of(address);
        if !adds_nothing(self.view, &path, &origin) {
            return wrong(&format!(
                "this adds settings to {address}; declare another instance, and pass that"
            ));
        }
        Ok(Some(instance))
    }

    /// Returns the instance for a name that `$providers` lacks, or `None` if the root does not use
    /// that provider.
    fn only_instance(
        &self,
        call: &Call,
        wanted: &PassedProvider,
    ) -> Result<Option<&'a ProviderDecl>, SpecErrors> {
        let source = &wanted.name.source;
        let mut candidates = self
            .instances
            .iter()
            .filter(|it| full_source(&it.source) == *source);
        let names = BTreeSet::from_iter(candidates.clone().map(|it| it.address.as_str()));
        // The only instance of an imported provider may be in an open container.
        let is_imported = self
            .library
            .imported_providers
            .iter()
            .any(|it| full_source(it) == *source);

        let reason = match names.len() {
            _ if wanted.name.alias.is_some() => "the module takes it from its caller".to_owned(),
            0 if is_imported => {
                "the root imports that provider, but has no instance of it".to_owned()
            }
            0 | 1 => return Ok(candidates.next()),
            _ => format!(
                "the root has several instances: {}",
                Vec::from_iter(names).join(", ")
            ),
        };
        let label = Address::from_steps(&[Step::Field(wanted.label.clone())]);
        let problem = format!(
            "{} needs {PROVIDERS}: {label}, because {reason}",
            call.found.address
        );
        Err(SpecErrors::at(problem, call.found.position.as_ref()))
    }
}

/// Declares an instance that CUE does not have. Returns false if another call has done so.
fn add_instance(
    all: &mut Vec<ProviderDecl>,
    key: &str,
    provider: &Provider,
) -> Result<bool, SpecErrors> {
    if let Some(other) = all.iter().find(|it| it.key == key) {
        if other.source == provider.source {
            return Ok(false);
        }
        let problem = format!(
            "{} and {} would share the key {key}; declare an instance of each",
            other.source, provider.source
        );
        return Err(SpecErrors::at(problem, other.position.as_ref()));
    }

    all.push(ProviderDecl {
        key: key.to_owned(),
        address: Address::from_steps(&[Step::Field(format!("${key}"))]),
        source: provider.source.clone(),
        version: None,
        position: provider.position.clone(),
        is_empty_in_module: false,
    });
    Ok(true)
}

fn add_constraints(all: &mut [ProviderDecl], library: &Library) {
    for (source, requirement) in library
        .modules
        .values()
        .flat_map(|it| it.configuration().requirements())
    {
        if let Some(instance) = all.iter_mut().find(|it| it.source == source) {
            let constraints = instance
                .version
                .take()
                .into_iter()
                .chain(requirement.versions);
            instance.version = constraints.reduce(|joined, next| format!("{joined}, {next}"));
        }
    }
}
