//! Checks the values that a provider chose against the constraints of the specification.

use super::EvalState;
use pravo_model::{Data, Diagnostic};
use pravo_spec::SpecErrors;
use std::sync::Arc;

impl EvalState {
    /// Checks an object of a node, or its record for `None`, even if nothing reads the node.
    ///
    /// # Errors
    /// Fails if the provider chose a value, or left one null, that a constraint does not allow.
    pub(crate) fn check_answer(
        &mut self,
        index: usize,
        object: Option<Arc<Data>>,
    ) -> Result<(), SpecErrors> {
        if !self.nodes[index].has_open_constraints {
            return Ok(());
        }
        let Some(object) = object.or(self.recorded(index)?.map(Arc::new)) else {
            return Ok(());
        };
        self.learn(index, &object);
        let object = self.for_readers(index, object)?;
        let node = &self.graph.nodes[index];
        let address = &node.decl.address;
        let checked = self
            .spec
            .language()?
            .check_answer(address, &node.typed.schema, &object);
        self.redact_errors(checked)
    }

    /// Checks the conditions of a Terraform folder with the values of these nodes. Returns the
    /// warnings.
    pub(crate) fn check_conditions(
        &mut self,
        nodes: &[usize],
    ) -> Result<Vec<Diagnostic>, SpecErrors> {
        self.fill(nodes)?;
        let checked = self
            .spec
            .evaluated()
            .map_or(Ok(Vec::new()), |root| root.check());

        let mut warnings = self.redact_errors(checked)?;
        for warning in &mut warnings {
            let secrets = self.secrets();
            warning.map_texts(&|text| secrets.mask(text));
        }
        Ok(warnings)
    }
}
