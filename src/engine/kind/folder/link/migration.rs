//! Takes a folder's state to another backend or location, for `init -migrate-state`.

use super::compare::{conflict, read_if_changed};
use super::stored_file::StoredFile;
use super::take_over::{last_version, sync_of};
use crate::backend::local_file;
use crate::error::Error;
use crate::kind::StateAccess;
use crate::kind::folder::Folder;
use crate::tfstate::{TfstateContents, version_of};
use pravo_model::StateLocation;
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::{LockInfo, TfstateVersion};
use pravo_spec::terraform::{Backend, Place};
use pravo_store::{Overwrite, State};
use std::collections::HashMap;
use std::time::Duration;

/// The way of one workspace's records to a new place.
pub(crate) struct Migration {
    pub(crate) old: Place,
    pub(crate) source: Source,
    pub(crate) backend: Backend,
    pub(crate) target: StateLocation,
}

/// The place at which the records are.
pub(crate) enum Source {
    State(StateLocation),
    /// pravo has no state yet, so it takes over the file at the old place.
    File(Box<TfstateContents>),
}

impl Folder<'_> {
    /// Takes the records of one workspace to their new place. It can be repeated after a failure.
    pub(crate) fn migrate(&self, migration: Migration) -> Result<(), Error> {
        let Migration {
            old,
            source,
            backend,
            target,
        } = migration;
        self.require_named_state(&backend)?;

        let newer = match &source {
            Source::State(location) if !old.has_same_backend(&backend.place) => {
                self.newer_file(&old, location)?
            }
            _ => None,
        };
        match source {
            Source::State(location) if location.full_name() == target.full_name() => {}
            Source::State(location) => {
                self.storage
                    .refuse_during_apply(&self.storage.open(&location)?, "apply")?;
                let objects = self.storage.objects(&target)?;
                let stored = self.storage.open_as_stored(&location)?;
                self.wait(stored.copy_to(objects.as_ref(), Overwrite::Refuse))?;
                self.warn(&format!(
                    "{location} was copied to {target}; delete it once nobody uses it any more"
                ));
            }
            Source::File(mut file) => {
                let state = self.storage.open(&target)?;
                if sync_of(&state).is_some_and(TfstateSync::has_changes)
                    || self.is_of_cue(&state)?
                {
                    return Err(Error::failed(format!(
                        "{target} is in use, so {old} is not taken there; choose an empty place"
                    )));
                }

                self.require_seal(&backend, &state, file.is_encrypted)?;
                file.add_edges(&HashMap::new());
                file.is_from_elsewhere = true;
                let locker = self.claim(&backend, state)?;
                self.wait(locker.import_tfstate(file.contents(), |_| true))?;
                self.warn(&format!(
                    "pravo has taken over {old} into {target}; the old file stays as it is"
                ));
            }
        }

        if let Some(mut file) = newer {
            let locker = self.storage.writer(self.storage.open(&target)?)?;
            file.add_edges(&HashMap::new());
            file.keep_protections(&self.wait(locker.state().records())?);
            self.wait(locker.import_tfstate(file.contents(), |_| true))?;
        }

        let stored = self.storage.open_as_stored(&target)?;
        let has_changes = sync_of(&stored).is_some_and(TfstateSync::has_changes);
        self.point_to(&backend, &target, self.asks_to_publish(), has_changes)?;

        let left_over = self.left_over_file(&backend, &stored)?;
        let default = self.initial_publishing(&backend, &stored);
        self.bind(&target, Some(&old), &backend.place, |sync| {
            if !old.has_same_backend(&backend.place) {
                sync.migrate(default, left_over.as_ref());
            }
        })?;

        let bound = self.storage.open_as_stored(&target)?;
        self.shelter_state(&backend, self.publishing(&backend, &bound));
        Ok(())
    }

    /// Returns the file at the old place if Terraform has changed it since pravo has last looked.
    /// The new place would lack those changes.
    fn newer_file(
        &self,
        old: &Place,
        location: &StateLocation,
    ) -> Result<Option<TfstateContents>, Error> {
        let state = self.storage.open(location)?;
        let Some((place, sync)) = old.tfstate.as_ref().zip(sync_of(&state)) else {
            return Ok(None);
        };
        let Some(file) = read_if_changed(self, place, sync)? else {
            return Ok(None);
        };

        let follows = sync.is_superseded_by(&file.version);
        match self.obstacle_to_import(&file, follows, &state)? {
            None => Ok(Some(file)),
            Some(losses) => {
                let error = conflict(&place.to_string(), &losses, &self.command_hints());
                let help = "do that with the old backend in the configuration, and then migrate";
                Err(Error::Failed(vec![error.with_help(help)]))
            }
        }
    }

    /// Publishes a state at the place that it has moved to. Then it empties a file that Terraform
    /// would take for a state that has yet to be moved, as Terraform's own migration does.
    pub(crate) fn finish_migration(&self, old: &Place) -> Result<(), Error> {
        // Terraform may have moved its own file first, which is imported here.
        let settings = self.settings()?;
        let state = self.open_root(&settings, StateAccess::Write, None)?.state;
        self.catch_up(Duration::ZERO)?;

        let Some(place) = old.tfstate.as_ref().filter(|it| it.is_default_file()) else {
            return Ok(());
        };
        let new = settings
            .backend
            .as_ref()
            .and_then(|it| it.place.tfstate.as_ref());
        let file = StoredFile::read(self, place)?;
        if file.text().is_none() || new.is_some_and(|it| it.is_local() && it.path == place.path) {
            return Ok(());
        }

        let has_new_file = match new {
            Some(new) => StoredFile::read(self, new)?.text().is_some(),
            None => false,
        };
        if !has_new_file || self.current_sync(&state)?.is_ahead() {
            self.warn(&format!(
                "{place} stays, and is out of date from now on; Terraform would offer to copy it \
                 to the new backend, so delete it once you no longer need it"
            ));
            return Ok(());
        }
        local_file::back_up(&self.storage, place)?;
        file.replace(self, place, &LockInfo::default(), "")
            .map(drop)
    }

    /// Returns the version of a local file at the new place, if it has the lineage of the state.
    fn left_over_file(
        &self,
        backend: &Backend,
        state: &State,
    ) -> Result<Option<TfstateVersion>, Error> {
        let Some(place) = backend.place.tfstate.as_ref().filter(|it| it.is_local()) else {
            return Ok(None);
        };
        let text = StoredFile::read(self, place)?.text();
        let version = text.as_deref().map(version_of);
        Ok(version.filter(|it| it.lineage == last_version(state).lineage))
    }

    /// Gives a state the digest of the place `to`, if it has none or that of `from`, and lets
    /// `change` note what else follows from that.
    pub(crate) fn bind(
        &self,
        location: &StateLocation,
        from: Option<&Place>,
        to: &Place,
        change: impl Fn(&mut TfstateSync),
    ) -> Result<(), Error> {
        let state = self.storage.open(location)?;
        let is_due = sync_of(&state).is_some_and(|sync| {
            sync.workspace() == to.workspace
                && sync
                    .place()
                    .is_none_or(|it| from.is_some_and(|from| from.digest() == it))
        });
        if !is_due {
            return Ok(());
        }

        let locker = self.storage.writer(state)?;
        self.wait(locker.state().change_sync(|sync| {
            sync.follow_settings(to.digest(), None);
            change(sync);
            true
        }))?;
        Ok(())
    }
}
