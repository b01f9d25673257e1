//! Uses the evaluation cache to skip nodes whose inputs are unchanged.
//!
//! An input digest covers the inputs (the schemas, and the records of all dependencies) and the
//! result. It includes the identity of the record that it confirms, which only the state holds, so
//! it reveals nothing to someone without the state.

use super::{EvalState, PublishedValue};
use crate::graph::TypedSchema;
use crate::graph::ephemerals::EphemeralReader;
use pravo_plan::OutputValue;

use pravo_model::{Address, ProviderConfig, Record, hash, json};
use pravo_spec::OutputDecl;
use pravo_spec::saved::{Configured, InputDigest, Subject};
use sha2::{Digest, Sha256};

/// A hasher that prefixes each part with its length.
#[derive(Default)]
struct Tally(Sha256);

impl Tally {
    fn add(&mut self, part: &[u8]) -> &mut Self {
        self.0.update((part.len() as u64).to_le_bytes());
        self.0.update(part);
        self
    }

    fn done(self) -> InputDigest {
        self.0.finalize().into()
    }
}

impl EvalState {
    /// Returns true if the cache shows that a node's configuration has the recorded hash.
    pub(super) fn is_cached_node(&self, index: usize, record: &Record) -> bool {
        let saved = self.spec.cached_digest(Subject::Node(index));
        saved.is_some() && saved == self.cached_digest(index, record, &record.config_hash)
    }

    /// Caches that a node's configuration has this hash.
    pub(super) fn cache_digest(&mut self, index: usize, hash: &str) {
        let Some(record) = self.record(index) else {
            return;
        };
        if record.config_hash == hash
            && let Some(digest) = self.cached_digest(index, record, hash)
        {
            self.spec.cache_digest(Subject::Node(index), digest);
        }
    }

    /// Returns the digest that links a node's inputs to the hash of its configuration.
    fn cached_digest(&self, index: usize, record: &Record, hash: &str) -> Option<InputDigest> {
        let mut tally = Tally::default();
        tally.add(&self.nodes[index].inputs?);
        identity(&mut tally, record);
        tally.add(hash.as_bytes());
        Some(tally.done())
    }

    /// Returns the digest of all inputs of a node, or `None` while one of them waits for an apply.
    pub(super) fn inputs(&self, index: usize) -> Option<InputDigest> {
        let node = &self.graph.nodes[index];
        let mut upstream = self.graph.graph.upstream(index).iter();
        if !self.graph.conventions.caches_evaluation()
            || self
                .graph
                .ephemerals
                .is_volatile(EphemeralReader::Node(index))
            || upstream.any(|up| self.nodes[*up].is_pending())
        {
            return None;
        }
        let mut tally = Tally::default();
        tally.add(node.typed.digest());
        self.add_values(&mut tally, self.graph.graph.upstream(index))?;
        Some(tally.done())
    }

    /// Hashes the values of nodes, and their own inputs.
    fn add_values(&self, tally: &mut Tally, indexes: &[usize]) -> Option<()> {
        for up in indexes {
            let state = &self.nodes[*up];
            let node = &self.graph.nodes[*up];
            tally.add(node.decl.address.as_str().as_bytes());
            tally.add(&state.inputs?);
            tally.add(&self.value_digest(*up)?);
        }
        Some(())
    }

    /// Returns the digest of the values of a node, which is computed once for all its dependents.
    fn value_digest(&self, index: usize) -> Option<InputDigest> {
        let state = &self.nodes[index];
        *state.value_digest.get_or_init(|| {
            let mut tally = Tally::default();
            match &state.published {
                PublishedValue::Same => {
                    let record = self.record(index)?;
                    identity(&mut tally, record);
                    tally.add(record.attributes.text().as_bytes());
                    tally.add(&record.schema_version.to_le_bytes());
                }
                PublishedValue::Planned {
                    object,
                    pending: false,
                    ..
                } => {
                    let block = &self.graph.nodes[index].typed.schema.block;
                    tally.add(hash::config_hash(object, block, &[]).ok()?.as_bytes());
                }
                _ => return None,
            }
            Some(tally.done())
        })
    }

    fn inputs_of(&self, typed: Option<&TypedSchema>, addresses: &[Address]) -> Option<InputDigest> {
        let indexes: Option<Vec<usize>> = addresses.iter().map(|a| self.graph.index(a)).collect();
        let mut tally = Tally::default();
        if let Some(typed) = typed {
            tally.add(typed.digest());
        }
        self.add_values(&mut tally, &indexes?)?;
        Some(tally.done())
    }

    /// Returns the cached configuration digest of a provider instance, if its inputs are unchanged.
    pub(super) fn cached_provider(&self, key: &str) -> Option<Configured> {
        let inputs = self.instance_inputs(key)?;
        self.spec
            .configured(key)
            .filter(|kept| kept.inputs == inputs)
    }

    /// Caches the configuration digest of a provider instance.
    pub(super) fn keep_provider(&mut self, key: &str, summary: ProviderConfig) {
        if let Some(inputs) = self.instance_inputs(key) {
            self.spec.configure(key, Configured { inputs, summary });
        }
    }

    fn instance_inputs(&self, key: &str) -> Option<InputDigest> {
        let instance = self.graph.instances.get(key)?;
        if self
            .graph
            .ephemerals
            .is_volatile(EphemeralReader::Instance(key))
        {
            return None;
        }
        self.inputs_of(Some(&instance.config), &instance.dependencies)
    }

    /// Returns true if the cache shows that an output has its recorded value.
    pub(super) fn is_cached(&self, decl: &OutputDecl, recorded: &OutputValue) -> bool {
        let digest = self.output_digest(decl, recorded);
        let name = decl.address.as_str();
        digest.is_some() && self.spec.cached_digest(Subject::Output(name)) == digest
    }

    /// Caches that an output has this value.
    pub(super) fn cache_output_digest(&mut self, decl: &OutputDecl, output: &OutputValue) {
        if let Some(digest) = self.output_digest(decl, output) {
            let name = decl.address.as_str();
            self.spec.cache_digest(Subject::Output(name), digest);
        }
    }

    /// Returns the digest that links an output's inputs to its value. A secret that is written in
    /// the specification gets none, because no record would salt it.
    fn output_digest(&self, decl: &OutputDecl, output: &OutputValue) -> Option<InputDigest> {
        if output.sensitive && decl.dependencies.is_empty() {
            return None;
        }
        if !self.graph.ephemerals.list.is_empty() {
            let mut outputs = self.graph.outputs.iter();
            let index = outputs.position(|output| output.address == decl.address)?;
            if self
                .graph
                .ephemerals
                .is_volatile(EphemeralReader::Output(index))
            {
                return None;
            }
        }
        let kind = output.kind.as_ref().map(json::type_to_json);
        let text = serde_json::json!([json::to_plain(&output.value).ok()?, kind]).to_string();
        let mut tally = Tally::default();
        tally.add(&self.inputs_of(None, &decl.dependencies)?);
        tally.add(&[u8::from(output.sensitive)]);
        tally.add(text.as_bytes());
        Some(tally.done())
    }
}

/// Hashes the identity and the content of a record.
fn identity(tally: &mut Tally, record: &Record) {
    let generation = record.generation.as_ref().map_or("", |g| g.as_str());
    tally.add(generation.as_bytes());
    tally.add(&record.revision.to_le_bytes());
}
