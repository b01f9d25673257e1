//! Decides if a folder keeps Terraform's state file current, and tells the user.
//!
//! `publish_tfstate` decides. Without it the state does, because a branch may be older than the
//! setting. A new state publishes unless it is encrypted or does not lie beside its file.

use super::decide;
use super::take_over::{name_of, sync_of};
use crate::backend::server::lacks_lock;
use crate::error::Error;
use crate::kind::folder::Folder;
use pravo_model::StateLocation;
use pravo_model::meta::{Publishing, TfstateSync};
use pravo_spec::terraform::Backend;
use pravo_store::State;

impl Folder<'_> {
    /// Returns how the folder publishes a state.
    pub(crate) fn publishing(&self, backend: &Backend, state: &State) -> Publishing {
        let default = self.default_publishing(backend);
        let may_publish = || self.refuse_to_publish(backend, state).is_ok();
        decide::publishing(self.publish_setting(), default, sync_of(state), may_publish)
    }

    /// Returns how a state that is new at this place publishes.
    pub(super) fn initial_publishing(&self, backend: &Backend, state: &State) -> Publishing {
        match self.refuse_to_publish(backend, state) {
            Ok(()) => self.default_publishing(backend),
            Err(_) => Publishing::Off,
        }
    }

    /// Returns the part of that answer for which the state does not count.
    fn default_publishing(&self, backend: &Backend) -> Publishing {
        match &backend.place.tfstate {
            _ if backend.is_state_named || self.publish_setting().is_some() => Publishing::Off,
            Some(place) if place.is_local() => Publishing::OnDisk,
            Some(place) if place.bucket.is_some() => Publishing::UnderLock,
            _ => Publishing::Off,
        }
    }

    /// Says what becomes of Terraform's file, before a person is asked to confirm an apply.
    /// `planned` is the state that the plan was made from, which may be a copy in memory.
    pub(crate) fn tell_before_question(
        &self,
        backend: &Backend,
        location: &StateLocation,
        planned: &State,
        is_temporary: bool,
    ) -> Result<(), Error> {
        let stored = is_temporary
            .then(|| self.storage.open(location))
            .transpose()?;
        let stored = stored.as_ref().unwrap_or(planned);
        if self.asks_to_publish() {
            self.refuse_to_publish(backend, stored)?;
        }

        let publishing = self.publishing(backend, stored);
        if !sync_of(stored).is_some_and(TfstateSync::is_claimed) {
            let file = name_of(backend);
            let has_file = sync_of(planned).is_some_and(TfstateSync::has_finished_import);
            self.warn_once(match (has_file, publishing) {
                (true, _) => format!(
                    "this apply migrates {file} into {location}; the file {}",
                    outcome_of(publishing)
                ),
                (false, Publishing::Off) => {
                    format!("this apply keeps its records in {location}, and does not write {file}")
                }
                (false, _) => {
                    format!("this apply keeps its records in {location}, and also writes {file}")
                }
            });
        }
        if publishing == Publishing::Off
            && sync_of(planned).is_some_and(TfstateSync::is_file_current)
        {
            self.warn_of_outdated_file(backend, stored);
        }
        Ok(())
    }

    /// Warns that Terraform's file gets no further changes.
    pub(super) fn warn_of_outdated_file(&self, backend: &Backend, state: &State) {
        let or_publish = match self.refuse_to_publish(backend, state) {
            Ok(()) => format!(
                ", or keep it current with publish_tfstate in {}",
                self.settings_file()
            ),
            Err(_) => String::new(),
        };
        self.warn_of_file(backend, &or_publish);
    }

    /// Warns that the state gives up publishing, because its first apply was denied.
    pub(super) fn warn_of_denied_file(&self, backend: &Backend) {
        let or_publish = format!(
            ", or allow pravo to lock and write it, and keep it current with publish_tfstate in {}",
            self.settings_file()
        );
        self.warn_of_file(backend, &or_publish);
    }

    fn warn_of_file(&self, backend: &Backend, or_publish: &str) {
        self.warn_once(format!(
            "{} is out of date from now on, also for any terraform_remote_state that reads it; \
             before you use Terraform here again, run {}{or_publish}",
            name_of(backend),
            self.command("state export-tfstate")
        ));
    }

    /// Says that sealing a state ends its publishing. Fails if it would then never get the changes
    /// by which Terraform's file is ahead.
    pub(crate) fn check_before_seal(
        &self,
        state: &State,
        is_file_ahead: bool,
    ) -> Result<(), Error> {
        let apply = self.command("apply");
        if is_file_ahead && sync_of(state).is_some() {
            return Err(Error::failed(format!(
                "Terraform's file has changes that pravo's state lacks; run {apply} first, with \
                 PRAVO_ALLOW_CLEAR_STATE=1"
            )));
        }
        if is_file_ahead {
            self.warn(&format!(
                "the resources are still only in Terraform's file; keep it until {apply} has \
                 migrated them"
            ));
        }

        if sync_of(state).is_some_and(TfstateSync::has_begun_to_publish) {
            self.warn(
                "a seal ends the publishing of this state, so Terraform and the readers of its \
                 file will not see later applies; delete that file, which keeps those secrets in \
                 the clear, with its backup and its old versions",
            );
        }
        if self.asks_to_publish() {
            self.warn(&format!(
                "a sealed state can't be published; take publish_tfstate out of {}, or no apply \
                 will run",
                self.settings_file()
            ));
        }
        Ok(())
    }

    /// Returns true if a state is sealed, or is meant to be.
    pub(super) fn is_to_be_sealed(&self, state: &State) -> bool {
        state.is_sealed() || self.storage.wants_seal()
    }

    /// Fails if `publish_tfstate` is not supported, or would give away the secrets of a state.
    pub(crate) fn refuse_to_publish(&self, backend: &Backend, state: &State) -> Result<(), Error> {
        let obstacle = if self.is_to_be_sealed(state) {
            "the state is sealed, and Terraform's file would hold its secrets in the clear"
                .to_owned()
        } else if self.has_encryption(backend)? {
            "the folder asks for encryption, and pravo writes no encrypted file".to_owned()
        } else if backend.place.tfstate.is_none() {
            format!("pravo can't write to {}", backend.place)
        } else if lacks_lock(&self.storage, backend) {
            "the backend has no lock_address and unlock_address, so pravo could overwrite the \
             work of others"
                .to_owned()
        } else {
            return Ok(());
        };
        Err(Error::failed(format!(
            "publish_tfstate is set, but {obstacle}; take the setting out of {}",
            self.settings_file()
        )))
    }
}

/// Completes the sentence "the file".
pub(super) fn outcome_of(publishing: Publishing) -> &'static str {
    match publishing {
        Publishing::Off => "stays as it is",
        Publishing::UnderLock | Publishing::OnDisk => "is kept up to date",
    }
}
