//! Evaluates the provisioners of an object that is created or destroyed.

use super::EvalState;
use pravo_model::Data;
use pravo_model::command::ProvisionerPhase;
use pravo_plan::Change;
use pravo_spec::SpecErrors;
use pravo_spec::terraform::{Command, Provisioned};
use std::sync::Arc;

impl EvalState {
    pub(crate) fn commands(
        &mut self,
        change: &Change,
        when: ProvisionerPhase,
        object: &Data,
    ) -> Result<Vec<Command>, SpecErrors> {
        if when == ProvisionerPhase::Create {
            let graph = Arc::clone(&self.graph);
            let index = self.index(&change.address)?;
            self.fill(graph.graph.upstream(index))?;

            self.learn(index, object);
            let filled = self.spec.language()?.fill(
                &change.address,
                &graph.nodes[index].typed.schema,
                object,
            );
            self.redact_errors(filled)?;
            self.note_answer(index, object);
        }

        let record = self.input.records.get(&change.address);
        let commands = self.spec.language()?.commands(Provisioned {
            module: record.and_then(|it| it.extras.destroy_commands.as_deref()),
            when,
            address: &change.address,
            type_name: &change.type_name,
            block: &change.schema,
            object,
            sensitive: &change.extras.sensitive_before,
        });
        self.redact_errors(commands)
    }
}
