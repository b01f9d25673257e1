//! Evaluates `replace_triggered_by`.

use super::{EvalState, PublishedValue};
use pravo_model::{Address, AttributePath, Data, Mode};
use pravo_plan::Triggers;
use pravo_plan::decide::value_at;
use pravo_plan::triggers::{LastChange, Trigger, TriggerNode};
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
            return self.watched_triggers(&lifecycle.watched);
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

    /// Returns the triggers that watch other nodes. One fires only if this plan updates or replaces
    /// its node, so drift, an import and a create replace nothing.
    fn watched_triggers(
        &self,
        watched: &[(Address, AttributePath)],
    ) -> Result<Triggers, SpecErrors> {
        let mut fired = Vec::new();
        for (address, path) in watched {
            let PublishedValue::Planned {
                object,
                before: Some(before),
                ..
            } = &self.nodes[self.index(address)?].published
            else {
                continue;
            };

            if path.0.is_empty() {
                fired.push(self.graph.spell(address));
            } else if !part_at(before, path).means(&part_at(object, path)) {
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

/// Returns the part of an object at a path, which is unknown if a value on the way is.
fn part_at(object: &Data, path: &AttributePath) -> Data {
    let mut way = (0..=path.0.len())
        .filter_map(|length| value_at(object, &AttributePath(path.0[..length].to_vec())));
    if way.any(|part| part.means(&Data::Unknown)) {
        return Data::Unknown;
    }
    value_at(object, path).cloned().unwrap_or_default()
}
