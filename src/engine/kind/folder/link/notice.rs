//! Replaces the file of a sealed state by a notice.
//!
//! A sealed state can't publish its records. From the old file, or without one, Terraform would
//! create again whatever pravo makes later. So the file gives way, once, to a text in a format that
//! both tools refuse. That also takes its secrets away.

use super::compare::is_known;
use super::publisher::{MAX_ATTEMPTS, Publisher};
use super::stored_file::StoredFile;
use super::take_over::{last_version, sync_of};
use super::{Publishing, TfstateLink};
use crate::backend::local_file;
use crate::cancel::CancelToken;
use crate::error::Error;
use crate::tfstate::{is_encrypted, version_of};
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::LockInfo;
use pravo_model::{Diagnostic, json};
use pravo_spec::terraform::Tfstate;
use serde::Deserialize;

/// A format of state files that no release has. Both tools quote it in their error.
const FORMAT: u64 = 999;

const EXPLANATION: &str = "pravo has sealed this state, so only pravo can read or change it. To go \
                           back to OpenTofu or Terraform, take the seal off.";

/// Returns true if a text is such a notice.
pub(super) fn is_notice(text: &str) -> bool {
    #[derive(Deserialize)]
    struct Head {
        version: u64,
    }

    // A real state may be large, and is parsed by the caller.
    text.contains("\"sealed_by_pravo\"")
        && serde_json::from_str::<Head>(text).is_ok_and(|it| it.version == FORMAT)
}

/// Returns the error for a notice that the state beside it has not written.
pub(super) fn without_state(place: &Tfstate) -> Error {
    let error = Diagnostic::error(format!(
        "{place} has no records, only the notice that pravo has sealed them"
    ));
    let help = "use the sealed state, or restore it; if this place is meant to have another state, \
                delete the file";
    Error::Failed(vec![error.with_help(help)])
}

impl TfstateLink {
    /// Writes the notice under Terraform's lock, unless it is there or not due yet.
    pub(super) fn leave_notice(&mut self, cancel: &CancelToken) -> Result<(), Error> {
        if !self.is_notice_due()? {
            return Ok(());
        }

        self.hold_lock(cancel)?;
        let Some((share, publisher)) = self.share.take().zip(self.publisher()) else {
            return Ok(());
        };
        let folder = self.folder();
        let written = folder
            .leave_pointer(&self.backend, Publishing::Notice, true)
            .and_then(|()| publisher.write_notice(&share.own))
            .map_err(|it| folder.advise_on_denial(it));

        // The lock of a stopped job has to stay for as long as the old file does.
        let stopped = written.as_ref().map(|()| share.stopped.clone());
        let released = share.end(&folder.storage, &stopped.unwrap_or_default());
        written.and(released)
    }

    /// A file that OpenTofu has encrypted gives no secret away, so it stays while it is current.
    fn is_notice_due(&self) -> Result<bool, Error> {
        let state = self.state.as_last_seen();
        let Some((place, sync)) = self.place().zip(sync_of(&state)) else {
            return Ok(false);
        };
        if sync.has_notice() || sync.is_ahead() {
            return Ok(!sync.has_notice());
        }

        let text = StoredFile::read(&self.context, place)?.text();
        Ok(!text.as_deref().is_some_and(is_encrypted))
    }
}

impl Publisher<'_> {
    /// Takes the steps of a published version. Other jobs of the state may do so at the same time.
    fn write_notice(&self, lock: &LockInfo) -> Result<(), Error> {
        let (context, place) = (&*self.folder, self.place);
        let locker = context.storage.writer(self.state.clone())?;
        let change_sync = |change: &mut dyn FnMut(&mut TfstateSync)| {
            context.wait(locker.state().change_sync(|sync| {
                change(sync);
                true
            }))
        };

        for _ in 0..MAX_ATTEMPTS {
            let file = StoredFile::read(context, place)?;
            let state = self.folder.reopen(self.state)?;
            let sync = sync_of(&state).cloned().unwrap_or_default();
            if sync.has_notice() {
                return Ok(());
            }

            let old_text = file.text();
            let old = old_text.as_deref().map(version_of);
            if let Some((text, old)) = old_text.as_deref().zip(old.as_ref())
                && !is_known(place, text, &old.sha256, &sync)
            {
                return Err(self.unread_changes());
            }

            // A server takes a version only with the lineage and a higher serial number.
            let last = last_version(&state);
            let dialect = self.folder.recorded_dialect(&sync);
            let mut text = String::new();
            change_sync(&mut |sync| {
                sync.begin_changes(dialect);
                text = json::pretty(&serde_json::json!({
                    "version": FORMAT,
                    "serial": sync.begin_version(&last),
                    "lineage": last.lineage,
                    "sealed_by_pravo": EXPLANATION,
                }));
                sync.announce(&version_of(&text), old.as_ref());
            })?;

            if place.is_local() && old_text.as_deref().is_some_and(is_encrypted) {
                local_file::back_up(&context.storage, place)?;
            } else if place.is_local() {
                local_file::remove_backup(&context.storage, place)?;
            }
            let new = version_of(&text);
            if file.replace(context, place, lock, &text, &new)? {
                self.update_digest(Some(&text))?;
                change_sync(&mut |sync| sync.confirm_notice(&new, self.is_in_each_checkout()))?;
                return Ok(());
            }
        }
        Err(Error::failed(format!("others keep writing {place}")))
    }
}
