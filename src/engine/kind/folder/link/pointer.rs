//! The pointer beside Terraform's file, which says that `$settings.state` has put pravo's state
//! elsewhere. Readers follow it, and a commit that names another location fails.
//!
//! A server has no room for a pointer, so its root has to say whether it publishes.

use super::decide::Publishing;
use crate::context::Context;
use crate::error::Error;
use crate::invocation::write;
use crate::kind::folder::Folder;
use crate::storage::RemoteStateError;
use pravo_model::{BucketLocation, Diagnostic, StateLocation, json};
use pravo_spec::terraform::{Backend, Tfstate};
use pravo_store::{Durability, ObjectStore};
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The name of the pointer in a bucket, below the prefix that the state would have by default.
const KEY: &str = "elsewhere.json";

/// The content of a pointer. It has no endpoint, so it can't send a reader's credentials anywhere.
#[derive(PartialEq, Serialize, Deserialize)]
pub(crate) struct StatePointer {
    /// The URL of the state, or its path. The path starts at the directory of a local file, and
    /// else at the root.
    state: String,
    /// True if Terraform's file is published, or pravo has changed nothing.
    is_file_current: bool,
}

impl StatePointer {
    /// Reads the pointer of a file. A reader without access continues without it.
    pub(crate) fn read(
        context: &Context,
        place: &Tfstate,
    ) -> Result<Option<Self>, RemoteStateError> {
        let bytes = match place.usual_state() {
            _ if place.server.is_some() => None,
            StateLocation::Local(_) => context.read_optional(&name_of(place))?,
            StateLocation::Bucket(beside) => match context.storage.foreign_object(&beside, KEY) {
                Err(RemoteStateError::Denied(_)) => None,
                other => other?,
            },
        };

        let damaged = |_| format!("{} is damaged; delete it", name_of(place)).into();
        bytes
            .map(|it| serde_json::from_slice(&it).map_err(damaged))
            .transpose()
    }

    /// Returns the state in which a reader finds newer outputs than in the file, if there is one.
    pub(crate) fn for_reader(
        &self,
        place: &Tfstate,
    ) -> Result<Option<StateLocation>, RemoteStateError> {
        if self.is_file_current {
            return Ok(None);
        }
        self.target(place)
            .map(Some)
            .ok_or_else(|| self.out_of_reach(place))
    }

    pub(crate) fn out_of_reach(&self, place: &Tfstate) -> RemoteStateError {
        RemoteStateError::Failed(format!(
            "{place} is out of date, since pravo keeps that state in {}; set publish_tfstate in \
             that root and apply it, or delete {} if it has gone back to Terraform",
            self.state,
            name_of(place)
        ))
    }

    /// Returns the location of the state, if the settings of the file reach it.
    fn target(&self, place: &Tfstate) -> Option<StateLocation> {
        let Some(bucket) = &place.bucket else {
            let path = Path::new(&place.path).with_file_name("").join(&self.state);
            return (!self.state.contains("://")).then_some(StateLocation::Local(path));
        };

        let prefix = format!("{}/", self.state)
            .strip_prefix(&format!("{bucket}/"))?
            .to_owned();
        Some(StateLocation::Bucket(Box::new(BucketLocation {
            prefix,
            ..bucket.clone()
        })))
    }
}

impl Folder<'_> {
    /// Fails if the pointer of the backend leads to another state than the one at `location`.
    pub(crate) fn refuse_second_state(
        &self,
        backend: &Backend,
        location: &StateLocation,
    ) -> Result<(), Error> {
        let Some(place) = backend
            .place
            .tfstate
            .as_ref()
            .filter(|_| !backend.is_bypassed)
        else {
            return Ok(());
        };
        let pointer = StatePointer::read(self, place).map_err(|it| it.to_string())?;
        let Some(pointer) = pointer.filter(|it| it.state != self.as_target(place, location)) else {
            return Ok(());
        };

        let error = Diagnostic::error(format!(
            "pravo keeps the state of {place} in {}, and this folder names {location}",
            pointer.state
        ));
        let help = format!(
            "use a commit whose settings name that state, or move it with {}; if it was \
             moved by hand, delete {}",
            self.command("init -migrate-state"),
            name_of(place)
        );
        Err(Error::Stale(vec![error.with_help(help)]))
    }

    /// Returns the state that the pointer of a file leads to, if that can be reached.
    pub(crate) fn pointed_state(&self, place: &Tfstate) -> Result<Option<StateLocation>, Error> {
        let pointer = StatePointer::read(self, place).map_err(|it| it.to_string())?;
        Ok(pointer.and_then(|it| it.target(place)))
    }

    /// Leaves a pointer to a state that does not lie beside its file.
    pub(super) fn leave_pointer(
        &self,
        backend: &Backend,
        publishing: Publishing,
        has_changes: bool,
    ) -> Result<(), Error> {
        let publishes = publishing == Publishing::Records;
        match self.written_settings().filter(|_| backend.is_state_named) {
            Some(named) => self.point_to(backend, &named.state, publishes, has_changes),
            None => Ok(()),
        }
    }

    /// Makes the pointer lead to a location, or removes it if that is the usual one.
    pub(super) fn point_to(
        &self,
        backend: &Backend,
        location: &StateLocation,
        publishes: bool,
        has_changes: bool,
    ) -> Result<(), Error> {
        let Some(place) = &backend.place.tfstate else {
            return Ok(());
        };
        let usual = self.state_id(&place.state_beside(self.host()));

        // On a disk without a file or an old state, nothing could be taken by mistake.
        let is_bare = place.is_local()
            && !publishes
            && !self.provider_dir.join(&place.path).exists()
            && !Path::new(&usual.path).exists();
        let pointer = (self.state_id(location) != usual && !is_bare).then(|| StatePointer {
            state: self.as_target(place, location),
            is_file_current: publishes || !has_changes,
        });
        self.store_pointer(place, pointer.as_ref())
    }

    pub(crate) fn store_pointer(
        &self,
        place: &Tfstate,
        pointer: Option<&StatePointer>,
    ) -> Result<(), Error> {
        let present = StatePointer::read(self, place).map_err(|it| it.to_string())?;
        if place.server.is_some() || present.as_ref() == pointer {
            return Ok(());
        }

        let name = name_of(place);
        let bytes = pointer.map(|it| json::pretty(it).into_bytes());
        let StateLocation::Bucket(beside) = place.usual_state() else {
            let path = self.provider_dir.join(&name);
            return match bytes {
                Some(bytes) => write(&path, &bytes, 0o644),
                None => std::fs::remove_file(path)
                    .map_err(|error| Error::failed(format!("cannot remove {name}: {error}"))),
            };
        };

        let bucket = self.storage.file_bucket(&beside)?;
        match self.wait(async { Ok::<_, Error>(store(&*bucket, bytes).await) })? {
            Ok(true) => Ok(()),
            // Another job of this state may have been faster.
            Ok(false) if StatePointer::read(self, place).is_ok_and(|it| it.as_ref() == pointer) => {
                Ok(())
            }
            Ok(false) => Err(Error::stale(format!(
                "{name} has changed in the meantime; run the command again"
            ))),
            Err(error) if error.is_denial() => {
                self.warn_once(format!(
                    "pravo may not write {name}, so nothing tells the users of {place} \
                     where the state is"
                ));
                Ok(())
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Spells a location as the pointer of a file does.
    fn as_target(&self, place: &Tfstate, location: &StateLocation) -> String {
        match location {
            StateLocation::Local(path) if place.is_local() && path.is_relative() => {
                let directory = StateLocation::Local(Path::new(&place.path).with_file_name(""));
                pravo_model::file_path::relative(
                    &self.state_id(&directory).path,
                    &self.state_id(location).path,
                )
            }
            _ => location.to_string(),
        }
    }
}

/// Writes or deletes the pointer in a bucket. Returns false if somebody else was faster.
async fn store(
    bucket: &dyn ObjectStore,
    bytes: Option<Vec<u8>>,
) -> Result<bool, pravo_store::Error> {
    let written = match (bucket.get(KEY).await?, bytes) {
        (None, None) => return Ok(true),
        (Some(old), None) => return bucket.delete(KEY, &old.version).await,
        (None, Some(bytes)) => bucket.create(KEY, bytes, Durability::Synced).await?,
        (Some(old), Some(bytes)) => {
            bucket
                .replace(KEY, bytes, &old.version, Durability::Synced)
                .await?
        }
    };
    Ok(written != pravo_store::WriteOutcome::Refused)
}

/// Returns the URL or the path of the pointer.
fn name_of(place: &Tfstate) -> String {
    match place.usual_state() {
        StateLocation::Bucket(beside) => format!("{beside}/{KEY}"),
        StateLocation::Local(_) => format!("{}.pravo-{KEY}", place.path),
    }
}
