//! A root in CUE, loaded and evaluated: what it declares, and what depends on what.
//!
//! `load.rs` makes a [`Specification`]. The evaluator actor then owns it, and uses it through the
//! trait `Language`: it fills in the objects of dependencies, and asks for the configuration of a
//! node.
//!
//! Nodes are numbered in the order of the specification, and ephemeral values after them. The
//! graph, `links` and `bodies` all go by those numbers. Filling in a value never changes them; only
//! a new discovery does, and that makes a new specification.
//!
//! Read next: `specification/build.rs` builds it, and `specification/values.rs` fills it in.

mod build;
mod calls;
mod check;
mod constraints;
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
pub(crate) mod policy;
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
pub(crate) use settings::state_location;
pub use show::Showing;

use crate::Declarations;
use crate::cue::body::Body;
use crate::cue::graph::{Graph, Hit};
use crate::cue::view::{Path, View};
use crate::fingerprint::Fingerprint;
use crate::{
    AttributeReads, Counts, EphemeralDecl, Needs, NodeDecl, OpenContainer, OutputDecl, Position,
    ProviderDecl, Settings,
};
use pravo_cue::eval::label::Label;
use pravo_model::policy::Rules;
use pravo_model::{Address, Data, Diagnostic, Schema};
use rustc_hash::FxHashMap;
use std::path::PathBuf;
use std::sync::Arc;

/// Returns the recorded values of a node with their schema, or `None` if it has no record.
pub type Recorded<'a> = dyn FnMut(&Address) -> Option<(Schema, Data)> + 'a;

/// The specification of one root. It owns the evaluator and can move to another thread.
pub struct Specification {
    /// The evaluator, with the values that are filled in.
    pub(crate) view: View,
    /// Finds the node or provider that a reference leads to.
    graph: Graph<Label>,
    pub(crate) fingerprint: Fingerprint,
    settings: Settings,

    nodes: Vec<Arc<NodeDecl>>,
    ephemerals: Vec<EphemeralDecl>,
    /// The number of each node.
    numbers: FxHashMap<Address, usize>,
    /// The path and the dependencies of each node and ephemeral value, by its number.
    links: Vec<Links>,
    /// The ephemeral values that have to be opened for each reader.
    needs: Needs,
    /// The attributes that each edge reads.
    reads: AttributeReads,
    /// The open containers, including those that only recorded values decide.
    open: Vec<OpenContainer>,
    constraints: constraints::Constraints,

    providers: Vec<ProviderDecl>,
    /// The path of each provider.
    provider_paths: Vec<Path>,
    /// For each provider, the nodes that its configuration refers to, sorted.
    provider_dependencies: Vec<Vec<Address>>,

    outputs: Vec<OutputDecl>,
    /// The path of each output.
    output_paths: Vec<Path>,
    /// The rules of the policies.
    rules: Rules,
    /// The calls of Terraform modules, each with an evaluation of its own.
    calls: calls::Calls,
    counts: Counts,

    /// Warnings about valid CUE that is probably a mistake.
    warnings: Vec<Diagnostic>,
    /// Warnings about resources that look like another name for one, but are copies of it.
    alias_warnings: Vec<Diagnostic>,

    /// The source of environment variables and remote outputs.
    environment: Environment,
    /// The digests of the values that came from there.
    answers: Answers,
    remote: environment::RemoteBlocks,

    /// The bodies that were read lately, without the values filled in at their own addresses.
    bodies: FxHashMap<usize, Body>,
    /// True if all bodies are kept, and no value has changed since they were read.
    has_current_bodies: bool,
    /// Tracks which values are made from secrets.
    secrets: secrets::Secrets,
    /// The schemas of the types that were seen.
    schemas: values::Schemas,
}

/// The options for loading a root.
#[derive(Clone, Debug, Default)]
pub struct LoadOptions {
    /// The directory whose package is loaded; absolute.
    pub root: PathBuf,
    /// The input files of the command.
    pub files: pravo_model::InputFiles,
    /// Values of `@tag` fields, each `NAME=VALUE` or the short form, as given with `-t`.
    pub tags: Vec<String>,
    /// Those of the tags that no file has to use, because only a part of the root is loaded.
    pub optional_tags: Vec<String>,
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
    pub called: Option<Arc<crate::cue::modules::Loader>>,
    /// The run of a test that the root is loaded for.
    pub test: Option<crate::suite::Setup>,
    /// The flags for the commands that errors suggest.
    pub command_hints: pravo_model::CommandHints,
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
    /// True if its configuration constrains a value that it leaves to the provider.
    has_open_constraints: bool,
    /// True if it had values when the nodes were discovered, so that others may exist only because
    /// of them.
    decides: bool,
}

impl Specification {
    /// Returns the declarations without any values. This is all that the actors need to build their
    /// graph.
    pub(crate) fn summary(&self) -> Declarations {
        let number_of = |address: &Address| u32::try_from(*self.numbers.get(address)?).ok();
        let dependencies = self.links[..self.nodes.len()]
            .iter()
            .map(|links| links.dependencies.iter().filter_map(number_of).collect())
            .collect();

        let of_calls = self.calls.declarations();
        Declarations {
            checked: self.constraints.checked_with(of_calls.checked.clone()),
            settings: self.settings.clone(),
            providers: self.providers.clone(),
            provider_dependencies: self.provider_dependencies.clone(),
            nodes: self.nodes.clone(),
            dependencies,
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
            ..of_calls
        }
    }

    /// Returns the settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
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
        if let Some(number) = self.numbers.get(address) {
            return &self.links[*number].dependencies;
        }

        match self.providers.iter().position(|it| it.address == *address) {
            Some(number) => &self.provider_dependencies[number],
            None => &[],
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
        self.providers.iter().find(|it| it.key == key)
    }

    /// Returns the whole path that a hit reads.
    fn path_of_hit(&self, hit: &Hit<Label>) -> Path {
        [self.graph.node(hit.node), &hit.rest].concat()
    }

    /// Returns the position at which a node or an ephemeral value is declared.
    fn position(&self, number: usize) -> Option<&Position> {
        match number.checked_sub(self.nodes.len()) {
            None => self.nodes[number].position.as_ref(),
            Some(index) => self.ephemerals[index].position.as_ref(),
        }
    }
}

#[cfg(test)]
mod tests;
