//! Keeps Terraform's state file current: at the end of each apply or edit, and during a long apply.
//!
//! `publisher.rs` writes one version. If that fails and the file is out of date, Terraform's lock
//! stays.

use super::publisher::{Attempt, Publisher};
use super::take_over::sync_of;
use super::{Publishing, TfstateLink};
use crate::cancel::CancelToken;
use crate::error::Error;
use crate::parallel;
use crate::retry::{self, AttemptScope};
use pravo_model::Diagnostic;
use pravo_model::meta::TfstateSync;
use pravo_store::StoppedJobs;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

impl TfstateLink {
    /// Writes the file if the state publishes and the file is out of date, and releases Terraform's
    /// lock. `has_failed` is true after a command that may not have recorded all its changes.
    pub(super) fn end(&mut self, has_failed: bool, timeout: Duration) -> Result<(), Error> {
        let mut stopped = StoppedJobs::default();
        let published = self.publish(&mut stopped, timeout);

        let (share, storage) = (self.share.take(), &self.context.storage);
        let Err(cause) = published else {
            return share.map_or(Ok(()), |it| it.end(storage, &stopped));
        };

        let summary = if has_failed {
            "Terraform's state file is not up to date"
        } else {
            "the changes are recorded, but Terraform's state file is not up to date"
        };
        let mut error = Diagnostic::error(summary).with_causes(cause.diagnostics());
        let is_ahead = || {
            let sync = self.folder().current_sync(&self.state);
            sync.map_or(true, |it| it.is_ahead())
        };
        let help = match share {
            Some(share) if is_ahead() => share.give_up(storage),
            other => {
                if let Some(Err(failure)) = other.map(|it| it.end(storage, &stopped)) {
                    error = error.with_causes(failure.diagnostics());
                }
                format!(
                    "once that is fixed, any {} writes the file",
                    storage.command("apply")
                )
            }
        };
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    /// Writes what an apply has finished so far. The apply keeps its share in the lock.
    pub(super) fn publish_progress(&mut self) -> Result<(), Error> {
        self.write(&mut StoppedJobs::default())
    }

    /// Writes the file under Terraform's lock, and takes that lock if the command has no share in
    /// it yet. Sets `stopped` to the stopped jobs whose changes the file then includes.
    fn publish(&mut self, stopped: &mut StoppedJobs, timeout: Duration) -> Result<(), Error> {
        if self.share.is_none() {
            self.warn_of_lock_left()?;
            if !self.reopen_if_publishing()? {
                return Ok(());
            }
        }

        let cancel = CancelToken::default();
        if self.publishing == Publishing::Notice {
            return retry::within(timeout, &cancel, AttemptScope::OneStep, |_| {
                self.leave_notice(&cancel)
            });
        }

        self.folder()
            .refuse_to_publish(&self.backend, &self.state)?;
        retry::within(timeout, &cancel, AttemptScope::OneStep, |_| {
            let is_due =
                self.share.is_some() || self.publisher().map_or(Ok(false), |it| it.is_due())?;
            if is_due { self.write(stopped) } else { Ok(()) }
        })
    }

    /// Names the lock of an earlier apply, if this one ends the publishing and so leaves it.
    fn warn_of_lock_left(&self) -> Result<(), Error> {
        let folder = self.folder();
        let ends_publishing = folder.publish_setting() == Some(false)
            && sync_of(&self.state).is_some_and(TfstateSync::publishes);
        if let Some(place) = self.place().filter(|_| ends_publishing)
            && let Some(list) = folder.wait(self.state.shared_lock())?
        {
            folder.warn_once(format!(
                "Terraform's lock {} stays, because {place} lacks the changes of an earlier apply; \
                 to write that file once more and release the lock, run {}",
                list.id,
                folder.command(&format!("force-unlock {}", list.id))
            ));
        }
        Ok(())
    }

    /// Reads the sync record again for a command without the lock, since it may have changed that
    /// record itself. Returns false if the state does not publish.
    fn reopen_if_publishing(&mut self) -> Result<bool, Error> {
        // A command that has something to publish takes the lock before its first change.
        if self.place().is_none() || self.is_ahead || self.folder().publish_setting() == Some(false)
        {
            return Ok(false);
        }

        self.state = self.folder().reopen(&self.state)?;
        self.publishing = self.folder().publishing(&self.backend, &self.state);
        Ok(self.publishing != Publishing::Off)
    }

    /// Takes or renews the share in the lock, and writes one version.
    fn write(&mut self, stopped: &mut StoppedJobs) -> Result<(), Error> {
        let prepared = self.renew_and_prepare()?;
        let Some((publisher, share)) = self.publisher().zip(self.share.as_ref()) else {
            return Ok(());
        };

        stopped.clone_from(&share.stopped);
        let written = publisher.run(&share.own, stopped.running > 1, prepared);
        written.map_err(|it| self.folder().advise_on_denial(it))
    }

    /// Takes or renews the share. A job that has been alone in a bucket makes the first reads for
    /// its version meanwhile, since the write of the file has a condition of its own.
    fn renew_and_prepare(&mut self) -> Result<Option<Attempt>, Error> {
        let is_in_bucket = self.place().is_some_and(|it| it.bucket.is_some());
        let Some(share) = self
            .share
            .take_if(|it| is_in_bucket && it.stopped.running <= 1)
        else {
            return self.hold_lock(&CancelToken::default()).map(|()| None);
        };

        let (share, storage) = (Mutex::new(share), &self.context.storage);
        let renew = || {
            share
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
                .renew(storage)
        };
        let (renewed, prepared) = parallel::join(renew, || self.publisher()?.prepare().ok()?);
        self.share = Some(share.into_inner().unwrap_or_else(PoisonError::into_inner));
        renewed.map(|()| prepared)
    }

    pub(super) fn publisher(&self) -> Option<Publisher<'_>> {
        Some(Publisher {
            folder: self.folder(),
            backend: &self.backend,
            place: self.place()?,
            state: &self.state,
            has_backup: &self.has_backup,
        })
    }
}
