//! Keeps a local state file current in a folder that has not asked for that.
//!
//! Such a folder must work as if it did not publish. So Terraform's lock is held only for the
//! write, which lets applies run side by side, and a failure is only a warning.

use super::Publisher;
use crate::backend::local_file;
use crate::backend::lock_share::TfstateLockShare;
use crate::cancel::CancelToken;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::kind::folder::take_over::sync_of;
use crate::retry::{self, AttemptScope};
use std::time::Duration;

/// The time to wait for other commands that are writing the file.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Writes the file, if the folder is such a one and the file is out of date.
pub(super) fn publish(folder: Folder<'_>) {
    if let Err(error) = try_to_publish(folder) {
        folder.warn_of_errors(
            "the changes are recorded, but Terraform's state file is not up to date",
            error.diagnostics(),
        );
    }
}

fn try_to_publish(folder: Folder<'_>) -> Result<(), Error> {
    let settings = folder.settings()?;
    let backend = settings
        .backend
        .as_ref()
        .filter(|it| !it.is_bypassed && folder.may_publish_by_default(it));
    let Some((backend, place)) = backend.and_then(|it| Some((it, it.place.tfstate.as_ref()?)))
    else {
        return Ok(());
    };

    let state = &folder.storage.open(&settings.state)?;
    let Some(sync) = sync_of(state).filter(|_| folder.publishes_by_default(backend, state)) else {
        return Ok(());
    };
    let publisher = Publisher {
        folder,
        backend,
        place,
        state,
    };
    if !sync.is_ahead() && !publisher.is_due()? {
        return Ok(());
    }

    let cancel = CancelToken::default();
    let share = retry::within(TIMEOUT, &cancel, AttemptScope::OneStep, |_| {
        TfstateLockShare::begin(&folder.storage, backend, place, state.clone(), &cancel)
    })?;
    let stopped = share.stopped_jobs(&folder.storage)?;

    let write = || {
        if !folder.current_sync(state)?.has_written() {
            local_file::back_up(&folder.storage, place)?;
        }
        publisher.run(&share.own, false)
    };
    write().and(share.end(&folder.storage, &stopped))
}
