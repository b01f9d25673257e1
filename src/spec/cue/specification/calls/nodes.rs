//! Answers the questions about the nodes and provider instances inside of modules.

use super::{Call, Calls, Member, Role, errors_in};
use crate::cue::specification::Specification;
use crate::cue::specification::edges::Edges;
use crate::terraform::{Command, Provisioned, flow, node_declaration};
use crate::{NodeDecl, NodeView, Position, Reference, ResourceType, SensitiveInputs, SpecErrors};
use pravo_model::{Address, AttributePath, Block, Data, Diagnostic, SecretOrigins};
use std::sync::Arc;

impl Specification {
    /// Returns the place of a node or an ephemeral resource, if it is in a module.
    pub(in super::super) fn called_node(&self, address: &Address) -> Option<Member> {
        if self.calls.is_empty() {
            return None;
        }
        self.links[self.number(address).ok()?].part?.as_node()
    }

    /// Checks the conditions of all modules. Returns the warnings of their `check` blocks.
    pub(crate) fn check_calls(&mut self) -> Result<Vec<Diagnostic>, SpecErrors> {
        let mut warnings = Vec::new();
        for index in 0..self.calls.list.len() {
            let Some(edges) = &self.calls.list[index].outline.checked else {
                continue;
            };
            self.carry_to(&self.calls.numbers_of(index, edges))?;

            let call = &self.calls.list[index];
            let failed = call
                .evaluation
                .check()
                .map_err(|errors| errors_in(&call.found, errors))?;
            warnings.extend(errors_in(&call.found, failed).0);
        }
        Ok(warnings)
    }
}

impl Calls {
    /// Returns the declaration of a node, with the addresses that the root has for everything.
    pub(crate) fn declaration(&self, node: Member, edges: &Edges) -> NodeDecl {
        let call = &self.list[node.call];
        let mut decl = node_declaration(
            &call.outline.nodes[node.index],
            Arc::new(call.resource_type(node.index)),
        );
        let lift = |inner: &mut Address| *inner = call.found.address.join(inner);

        lift(&mut decl.address);
        decl.extras.dependents_see = Some(NodeView::Object);
        decl.extras.sees_local_changes = true;
        if let Some(module) = &mut decl.extras.destroy_commands {
            let modules = &self.library.modules;
            let found = modules.iter().find(|(_, it)| Arc::ptr_eq(it, &call.module));
            module.extend(found.map(|(name, _)| name.as_str()));
        }
        for (watched, _) in &mut decl.extras.lifecycle.watched {
            lift(watched);
        }
        if let Some(awaited) = &mut decl.extras.awaited {
            awaited.iter_mut().for_each(lift);
            let start = self.number(node.call, Role::Start);
            awaited.extend(edges.sorted(edges.nodes[start].keys().copied()));
            awaited.sort();
        }
        decl
    }

    pub(crate) fn config(&mut self, node: Member, address: &Address) -> Result<Data, SpecErrors> {
        let call = &mut self.list[node.call];
        let config = call
            .evaluation
            .config(node.index)
            .map_err(|error| call.error(error))?;
        Ok(self.secrets.note(address, config))
    }

    /// Returns the secrets in the last configuration of a node or a provider instance.
    pub(crate) fn sensitive_inputs(&mut self, address: &Address) -> SensitiveInputs {
        self.secrets.of(address)
    }

    pub(crate) fn fill(
        &mut self,
        node: Member,
        block: &Block,
        object: &Data,
    ) -> Result<(), SpecErrors> {
        if *object == Data::Unknown {
            self.forget(node);
            return Ok(());
        }
        let call = &mut self.list[node.call];
        call.note_change();
        call.evaluation
            .fill(&call.outline.nodes[node.index].address, block, object)
            .map_err(|error| call.error(error))
    }

    pub(crate) fn forget(&mut self, node: Member) {
        let call = &mut self.list[node.call];
        call.note_change();
        call.evaluation
            .forget(&call.outline.nodes[node.index].address);
    }

    pub(crate) fn set_pending(&mut self, node: Member, is_pending: bool) {
        let call = &mut self.list[node.call];
        call.evaluation
            .set_pending(&call.outline.nodes[node.index].address, is_pending);
    }

    pub(crate) fn mark(&mut self, node: Member, paths: &[AttributePath]) {
        let call = &mut self.list[node.call];
        call.evaluation
            .suspect(&call.outline.nodes[node.index].address, paths);
    }

    /// Notes that a node or an ephemeral value of either language has another value or other marks.
    pub(crate) fn note_change(&mut self, number: usize) {
        self.flow.note_change(number);
    }

    pub(crate) fn has_object(&self, node: Member) -> bool {
        let call = &self.list[node.call];
        call.evaluation
            .has_object(&call.outline.nodes[node.index].address)
    }

    pub(crate) fn has_postconditions(&self, node: Member) -> bool {
        self.list[node.call]
            .evaluation
            .has_postconditions(node.index)
    }

    pub(crate) fn check_postconditions(&self, node: Member) -> Result<(), SpecErrors> {
        let call = &self.list[node.call];
        call.evaluation
            .check_postconditions(node.index)
            .map_err(|error| call.error(error))
    }

    pub(crate) fn has_unknown_conditions(&self) -> bool {
        let mut calls = self.list.iter();
        calls.any(|call| call.evaluation.has_unknown_conditions())
    }

    pub(crate) fn check_finished(&self, node: Member) -> Result<(), SpecErrors> {
        let call = &self.list[node.call];
        let checked = call.evaluation.check_finished(node.index);
        checked.map_err(|error| call.error(error))
    }

    pub(crate) fn check_awaited(&mut self, node: Member) -> Result<(), SpecErrors> {
        let call = &mut self.list[node.call];
        let checked = call.evaluation.check_awaited(node.index);
        checked.map_err(|error| call.error(error))
    }

    pub(crate) fn position_of(&self, node: Member, path: &AttributePath) -> Position {
        self.list[node.call]
            .evaluation
            .position_of(node.index, path)
    }

    pub(crate) fn references(&self, node: Member, dependencies: &[Address]) -> Vec<Reference> {
        let call = &self.list[node.call];
        let mut to_blocks = call.evaluation.references(node.index);
        for reference in &mut to_blocks {
            reference.block = call.found.address.join(&reference.block);
        }
        flow::references(to_blocks, dependencies)
    }

    pub(crate) fn commands(&self, subject: Provisioned<'_>) -> Result<Vec<Command>, SpecErrors> {
        let Some(fate) = self.undeclared.fate(subject.address, subject.type_name) else {
            return self.commands_of_lost_call(subject);
        };
        for call in &self.list {
            if let Some(address) = &fate.address.strip_prefix(&call.found.address) {
                return call
                    .evaluation
                    .commands(Provisioned { address, ..subject })
                    .map_err(|error| call.error(error));
            }
        }
        Ok(Vec::new())
    }

    /// Returns the commands for an object whose call is gone, from the module that its record
    /// names. Such commands read only the object, so they need no inputs.
    fn commands_of_lost_call(&self, subject: Provisioned<'_>) -> Result<Vec<Command>, SpecErrors> {
        let Some(module) = subject.module.and_then(|it| self.library.modules.get(it)) else {
            return Ok(Vec::new());
        };
        let mut evaluation = module.call();
        if self.is_applying {
            evaluation.begin_apply();
        }

        // The record does not say where the address of the call ends.
        let steps = subject.address.steps();
        for start in 1..steps.len() {
            let address = &Address::from_steps(&steps[start..]);
            let commands = evaluation.commands(Provisioned { address, ..subject })?;
            if !commands.is_empty() {
                return Ok(commands);
            }
        }
        Ok(Vec::new())
    }

    pub(crate) fn begin_apply(&mut self) {
        self.is_applying = true;
        for call in &mut self.list {
            call.evaluation.begin_apply();
        }
        self.flow.note_change_of_all();
    }

    /// Returns the place of a provider instance that CUE does not declare.
    pub(crate) fn provider(&self, key: &str) -> Option<Member> {
        self.providers.get(key).copied()
    }

    pub(crate) fn provider_config(
        &mut self,
        provider: Member,
        address: &Address,
    ) -> Result<Data, SpecErrors> {
        let call = &self.list[provider.call];
        let config = call
            .evaluation
            .provider_config(provider.index)
            .map_err(|error| call.error(error))?;
        Ok(self.secrets.note(address, config))
    }

    pub(crate) fn plain_parts(
        &self,
        provider: Member,
        secrets: &[AttributePath],
    ) -> Option<String> {
        self.list[provider.call]
            .evaluation
            .plain_parts_of_secrets(provider.index, secrets)
    }

    pub(crate) fn secret_origins(
        &self,
        provider: Member,
        secrets: &[AttributePath],
    ) -> SecretOrigins {
        flow::secret_origins(
            &self.list[provider.call].evaluation,
            provider.index,
            secrets,
        )
    }
}

impl Call {
    pub(super) fn resource_type(&self, node: usize) -> ResourceType {
        let node = &self.outline.nodes[node];
        let instance = self.providers[node.provider]
            .as_ref()
            .expect("a provider that is used has an instance");
        ResourceType {
            type_name: node.kind.clone(),
            source: self.outline.providers[node.provider].source.as_str().into(),
            provider_key: instance.key.as_str().into(),
        }
    }
}
