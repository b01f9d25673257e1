//! The parts of the evaluator that only `pravo test` needs.

use super::{EvalState, PublishedValue};
use crate::secrets::Secrets;
use pravo_model::Mode;
use pravo_model::mock::is_mock;
use pravo_spec::{Language, SpecErrors};

/// A function that looks at a root after a plan or an apply. It gets the secrets to mask.
pub(crate) type Inspection = Box<dyn FnOnce(&mut dyn Language, &Secrets) + Send>;

impl EvalState {
    /// Fills in the values of all nodes that have any, and lets a function look at the root.
    pub(crate) fn inspect(&mut self, look: Inspection) -> Result<(), SpecErrors> {
        let failed = (0..self.nodes.len())
            .filter(|it| matches!(self.nodes[*it].published, PublishedValue::Failed));
        let is_blocked = self.graph.graph.reachable(failed);

        let mut nodes = self.graph.sorted.clone();
        nodes.retain(|it| !is_blocked[*it] && !self.graph.undecided.holds(*it));
        self.fill(&nodes)?;

        let secrets = self.secrets();
        look(self.spec.language()?, &secrets);
        Ok(())
    }

    /// Fails if a mocked object would go to a real provider, or a real one to a mock.
    pub(super) fn keep_mocks_apart(&self, index: usize) -> Result<(), SpecErrors> {
        let decl = &self.graph.nodes[index].decl;
        let Some(record) = self.record(index).filter(|it| it.mode == Mode::Managed) else {
            return Ok(());
        };

        let problem = match (
            is_mock(&record.origin.provider_key),
            is_mock(&decl.resource_type.provider_key),
        ) {
            (true, false) => {
                "an earlier run has mocked its object, so a real provider can't take it"
            }
            (false, true) => {
                "an earlier run has made a real object, which a mock would leave behind"
            }
            _ => return Ok(()),
        };
        let text = format!(
            "{}: {problem}; put the two runs into different files",
            decl.address
        );
        Err(SpecErrors::at(text, decl.position.as_ref()))
    }
}
