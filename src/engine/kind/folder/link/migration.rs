//! Takes a folder's state to another backend or location, for `init -migrate-state`.

use super::compare::{conflict, read_if_changed};
use super::stored_file::StoredFile;
use super::take_over::{last_version, sync_of};
use crate::backend::local_file;
use crate::error::Error;
use crate::kind::StateAccess;
use crate::kind::folder::Folder;
use crate::tfstate::{TfstateContents, version_of};
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;
use pravo_model::text::one_line;
use pravo_model::{Diagnostic, StateLocation};
use pravo_spec::terraform::{Backend, Place, Tfstate};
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
        if let Source::State(location) = &source
            && self.has_arrived(location, &target)?
        {
            return Ok(());
        }

        let newer = match &source {
            Source::State(location) if !old.has_same_backend(&backend.place) => {
                let state = self.storage.open(location)?;
                let newer = self.newer_file(&old, &state)?;
                if newer.is_none() {
                    self.refuse_copy_without_file(&old, &backend.place, &state)?;
                    let former = Backend {
                        place: old.clone(),
                        ..backend.clone()
                    };
                    self.require_all_records(&former, &state)?;
                }
                newer
            }
            _ => None,
        };
        let mut left = None;
        match source {
            Source::State(location) if self.state_id(&location) == self.state_id(&target) => {}
            Source::State(location) => {
                self.storage
                    .refuse_during_apply(&self.storage.open(&location)?, "apply")?;
                let objects = self.storage.objects(&target)?;
                let stored = self.storage.open_as_stored(&location)?;
                self.wait(stored.copy_to(objects.as_ref(), Overwrite::Refuse))?;
                self.storage.mark_as_in_use(&target)?;
                left = Some(location);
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

                if self.lacks_seal(&backend, &state, file.is_encrypted)? {
                    return Err(self.unsealed_source(&old));
                }
                file.add_edges(&HashMap::new());
                file.is_from_elsewhere = true;
                let locker = self.claim(&backend, state)?;
                self.wait(locker.import_tfstate(file.contents(), |_| true))?;
                self.warn(&format!("pravo has migrated {old} into {target}"));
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
        let publishes = self.publishes_when_new(&backend, &stored);
        self.bind(&target, Some(&old), &backend.place, |sync| {
            if !old.has_same_backend(&backend.place) {
                sync.migrate(publishes, left_over.as_ref());
            }
        })?;

        let bound = self.storage.open_as_stored(&target)?;
        self.shelter_state(&backend, self.publishing(&backend, &bound));
        if let Some(left) = left {
            self.storage.mark_as_moved(&left, &target);
        }
        Ok(())
    }

    /// Returns true if another checkout has already taken a state to the target. Fails if it has
    /// taken it elsewhere, since the records that were left behind are out of date.
    fn has_arrived(&self, source: &StateLocation, target: &StateLocation) -> Result<bool, Error> {
        let left = self.storage.open_as_stored(source)?;
        let Some(moved_to) = left.meta().and_then(|it| it.moved_to.as_deref()) else {
            return Ok(false);
        };
        let found = self.storage.open_as_stored(target)?;
        if found.meta().is_some_and(|it| it.moved_to.is_none()) && found.lineage() == left.lineage()
        {
            return Ok(true);
        }

        let error = Diagnostic::error(format!("{source} has moved to {}", one_line(moved_to)));
        let help = format!(
            "name that place in the configuration and run {}; migrate from there if the state has \
             to move again",
            self.command("init -reconfigure")
        );
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    /// Returns the error for an encrypted file that has no state of pravo yet. None can be sealed
    /// at the new place before this command has ended.
    fn unsealed_source(&self, old: &Place) -> Error {
        let error = Diagnostic::error(format!(
            "the folder asks for encryption, and the workspace {} has no sealed state yet",
            old.workspace
        ));
        let help = format!(
            "with the old backend in the configuration, run {} and {} in that workspace; then \
             migrate",
            self.command("protect init --encrypt"),
            self.command("apply")
        );
        Error::Failed(vec![error.with_help(help)])
    }

    /// Fails if the old local file was deleted, as in a copy for another environment. But
    /// Terraform's own migration empties that file too, and leaves one at the new place.
    fn refuse_copy_without_file(
        &self,
        old: &Place,
        new: &Place,
        state: &State,
    ) -> Result<(), Error> {
        let is_expected = sync_of(state).is_some_and(|it| it.publishes() && it.expects_file())
            && old.tfstate.as_ref().is_some_and(Tfstate::is_local)
            && self.publish_setting() != Some(false);
        if !is_expected
            || self.has_file(old)?
            || self.has_file(new)?
            || !self.storage.has_records(state)?
        {
            return Ok(());
        }

        let error = Diagnostic::error(format!(
            "{old} is missing or empty, but {} still has its records",
            state.location()
        ));
        let help = format!(
            "if this folder is a copy for another environment, start empty with {}; otherwise put \
             the file back, or choose a side with the old backend in the configuration",
            self.command("init -reconfigure")
        );
        Err(Error::Failed(vec![error.with_help(help)]))
    }

    fn has_file(&self, place: &Place) -> Result<bool, Error> {
        match &place.tfstate {
            Some(file) => Ok(StoredFile::read(self, file)?.text().is_some()),
            None => Ok(false),
        }
    }

    /// Returns the file at the old place if Terraform has changed it since pravo has last looked.
    /// The new place would lack those changes.
    fn newer_file(&self, old: &Place, state: &State) -> Result<Option<TfstateContents>, Error> {
        let Some((place, sync)) = old.tfstate.as_ref().zip(sync_of(state)) else {
            return Ok(None);
        };
        let Some(file) = read_if_changed(self, place, sync)? else {
            return Ok(None);
        };

        let follows = sync.is_superseded_by(&file.version);
        match self.obstacle_to_import(&file, follows, state)? {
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
        let Some(new) = settings.backend.map(|it| it.place) else {
            return Ok(());
        };
        let real_path = |it: &Tfstate| self.provider_dir.join(&it.path).canonicalize().ok();
        let is_same = |it: &Tfstate| it.is_local() && real_path(it) == real_path(place);
        let file = StoredFile::read(self, place)?;
        if file.text().is_none() || new.tfstate.as_ref().is_some_and(is_same) {
            return Ok(());
        }

        let sync = self.current_sync(&state)?;
        if !self.has_file(&new)? || sync.is_ahead() && !sync.has_notice() {
            self.warn(&format!(
                "{place} stays, and is out of date from now on; Terraform would offer to copy it \
                 to the new backend, so delete it once you no longer need it"
            ));
            return Ok(());
        }
        local_file::back_up(&self.storage, place)?;
        file.replace_on_disk(self, place, "").map(drop)
    }

    /// Returns the version of a file at the new place, if it has the lineage of the state.
    fn left_over_file(
        &self,
        backend: &Backend,
        state: &State,
    ) -> Result<Option<TfstateVersion>, Error> {
        let Some(place) = backend
            .place
            .tfstate
            .as_ref()
            .filter(|it| it.server.is_none())
        else {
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
