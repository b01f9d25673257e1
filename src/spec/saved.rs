//! The evaluation cache. It stores what a specification declares, and digests of its nodes'
//! configurations, so that an unchanged specification is not evaluated again.
//!
//! An entry belongs to one root with its tags. It is valid while every file that the load accessed
//! is unchanged ([`Snapshot`]). Anything that it does not cover is evaluated. It holds no values,
//! only digests that can't be recomputed without the record.

mod cache;
mod protection;

pub use cache::Cache;
pub use protection::UnreadProtection;

use crate::explain::load::LOADING;
use crate::fingerprint::Fingerprint;
use crate::specification::{Answers, LoadOptions, Recorded, Specification, secrets};
use crate::{
    Answer, AttributeReads, Counts, Ephemeral, EphemeralDecl, FormerName, Needs, NodeDecl,
    OpenContainer, OutputDecl, PlainEvaluation, ProviderDecl, ResourceType, Settings, SpecErrors,
};
use pravo_load::{Disk, Seen, Snapshot};
use pravo_state::policy::Rules;
use pravo_state::{Address, ProviderConfig};
use rustc_hash::FxHashMap;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A digest of an evaluation's inputs and its result. The same inputs always give the same result.
pub type InputDigest = [u8; 32];

/// The thing that an input digest is about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject<'a> {
    /// The configuration of a node, by its index in [`CachedConfig::nodes`].
    Node(usize),
    /// An output, by its name.
    Output(&'a str),
}

/// The cached digests of a provider instance's configuration.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Configured {
    /// The digest of all its inputs.
    pub inputs: InputDigest,
    /// The configuration in the form that records keep.
    pub summary: ProviderConfig,
}

/// The declarations of a specification, without their values.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct ConfigSummary {
    pub(crate) settings: Settings,
    pub(crate) providers: Vec<ProviderDecl>,
    pub(crate) provider_dependencies: Vec<Vec<Address>>,
    #[serde(serialize_with = "write_nodes", deserialize_with = "read_nodes")]
    pub(crate) nodes: Vec<Arc<NodeDecl>>,
    /// For each node, the indexes of its dependencies.
    pub(crate) dependencies: Vec<Vec<u32>>,
    pub(crate) ephemerals: Vec<EphemeralDecl>,
    pub(crate) needs: Needs,
    pub(crate) reads: AttributeReads,
    /// The digests of the values from the environment.
    pub(crate) answers: Answers,
    pub(crate) open: Vec<OpenContainer>,
    pub(crate) warnings: Vec<String>,
    pub(crate) outputs: Vec<OutputDecl>,
    pub(crate) counts: Counts,
    pub(crate) rules: Rules,
    pub(crate) fingerprint: Fingerprint,
}

/// Writes each distinct type once, then each node with the index of its type.
fn write_nodes<S: Serializer>(nodes: &[Arc<NodeDecl>], to: S) -> Result<S::Ok, S::Error> {
    let (mut types, mut indexes) = (Vec::new(), FxHashMap::default());
    let mut placed = Vec::with_capacity(nodes.len());
    for node in nodes {
        let index = indexes.entry(&node.resource_type).or_insert_with(|| {
            types.push(&node.resource_type);
            types.len() - 1
        });
        placed.push((*index, node));
    }
    (types, placed).serialize(to)
}

fn read_nodes<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<Arc<NodeDecl>>, D::Error> {
    let (types, placed) = <(Vec<Arc<ResourceType>>, Vec<(usize, NodeDecl)>)>::deserialize(from)?;
    let node = |(index, node): (usize, NodeDecl)| {
        let resource_type = Arc::clone(types.get(index)?);
        Some(Arc::new(NodeDecl {
            resource_type,
            ..node
        }))
    };
    let nodes: Option<_> = placed.into_iter().map(node).collect();
    nodes.ok_or_else(|| serde::de::Error::custom("a node has no type"))
}

/// The cached input digests of a specification.
#[derive(Debug, Default, Serialize, Deserialize)]
struct InputDigests {
    nodes: Vec<Option<InputDigest>>,
    outputs: BTreeMap<String, InputDigest>,
    providers: BTreeMap<String, Configured>,
}

/// The content of a cache file.
type Saved = (Seen, InputDigests, ConfigSummary);

fn changed_in_use() -> SpecErrors {
    let detail =
        "an environment variable or remote output changed during the run; run the command again";
    SpecErrors::under(LOADING, detail)
}

/// A specification that is evaluated only if the evaluation cache does not cover a request.
pub struct CachedConfig {
    options: LoadOptions,
    cache: Option<Cache>,
    seen: Option<Seen>,
    /// The files as they were when they were first read. Every later evaluation uses these.
    files: Option<Snapshot>,
    summary: Option<ConfigSummary>,
    specification: Option<Specification>,
    digests: InputDigests,
    /// True if there are digests that are not saved yet.
    news: bool,
    /// True if the secrets from the environment have to be filled in once the specification is
    /// evaluated.
    has_secrets: bool,
    /// True if only a part was loaded, because the whole has errors.
    is_part: bool,
}

impl CachedConfig {
    /// Uses the cached evaluation of a root if it is still valid, and otherwise evaluates the root.
    /// Without a cache nothing is saved.
    ///
    /// # Errors
    /// See [`Specification::load`].
    pub fn load(options: LoadOptions, cache: Option<Cache>) -> Result<Self, SpecErrors> {
        let saved = cache
            .as_ref()
            .and_then(|cache| cache.read::<Saved>(&options));
        let mut this = Self::empty(options, cache);
        if let Some((seen, digests, summary)) = saved
            && let Some(files) = Snapshot::take(&seen)
            && this.options.environment.gives(&summary.answers)
        {
            this.seen = Some(seen);
            this.files = Some(files);
            this.summary = Some(summary);
            this.digests = digests;
        } else {
            this.evaluate()?;
            this.digests.nodes.resize(this.nodes().len(), None);
        }
        if this.waits() {
            // The nodes depend on the values of each plan.
            this.cache = None;
        }
        Ok(this)
    }

    /// Wraps the part of a broken specification that could be loaded. It is never cached.
    pub fn of(options: LoadOptions, specification: Specification) -> Self {
        let mut this = Self::empty(options, None);
        this.digests.nodes.resize(specification.nodes().len(), None);
        this.specification = Some(specification);
        this.is_part = true;
        this
    }

    fn empty(options: LoadOptions, cache: Option<Cache>) -> Self {
        Self {
            options,
            cache,
            seen: None,
            files: None,
            summary: None,
            specification: None,
            digests: InputDigests::default(),
            news: false,
            has_secrets: false,
            is_part: false,
        }
    }

    /// Evaluates the whole specification. An edit since the files were first read has no effect.
    fn evaluate(&mut self) -> Result<(), SpecErrors> {
        let disk = self.files.as_ref().map_or_else(Disk::watching, Disk::of);
        let mut specification = Specification::load_from(&disk, &self.options)?;
        match &self.summary {
            Some(summary) if summary.answers != *specification.answers() => {
                return Err(changed_in_use());
            }
            _ if self.files.is_none() => (self.seen, self.files) = (disk.seen(), disk.snapshot()),
            _ => {}
        }
        if self.has_secrets {
            specification.open_secrets()?;
        }
        self.specification = Some(specification);
        Ok(())
    }

    /// Returns the specification, and evaluates it if that has not happened yet.
    ///
    /// # Errors
    /// Fails like [`Specification::load`], or if variables or remote outputs have changed since the
    /// cache was checked.
    pub fn specification(&mut self) -> Result<&mut Specification, SpecErrors> {
        if self.specification.is_none() {
            self.evaluate()?;
        }
        Ok(self.specification.as_mut().expect("it was just evaluated"))
    }

    /// Like [`Specification::forget_values`]. It evaluates nothing.
    pub fn forget_values(&mut self) {
        if let Some(specification) = &mut self.specification {
            specification.forget_values();
        }
    }

    /// Like [`Specification::settings`].
    pub fn settings(&self) -> &Settings {
        self.either(|o| &o.settings, Specification::settings)
    }

    /// Like [`Specification::providers`].
    pub fn providers(&self) -> &[ProviderDecl] {
        self.either(|o| &o.providers, Specification::providers)
    }

    /// Like [`Specification::nodes`].
    pub fn nodes(&self) -> &[Arc<NodeDecl>] {
        self.either(|o| &o.nodes, Specification::nodes)
    }

    /// Like [`Specification::ephemerals`].
    pub fn ephemerals(&self) -> &[EphemeralDecl] {
        self.either(|o| o.ephemerals.as_slice(), Specification::ephemerals)
    }

    /// Like [`Specification::attribute_reads`].
    pub fn attribute_reads(&self) -> &AttributeReads {
        self.either(|o| &o.reads, Specification::attribute_reads)
    }

    /// Returns the names of the environment variables that `#Env` read.
    pub fn variables(&self) -> Vec<String> {
        let answers = self.either(|o| &o.answers, Specification::answers);
        let sensitive = self
            .ephemerals()
            .iter()
            .filter_map(|decl| match &decl.what {
                Ephemeral::Sensitive(name) => Some(name),
                _ => None,
            });
        answers.variables.keys().chain(sensitive).cloned().collect()
    }

    /// Like [`Specification::needs`].
    pub fn needs(&self) -> &Needs {
        self.either(|o| &o.needs, Specification::needs)
    }

    /// Like [`Specification::open_secrets`].
    ///
    /// # Errors
    /// See [`Specification::open_secrets`].
    pub fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        self.has_secrets = true;
        if let Some(specification) = &mut self.specification {
            return specification.open_secrets();
        }
        let secrets = secrets(&self.options.environment, self.ephemerals())?;
        Ok(secrets.into_iter().map(|(_, value)| value).collect())
    }

    /// Like [`Specification::open_containers`].
    pub fn open_containers(&self) -> &[OpenContainer] {
        self.either(|o| o.open.as_slice(), Specification::open_containers)
    }

    /// Like [`Specification::plan_warnings`].
    pub fn warnings(&self) -> Vec<String> {
        self.either(|it| it.warnings.clone(), Specification::plan_warnings)
    }

    /// Returns true if the values of nodes may still decide which nodes exist.
    pub fn waits(&self) -> bool {
        self.open_containers().iter().any(OpenContainer::waits)
    }

    /// Like [`Specification::resolve_containers`].
    ///
    /// # Errors
    /// See [`Specification::resolve_containers`].
    pub fn resolve_containers(&mut self, recorded: &mut Recorded<'_>) -> Result<(), SpecErrors> {
        if !self.waits() {
            return Ok(());
        }
        self.replace(|specification| specification.resolve_containers(recorded))
    }

    /// Like [`Specification::discover_again`].
    ///
    /// # Errors
    /// See [`Specification::discover_again`].
    pub fn discover_again(&mut self) -> Result<(), SpecErrors> {
        self.replace(Specification::discover_again)
    }

    /// Evaluates the same files again, without any values of nodes.
    ///
    /// # Errors
    /// See [`CachedConfig::specification`].
    pub fn reload(&mut self) -> Result<(), SpecErrors> {
        self.specification = None;
        self.replace(Ok)
    }

    /// Replaces the specification by one that may have other nodes, and so drops all input digests.
    fn replace(
        &mut self,
        next: impl FnOnce(Specification) -> Result<Specification, SpecErrors>,
    ) -> Result<(), SpecErrors> {
        self.specification()?;
        let specification = self.specification.take().expect("it was just evaluated");
        self.specification = Some(next(specification)?);
        self.digests = InputDigests::default();
        self.digests.nodes.resize(self.nodes().len(), None);
        Ok(())
    }

    /// Like [`Specification::former_names`]. Empty if the specification is not evaluated, because
    /// it has no open containers then.
    pub fn former_names(&self) -> Vec<FormerName> {
        self.either(|_| Vec::new(), Specification::former_names)
    }

    /// Like [`Specification::import_ids`]. Empty if the specification is not evaluated.
    pub fn import_ids(&self) -> Vec<Option<String>> {
        self.either(|_| Vec::new(), Specification::import_ids)
    }

    /// Starts a plain evaluation of the same files. Returns `None` for a specification that was
    /// passed to [`CachedConfig::of`].
    ///
    /// # Errors
    /// See [`PlainEvaluation::load`].
    pub fn plain_evaluation(
        &self,
        answers: Vec<Answer>,
    ) -> Result<Option<PlainEvaluation>, SpecErrors> {
        let load = |files| PlainEvaluation::load(&Disk::of(files), &self.options, answers);
        self.files.as_ref().map(load).transpose()
    }

    /// Like [`Specification::outputs`].
    pub fn outputs(&self) -> &[OutputDecl] {
        self.either(|o| &o.outputs, Specification::outputs)
    }

    /// Like [`Specification::rules`].
    pub fn rules(&self) -> &Rules {
        self.either(|o| &o.rules, Specification::rules)
    }

    /// Like [`Specification::counts`].
    pub fn counts(&self) -> Counts {
        self.either(|o| o.counts, Specification::counts)
    }

    /// Like [`Specification::fingerprint`].
    pub fn fingerprint(&self) -> &str {
        self.either(|o| o.fingerprint.whole.as_str(), Specification::fingerprint)
    }

    /// Returns the SHA-256 of each file that the fingerprint covers, by its path in the module.
    pub fn files(&self) -> &BTreeMap<String, String> {
        &self
            .either(|o| &o.fingerprint, |fresh| &fresh.fingerprint)
            .files
    }

    /// Like [`Specification::dependencies`].
    pub fn dependencies(&self, address: &Address) -> Vec<Address> {
        if let Some(specification) = &self.specification {
            return specification.dependencies(address).to_vec();
        }
        let Some(summary) = &self.summary else {
            return Vec::new();
        };
        if let Some(at) = summary.providers.iter().position(|p| p.address == *address) {
            return summary.provider_dependencies[at].clone();
        }
        let index = summary
            .nodes
            .iter()
            .position(|node| node.address == *address);
        index.map_or_else(Vec::new, |index| self.dependencies_at(index))
    }

    /// Like [`CachedConfig::dependencies`], for the node with this index in
    /// [`CachedConfig::nodes`].
    pub fn dependencies_at(&self, index: usize) -> Vec<Address> {
        let saved = |summary: &ConfigSummary| {
            let indexes = summary.dependencies[index].iter();
            indexes
                .map(|above| summary.nodes[*above as usize].address.clone())
                .collect()
        };
        self.either(saved, |fresh| {
            fresh.dependencies(&fresh.nodes()[index].address).to_vec()
        })
    }

    fn either<'a, T>(
        &'a self,
        saved: impl FnOnce(&'a ConfigSummary) -> T,
        fresh: impl FnOnce(&'a Specification) -> T,
    ) -> T {
        match (&self.specification, &self.summary) {
            (Some(specification), _) => fresh(specification),
            (None, Some(summary)) => saved(summary),
            (None, None) => unreachable!("it is loaded one way or the other"),
        }
    }

    /// Returns the cached input digest of a subject.
    pub fn cached_digest(&self, subject: Subject<'_>) -> Option<InputDigest> {
        match subject {
            Subject::Node(index) => *self.digests.nodes.get(index)?,
            Subject::Output(name) => self.digests.outputs.get(name).copied(),
        }
    }

    /// Caches an input digest.
    pub fn cache_digest(&mut self, subject: Subject<'_>, digest: InputDigest) {
        let old = match subject {
            Subject::Node(index) => match self.digests.nodes.get_mut(index) {
                Some(kept) => kept.replace(digest),
                None => return,
            },
            Subject::Output(name) => self.digests.outputs.insert(name.to_owned(), digest),
        };
        self.news |= old != Some(digest);
    }

    /// Returns the cached configuration of a provider instance.
    pub fn configured(&self, key: &str) -> Option<&Configured> {
        self.digests.providers.get(key)
    }

    /// Caches the configuration of a provider instance.
    pub fn configure(&mut self, key: &str, configured: Configured) {
        let old = self
            .digests
            .providers
            .insert(key.to_owned(), configured.clone());
        self.news |= old != Some(configured);
    }

    /// Saves the new digests.
    ///
    /// # Errors
    /// Fails if the cache can't be written. Earlier entries are not lost.
    pub fn save(&mut self) -> std::io::Result<()> {
        let (Some(cache), Some(seen), true) = (&self.cache, &self.seen, self.news) else {
            return Ok(());
        };
        let summary = match (&self.summary, &self.specification) {
            (Some(summary), _) => Cow::Borrowed(summary),
            (None, Some(specification)) => Cow::Owned(specification.summary()),
            (None, None) => return Ok(()),
        };
        let mut remote = summary.answers.remote.iter();
        if summary.settings.state.has_keys() || remote.any(|(location, _)| location.has_keys()) {
            // Keys are never saved, so each command has to evaluate them.
            return Ok(());
        }
        cache.write(&self.options, &(seen, &self.digests, &summary))?;
        self.news = false;
        Ok(())
    }
}

#[cfg(test)]
mod tests;
