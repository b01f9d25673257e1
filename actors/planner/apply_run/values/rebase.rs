//! Lets the changes of a saved plan start from the objects that a later refresh has found.
//!
//! A plan that resizes a database also holds its address. With the old one, the provider might
//! write that back, and every reader in the plan would seem to be unaffected.

use super::ApplyRun;
use crate::node::apply::ApplyTarget;
use crate::node::recheck::plan_again;
use crate::record_index::RecordIndex;
use crate::run::RunError;
use futures_util::{StreamExt, TryStreamExt, stream};
use pravo_model::{Address, Data, Mode, Record};
use pravo_plan::refreshed::differing_arguments;
use pravo_plan::{Action, Change, Reason};
use pravo_provider::contract::check_result;
use std::collections::{BTreeMap, BTreeSet};

impl ApplyRun<'_> {
    /// Gives each change of a refreshed record its new object. Returns those where that is not
    /// possible.
    pub(super) fn rebase_changes(
        &mut self,
        refreshed: &BTreeSet<Address>,
        records: &RecordIndex,
    ) -> BTreeSet<Address> {
        let mut failed = BTreeSet::new();
        for at in 0..self.tasks.len() {
            let task = &self.tasks[at];
            let Some(target) = task
                .target
                .as_ref()
                .filter(|it| refreshed.contains(&task.address) && it.change.mode == Mode::Managed)
            else {
                continue;
            };

            match records
                .get(&task.address)
                .and_then(|it| self.rebased(target, it))
            {
                Some(rebased) => self.tasks[at].target = Some(rebased),
                None => failed.extend([task.address.clone()]),
            }
        }
        failed
    }

    fn rebased(&self, target: &ApplyTarget, record: &Record) -> Option<ApplyTarget> {
        let change = &*target.change;
        let Some(old) = change.before.as_deref().filter(|_| !change.gone) else {
            return record.gone.then(|| target.clone());
        };
        let new = self.object_of(record)?;

        // The plan has looked elsewhere, or has converted what it found.
        let is_other_object = change.reasons.contains(&Reason::ProviderConfigChanged)
            && new != *old
            || record.origin.type_name != change.type_name;

        // Drift that needs a change may be the reason to keep an object, such as a new protection.
        let has_new_drift = self
            .plan
            .expects
            .get(&record.addr)
            .is_some_and(|it| !record.fits(it))
            && !differing_arguments(&change.schema, old, &new).is_empty();
        if is_other_object || change.gives_up_object() && has_new_drift {
            return None;
        }

        let private = record.extras.private.as_ref();
        target.starting_from(new, private.map_or(&[], |it| it.bytes()))
    }

    /// Returns the refreshed resources for which a new plan would have another change.
    pub(super) async fn planned_otherwise(
        &self,
        refreshed: &BTreeSet<Address>,
        records: &RecordIndex,
    ) -> Result<BTreeSet<Address>, RunError> {
        let changes = BTreeMap::from_iter(self.changes().map(|it| (&it.address, it)));
        let check = async |address: &Address| {
            let holds = match (records.get(address), self.context.graph.index(address)) {
                (Some(record), Some(index)) => {
                    self.is_planned_alike(index, record, changes.get(address).copied())
                        .await?
                }
                _ => true,
            };
            Ok::<_, RunError>((!holds).then(|| address.clone()))
        };

        let checks = stream::iter(refreshed).map(&check);
        let found: Vec<_> = checks
            .buffered(self.context.parallelism)
            .try_collect()
            .await?;
        Ok(found.into_iter().flatten().collect())
    }

    async fn is_planned_alike(
        &self,
        index: usize,
        record: &Record,
        change: Option<&Change>,
    ) -> Result<bool, RunError> {
        let is_asked = match change {
            Some(change) => !change.removed && !change.gone,
            None => self.may_need_repair(record),
        };
        if !is_asked || record.mode == Mode::Data {
            return Ok(true);
        }
        if record.gone {
            return Ok(false);
        }

        let anew = change.is_some_and(|it| it.reasons.iter().any(Reason::forces_replacement));
        let Some(now) = plan_again(&self.context.nodes, index, record, anew).await? else {
            return Ok(false);
        };

        let typed = &self.context.graph.nodes[index].typed;
        let planned = change.and_then(|it| it.after.as_deref());
        let keeps =
            |planned: &Data| check_result(typed.contract(), planned, &now.planned).is_empty();
        Ok(now.action == change.map_or(Action::NoOp, |it| it.action)
            && (now.action == Action::NoOp || planned.is_none_or(keeps)))
    }

    /// Returns true if the plan builds on a record with drift that no provider has found harmless.
    /// A new plan would leave the work of other branches out too.
    fn may_need_repair(&self, record: &Record) -> bool {
        record.is_marked()
            && self.plan.reads.contains_key(&record.addr)
            && self
                .plan
                .postponed
                .left_out
                .binary_search(&record.addr)
                .is_err()
    }
}
