//! A loaded, evaluated root.

mod build;
mod calls;
mod check;
mod containers;
mod doubts;
mod edges;
mod environment;
mod ephemeral;
mod foreign;
mod former;
mod language;
mod mask;
mod origins;
mod policy;
mod position;
mod query;
mod references;
mod resolve;
mod secret;
mod secrets;
mod settings;
mod show;
mod undecided;
mod values;

pub(crate) use build::text_of;
pub(crate) use calls::Part;
pub(crate) use environment::Answers;
pub use environment::{Environment, ExternalValues};
pub(crate) use ephemeral::secrets;
pub use ephemeral::{arguments, function_schema};
pub use foreign::foreign_references;
pub use former::FormerName;
pub(crate) use policy::load_file;
pub use policy::{RuleResult, check_rule, load_rules, rule_mistakes};
pub use query::{Given, export};
pub use references::Reference;

pub use secrets::SensitiveInputs;
pub(crate) use settings::state::{is_bucket_name, is_endpoint, is_prefix, read as state_location};
pub use show::Showing;

use crate::Declarations;
use crate::body::Body;
use crate::fingerprint::Fingerprint;
use crate::graph::{Graph, Hit};
use crate::view::{Path, View};
use crate::{
    AttributeReads, Counts, EphemeralDecl, Needs, NodeDecl, OpenContainer, OutputDecl, Position,
    ProviderDecl, Settings,
};
use pravo_cue::eval::label::Label;
use pravo_state::policy::Rules;
use pravo_state::{Address, Data, Diagnostic, Schema};
use rustc_hash::FxHashMap;
use std::path::PathBuf;
use std::sync::Arc;

/// The options for loading a root.
#[derive(Clone, Debug, Default)]
pub struct LoadOptions {
    /// The directory whose package is loaded; absolute.
    pub root: PathBuf,
    /// Values of `@tag` fields, each `NAME=VALUE` or the short form, as given with `-t`.
    pub tags: Vec<String>,
    /// The system variables that `-T` injects, by name (`os`, `arch`, …); `None` without `-T`.
    pub variables: Option<Vec<(String, String)>>,
    /// True if resources may lack required fields, because their configuration is about to be
    /// written.
    pub unfinished: bool,
    /// The module cache of the real `cue`, which holds the root's dependencies.
    pub modules: Option<PathBuf>,
    /// The source of environment variables and remote outputs.
    pub environment: Environment,
    /// The further options of a Terraform folder, or `None` for a root in CUE.
    pub terraform: Option<crate::terraform::Options>,
    /// The source of the Terraform modules that CUE calls. Without one it can call none.
    pub called: Option<Arc<crate::modules::Loader>>,
}

/// Returns the recorded values of a node with their schema, or `None` if it has no record.
pub type Recorded<'a> = dyn FnMut(&Address) -> Option<(Schema, Data)> + 'a;

/// The specification of one root. It owns the evaluator and can move to another thread.
pub struct Specification {
    pub(crate) view: View,
    graph: Graph<Label>,
    settings: Settings,
    providers: Vec<ProviderDecl>,
    provider_paths: Vec<Path>,
    /// Per provider, the nodes that its configuration refers to, sorted.
    provider_dependencies: Vec<Vec<Address>>,
    needs: Needs,
    reads: AttributeReads,
    nodes: Vec<Arc<NodeDecl>>,
    /// The ephemeral values. They are numbered after the nodes.
    ephemerals: Vec<EphemeralDecl>,
    environment: Environment,
    /// The digests of the values from the environment.
    answers: Answers,
    numbers: FxHashMap<Address, usize>,
    links: Vec<Links>,
    /// The open containers, including those that only recorded values decide.
    open: Vec<OpenContainer>,
    /// Warnings about valid CUE that is probably a mistake.
    warnings: Vec<Diagnostic>,
    alias_warnings: Vec<Diagnostic>,
    outputs: Vec<OutputDecl>,
    output_paths: Vec<Path>,
    rules: Rules,
    counts: Counts,
    pub(crate) fingerprint: Fingerprint,
    /// Bodies taken lately, without the values filled at their own addresses.
    bodies: FxHashMap<usize, Body>,
    /// All bodies are kept, and no value has changed since they were taken.
    has_current_bodies: bool,
    secrets: secrets::Secrets,
    /// The schemas of the types that were seen.
    schemas: values::Schemas,
    calls: calls::Calls,
}

/// Facts about a node or an ephemeral value beyond its declaration.
struct Links {
    path: Path,
    /// Its place in a call, if it comes from a Terraform module.
    part: Option<Part>,
    dependencies: Vec<Address>,
    /// True if it is built from another node, so that it may contain attributes computed for that
    /// one.
    copy: bool,
    /// Its configuration constrains a value that it leaves to the provider.
    has_open_constraints: bool,
    /// True if it had values when the nodes were discovered, so that others may exist only because
    /// of them.
    decides: bool,
}

impl Specification {
    /// Returns the settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// Returns true if it has `$settings.state`.
    pub(crate) fn sets_state(&mut self) -> bool {
        let path = ["$settings", "state"].map(|name| self.view.ev.string_label(name));
        self.view.vertex(&path).is_some()
    }

    /// Returns the provider instances, in the order of the specification.
    pub fn providers(&self) -> &[ProviderDecl] {
        &self.providers
    }

    /// Returns the resources and data sources, in the order of the specification.
    pub fn nodes(&self) -> &[Arc<NodeDecl>] {
        &self.nodes
    }

    /// Returns the open containers, in which nodes may still appear.
    pub fn open_containers(&self) -> &[OpenContainer] {
        &self.open
    }

    /// Returns warnings about what is valid, but probably not meant.
    pub fn warnings(&self) -> impl Iterator<Item = &Diagnostic> {
        self.warnings.iter().chain(&self.alias_warnings)
    }

    /// Returns the texts of the warnings that a plan has too. It needs none for a resource that
    /// looks like an alias of another, because it lists both anyway.
    pub fn plan_warnings(&self) -> Vec<String> {
        self.warnings.iter().map(|it| it.summary.clone()).collect()
    }

    /// Returns the outputs, in the order of the specification.
    pub fn outputs(&self) -> &[OutputDecl] {
        &self.outputs
    }

    /// Returns the rules of its policies.
    pub fn rules(&self) -> &Rules {
        &self.rules
    }

    /// Returns the attributes that each edge reads.
    pub fn attribute_reads(&self) -> &AttributeReads {
        &self.reads
    }

    /// Returns the number of declarations of each kind.
    pub fn counts(&self) -> Counts {
        self.counts
    }

    /// Returns the fingerprint of the specification's files, as 64 hexadecimal digits.
    pub fn fingerprint(&self) -> &str {
        &self.fingerprint.whole
    }

    /// Returns the direct dependencies of a node or a provider instance, sorted. They come from its
    /// references, its provider's configuration and `$depends_on`. An undeclared address has none.
    pub fn dependencies(&self, address: &Address) -> &[Address] {
        match self.numbers.get(address) {
            Some(number) => &self.links[*number].dependencies,
            None => {
                let provider = self.providers.iter().position(|p| p.address == *address);
                provider.map_or(&[], |number| &self.provider_dependencies[number])
            }
        }
    }

    /// Returns the declarations, without their values.
    pub(crate) fn summary(&self) -> Declarations {
        let index = |address: &Address| u32::try_from(*self.numbers.get(address)?).ok();
        let indexes = |links: &Links| links.dependencies.iter().filter_map(index).collect();
        Declarations {
            settings: self.settings.clone(),
            providers: self.providers.clone(),
            provider_dependencies: self.provider_dependencies.clone(),
            nodes: self.nodes.clone(),
            dependencies: self.links[..self.nodes.len()].iter().map(indexes).collect(),
            ephemerals: self.ephemerals().to_vec(),
            needs: self.needs.clone(),
            reads: self.reads.clone(),
            answers: self.answers.clone(),
            open: self.open.clone(),
            warnings: self.plan_warnings(),
            outputs: self.outputs.clone(),
            counts: self.counts,
            rules: self.rules.clone(),
            fingerprint: self.fingerprint.clone(),
            terraform: None,
            calls: self.calls.rules.clone(),
        }
    }

    /// Returns the declaration of a node.
    pub fn node(&self, address: &Address) -> Option<&NodeDecl> {
        self.numbers
            .get(address)
            .map(|number| &*self.nodes[*number])
    }

    /// Returns the declaration of a provider instance.
    pub fn provider(&self, key: &str) -> Option<&ProviderDecl> {
        self.providers.iter().find(|p| p.key == key)
    }

    /// Returns the whole path that a hit reads.
    fn path_of_hit(&self, hit: &Hit<Label>) -> Path {
        [self.graph.node(hit.node), &hit.rest].concat()
    }

    fn position(&self, number: usize) -> Option<&Position> {
        match number.checked_sub(self.nodes.len()) {
            None => self.nodes[number].position.as_ref(),
            Some(index) => self.ephemerals[index].position.as_ref(),
        }
    }
}

#[cfg(test)]
mod tests;
