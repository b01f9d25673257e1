//! Takes every delete of an apply through the [`Gate`] again, with the records as they are now.

use super::ApplyRun;
use super::doubt::loses_object;
use crate::known::Known;
use crate::node::apply::Subject;
use crate::planner::gate::Gate;
use pravo_plan::Change;
use pravo_plan::stale::new_dependents;
use pravo_state::Address;
use pravo_store::{Error, Records};

impl ApplyRun<'_> {
    pub(super) fn changes(&self) -> impl Iterator<Item = &Change> {
        let subjects = self.jobs.iter().filter_map(|job| job.subject.as_ref());
        subjects.map(|subject: &Subject| &*subject.change)
    }

    /// Lists the records that the plan does not name, if any object is destroyed or gone: one of
    /// them may use or hold it. A listing may lag behind, so the others are left out.
    pub(super) async fn other_records(&self) -> Result<Option<Records>, Error> {
        if !self.changes().any(loses_object) {
            return Ok(None);
        }
        let mut records = self.context.locker.state().records().await?;
        let (expects, reads) = (&self.plan.expects, &self.plan.reads);
        records.retain(|address, _| !expects.contains_key(address) && !reads.contains_key(address));
        Ok(Some(records))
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
            let why = decisions.iter().find_map(|decision| decision.objection());
            let why = why.map(|it| it.text(self.context.graph.syntax_at(&record.addr)));
            lines.extend(why.map(|why| format!("{} would be destroyed, but {why}", record.addr)));
        }
        lines
    }

    fn gate(&self, records: &Records) -> Gate {
        let (graph, is_destroy) = (&self.context.graph, self.plan.is_destroy());
        let removed = self.changes().filter(|change| change.removed);
        let is_removed = |address: &&Address| is_destroy || graph.index(address).is_none();
        let going = removed
            .map(|change| &change.address)
            .chain(self.later.iter().filter(is_removed));
        let known = Known::new(graph, records.clone());
        let mut gate = Gate::new(graph, known, is_destroy, going.cloned().collect());
        let all = records.values().map(|stored| &stored.value);
        let found = new_dependents(&self.plan, self.changes(), &self.later, all).into_iter();
        gate.new_dependents = found.map(|(used, by)| (used.clone(), by.clone())).collect();
        gate
    }
}
