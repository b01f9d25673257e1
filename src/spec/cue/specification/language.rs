//! Makes CUE a [`Language`].

use super::{FormerName, Reference, SensitiveInputs, Specification};
use crate::terraform::{Command, Provisioned};
use crate::{Declarations, Language, OutputValue, Position, RemoteRead, SpecErrors};
use pravo_model::{Address, AttributePath, Data, Diagnostic, Schema, SecretOrigins};

impl Language for Specification {
    fn declarations(&self) -> Declarations {
        self.summary()
    }

    fn warnings(&self) -> Vec<Diagnostic> {
        Self::warnings(self).cloned().collect()
    }

    fn evaluate_config(&mut self, address: &Address, schema: &Schema) -> Result<Data, SpecErrors> {
        Self::evaluate_config(self, address, schema)
    }

    fn provider_config(&mut self, key: &str, schema: &Schema) -> Result<Data, SpecErrors> {
        Self::provider_config(self, key, schema)
    }

    fn output(&mut self, name: &str) -> Result<OutputValue, SpecErrors> {
        Self::output(self, name)
    }

    fn import(&mut self, address: &Address) -> Result<Data, SpecErrors> {
        Self::import(self, address)
    }

    fn fill(
        &mut self,
        address: &Address,
        schema: &Schema,
        object: &Data,
    ) -> Result<(), SpecErrors> {
        Self::fill(self, address, schema, object)
    }

    fn remote_reads(&mut self) -> Vec<RemoteRead> {
        Self::remote_reads(self)
    }

    fn remote_reads_of(&mut self, address: &Address) -> Vec<RemoteRead> {
        Self::remote_reads_of(self, address)
    }

    fn forget(&mut self, address: &Address) {
        self.empty(address);
    }

    fn forget_values(&mut self) {
        Self::forget_values(self);
    }

    fn has_open_constraints(&self, address: &Address) -> bool {
        Self::has_open_constraints(self, address)
    }

    fn check_answer(
        &mut self,
        address: &Address,
        schema: &Schema,
        object: &Data,
    ) -> Result<(), SpecErrors> {
        if let Some(node) = self.called_node(address) {
            Self::fill(self, address, schema, object)?;
            return self.calls.check_postconditions(node);
        }
        Self::fill(self, address, schema, object).map_err(|mut errors| {
            if let Some(error) = errors.0.last_mut() {
                error.add_help(format!(
                    "{address} leaves this value open, and what its provider picks does not meet \
                     the constraint; set the value"
                ));
            }
            errors
        })
    }

    fn set_pending(&mut self, address: &Address, is_pending: bool) {
        if let Some(node) = self.called_node(address) {
            self.calls.set_pending(node, is_pending);
        }
    }

    fn mark(&mut self, address: &Address, paths: Vec<AttributePath>) {
        Self::mark(self, address, paths);
    }

    fn sensitive_inputs(&mut self, address: &Address) -> SensitiveInputs {
        Self::sensitive_inputs(self, address)
    }

    fn sensitive_provider_inputs(&mut self, key: &str) -> SensitiveInputs {
        Self::sensitive_provider_inputs(self, key)
    }

    fn provider_secrets(&mut self, key: &str) -> Vec<AttributePath> {
        if self.ephemerals.is_empty() {
            return Vec::new();
        }
        Self::provider_secrets(self, key)
    }

    fn plain_parts_of_secrets(&mut self, key: &str, secrets: &[AttributePath]) -> Option<String> {
        self.calls.plain_parts(self.calls.provider(key)?, secrets)
    }

    fn secret_origins(&mut self, key: &str, secrets: &[AttributePath]) -> SecretOrigins {
        Self::secret_origins(self, key, secrets)
    }

    fn open_secrets(&mut self) -> Result<Vec<String>, SpecErrors> {
        Self::open_secrets(self)
    }

    fn position_of(&mut self, address: &Address, path: &AttributePath) -> Option<Position> {
        Self::position_of(self, address, path)
    }

    fn references(&mut self, address: &Address) -> Vec<Reference> {
        Self::references(self, address)
    }

    fn foreign_references(&mut self, address: &Address, config: &Data) -> Vec<Diagnostic> {
        Self::foreign_references(self, address, config)
    }

    fn triggers(&mut self, address: &Address) -> Result<Vec<Option<Data>>, SpecErrors> {
        Self::triggers(self, address)
    }

    fn former_names(&self) -> Vec<FormerName> {
        Self::former_names(self)
    }

    fn import_ids(&self) -> Vec<Option<String>> {
        Self::import_ids(self)
    }

    fn know(&mut self, address: &Address, schema: &Schema) {
        Self::know(self, address, schema);
    }

    fn check_labels(&mut self, nodes: &[Address]) -> Result<(), SpecErrors> {
        Self::check_labels(self, nodes)
    }

    fn keep_plain_addresses(&mut self, addresses: &mut Vec<Address>) {
        Self::keep_plain_addresses(self, addresses);
    }

    fn declare_again(self: Box<Self>) -> Result<Box<dyn Language>, SpecErrors> {
        Ok(Box::new(self.discover_again()?))
    }

    fn commands(&mut self, subject: Provisioned<'_>) -> Result<Vec<Command>, SpecErrors> {
        self.calls.commands(subject)
    }

    fn begin_apply(&mut self) {
        self.calls.begin_apply();
    }

    fn check(&mut self) -> Result<Vec<Diagnostic>, SpecErrors> {
        self.check_constraints()?;
        self.check_calls()
    }

    fn has_unknown_conditions(&self) -> bool {
        self.calls.has_unknown_conditions()
    }

    fn check_finished(&mut self, address: &Address) -> Result<(), SpecErrors> {
        let node = self.called_node(address);
        node.map_or(Ok(()), |node| self.calls.check_finished(node))
    }

    fn check_awaited(&mut self, address: &Address) -> Result<(), SpecErrors> {
        let node = self.called_node(address);
        node.map_or(Ok(()), |node| self.calls.check_awaited(node))
    }

    fn as_cue(&mut self) -> Option<&mut Specification> {
        Some(self)
    }
}
