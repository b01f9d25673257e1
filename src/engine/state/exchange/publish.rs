//! Keeps Terraform's state file up to date, for a folder with `publish_tfstate`.
//!
//! A job publishes under Terraform's lock, and then ends its hold of that lock. In a bucket, jobs
//! do so side by side. Each reads the file, then the records, and writes on the condition that the
//! file is unchanged. So the last write has the newest records. In a crowd, one job at a time sets
//! out to write, and its version serves all jobs that had ended by then.
//!
//! A file that pravo has neither imported nor written holds the work of somebody else, and is never
//! overwritten.

use super::export::Contents;
use super::transfer::stamp;
use crate::applied::Applied;
use crate::backend::hold::{Hold, takes_turns};
use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::kind::folder::compare::{is_known, missing};
use crate::kind::folder::digest::DigestItem;
use crate::kind::folder::stored_file::StoredFile;
use crate::kind::folder::take_over::link;
use crate::retry::{self, Attempt};
use crate::tfstate::{is_encrypted, version_of};
use pravo_model::meta::TakeOver;
use pravo_model::terraform::{LockInfo, Stamp};
use pravo_model::{Diagnostic, Severity, StateLocation, TransactionId};
use pravo_spec::terraform::{Backend, Tfstate};
use pravo_store::{State, StoppedJobs};
use std::time::{Duration, Instant};

/// The number of times that a job starts again because others were faster.
const MOST_ATTEMPTS: usize = 100;

/// The time for which a job waits for the write of another, which may have been killed.
const LONGEST_WAIT: Duration = Duration::from_secs(10);

const FIRST_PAUSE: Duration = Duration::from_millis(250);
const LONGEST_PAUSE: Duration = Duration::from_secs(4);

impl Context {
    /// Publishes the state after an edit, whether that has succeeded or not.
    pub(crate) fn publish_after<T>(&self, result: Result<T, Error>) -> Result<T, Error> {
        self.publish_beside(result, Duration::ZERO, |_, failure| failure)
    }

    /// Publishes the state after an apply. `patience` is the time to wait for Terraform's lock.
    pub(crate) fn publish_after_apply(
        &self,
        result: Result<Applied, Error>,
        patience: Duration,
    ) -> Result<Applied, Error> {
        self.publish_beside(result, patience, Applied::incomplete)
    }

    /// Publishes the state at the end of a command. If that fails, `spoil` makes an error of the
    /// command's success. The command's own error is kept, and the failure becomes a warning.
    fn publish_beside<T>(
        &self,
        result: Result<T, Error>,
        patience: Duration,
        spoil: impl FnOnce(T, Error) -> Error,
    ) -> Result<T, Error> {
        // A command that has failed before it got the lock has changed nothing.
        let Some(folder) = self
            .folder()
            .filter(|folder| result.is_ok() || folder.hold().is_some())
        else {
            return result;
        };
        let Err(failure) = folder.publish(patience) else {
            return result;
        };
        if result.is_err() {
            for mut warning in failure.diagnostics().iter().cloned() {
                warning.severity = Severity::Warning;
                self.report(warning);
            }
        }
        Err(spoil(result?, failure))
    }
}

impl Folder<'_> {
    /// Writes the state file, if the root asks for that and the file is out of date.
    pub(crate) fn publish(&self, patience: Duration) -> Result<(), Error> {
        if self.hold().is_none() && !self.asks_to_publish() {
            return Ok(());
        }

        let mut hold = self.hold().take();
        let mut stopped = StoppedJobs::default();
        let cause = match publish(*self, &mut hold, &mut stopped, patience) {
            Ok(()) => return hold.map_or(Ok(()), |it| it.end(&self.storage, &stopped)),
            Err(cause) => cause,
        };

        let mut error = Diagnostic::error(
            "the changes are recorded, but Terraform's state file is not up to date",
        )
        .with_causes(cause.diagnostics());
        let is_ahead = |hold: &Hold| {
            self.present_link(hold.locker.state())
                .map_or(true, |it| it.is_ahead())
        };
        let help = match hold {
            Some(hold) if is_ahead(&hold) => hold.give_up(&self.storage),
            other => {
                if let Some(Err(failure)) = other.map(|it| it.end(&self.storage, &stopped)) {
                    error = error.with_causes(failure.diagnostics());
                }
                format!(
                    "once that is mended, any {} writes the file",
                    self.command("apply")
                )
            }
        };
        Err(Error::Failed(vec![error.with_help(help)]))
    }
}

/// Writes the file under a hold, which is begun here if the command has none. `stopped` gets the
/// jobs whose work goes into the file too.
fn publish(
    folder: Folder<'_>,
    hold: &mut Option<Hold>,
    stopped: &mut StoppedJobs,
    patience: Duration,
) -> Result<(), Error> {
    let (backend, state) = if let Some(hold) = hold {
        (Some(hold.backend.clone()), hold.locker.state().clone())
    } else {
        let settings = folder.settings()?;
        (settings.backend, folder.storage.open(&settings.state)?)
    };
    let Some(backend) = backend.as_ref().filter(|it| !it.is_bypassed) else {
        return Ok(());
    };
    folder.refuse_to_publish(backend, &state)?;
    let Some(place) = &backend.place.tfstate else {
        return Ok(());
    };

    let publisher = Publisher {
        folder,
        backend,
        place,
        state: &state,
    };
    let cancel = CancelToken::default();
    retry::within(patience, &cancel, Attempt::OneStep, |_| {
        let hold = match hold {
            Some(hold) => hold.renew(&folder.storage).map(|()| hold)?,
            None if publisher.is_due()? => hold.insert(Hold::begin(
                &folder.storage,
                backend,
                place,
                state.clone(),
                &cancel,
            )?),
            None => return Ok(()),
        };

        *stopped = hold.stopped_jobs(&folder.storage)?;
        publisher.run(&hold.own, stopped.running > 1)
    })
}

/// Writes one state into one state file.
struct Publisher<'a> {
    folder: Folder<'a>,
    backend: &'a Backend,
    place: &'a Tfstate,
    state: &'a State,
}

/// A file that pravo may replace, and the state as it was opened afterwards.
struct Present {
    file: StoredFile,
    /// The version of the file, unless it is missing.
    version: Option<Stamp>,
    state: State,
}

impl Publisher<'_> {
    /// Returns true if a command without changes has to publish, or to release the lock of a
    /// stopped job.
    fn is_due(&self) -> Result<bool, Error> {
        let context = &*self.folder;
        if context.wait(self.state.shared_lock())?.is_some() {
            let stopped = context.wait(context.locker(self.state.clone()).stopped_jobs())?;
            return Ok(!(takes_turns(self.place) && stopped.running > 0));
        }
        let Some(Present { file, state, .. }) = self.read()? else {
            return Ok(false);
        };

        let is_confirmed = |link: &TakeOver| {
            let is_only_version = link
                .published
                .as_ref()
                .is_some_and(|it| it.has_replaced_import);
            !link.is_ahead() && (is_only_version || self.is_in_each_checkout())
        };
        let pulled = || Contents::read(context, &state, stamp(context, &state)?)?.text(context);
        if !link(&state).is_some_and(is_confirmed) || file.text() != Some(pulled()?) {
            return Ok(true);
        }
        DigestItem::of(context, self.place)?.map_or(Ok(false), |it| Ok(!it.is_current()?))
    }

    /// `has_company` is true if other jobs share the lock.
    fn run(&self, lock: &LockInfo, has_company: bool) -> Result<(), Error> {
        let mut at_end = None;
        for _ in 0..MOST_ATTEMPTS {
            let mut awaited = None;
            if has_company {
                let link = self.folder.present_link(self.state)?;
                let at_end = *at_end.get_or_insert(link.highest_serial.unwrap_or_default());
                let link = self.after_write_of_others(link, at_end)?;
                if link.covered_serial() > Some(at_end) {
                    tracing::debug!(file = %self.place, "another job has published these changes");
                    return Ok(());
                }
                awaited = Some(link);
            }

            let Some(present) = self.read()? else {
                return Ok(());
            };
            if self.write(present, lock, awaited.as_ref())? {
                return DigestItem::of(&self.folder, self.place)?.map_or(Ok(()), |it| it.update());
            }
        }
        Err(Error::failed(format!("others keep writing {}", self.place)))
    }

    /// Returns the link once no other job is writing, or once the file has a version that was begun
    /// after the number `at_end`.
    fn after_write_of_others(&self, mut link: TakeOver, at_end: u64) -> Result<TakeOver, Error> {
        let started = Instant::now();
        let mut pause = FIRST_PAUSE;
        while let Some(covered) = link.covered_serial()
            && covered <= at_end
            && Some(covered) < link.highest_serial
            && started.elapsed() < LONGEST_WAIT
        {
            std::thread::sleep(self.folder.locker(self.state.clone()).jittered(pause));
            pause = (pause * 2).min(LONGEST_PAUSE);
            link = self.folder.present_link(self.state)?;
        }
        Ok(link)
    }

    /// Reads the file, and then the link. Returns `None` if Terraform has written the file, and it
    /// lacks no change of pravo.
    fn read(&self) -> Result<Option<Present>, Error> {
        let context = &*self.folder;
        let mut file = StoredFile::read(context, self.place)?;
        loop {
            let state = self.folder.reopen(self.state)?;
            self.folder.refuse_to_publish(self.backend, &state)?;

            let text = file.text();
            let refusal =
                match link(&state).map_or(Ok(false), |it| self.may_replace(text.as_deref(), it)) {
                    Ok(may_replace) => {
                        let version = text.as_deref().map(version_of);
                        return Ok(may_replace.then_some(Present {
                            file,
                            version,
                            state,
                        }));
                    }
                    Err(refusal) => refusal,
                };

            // Another job may have replaced the file in between, and the link has forgotten it.
            let again = StoredFile::read(context, self.place)?;
            if again == file {
                return Err(refusal);
            }
            file = again;
        }
    }

    /// Returns false if a file needs no write. Fails if it needs one, and is news to pravo.
    fn may_replace(&self, text: Option<&str>, link: &TakeOver) -> Result<bool, Error> {
        let place = self.place;
        let Some(text) = text else {
            if link.expects_file() {
                return Err(Error::Failed(vec![missing(place, &self.folder.commands())]));
            }
            return Ok(link.has_changes || link.has_finished_import());
        };

        let version = version_of(text);
        let is_known = is_known(place, text, link);
        if link.has_published(&version.sha256) {
            return Ok(true);
        }
        if !link.has_changes || !is_known && link.is_superseded_by(&version) {
            return Ok(false);
        }
        if is_encrypted(text) {
            return Err(Error::failed(format!(
                "{place} is encrypted, and pravo writes no encrypted file"
            )));
        }

        // The import of a pulled copy notes the digest of the file, although the copy may be older.
        if is_known
            && link
                .tfstate
                .as_ref()
                .is_some_and(|it| it.is_same_version(&version))
        {
            return Ok(true);
        }
        Err(Error::failed(format!(
            "{place} has changes that pravo has not read; choose a side with {} or -prefer=pravo",
            self.folder.command("state import-tfstate -prefer=tfstate")
        )))
    }

    /// Writes the next version, unless the present one has the same contents. Returns false if
    /// somebody else has written or imported the file in between, or has set out to since the link
    /// was as `awaited`.
    ///
    /// The version counts as complete, so that Terraform may go on from it, only if no apply was at
    /// work. An apply disturbs the link once it has its locks, and one that had them before is
    /// found by them.
    fn write(
        &self,
        present: Present,
        lock: &LockInfo,
        awaited: Option<&TakeOver>,
    ) -> Result<bool, Error> {
        let context = &*self.folder;
        let locker = context.storage.writer(present.state)?;
        let state = locker.state();
        let opened = link(state).cloned().unwrap_or_default();
        let change_link = |change: &mut dyn FnMut(&mut TakeOver)| {
            context.wait(state.change_link(|link| {
                change(link);
                link.tfstate == opened.tfstate
            }))
        };

        let pulled = stamp(context, state)?;
        let mut serial = 0;
        let begin = |link: &mut TakeOver| {
            let is_first = awaited.is_none_or(|it| it.highest_serial == link.highest_serial);
            serial = link.begin_version(&pulled);
            is_first && link.tfstate == opened.tfstate
        };
        if !context.wait(state.change_link(begin))? {
            return Ok(false);
        }
        let read_at = TransactionId::make(&*context.clock());
        let is_quiet = context.storage.running_apply(&locker)?.is_none();
        let mut contents = Contents::read(context, state, pulled)?;

        let version = match present.version {
            Some(old)
                if opened.has_published(&old.sha256)
                    && present.file.text() == Some(contents.text_at(context, old.serial)?) =>
            {
                old
            }
            old => {
                let text = contents.text_at(context, serial)?;
                let new = version_of(&text);
                tracing::debug!(file = %self.place, serial, is_quiet, "publishing the state");
                let is_noted = change_link(&mut |link| link.announce(&new, old.as_ref()))?;
                if !is_noted || !present.file.replace(context, self.place, lock, &text)? {
                    return Ok(false);
                }
                new
            }
        };

        change_link(&mut |link| {
            let is_newest = link.confirm(&version, serial, self.is_in_each_checkout());
            if is_newest && is_quiet && link.is_undisturbed_since(serial) {
                link.exported = Some((version.lineage.clone(), version.serial));
                link.newer_after = Some(read_at.clone());
            }
        })
    }

    /// Returns true if checkouts share the state, and each has a file of its own.
    fn is_in_each_checkout(&self) -> bool {
        let named = self.folder.written_settings().map(|it| &it.state);
        self.place.is_local() && matches!(named, Some(StateLocation::Bucket(_)))
    }
}
