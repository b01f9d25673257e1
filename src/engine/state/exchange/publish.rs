//! Keeps Terraform's state file up to date, for a folder with `publish_tfstate`.
//!
//! Jobs publish side by side, and none waits for another. Each reads the file, then the records,
//! and writes on the condition that the file is unchanged. So the last write has the newest
//! records.
//!
//! A file that pravo has neither imported nor written holds the work of somebody else, and is never
//! overwritten.

use super::export::{Contents, SERIAL_GAP, last_version};
use super::transfer::stamp;
use crate::applied::Applied;
use crate::cancel::CancelToken;
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::compare::{is_known, refuse_if_locked, supersedes};
use crate::kind::folder::stored_file::{StoredFile, write_digest};
use crate::kind::folder::take_over::link;
use crate::kind::folder::{Folder, server};
use crate::retry::{self, Attempt};
use crate::tfstate::{is_encrypted, version_of};
use pravo_spec::terraform::{Backend, Tfstate};
use pravo_state::hash::sha256_hex;
use pravo_state::meta::TakeOver;
use pravo_state::terraform::Stamp;
use pravo_state::{Diagnostic, StateLocation};
use pravo_store::State;
use std::time::Duration;

/// The number of digests that a state remembers. Many jobs may note theirs before one has written.
const KEPT_DIGESTS: usize = 64;

/// The distance between two serial numbers on a server, which may keep them in 32 bits. Terraform
/// writes there only every 20 seconds, so it does not get that far in one apply.
const SERIAL_GAP_ON_SERVER: u64 = 2_000;

/// The number of times that a job starts again because others were faster.
const MOST_ATTEMPTS: usize = 100;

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
        let Err(failure) = self.publish(patience) else {
            return result;
        };
        if result.is_err() {
            self.warn_of_errors("the state was not published", failure.diagnostics());
        }
        Err(spoil(result?, failure))
    }

    /// Writes the state file, if the root asks for that and the file is out of date.
    pub(crate) fn publish(&self, patience: Duration) -> Result<(), Error> {
        let Some(folder) = self.folder().filter(Folder::asks_to_publish) else {
            return Ok(());
        };

        publish(folder, patience).map_err(|cause| {
            let error = Diagnostic::error(
                "the changes are recorded, but Terraform's state file is not up to date",
            );
            let help = format!(
                "once that is mended, any {} writes the file",
                self.command("apply")
            );
            Error::Failed(vec![error.with_causes(cause.diagnostics()).with_help(help)])
        })
    }
}

fn publish(folder: Folder<'_>, patience: Duration) -> Result<(), Error> {
    let settings = folder.settings()?;
    let Some(backend) = settings.backend.as_ref().filter(|it| !it.is_bypassed) else {
        return Ok(());
    };
    folder.refuse_to_publish(backend, &folder.open(&settings.state)?)?;
    let Some(place) = &backend.place.tfstate else {
        return Ok(());
    };

    let publisher = Publisher {
        folder,
        backend,
        place,
        location: &settings.state,
    };

    // The lock of a server is also taken by other jobs, while they publish.
    let patience = match place.server {
        Some(_) => patience.max(server::PATIENCE),
        None => patience,
    };
    retry::within(patience, &CancelToken::default(), Attempt::OneStep, |_| {
        publisher.run()
    })
}

/// Writes one state into one state file.
struct Publisher<'a> {
    folder: Folder<'a>,
    backend: &'a Backend,
    place: &'a Tfstate,
    location: &'a StateLocation,
}

/// The result of one attempt.
enum Outcome {
    /// The file is one that pravo has written, and has its newest records.
    Published,
    /// Terraform has written the file, and it lacks no change of pravo.
    NotNeeded,
    /// Somebody else has written in between.
    Overtaken,
}

impl Publisher<'_> {
    fn run(&self) -> Result<(), Error> {
        for _ in 0..MOST_ATTEMPTS {
            match self.attempt()? {
                Outcome::Published => return write_digest(&self.folder, self.place),
                Outcome::NotNeeded => return Ok(()),
                Outcome::Overtaken => {}
            }
        }
        Err(Error::failed(format!("others keep writing {}", self.place)))
    }

    fn attempt(&self) -> Result<Outcome, Error> {
        let context = &*self.folder;

        // The link is read after the file, so it has the digest of any file that pravo has written.
        let stored = StoredFile::read(context, self.place)?;
        let state = context.open(self.location)?;
        self.folder.refuse_to_publish(self.backend, &state)?;

        // Without changes, only a file that is missing needs a write, as after a migration.
        let old_text = stored.text();
        let is_due =
            |link: &&TakeOver| link.has_changes || old_text.is_none() && link.has_finished_import();
        let Some(opened) = link(&state).filter(is_due) else {
            return Ok(Outcome::NotNeeded);
        };

        let old = old_text.as_deref().map(version_of);
        if let Some((text, old)) = old_text.as_ref().zip(old.as_ref()) {
            if !is_known(self.place, text, opened) && supersedes(old, opened) {
                return Ok(Outcome::NotNeeded);
            }
            self.refuse_unread(text, old, opened)?;
            if self.is_current(text, old, &state)? {
                return Ok(Outcome::Published);
            }
        }

        refuse_if_locked(context, Some(self.place))?;
        let Some(text) = self.next_text(state, old.as_ref())? else {
            return Ok(Outcome::Overtaken);
        };
        Ok(if stored.replace(context, self.place, &text)? {
            Outcome::Published
        } else {
            Outcome::Overtaken
        })
    }

    /// Fails unless pravo has imported or written this very version of the file.
    fn refuse_unread(&self, text: &str, old: &Stamp, link: &TakeOver) -> Result<(), Error> {
        let place = self.place;
        if is_encrypted(text) {
            return Err(Error::failed(format!(
                "{place} is encrypted, and pravo writes no encrypted file"
            )));
        }

        // The import of a pulled copy notes the digest of the file, although the copy may be older.
        let is_same_version = |it: &Stamp| it.is_same_version(old);
        let is_imported =
            is_known(place, text, link) && link.tfstate.as_ref().is_some_and(is_same_version);
        if is_imported || link.has_published(&old.sha256) {
            return Ok(());
        }
        Err(Error::failed(format!(
            "{place} has changes that pravo has not read; choose a side with {} or -prefer=pravo",
            self.folder.command("state import-tfstate -prefer=tfstate")
        )))
    }

    /// Returns true if the file holds what a pull would print, and Terraform may go on from it.
    fn is_current(&self, text: &str, old: &Stamp, state: &State) -> Result<bool, Error> {
        let context = &*self.folder;
        let version = Some((old.lineage.clone(), old.serial));
        if link(state).is_none_or(|it| it.exported != version) {
            return Ok(false);
        }
        Ok(Contents::read(context, state, stamp(context, state)?)?.text(context)? == text)
    }

    /// Returns the text of the next version, after noting it in the link. Returns `None` if
    /// Terraform's file was imported again in the meantime.
    ///
    /// The link says if the version holds all changes of pravo, so that Terraform may go on from
    /// it. That is noted first, and an apply takes it back once it has its locks. An apply that had
    /// its locks before is found by them.
    fn next_text(&self, state: State, old: Option<&Stamp>) -> Result<Option<String>, Error> {
        let context = &*self.folder;
        let locker = context.writer(state)?;
        let state = locker.state();

        let Some(next) = self.reserve_version(state)? else {
            return Ok(None);
        };
        let may_lack_changes = context.running_apply(state)?.is_some();
        let text = Contents::read(context, state, next.clone())?.text(context)?;

        let version = Some((next.lineage, next.serial));
        let is_noted = context.wait(state.change_link(|link| {
            if may_lack_changes && link.exported == version {
                link.exported = None;
            }
            let Some(published) = &mut link.published else {
                return false;
            };

            // The digest of the present file stays among the newest, in case this write fails.
            let digests = &mut published.digests;
            let present = digests
                .iter()
                .position(|it| old.is_some_and(|old| *it == old.sha256));
            let present = present.map(|at| digests.remove(at));
            digests.extend(present);
            digests.push(sha256_hex(text.as_bytes()));
            digests.drain(..digests.len().saturating_sub(KEPT_DIGESTS));
            true
        }))?;
        Ok(is_noted.then_some(text))
    }

    /// Takes the next serial number. It is far above the last, so that a file which Terraform has
    /// made from an earlier version is never taken for a successor of this version.
    fn reserve_version(&self, state: &State) -> Result<Option<Stamp>, Error> {
        let imported = link(state).and_then(|it| it.tfstate.as_ref());
        let mut next = last_version(state);
        let last = next.serial;
        let gap = self
            .place
            .server
            .as_ref()
            .map_or(SERIAL_GAP, |_| SERIAL_GAP_ON_SERVER);

        let is_reserved = self.folder.wait(state.change_link(|link| {
            let exported = SERIAL_GAP.saturating_mul(link.exports);
            let published = link.published.get_or_insert_default();
            next.serial = last
                .max(published.serial)
                .saturating_add(exported)
                .saturating_add(gap);

            published.serial = next.serial;
            published.is_outdated = false;
            link.exported = Some((next.lineage.clone(), next.serial));
            link.exports = 0;
            link.tfstate.as_ref() == imported
        }))?;
        Ok(is_reserved.then_some(next))
    }
}
