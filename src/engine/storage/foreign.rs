//! Reads the states of other roots.

use super::{Storage, refuse_moved};
use crate::parallel;
use pravo_model::{BucketLocation, Meta, Outputs, StateLocation};
use pravo_store::{Error, META, OUTPUTS, ObjectStore, State};
use std::sync::Arc;

/// The reason why the state of another root gave no outputs.
#[derive(Debug, thiserror::Error)]
pub(crate) enum RemoteStateError {
    #[error("{0} does not exist; apply that root first")]
    Missing(String),
    /// The reader lacks a permission or a key.
    #[error("{0}")]
    Denied(String),
    #[error("{0}")]
    Failed(String),
}

impl From<String> for RemoteStateError {
    fn from(problem: String) -> Self {
        Self::Failed(problem)
    }
}

impl From<crate::Error> for RemoteStateError {
    fn from(error: crate::Error) -> Self {
        Self::Failed(error.to_string())
    }
}

impl From<Error> for RemoteStateError {
    fn from(error: Error) -> Self {
        if error.is_denial() {
            Self::Denied(error.to_string())
        } else {
            Self::Failed(error.to_string())
        }
    }
}

impl Storage {
    /// Reads an object that is not part of the root's own state.
    pub(crate) fn foreign_object(
        &self,
        bucket: &BucketLocation,
        key: &str,
    ) -> Result<Option<Vec<u8>>, RemoteStateError> {
        Ok(wait(self.file_bucket(bucket)?.get(key))?.map(|it| it.bytes))
    }

    /// Reads `meta.json` of another root's state, if there is such a state.
    pub(crate) fn foreign_meta(
        &self,
        location: &StateLocation,
    ) -> Result<Option<Meta>, RemoteStateError> {
        let Some(object) = wait(self.foreign_objects(location)?.get(META))? else {
            self.refuse_unsealed_foreign(location)?;
            return Ok(None);
        };
        Meta::parse(&object.bytes)
            .map(Some)
            .map_err(|_| format!("{location}/{META} can't be read by this version of pravo").into())
    }

    fn foreign_objects(
        &self,
        location: &StateLocation,
    ) -> Result<Arc<dyn ObjectStore>, RemoteStateError> {
        Ok(match location {
            StateLocation::Local(path) => self.directory(&self.provider_dir.join(path)),
            StateLocation::Bucket(bucket) => self.file_bucket(bucket)?,
        })
    }

    /// Like [`Storage::read_outputs`], and fails if the state has moved. A reader who may read only
    /// the outputs can't tell.
    pub(crate) fn read_current_outputs(
        &self,
        location: &StateLocation,
    ) -> Result<Outputs, RemoteStateError> {
        let (outputs, meta) = parallel::join(
            || self.read_outputs(location),
            || self.foreign_meta(location),
        );
        let outputs = outputs?;
        match meta {
            Ok(Some(meta)) => refuse_moved(location, &meta).map(|()| outputs),
            Ok(None) | Err(RemoteStateError::Denied(_)) => Ok(outputs),
            Err(error) => Err(error),
        }
    }

    /// Reads `outputs.json` of a state. Of a clear one it reads no other object, so that no other
    /// permission is needed.
    pub(crate) fn read_outputs(
        &self,
        location: &StateLocation,
    ) -> Result<Outputs, RemoteStateError> {
        let objects = self.foreign_objects(location)?;
        let missing = || RemoteStateError::Missing(format!("{location}/{OUTPUTS}"));
        let mut object = wait(objects.get(OUTPUTS))?.ok_or_else(missing)?;
        if pravo_seal::is_envelope(&object.bytes) {
            let state = self.open_foreign(location, wait(State::open_read(objects))?)?;
            object = wait(state.objects().get(OUTPUTS))?.ok_or_else(missing)?;
        } else {
            self.refuse_unsealed_foreign(location)?;
        }
        Outputs::parse(&object.bytes)
            .map_err(|problem| format!("{location}/{OUTPUTS} {problem}").into())
    }
}

/// Runs an operation on another root's state to completion.
pub(super) fn wait<T>(work: impl Future<Output = Result<T, Error>>) -> Result<T, RemoteStateError> {
    let done = pravo_store::block_on(work).map_err(|error| format!("no runtime: {error}"))?;
    Ok(done?)
}
