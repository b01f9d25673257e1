//! The duty of a command that writes a state: [`Changes::begin`] before the first write, and
//! [`Changes::finish`] after the last one, also if it has failed.
//!
//! A root in CUE has no file, so there both do nothing.

use super::{Publishing, TfstateLink};
use crate::applied::Applied;
use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::retry::{self, AttemptScope};
use crossbeam_channel::{RecvTimeoutError, bounded};
use pravo_model::Severity;
use pravo_model::meta::TfstateSync;
use pravo_spec::terraform::Backend;
use pravo_store::{Locker, State};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

/// The time between two writes of the file during an apply, which is also that of OpenTofu.
const INTERVAL: Duration = Duration::from_secs(20);

/// The time after which a signal is noticed. A runner may send the next one within seconds.
const POLL: Duration = Duration::from_millis(100);

/// Says what a command is about to write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    /// Only what Terraform's file has no place for, as an apply without changes does. A newer file
    /// can still be imported afterwards.
    Notes,
    /// Records or outputs. From then on, a newer file is a conflict until this one is published.
    Records,
    /// All records and outputs, from a state file that the user names. They win over a published
    /// file that is missing or older.
    All,
    /// A copy of a state, which brings its own sync record.
    Copy,
}

/// The permission to write a state, and the duty to publish it afterwards.
#[must_use = "call finish, or Terraform's file stays out of date"]
pub(crate) struct Changes {
    locker: Locker,
    /// The last check of an apply and its progress use the link from other threads.
    link: Option<Arc<Mutex<TfstateLink>>>,
}

impl Context {
    /// Begins an edit of a stored state. It does not wait for Terraform's lock.
    pub(crate) fn begin_edit(&self, state: State, extent: Extent) -> Result<Changes, Error> {
        let locker = self.storage.writer(state)?;
        let backend = self.folder().map(|_| self.settings()).transpose()?;
        let backend = backend.and_then(|it| it.backend);
        let cancel = CancelToken::default();
        Changes::begin(
            self,
            backend.as_ref(),
            locker,
            extent,
            Duration::ZERO,
            &cancel,
        )
    }

    /// Writes Terraform's file if an earlier command has failed to, and releases the lock that such
    /// a command has left.
    pub(crate) fn catch_up(&self, timeout: Duration) -> Result<(), Error> {
        self.catch_up_after(Extent::Notes, timeout)
    }

    /// Like [`Context::catch_up`], for an edit of that extent which has found nothing to write.
    pub(crate) fn catch_up_after(&self, extent: Extent, timeout: Duration) -> Result<(), Error> {
        let Some(folder) = self
            .folder()
            .filter(|it| it.publish_setting() != Some(false))
        else {
            return Ok(());
        };
        let settings = self.settings()?;
        let Some(backend) = settings.backend.filter(|it| !it.is_bypassed) else {
            return Ok(());
        };
        let state = self.storage.open(&settings.state)?;
        let mut link = TfstateLink::new(folder, &backend, &state, extent);
        link.overrule_file_behind()?;
        link.end(false, timeout)
    }

    /// Takes Terraform's lock in the place of the jobs that have left it, publishes their work, and
    /// releases the lock.
    pub(crate) fn take_over_lock(&self, backend: &Backend, state: &State) -> Result<(), Error> {
        let Some(folder) = self.folder() else {
            return Ok(());
        };
        let mut link = TfstateLink::new(folder, backend, state, Extent::Notes);
        link.publishing = Publishing::Records;

        let taken = link.keep_terraform_out(&CancelToken::default());
        finish(&mut link, taken, Duration::ZERO, |(), failure| failure)
    }
}

impl Changes {
    /// Checks Terraform's file, and takes its lock if the state publishes. `timeout` is the time to
    /// wait for that lock.
    pub(crate) fn begin(
        context: &Context,
        backend: Option<&Backend>,
        locker: Locker,
        extent: Extent,
        timeout: Duration,
        cancel: &CancelToken,
    ) -> Result<Self, Error> {
        let linked = context.folder().zip(backend);
        let mut link =
            linked.map(|(it, backend)| TfstateLink::new(it, backend, locker.state(), extent));

        // A plan stays valid while this waits, unless the file changes.
        if let Some(link) = &mut link {
            let begun = retry::within(timeout, cancel, AttemptScope::OneStep, |time_left| {
                link.begin(cancel)
                    .inspect_err(|error| context.announce_wait(error, time_left))
            });
            if begun.is_err() {
                finish(link, begun, Duration::ZERO, |(), failure| failure)?;
            }
        }
        Ok(Self {
            locker,
            link: link.map(|it| Arc::new(it.into())),
        })
    }

    /// Returns the writer of the state.
    pub(crate) fn locker(&self) -> &Locker {
        &self.locker
    }

    /// Returns what an apply has to repeat once it has its locks, if anything. While it waited,
    /// another job may have published the state as complete, or even released Terraform's lock.
    pub(crate) fn last_check(
        &self,
        cancel: &CancelToken,
    ) -> Option<impl Fn() -> Result<(), Error> + Send + Sync + 'static> {
        let link = Arc::clone(self.changing_link()?);
        let others_publish = {
            let link = locked(&link);
            link.publishing == Publishing::Records
                || super::sync_of(&link.state).is_some_and(TfstateSync::has_begun_to_publish)
        };

        let cancel = cancel.clone();
        others_publish.then_some(move || locked(&link).begin(&cancel))
    }

    /// Runs the steps of an apply. What they record is published at intervals, and at once if the
    /// apply is cancelled, so that a runner which vanishes loses little.
    pub(crate) fn during<T>(&self, cancel: &CancelToken, steps: impl FnOnce() -> T) -> T {
        let publishes = |it: &&Arc<_>| locked(it).publishing == Publishing::Records;
        let Some(link) = self.changing_link().filter(publishes) else {
            return steps();
        };

        let state = self.locker.state();
        let mut published = state.written_records();
        std::thread::scope(|scope| {
            // The sender is dropped when the apply returns or panics.
            let (_working, ended) = bounded::<()>(0);
            scope.spawn(move || {
                let mut last = Instant::now();
                while ended.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
                    let is_due = cancel.is_cancelled() || last.elapsed() >= INTERVAL;
                    let written = state.written_records();
                    if !is_due || written == published {
                        continue;
                    }

                    // The write at the end of the apply reports an error that lasts.
                    if let Err(error) = locked(link).publish_progress() {
                        tracing::warn!(%error, "the progress of the apply is not published");
                    }
                    published = written;
                    last = Instant::now();
                }
            });
            steps()
        })
    }

    /// Publishes the state after an edit, even a failed one.
    pub(crate) fn finish<T>(self, result: Result<T, Error>) -> Result<T, Error> {
        match &self.link {
            Some(link) => finish(&mut locked(link), result, Duration::ZERO, |_, it| it),
            None => result,
        }
    }

    /// Publishes the state after an apply. `timeout` is the time to wait for Terraform's lock.
    pub(crate) fn finish_apply(
        self,
        result: Result<Applied, Error>,
        timeout: Duration,
    ) -> Result<Applied, Error> {
        match &self.link {
            Some(link) => finish(&mut locked(link), result, timeout, Applied::incomplete),
            None => result,
        }
    }

    fn changing_link(&self) -> Option<&Arc<Mutex<TfstateLink>>> {
        self.link.as_ref().filter(|it| locked(it).is_ahead)
    }
}

fn locked(link: &Mutex<TfstateLink>) -> MutexGuard<'_, TfstateLink> {
    link.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Publishes the state, and returns the result of the command. If publishing fails, `to_error`
/// turns a success into an error. A command that has failed keeps its own error.
fn finish<T>(
    link: &mut TfstateLink,
    result: Result<T, Error>,
    timeout: Duration,
    to_error: impl FnOnce(T, Error) -> Error,
) -> Result<T, Error> {
    // A command that has failed before it got that far has changed nothing.
    if result.is_err() && !link.is_ahead && link.share.is_none() {
        return result;
    }

    let Err(failure) = link.end(result.is_err(), timeout) else {
        return result;
    };
    if result.is_err() {
        for mut warning in failure.diagnostics().iter().cloned() {
            warning.severity = Severity::Warning;
            link.context.report(warning);
        }
    }
    Err(to_error(result?, failure))
}
