//! Checks the conditions that stand before a node, and that its configuration does not read.
//!
//! A plan may leave such a condition unknown. The apply has to decide it before it changes anything
//! that depends on it, because people use one as a gate: a deploy waits for a smoke test.

use super::Evaluation;
use crate::error::Result;
use crate::module::names::Item;
use crate::program::graph::{Need, Symbol};
use pravo_model::Diagnostic;

impl Evaluation {
    /// Checks the conditions of a node that is applied, or that needs no change.
    ///
    /// # Errors
    /// Returns the first that is false.
    pub fn check_finished(&self, node: usize) -> Result<(), Diagnostic> {
        let resource = self.resource_of(node);
        if resource.check.is_some() || !self.has_object(&self.tree.nodes[node].address) {
            return Ok(());
        }
        Ok(self.check_conditions(node, resource.conditions())?)
    }

    /// Checks the variables and outputs that a node waits for with `depends_on`, also that of a
    /// call around it. All that the node depends on must be applied.
    ///
    /// # Errors
    /// Returns the first condition that is false.
    pub fn check_awaited(&mut self, node: usize) -> Result<(), Diagnostic> {
        for owner in Vec::from_iter(self.tree.owners(node)) {
            let block = match owner.item {
                Item::ResourceKeys(index) => Item::Resource(index),
                keys => keys,
            };
            let uses = self.program.graph.uses(self.symbol(owner.instance, block));

            for awaited in uses.iter().filter(|it| it.need == Need::Changes) {
                let gate = (owner.instance, awaited.symbol);
                if !self.passed_gates.contains(&gate) {
                    self.check_gate(owner.instance, awaited.symbol)?;
                    self.passed_gates.insert(gate);
                }
            }
        }
        Ok(())
    }

    /// Checks an entry of a `depends_on` that is written in an instance of a module.
    fn check_gate(&self, instance: usize, awaited: Symbol) -> Result<()> {
        let is_inner = awaited.module != self.tree.instances[instance].module;
        let caller = self.configuration().modules[awaited.module].caller;

        match (awaited.item, caller) {
            // An output stands for its whole call.
            (_, Some((_, call))) if is_inner => self.check_call(instance, call),
            (Item::Call(call), _) => self.check_call(instance, call),
            (Item::Variable(_) | Item::Local(_), _) => self.item(instance, awaited.item).map(drop),
            // A resource is a node, which is checked by itself.
            _ => Ok(()),
        }
    }

    /// Checks the variables and outputs in all instances of a call, and of the calls inside.
    fn check_call(&self, caller: usize, call: usize) -> Result<()> {
        let instances = self.tree.decided(caller, Item::CallKeys(call));

        for instance in instances.unwrap_or_default() {
            if self.overridden(instance).is_some() {
                continue;
            }

            let text = self.text_of(instance);
            let variables = (0..text.variables.len()).map(Item::Variable);
            for item in variables.chain((0..text.outputs.len()).map(Item::Output)) {
                if !self.conditions_of(instance, item).0.is_empty() {
                    self.item(instance, item)?;
                }
            }
            for inner in 0..text.calls.len() {
                self.check_call(instance, inner)?;
            }
        }
        Ok(())
    }
}
