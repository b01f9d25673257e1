//! The secrets that a run knows, and which of them went into each node and provider.

use super::{EvalState, PublishedValue};
use crate::graph::ResourceGraph;
use crate::secrets::{NodeSecrets, Secrets, strings};
use pravo_model::{Address, Block, Data, Mode, Record};
use pravo_spec::{SensitiveInputs, SpecErrors};
use rustc_hash::FxHashMap;
use std::sync::Arc;

/// The secrets that went into a node and into its provider.
#[derive(Clone, Default)]
pub(crate) struct GivenSecrets {
    /// Those of the node, if its configuration was evaluated.
    pub(crate) node: Option<Arc<NodeSecrets>>,
    pub(crate) provider: Arc<NodeSecrets>,
}

impl GivenSecrets {
    /// Returns true if neither the node nor its provider got a secret.
    pub(crate) fn is_empty(&self) -> bool {
        self.provider.is_empty() && self.node.as_ref().is_none_or(|node| node.is_empty())
    }
}

/// Tracks where sensitive values flow.
#[derive(Default)]
pub(super) struct SecretFlow {
    /// True if a variable or a schema of the specification is sensitive.
    has_sources: bool,
    nodes: FxHashMap<Address, Arc<NodeSecrets>>,
    providers: FxHashMap<String, Arc<NodeSecrets>>,
    /// The sensitive strings that Terraform's language has met, which other values may contain.
    seen: Secrets,
    /// The objects that this plan has read for the records that mark something.
    refreshed: FxHashMap<Address, Arc<Data>>,
}

impl SecretFlow {
    /// Looks for sensitive variables and schemas in the graph of a round.
    pub(super) fn add_sources(&mut self, graph: &ResourceGraph) {
        let mut providers = graph.instances.values();
        self.has_sources |= graph.conventions.contains_hcl
            || !graph.with_secrets.is_empty()
            || !graph.ephemerals.list.is_empty()
            || providers.any(|instance| instance.config.has_secrets);
    }

    /// Finds the secrets that the sensitive values of a configuration contain, such as a password
    /// in a text of YAML.
    fn add_origins(&mut self, inputs: &mut SensitiveInputs) {
        for text in inputs.newly_seen.drain(..) {
            self.seen.whole(&text);
        }

        let texts = inputs.values.iter().filter_map(|(_, it)| it.as_str());
        for form in texts.flat_map(|it| self.seen.found_in(it)) {
            let unescaped = serde_json::from_str(&format!("\"{form}\""));
            let forms = [form.to_owned()].into_iter().chain(unescaped);
            inputs.origins.extend(forms.map(Data::String));
        }
    }
}

impl EvalState {
    /// Returns the sensitive values of records, objects and configurations. They are collected on
    /// the first call and kept up to date from then on.
    pub(crate) fn secrets(&mut self) -> Arc<Secrets> {
        if let Some(secrets) = &self.secrets {
            return Arc::clone(secrets);
        }
        let mut secrets = self.hidden.clone();
        for index in self.graph.with_secrets.iter().copied() {
            if let Ok(Some(object)) = self.value(index) {
                secrets.take(&self.graph.nodes[index].typed.schema.block, &object);
            }
        }
        let records = &self.input.records;
        let declared = records.with_secrets().filter_map(|index| records.at(index));
        for record in declared.chain(records.undeclared()) {
            if let Some(typed) = self.graph.type_of(record)
                && (typed.has_secrets || !record.extras.sensitive.is_empty())
                && let Ok(object) = typed.object(record)
            {
                secrets.take(&typed.block, &object);
                secrets.take_recorded(record, &object);
            }
        }
        let secrets = Arc::new(secrets);
        self.secrets = Some(Arc::clone(&secrets));
        secrets
    }

    /// Collects the secrets again, because the records have changed.
    pub(super) fn reset_secrets(&mut self) {
        self.secrets = None;
        self.flow.refreshed.clear();
        if let Some(log) = self.log_mask.clone() {
            let secrets = self.secrets();
            log.hide(|logged| logged.join(&secrets));
        }
    }

    /// Returns the secrets that went into a node and into a provider instance.
    pub(crate) fn given_secrets(&self, address: &Address, provider_key: &str) -> GivenSecrets {
        let provider = self.flow.providers.get(provider_key);
        GivenSecrets {
            node: self.flow.nodes.get(address).cloned(),
            provider: provider.cloned().unwrap_or_default(),
        }
    }

    /// Checks that no label in the addresses of these nodes is made from a sensitive value.
    ///
    /// # Errors
    /// A label that is made from a sensitive value, or a configuration that can't be evaluated.
    pub(crate) fn check_labels(&mut self, nodes: &[Address]) -> Result<(), SpecErrors> {
        if !self.has_secrets() || nodes.is_empty() {
            return Ok(());
        }
        for node in &self.graph.nodes {
            self.spec
                .language()?
                .know(&node.decl.address, &node.typed.schema);
        }
        let checked = self.spec.language()?.check_labels(nodes);
        self.redact_errors(checked)
    }

    fn has_secrets(&self) -> bool {
        self.flow.has_sources || self.input.records.with_secrets().next().is_some()
    }

    /// Notes the secrets in the configuration of a node, which has just been evaluated.
    pub(super) fn note_config(&mut self, index: usize, config: &Data) -> Result<(), SpecErrors> {
        if !self.has_secrets() {
            return Ok(());
        }
        let graph = Arc::clone(&self.graph);
        let (address, block) = (graph.graph.address(index), &graph.nodes[index].typed.block);
        let inputs = self.sensitive_inputs(address)?;
        let mut secrets = self.hide_inputs(block, config, inputs);
        if let Some((record, object)) = self.record_with_secrets(index) {
            secrets.add_record(block, record, &object);
        }
        self.flow.nodes.insert(address.clone(), Arc::new(secrets));
        Ok(())
    }

    /// Takes the values that a refresh has found at the paths that a record marks. Somebody may
    /// have rotated such a secret.
    pub(super) fn note_refreshed(&mut self, index: usize, published: &PublishedValue) {
        let found = match published {
            PublishedValue::Planned {
                object,
                pending: false,
                ..
            } => object,
            PublishedValue::Planned {
                before: Some(object),
                ..
            } => object,
            _ => return,
        };
        let record = self.input.records.at(index);
        let Some(record) = record.filter(|it| it.mode == Mode::Managed) else {
            return;
        };
        if record.extras.sensitive.is_empty() {
            return;
        }

        let record = record.value.clone();
        if let Some(secrets) = self.flow.nodes.get_mut(&record.addr) {
            let block = &self.graph.nodes[index].typed.block;
            Arc::make_mut(secrets).add_record(block, &record, found);
        }
        self.hide(|secrets| secrets.take_recorded(&record, found));
        self.flow.refreshed.insert(record.addr, Arc::clone(found));
    }

    /// Returns true if the configuration of a node, which has just been evaluated, makes a recorded
    /// value sensitive that the record does not mark.
    pub(super) fn lacks_marks(&self, index: usize) -> bool {
        let secrets = self.flow.nodes.get(self.graph.graph.address(index));
        let secrets = secrets.filter(|secrets| !secrets.is_empty());
        let Some((secrets, record)) = secrets.zip(self.record(index)) else {
            return false;
        };
        let object = self.recorded(index).ok().flatten();
        object.is_some_and(|object| secrets.has_unmarked_part(record, &object))
    }

    /// Notes the secrets in the configuration of an ephemeral resource or a function call.
    pub(super) fn note_ephemeral_config(
        &mut self,
        address: &Address,
        block: &Block,
        config: &Data,
    ) -> Result<(), SpecErrors> {
        let inputs = self.sensitive_inputs(address)?;
        self.hide_inputs(block, config, inputs);
        Ok(())
    }

    /// Notes the secrets in the configuration of a provider instance.
    pub(super) fn note_provider_config(
        &mut self,
        key: &str,
        block: &Block,
        config: &Data,
    ) -> Result<(), SpecErrors> {
        if !self.has_secrets() {
            return Ok(());
        }
        let inputs = self.spec.language()?.sensitive_provider_inputs(key);
        let mut secrets = self.hide_inputs(block, config, inputs);
        if let Some(earlier) = self.flow.providers.get(key) {
            secrets.add_secrets(earlier);
        }
        self.flow
            .providers
            .insert(key.to_owned(), Arc::new(secrets));
        Ok(())
    }

    /// Notes which parts of an object are sensitive for the nodes that read it.
    pub(super) fn note_answer(&mut self, index: usize, object: &Data) {
        if !self.has_secrets() {
            return;
        }
        let node = &self.graph.nodes[index];
        let (address, block) = (&node.decl.address, &node.typed.block);
        let given = self.given_secrets(address, &node.decl.resource_type.provider_key);
        let secrets = given.node.or_else(|| {
            let (record, recorded) = self.record_with_secrets(index)?;
            Some(Arc::new(NodeSecrets::of_record(block, record, &recorded)))
        });
        let mut paths = Vec::new();
        if let Some(secrets) = secrets {
            secrets.mark(&given.provider, block, object, &mut paths);
        }

        // If the root can't be evaluated, the error is reported when a value is needed.
        if let Ok(root) = self.spec.language() {
            root.mark(address, paths);
        }
    }

    /// Masks the sensitive attributes of an object from now on.
    pub(super) fn learn(&mut self, index: usize, object: &Data) {
        let typed = Arc::clone(&self.graph.nodes[index].typed);
        if typed.has_secrets {
            self.hide(|secrets| secrets.take(&typed.block, object));
        }
    }

    /// Masks the sensitive attributes of an ephemeral resource from now on. The log gets none of
    /// its results, because they must not be recorded.
    pub(super) fn learn_ephemeral(&mut self, block: &Block, result: &Data) {
        self.hide(|secrets| secrets.take(block, result));
        let Some(log) = &self.log_mask else {
            return;
        };
        log.hide(|secrets| {
            let computed = block
                .attributes
                .iter()
                .filter(|a| a.computed)
                .map(|a| &a.name);
            let names = computed.chain(block.blocks.iter().map(|nested| &nested.name));
            for text in names.filter_map(|name| result.get(name)).flat_map(strings) {
                secrets.text(&text);
            }
        });
    }

    /// Lets `add` extend the secrets that messages and the log mask.
    fn hide(&mut self, add: impl Fn(&mut Secrets)) {
        add(&mut self.hidden);
        if let Some(secrets) = &mut self.secrets {
            add(Arc::make_mut(secrets));
        }
        if let Some(log) = &self.log_mask {
            log.hide(add);
        }
    }

    /// Masks the secrets of a configuration in messages from now on, and returns them.
    fn hide_inputs(
        &mut self,
        block: &Block,
        config: &Data,
        mut inputs: SensitiveInputs,
    ) -> NodeSecrets {
        self.flow.add_origins(&mut inputs);
        let given = NodeSecrets::of_config(block, config, inputs);
        self.hide(|secrets| {
            secrets.take(block, config);
            given.secrets().for_each(|text| secrets.text(text));
        });
        given
    }

    fn sensitive_inputs(&mut self, address: &Address) -> Result<SensitiveInputs, SpecErrors> {
        Ok(self.spec.language()?.sensitive_inputs(address))
    }

    /// Returns the record of a node with its object, if that may hold a secret.
    fn record_with_secrets(&self, index: usize) -> Option<(&Record, Data)> {
        let record = self.record(index)?;
        if record.extras.sensitive.is_empty() && !self.graph.nodes[index].typed.has_secrets {
            return None;
        }
        match self.flow.refreshed.get(&record.addr) {
            Some(found) => Some((record, Data::clone(found))),
            None => Some((record, self.recorded(index).ok()??)),
        }
    }
}
