//! Takes every delete of an apply through the [`DestroyGate`] again, with the records as they are
//! now.

use super::ApplyRun;
use crate::node::apply::ApplyTarget;
use crate::planner::gate::DestroyGate;
use crate::record_index::RecordIndex;
use pravo_model::{Address, Mode, Record};
use pravo_plan::Change;
use pravo_store::Records;
use std::collections::{BTreeMap, HashSet};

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
        let mut users = self.new_indirect_users(&record_index);

        let all = records.values().map(|stored| &stored.value);
        users.extend(self.expectations().new_users(all));

        let mut gate = DestroyGate::new(graph, record_index, is_destroy, going.cloned().collect());
        gate.new_dependents = users;
        gate
    }

    /// Returns, for each object that is destroyed, a resource that another text has made its user
    /// since the plan, through any others.
    fn new_indirect_users(&self, records: &RecordIndex) -> BTreeMap<Address, Address> {
        let (graph, plan) = (&self.context.graph, &self.plan);
        let lists = [
            &self.later,
            &plan.postponed.held,
            &plan.postponed.left_out,
            &plan.postponed.awaiting_provider,
        ];
        let unplanned = HashSet::<&Address>::from_iter(lists.into_iter().flatten());

        // The plan has a change for each other record whose edges are not those of its text.
        let is_new = |index: Option<usize>, record: &Record| {
            let is_declared = |used| {
                index.is_some_and(|it| graph.nodes[it].dependencies.binary_search(used).is_ok())
            };
            record.mode == Mode::Managed
                && !record.is_taken_over()
                && !plan.expects.contains_key(&record.addr)
                && !unplanned.contains(&record.addr)
                && !record.dependencies.iter().all(is_declared)
        };
        let new = records.indexed().filter(|(index, it)| is_new(*index, it));
        let new = Vec::from_iter(new.map(|(_, record)| &record.addr));
        if new.is_empty() {
            return BTreeMap::new();
        }

        let uses = records.uses();
        let used = uses.used_by(new.iter().copied());
        let destroyed = self.changes().filter(|it| it.destroys_object());
        let with_user = |change: &Change| {
            let users = uses.users_of([&change.address]);
            let user = *new.iter().find(|it| users.contains(*it))?;
            Some((change.address.clone(), user.clone()))
        };
        let in_use = destroyed.filter(|it| used.contains(&it.address));
        in_use.filter_map(with_user).collect()
    }
}
