//! Checks under the locks of an apply that its plan still holds.

use super::mark_for_refresh::loses_object;
use super::{ApplyRun, actor_ended};
use crate::options::LastCheck;
use crate::run::RunError;
use pravo_model::Address;
use pravo_model::record::Expectations;
use pravo_plan::Action;
use pravo_plan::stale::refreshed_otherwise;
use pravo_store::{Error, Records, moves};
use std::collections::BTreeSet;

/// The records that an apply needs. These are all of the state if it moves or loses an object.
pub(super) struct CheckedRecords {
    pub(super) stored: Records,
    /// The same records after the writes that the plan carries.
    pub(super) planned: Records,
}

impl ApplyRun<'_> {
    /// Reads the records, and returns them. Fails if the plan is stale.
    pub(super) async fn check_plan(
        &self,
        last_check: Option<LastCheck>,
    ) -> Result<CheckedRecords, RunError> {
        let of_caller = async {
            let Some(LastCheck(check)) = last_check else {
                return Ok(());
            };
            let checked = tokio::task::spawn_blocking(check).await;
            checked.map_err(|_| actor_ended("the check of other roots"))?
        };
        let (checked, stored) = tokio::join!(of_caller, self.read_under_locks());
        checked?;

        let stored = stored?;
        let mut planned = stored.clone();
        moves::as_planned(&mut planned, &self.plan.carried);

        let spelling = &self.context.graph.spelling;
        let current = |it: &Address| Some(&planned.get(it)?.value);
        let changed = self.plan.conflicts(&self.expectations(), current);
        let graph = &self.context.graph;
        graph.refuse_empty_blocks(self.changes().filter_map(|it| {
            Some((
                &graph.nodes[graph.index(&it.address)?],
                current(&it.address)?,
            ))
        }))?;

        let mut reasons = Vec::from_iter(changed.iter().map(|it| it.text(spelling)));
        reasons.extend(self.new_readers_of_moves(&stored));
        for change in self.changes().filter(|it| it.action == Action::Create) {
            if let Some(index) = graph.index(&change.address)
                && graph.leaves_for_empty_block(&graph.nodes[index], &change.provider)
            {
                let name = spelling.of(&change.address);
                reasons.push(format!("{name} has another provider configuration now"));
            }
        }

        // Only a saved plan has the digests to tell if such values make a difference.
        if reasons.is_empty() && !self.is_saved {
            let drifted = refreshed_otherwise(&self.plan, current).into_iter();
            let names = drifted.map(|it| spelling.of(&it.addr));
            reasons
                .extend(names.map(|it| format!("a later refresh has found other values in {it}")));
        }

        // Records that the plan does not name can forbid a destroy too, such as a new dependent.
        if reasons.is_empty() && self.changes().any(loses_object) {
            reasons = self.objections(&planned);
        }
        if !reasons.is_empty() {
            return Err(RunError::stale(
                self.is_saved,
                &reasons,
                &spelling.command_hints,
            ));
        }
        Ok(CheckedRecords { stored, planned })
    }

    /// Checks the other applies and the policies, and reads the records.
    async fn read_under_locks(&self) -> Result<Records, RunError> {
        // The locks are checked first, so that an apply which ends in between shows in the records.
        self.check_other_applies().await?;

        let (policies, stored) = tokio::join!(self.check_policies(), self.read_records());
        policies?;
        Ok(stored?)
    }

    /// Returns what this part of the plan expects. Only a saved plan has the digests to judge a
    /// record by its values.
    pub(super) fn expectations(&self) -> Expectations {
        let expected = self.plan.expectations_of(self.changes(), &self.later);
        if self.is_saved {
            expected
        } else {
            expected.by_revisions()
        }
    }

    /// Reads each record that the plan names by itself, because a listing may lag behind. The
    /// others are listed only if one of them may use an object that moves or is lost.
    async fn read_records(&self) -> Result<Records, Error> {
        let (plan, writes) = (&self.plan, &self.writes);
        let mut named = BTreeSet::from_iter(plan.expects.keys().chain(plan.reads.keys()));
        named.extend(writes.other_locks.iter().chain(&writes.refreshes));
        named.extend(
            plan.reads
                .keys()
                .filter_map(|it| plan.carried.moves.get(it)),
        );
        let addresses: Vec<Address> = named.iter().copied().cloned().collect();

        let state = self.context.locker.state();
        if writes.moves.is_empty() && !self.changes().any(loses_object) {
            return state.some_records(&addresses).await;
        }

        let (mut records, all) = tokio::try_join!(state.some_records(&addresses), state.records())?;
        records.extend(
            all.into_iter()
                .filter(|(address, _)| !named.contains(address)),
        );
        Ok(records)
    }
}
