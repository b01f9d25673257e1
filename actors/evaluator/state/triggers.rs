//! Evaluates `replace_triggered_by`.

use super::{EvalState, PublishedValue};
use pravo_model::{Address, AttributePath, Data, Mode};
use pravo_plan::Triggers;
use pravo_plan::triggers::{LastChange, Trigger, TriggerNode, fires};
use pravo_spec::SpecErrors;
use std::sync::Arc;

impl EvalState {
    /// Evaluates the `replace_triggered_by` of a node.
    pub(crate) fn triggers(&mut self, address: &Address) -> Result<Triggers, SpecErrors> {
        self.triggers_at(self.index(address)?)
    }

    pub(super) fn triggers_at(&mut self, index: usize) -> Result<Triggers, SpecErrors> {
        let graph = Arc::clone(&self.graph);
        let lifecycle = &graph.nodes[index].decl.extras.lifecycle;
        let names = &lifecycle.triggers;
        if !lifecycle.watched.is_empty() {
            return self.watched_triggers(graph.graph.address(index), &lifecycle.watched);
        }
        if names.is_empty() {
            return Ok(Triggers::default());
        }

        self.fill(graph.graph.upstream(index))?;
        let mut values = Vec::new();
        let triggers = self.spec.language()?.triggers(graph.graph.address(index));
        for (name, value) in names.iter().zip(self.redact_errors(triggers)?) {
            let trigger = match value {
                Some(value) => Trigger::Value(value),
                None => Trigger::Nodes(self.nodes_in(name)?),
            };
            values.push((name, trigger));
        }
        Ok(Triggers::new(values))
    }

    /// Returns the triggers of a node that watch others. One fires only if this command updates or
    /// replaces its node, so drift, an import and a create replace nothing.
    fn watched_triggers(
        &self,
        node: &Address,
        watched: &[(Address, AttributePath)],
    ) -> Result<Triggers, SpecErrors> {
        let mut fired = Vec::new();
        for (address, path) in watched {
            let fires_now = match &self.nodes[self.index(address)?].published {
                PublishedValue::Planned {
                    object,
                    before: Some(before),
                    ..
                } => fires(before, object, path),
                _ => false,
            };
            if !fires_now && !self.input.earlier.has_fired(node, address, path) {
                continue;
            }

            if path.0.is_empty() {
                fired.push(self.graph.spell(address));
            } else {
                fired.push(format!("{}.{path}", self.graph.spell(address)));
            }
        }

        fired.sort();
        fired.dedup();
        Ok(Triggers::fired(fired))
    }

    /// Returns the nodes at and below a path. Their values are unknown where there are none yet.
    fn nodes_in(&self, path: &str) -> Result<Vec<TriggerNode>, SpecErrors> {
        let nodes = self.graph.nodes.iter().enumerate();
        let nodes = nodes.filter(|(_, node)| node.decl.address.is_in(path));
        nodes.map(|(index, _)| self.trigger_node(index)).collect()
    }

    fn trigger_node(&self, index: usize) -> Result<TriggerNode, SpecErrors> {
        let object = self.value(index)?;
        Ok(TriggerNode {
            object: object.map_or(Data::Unknown, |object| Data::clone(&object)),
            last_change: self.last_change(index),
        })
    }

    fn last_change(&self, index: usize) -> LastChange {
        let node = &self.nodes[index];
        let recorded = self.record(index).and_then(|record| record.applied_at);
        match node.applied_at.or(recorded) {
            _ if self.graph.nodes[index].decl.mode == Mode::Data => LastChange::NotRecorded,
            _ if node.is_pending() => LastChange::Pending,
            Some(time) => LastChange::At(time),
            None => LastChange::Never,
        }
    }
}
