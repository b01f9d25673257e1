//! Takes a folder's state to another backend or location, for `init -migrate-state`.

use super::stored_file::StoredFile;
use super::take_over::{last_version, sync_of};
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::tfstate::{TfstateContents, version_of};
use pravo_model::StateLocation;
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;
use pravo_spec::terraform::{Backend, Place};
use pravo_store::{Overwrite, State};
use std::collections::HashMap;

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

        self.shelter_state(&backend);
        let stored = self.storage.open_as_stored(&target)?;
        let has_changes = sync_of(&stored).is_some_and(TfstateSync::has_changes);
        self.point_to(&backend, &target, self.asks_to_publish(), has_changes)?;

        let left_over = self.left_over_file(&backend, &stored)?;
        let default = self.initial_publishing(&backend, &stored);
        self.bind(&target, Some(&old), &backend.place, |sync| {
            if !old.has_same_backend(&backend.place) {
                sync.migrate(default, left_over.as_ref());
            }
        })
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
