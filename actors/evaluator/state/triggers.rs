//! Evaluates `replace_triggered_by`.

use super::EvalState;
use pravo_plan::Triggers;
use pravo_plan::decide::value_at;
use pravo_plan::triggers::{LastChange, Trigger, TriggerNode};
use pravo_spec::SpecErrors;
use pravo_state::{Address, AttributePath, Data, Mode};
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
        if names.is_empty() {
            return self.watched_triggers(&lifecycle.watched);
        }
        self.fill(graph.graph.upstream(index))?;
        let mut values = Vec::new();
        let triggers = self.spec.triggers(graph.graph.address(index));
        for (name, value) in names.iter().zip(self.discreet(triggers)?) {
            let trigger = match value {
                Some(value) => Trigger::Value(value),
                None => Trigger::Nodes(self.nodes_in(name)?),
            };
            values.push((name, trigger));
        }
        Ok(Triggers::new(values))
    }

    /// Returns the triggers of Terraform's form. Each instance has its own, so that a new instance
    /// of a block replaces nothing.
    fn watched_triggers(
        &self,
        watched: &[(Address, AttributePath)],
    ) -> Result<Triggers, SpecErrors> {
        let mut names = Vec::new();
        let mut triggers = Vec::new();

        for (address, path) in watched {
            let index = self.index(address)?;
            let node = self.trigger_node(index)?;
            let mut is_changing = self.nodes[index].is_pending() && self.record(index).is_some();

            let trigger = if path.0.is_empty() {
                names.push(address.to_string());
                Trigger::Nodes(vec![node])
            } else {
                let value = part_at(&node.object, path);
                is_changing &= self
                    .recorded(index)?
                    .is_some_and(|old| !part_at(&old, path).means(&value));
                names.push(format!("{address}.{path}"));
                Trigger::Value(value)
            };
            triggers.push(if is_changing {
                Trigger::Changing(trigger.into())
            } else {
                trigger
            });
        }
        Ok(Triggers::new(names.iter().zip(triggers)))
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

/// Returns the part of an object at a path, which is unknown if a value on the way is.
fn part_at(object: &Data, path: &AttributePath) -> Data {
    let mut way = (0..=path.0.len())
        .filter_map(|length| value_at(object, &AttributePath(path.0[..length].to_vec())));
    if way.any(|part| part.means(&Data::Unknown)) {
        return Data::Unknown;
    }
    value_at(object, path).cloned().unwrap_or_default()
}
