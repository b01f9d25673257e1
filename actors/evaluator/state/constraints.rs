//! Checks the values that a provider chose against the constraints of the specification.

use super::EvalState;
use pravo_spec::SpecErrors;
use pravo_state::Data;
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
        let mut checked = self.spec.fill(address, &node.typed.schema, &object);
        if let Some(error) = checked
            .as_mut()
            .err()
            .and_then(|errors| errors.0.last_mut())
        {
            error.add_help(format!(
                "{address} leaves this value open, and what its provider picks does not meet the \
                 constraint; set the value"
            ));
        }
        self.discreet(checked)
    }
}
