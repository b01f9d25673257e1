//! A loaded, evaluated root.

mod build;
mod check;
mod containers;
mod doubts;
mod edges;
mod environment;
mod foreign;
mod former;
mod mask;
mod place;
mod policy;
mod query;
mod secret;
mod secrets;
mod settings;
mod settle;
mod show;
mod transient;
mod undecided;
mod values;

pub(crate) use build::text_of;
pub(crate) use environment::Answers;
pub use environment::{Environment, ExternalValues};
pub use foreign::foreign_references;
pub use former::FormerName;
pub use policy::{Judgement, judge, load_rules, rule_mistakes};
pub use query::{Given, export};
pub use secrets::{Marked, Marks, Reference, SensitiveInputs};
pub(crate) use settings::state::read as state_location;
pub use settle::NARROW_ROUNDS;
pub use show::Showing;
pub(crate) use transient::secrets;
pub use transient::{arguments, function_schema};

use crate::body::Body;
use crate::fingerprint::Fingerprint;
use crate::graph::Graph;
use crate::saved::Outline;
use crate::view::{Path, View};
use crate::{
    AttributeReads, Counts, Needs, NodeDecl, OpenContainer, OutputDecl, Position, ProviderDecl,
    Settings, TransientDecl,
};
use pravo_cue::eval::label::Label;
use pravo_state::policy::Rules;
use pravo_state::{Address, Data, Schema};
use rustc_hash::FxHashMap;
use std::path::PathBuf;
use std::sync::Arc;

/// What to load, and with which values from outside.
#[derive(Clone, Debug, Default)]
pub struct LoadOptions {
    /// The folder whose package is loaded; absolute.
    pub root: PathBuf,
    /// Values of `@tag` fields, each `NAME=VALUE` or the short form, as given with `-t`.
    pub tags: Vec<String>,
    /// The system variables that `-T` injects, by name (`os`, `arch`, …); nothing without `-T`.
    pub variables: Option<Vec<(String, String)>>,
    /// Whether resources may lack required fields, because their configuration is about to be
    /// written.
    pub unfinished: bool,
    /// Where modules lie that the root's depends on: the cache folder of the real `cue`.
    pub modules: Option<PathBuf>,
    /// Where the specification's environment variables come from.
    pub environment: Environment,
}

/// Answers the recorded values of a node, with the schema they were taken under; nothing where
/// there is no record.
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
    /// What has a value only while a command runs. Their numbers follow those of the nodes.
    transients: Vec<TransientDecl>,
    environment: Environment,
    /// What the environment answered.
    answers: Answers,
    numbers: FxHashMap<Address, usize>,
    links: Vec<Links>,
    /// Where it is not decided which nodes there are, or only recorded values decide it.
    open: Vec<OpenContainer>,
    /// Warnings about valid CUE that is probably a mistake.
    warnings: Vec<String>,
    alias_warnings: Vec<String>,
    outputs: Vec<OutputDecl>,
    output_paths: Vec<Path>,
    rules: Rules,
    counts: Counts,
    pub(crate) fingerprint: Fingerprint,
    /// Bodies taken lately, without the values filled at their own addresses.
    bodies: FxHashMap<usize, Body>,
    /// All bodies are kept, and no value has changed since they were taken.
    has_current_bodies: bool,
    /// True if some value may be read from a sensitive field of a provider; found when first asked.
    has_provider_secrets: Option<bool>,
    /// The schemas of the types that were seen.
    schemas: values::Schemas,
}

/// What is known of a node or transient beside its declaration.
struct Links {
    path: Path,
    dependencies: Vec<Address>,
    /// It is built from another node, so it may hold what the provider computed for that one.
    copy: bool,
    /// Its configuration constrains a value that it leaves to the provider.
    has_open_constraints: bool,
    /// It had values when the nodes were found, so others may exist only because of these.
    decides: bool,
}

impl Specification {
    /// The settings.
    pub fn settings(&self) -> &Settings {
        &self.settings
    }

    /// The provider instances, in the order of the specification.
    pub fn providers(&self) -> &[ProviderDecl] {
        &self.providers
    }

    /// Resources and data sources, in the order of the specification.
    pub fn nodes(&self) -> &[Arc<NodeDecl>] {
        &self.nodes
    }

    /// Returns every place that is not decided, so that nodes may appear there.
    pub fn open_containers(&self) -> &[OpenContainer] {
        &self.open
    }

    /// Returns warnings about what is valid, but probably not meant.
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Returns a warning for each resource that looks like an alias of another. Only `validate`
    /// shows them: a plan lists both resources anyway.
    pub fn alias_warnings(&self) -> &[String] {
        &self.alias_warnings
    }

    /// The outputs, in the order of the specification.
    pub fn outputs(&self) -> &[OutputDecl] {
        &self.outputs
    }

    /// The rules of its policies.
    pub fn rules(&self) -> &Rules {
        &self.rules
    }

    /// Which attributes the edges read.
    pub fn attribute_reads(&self) -> &AttributeReads {
        &self.reads
    }

    /// What the environment answered to `#Env`.
    pub(crate) fn answers(&self) -> &Answers {
        &self.answers
    }

    /// What was found, by kind.
    pub fn counts(&self) -> Counts {
        self.counts
    }

    /// What identifies the text of the specification: 64 hex digits.
    pub fn fingerprint(&self) -> &str {
        &self.fingerprint.whole
    }

    /// The nodes that a node, or a provider instance, depends on directly, sorted: what it refers
    /// to through plain fields, what its provider's configuration refers to, and `$depends_on`.
    /// None for an address that is not declared.
    pub fn dependencies(&self, address: &Address) -> &[Address] {
        match self.numbers.get(address) {
            Some(number) => &self.links[*number].dependencies,
            None => {
                let provider = self.providers.iter().position(|p| p.address == *address);
                provider.map_or(&[], |number| &self.provider_dependencies[number])
            }
        }
    }

    /// What is declared, without values.
    pub(crate) fn outline(&self) -> Outline {
        let place = |address: &Address| u32::try_from(*self.numbers.get(address)?).ok();
        let places = |links: &Links| links.dependencies.iter().filter_map(place).collect();
        Outline {
            settings: self.settings.clone(),
            providers: self.providers.clone(),
            provider_dependencies: self.provider_dependencies.clone(),
            nodes: self.nodes.clone(),
            dependencies: self.links.iter().map(places).collect(),
            transients: self.transients.clone(),
            needs: self.needs.clone(),
            reads: self.reads.clone(),
            answers: self.answers.clone(),
            open: self.open.clone(),
            warnings: self.warnings.clone(),
            outputs: self.outputs.clone(),
            counts: self.counts,
            rules: self.rules.clone(),
            fingerprint: self.fingerprint.clone(),
        }
    }

    /// The declaration of a node.
    pub fn node(&self, address: &Address) -> Option<&NodeDecl> {
        self.numbers
            .get(address)
            .map(|number| &*self.nodes[*number])
    }

    /// The declaration of a provider instance.
    pub fn provider(&self, key: &str) -> Option<&ProviderDecl> {
        self.providers.iter().find(|p| p.key == key)
    }

    fn position(&self, number: usize) -> Option<&Position> {
        match number.checked_sub(self.nodes.len()) {
            None => self.nodes[number].position.as_ref(),
            Some(place) => self.transients[place].position.as_ref(),
        }
    }
}

#[cfg(test)]
mod tests;
