//! The secrets that a run knows.

use super::Desk;
use crate::secrets::Secrets;
use pravo_spec::SpecErrors;
use pravo_state::{Address, AttributePath, Data};
use std::sync::Arc;

impl Desk {
    /// Collects the sensitive values of records, of planned and made objects, and of the
    /// configurations of providers. Gathered when a provider first says something, and kept up to
    /// date from then on.
    pub(crate) fn secrets(&mut self) -> Arc<Secrets> {
        if let Some(secrets) = &self.secrets {
            return Arc::clone(secrets);
        }
        let mut secrets = self.hidden.clone();
        for place in self.estate.with_secrets.iter().copied() {
            if let Ok(Some(object)) = self.value(place) {
                secrets.take(&self.estate.nodes[place].typed.schema.block, &object);
            }
        }
        for place in self.input.records.with_secrets() {
            if let (Some(record), Ok(Some(object))) = (self.record(place), self.recorded(place)) {
                secrets.take_recorded(record, &object);
            }
        }
        for (key, provider) in &self.providers {
            if let Some(instance) = self.estate.instances.get(key) {
                secrets.take(&instance.config.schema.block, &provider.config);
            }
        }
        let secrets = Arc::new(secrets);
        self.secrets = Some(Arc::clone(&secrets));
        secrets
    }

    /// The parts of these nodes that are made from sensitive values.
    ///
    /// # Errors
    /// The errors of the specification that keep a value from being evaluated.
    pub(crate) fn made_of_secrets(
        &mut self,
        nodes: &[Address],
    ) -> Result<Vec<Vec<AttributePath>>, SpecErrors> {
        for node in &self.estate.nodes {
            self.spec.know(&node.decl.address, &node.typed.schema);
        }
        let checked = self.spec.check_labels(nodes);
        self.discreet(checked)?;
        let nodes = nodes.iter().map(|node| self.spec.secrets(node)).collect();
        self.discreet(nodes)
    }

    /// Adds the secrets of an object that a node has from now on.
    pub(super) fn learn(&mut self, place: usize, object: &Data) {
        let typed = &self.estate.nodes[place].typed;
        if let Some(secrets) = &mut self.secrets
            && typed.has_secrets
        {
            Arc::make_mut(secrets).take(&typed.schema.block, object);
        }
    }
}
