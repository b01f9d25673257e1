//! Makes the moves and imports that a plan has written final, before its apply calls any provider.
//!
//! Until then the next plan may undo them. That must not happen after an apply which failed before
//! it reached them, because the next commit may have dropped their blocks.

use super::ApplyRun;
use crate::run::RunError;
use futures_util::{StreamExt, stream};
use pravo_model::Record;
use pravo_store::Versioned;

/// The number of records that are written at the same time.
const AT_ONCE: usize = 32;

impl ApplyRun<'_> {
    /// Writes each record of a job that a plan has moved or imported. It keeps its revision, so the
    /// rest of a saved plan can still be applied after a failure.
    pub(super) async fn confirm_moves_and_imports(&mut self) -> Result<(), RunError> {
        let locker = &self.context.locker;
        let commit = locker.holder().commit.as_ref();

        let targets = self
            .tasks
            .iter_mut()
            .filter_map(|task| task.target.as_mut());
        let mut provisional = Vec::new();
        for target in targets.filter(|target| !target.change.removed) {
            if let Some(stored) = target.record.as_deref_mut()
                && (!stored.extras.moved_from.is_empty() || stored.extras.is_planned_import)
            {
                target.must_be_written = true;
                provisional.push(stored);
            }
        }

        let confirm = async |stored: &mut Versioned<Record>| {
            let extras = &mut stored.value.extras;
            extras.moved_from.clear();
            extras.move_history = None;
            extras.is_planned_import = false;
            stored.value.set_commit(commit);

            let written = locker
                .state()
                .put_record(&stored.value, Some(&stored.version));
            stored.version = written.await?;
            Ok(())
        };
        let writes = stream::iter(provisional.into_iter().map(confirm));
        let results: Vec<_> = writes.buffer_unordered(AT_ONCE).collect().await;
        results.into_iter().collect()
    }
}
