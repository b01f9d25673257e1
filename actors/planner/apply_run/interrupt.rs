//! Releases the locks that an interrupted apply no longer needs, while it waits for its last calls.
//!
//! A runner kills its job a few seconds after the first signal. Only the locks of those calls are
//! left behind then.

use super::ApplyRun;
use crate::run::RunError;
use pravo_model::{Address, Revision};
use std::collections::HashMap;

impl ApplyRun<'_> {
    /// Releases the locks of all tasks but those that are `running`. No further step may start.
    pub(super) async fn release_idle_locks(
        &mut self,
        running: &HashMap<usize, usize>,
    ) -> Result<(), RunError> {
        let mut idle = Vec::from_iter(0..self.tasks.len());
        idle.retain(|it| !running.contains_key(it));
        self.release_families_of(&idle).await?;

        idle.retain(|it| self.locks.contains_key(&self.tasks[*it].address));
        if idle.is_empty() {
            return Ok(());
        }

        // After a kill, these locks would have made the next plan read their records. So they stay
        // unless a mark can take their place.
        let addresses = idle.iter().map(|it| &self.tasks[*it].address);
        let endangered = addresses
            .filter(|it| self.neighbours.contains(it) || self.side_effects.is_aged(it))
            .cloned();
        let state = self.context.locker.state();
        let Ok(records) = state.some_records(&Vec::from_iter(endangered)).await else {
            return Ok(());
        };
        let failures = self.mark_all_for_refresh(records.into_values().collect());
        if !failures.await.is_empty() {
            return Ok(());
        }

        let released = self.release_locks_of_tasks(&idle).await;
        released.and(self.release_locks_of_moves().await)
    }

    /// Returns the finished nodes that another command has written since their locks were released.
    pub(super) async fn overtaken(&self) -> Result<Vec<Address>, RunError> {
        let mut released = self.applied_revisions();
        released
            .retain(|node, _| !self.locks.contains_key(node) && !self.unused.contains_key(node));
        for task in self.tasks.iter().filter(|it| !it.needs_lock) {
            released.remove(&task.address);
        }
        if released.is_empty() {
            return Ok(Vec::new());
        }

        let mut nodes = Vec::from_iter(released.keys().cloned());
        let records = self.context.locker.state().some_records(&nodes).await?;
        nodes.retain(|node| {
            records.get(node).map_or_else(Revision::none, |it| it.at()) != released[node]
        });
        Ok(nodes)
    }
}
