//! Takes every delete of an apply through the [`DestroyGate`] again, with the records as they are
//! now.

use super::ApplyRun;
use crate::node::apply::ApplyTarget;
use crate::planner::gate::DestroyGate;
use crate::record_index::RecordIndex;
use pravo_model::Address;
use pravo_plan::Change;
use pravo_plan::coverage::new_users;
use pravo_store::Records;

impl ApplyRun<'_> {
    pub(super) fn changes(&self) -> impl Iterator<Item = &Change> {
        let targets = self.tasks.iter().filter_map(|task| task.target.as_ref());
        targets.map(|target: &ApplyTarget| &*target.change)
    }

    /// Returns a line for each object that must not be destroyed any more. `records` are all of
    /// the state.
    pub(super) fn objections(&self, records: &Records) -> Vec<String> {
        let gate = self.gate(records);
        let mut lines = Vec::new();
        for change in self.changes() {
            let Some(record) = records.get(&change.address) else {
                continue;
            };
            let mut decisions = Vec::new();
            if change.destroys_object() && change.removed {
                decisions.push(gate.removal(record));
            } else if change.destroys_object() {
                decisions.push(gate.replacement(record));
            }
            for old in &record.extras.deposed {
                if !(change.extras.deposed.is_empty() || change.extras.spared.contains(&old.key)) {
                    decisions.push(gate.deposed(record, old));
                }
            }
            let why = decisions.iter().find_map(|decision| decision.refusal());
            let why = why.map(|it| self.context.graph.refusal_text(&record.addr, it));
            lines.extend(why.map(|why| {
                format!(
                    "{} would be destroyed, but {why}",
                    self.context.graph.spell(&record.addr)
                )
            }));
        }
        lines
    }

    fn gate(&self, records: &Records) -> DestroyGate {
        let (graph, is_destroy) = (&self.context.graph, self.plan.is_destroy());
        let removed = self.changes().filter(|change| change.removed);
        let is_removed = |address: &&Address| is_destroy || graph.index(address).is_none();
        let going = removed
            .map(|change| &change.address)
            .chain(self.later.iter().filter(is_removed));
        let record_index = RecordIndex::new(graph, records.clone());

        let has_edge = |node: &Address, dependency: &Address| {
            let declared = graph.dependencies_of(node);
            declared.binary_search(dependency).is_ok()
        };
        let all = records.values().map(|stored| &stored.value);
        let users = new_users(&self.expectations(), all, has_edge);

        let mut gate = DestroyGate::new(graph, record_index, is_destroy, going.cloned().collect());
        gate.new_dependents = users;
        gate
    }
}
