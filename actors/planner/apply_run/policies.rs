//! Records the policies that a plan adds, changes or removes.

use super::ApplyRun;
use crate::run::RunError;
use crate::transaction::Note;
use pravo_model::{Action, TouchedNode};

impl ApplyRun<'_> {
    /// Refuses the plan if another apply has changed one of its policies.
    pub(super) async fn check_policies(&self) -> Result<(), RunError> {
        if self.plan.policies.is_empty() {
            return Ok(());
        }
        let (recorded, changes) = (
            self.context.locker.state().policies().await?,
            self.plan.policies.iter(),
        );
        let reasons: Vec<String> = changes
            .filter_map(|change| change.conflict(recorded.get(&change.addr)))
            .collect();
        if reasons.is_empty() {
            Ok(())
        } else {
            Err(RunError::stale(
                self.is_saved,
                &reasons,
                &self.context.graph.spelling.command_hints,
            ))
        }
    }

    pub(super) async fn write_policies(&self) -> Result<(), RunError> {
        for change in &self.plan.policies {
            self.context
                .locker
                .state()
                .change_policy(change, &self.txn, self.context.nodes.clock.now())
                .await?;
            let after = if change.after.is_some() {
                change.version + 1
            } else {
                0
            };
            let note = Note(TouchedNode::new(
                change.addr.clone(),
                Action::Policy,
                change.version,
                after,
            ));
            self.transaction
                .send(note)
                .await
                .map_err(|_| super::actor_ended("the transaction"))?;
        }
        Ok(())
    }
}
