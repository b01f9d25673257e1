//! The checks before pravo changes the objects or the records of a folder.

use super::Folder;
use super::compare::{TfstateStatus, compare, needs_file};
use super::take_over::{name_of, sync_of};
use crate::backend::lock::refuse_if_locked;
use crate::backend::lock_share::TfstateLockShare;
use crate::backend::server;
use crate::backend::server::lacks_lock;
use crate::cancel::CancelToken;
use crate::error::Error;
use pravo_spec::terraform::{Backend, Tfstate};
use pravo_store::State;
use std::sync::atomic::Ordering;

impl Folder<'_> {
    /// Has to be called before pravo changes the objects or records of a folder. It checks that
    /// Terraform has not worked since `state` was opened, and from then on keeps the state file
    /// from replacing these changes. The caller has to publish afterwards, even after an error.
    pub(crate) fn begin_changes(
        &self,
        backend: &Backend,
        state: &State,
        cancel: &CancelToken,
    ) -> Result<(), Error> {
        let backend = &self.as_remembered(backend, state);
        let opened =
            sync_of(state).ok_or_else(|| Error::failed("the state has not been taken over"))?;
        let outdated = || {
            Error::stale(format!(
                "{} has changed in the meantime; run the command again",
                name_of(backend)
            ))
        };

        self.refuse_runs_on_server(backend, opened)?;
        self.keep_terraform_out(backend, state, cancel)?;
        if let Some(place) = &backend.place.tfstate
            && self.has_news(backend, place, state)?
        {
            return Err(outdated());
        }
        self.leave_pointer(backend, true)?;

        let dialect = self
            .recorded_dialect(opened)
            .unwrap_or_else(|| self.dialect());
        let is_current = self.wait(state.change_sync(|sync| {
            sync.dialect.get_or_insert(dialect);
            sync.publishes = self.publish_setting().unwrap_or(sync.publishes);
            sync.publishes_by_default &= self.publish_setting().is_none();
            sync.note_changes();
            sync.tfstate == opened.tfstate
        }))?;
        if !is_current {
            return Err(outdated());
        }

        self.folder_facts
            .has_begun_changes
            .store(true, Ordering::Relaxed);
        self.warn_of_outdated_file(backend, state);
        Ok(())
    }

    /// Warns if Terraform's file is current, and will not get the next changes.
    pub(crate) fn warn_of_outdated_file(&self, backend: &Backend, state: &State) {
        let was_current = sync_of(state).is_some_and(|opened| match &opened.published {
            Some(published) => !published.is_outdated,
            None => opened.tfstate.is_some() && !opened.has_changes,
        });
        if was_current && !backend.is_published && !self.publishes_by_default(backend, state) {
            let or_publish = if self.refuse_to_publish(backend, state).is_ok() {
                format!(
                    ", or keep it current with publish_tfstate in {}",
                    self.settings_file()
                )
            } else {
                String::new()
            };
            self.warn_once(format!(
                "{} is out of date from now on, also for any terraform_remote_state that reads \
                 it; before you use Terraform here again, run {}{or_publish}",
                name_of(backend),
                self.command("state export-tfstate")
            ));
        }
    }

    /// Returns the backend with `publish_tfstate` taken from the state, if the checkout lacks it.
    /// A branch may be older than the setting.
    pub(crate) fn as_remembered(&self, backend: &Backend, state: &State) -> Backend {
        let mut remembered = backend.clone();
        remembered.is_published |= self.publish_setting().is_none()
            && sync_of(state).is_some_and(|it| it.publishes)
            && self.refuse_to_publish(backend, state).is_ok();
        remembered
    }

    /// Returns true if a local file is kept current although no setting asks for that. A pipeline
    /// may carry only that file to its next job, which would otherwise create everything again.
    pub(crate) fn publishes_by_default(&self, backend: &Backend, state: &State) -> bool {
        self.may_publish_by_default(backend)
            && sync_of(state).is_none_or(|it| it.workspace.is_empty() || it.publishes_by_default)
            && self.refuse_to_publish(backend, state).is_ok()
    }

    /// Returns the part of that answer for which the state need not be opened.
    pub(crate) fn may_publish_by_default(&self, backend: &Backend) -> bool {
        self.publish_setting().is_none()
            && backend
                .place
                .tfstate
                .as_ref()
                .is_some_and(Tfstate::is_local)
            && !backend.is_state_named
    }

    /// Takes Terraform's lock if the root publishes, and else checks that the lock is free.
    pub(crate) fn keep_terraform_out(
        &self,
        backend: &Backend,
        state: &State,
        cancel: &CancelToken,
    ) -> Result<(), Error> {
        let backend = &self.as_remembered(backend, state);
        let Some(place) = &backend.place.tfstate else {
            return Ok(());
        };
        if !backend.is_published || backend.is_bypassed {
            let has_left = sync_of(state).is_some_and(|it| server::is_of_copy(place, it));
            return refuse_if_locked(
                &self.storage,
                Some(place).filter(|_| !has_left),
                Some(state),
            );
        }

        self.refuse_to_publish(backend, state)?;
        let mut lock_share = self.lock_share();
        match &mut *lock_share {
            Some(lock_share) => lock_share.renew(&self.storage)?,
            None => {
                *lock_share = Some(TfstateLockShare::begin(
                    &self.storage,
                    backend,
                    place,
                    state.clone(),
                    cancel,
                )?)
            }
        }
        Ok(())
    }

    /// Returns true unless the file is the last one that pravo has seen. Other jobs may publish
    /// meanwhile, so a new version counts only if the sync record is the same before and after the
    /// read.
    fn has_news(&self, backend: &Backend, place: &Tfstate, state: &State) -> Result<bool, Error> {
        let mut before = self.current_sync(state)?;
        loop {
            match compare(self, place, &before)? {
                TfstateStatus::Known => return Ok(false),
                TfstateStatus::Missing => return Ok(needs_file(backend, place, &before)),
                TfstateStatus::New(_) => {}
            }

            let after = self.current_sync(state)?;
            if after.has_seen_same_files(&before) {
                return Ok(true);
            }
            before = after;
        }
    }

    /// Fails if `publish_tfstate` is not supported, or would give away the secrets of a state.
    pub(crate) fn refuse_to_publish(&self, backend: &Backend, state: &State) -> Result<(), Error> {
        let obstacle = if state.is_sealed() || self.storage.wants_seal() {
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
