//! Provides the variables and the outputs of other roots that a specification reads.

use super::Context;
use crate::platform;
use pravo_plan::saved::Inputs;
use pravo_spec::ExternalValues;
use pravo_state::{Meta, Outputs, Published, StateLocation};
use pravo_store::{Error, META, OUTPUTS, ObjectStore, State};
use std::collections::BTreeMap;
use std::env::VarError;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The values that must stay the same for a whole command.
#[derive(Default)]
pub(super) struct Pinned {
    /// The variables of a saved plan, which override those of the process.
    variables: BTreeMap<String, Option<String>>,
    /// The outputs that were read, by the full name of their state.
    outputs: Mutex<BTreeMap<String, Published>>,
    /// The reads that failed. They aren't repeated, because the graph was built without them.
    failures: Mutex<BTreeMap<String, String>>,
}

impl Pinned {
    /// Returns these values, overridden by those of a saved plan.
    pub(super) fn with(&self, saved: &Inputs) -> Self {
        let mut outputs = self.outputs().clone();
        outputs.extend(saved.remote.clone());
        Self {
            variables: saved.environment.clone(),
            outputs: Mutex::new(outputs),
            failures: Mutex::default(),
        }
    }

    pub(super) fn outputs(&self) -> MutexGuard<'_, BTreeMap<String, Published>> {
        self.outputs.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn failures(&self) -> MutexGuard<'_, BTreeMap<String, String>> {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ExternalValues for Context {
    fn variable(&self, name: &str) -> Result<String, VarError> {
        let pinned = self.pinned.variables.get(name);
        match pinned.filter(|_| name != platform::IDENTITY) {
            Some(value) => value.clone().ok_or(VarError::NotPresent),
            None => self.platform.public_variable(name),
        }
    }

    fn outputs(&self, location: &StateLocation) -> Result<Published, String> {
        self.pinned_outputs(location.full_name(), || {
            Ok(self.read_outputs(location)?.published())
        })
    }
}

impl Context {
    /// Returns the outputs that this command or its saved plan has under a key, and else reads
    /// them.
    pub(crate) fn pinned_outputs(
        &self,
        key: String,
        read: impl FnOnce() -> Result<Published, String> + Send,
    ) -> Result<Published, String> {
        if let Some(published) = self.pinned.outputs().get(&key) {
            return Ok(published.clone());
        }
        if let Some(failure) = self.pinned.failures().get(&key) {
            return Err(failure.clone());
        }

        // The evaluator may ask from the runtime of the actors, in which no other can be run.
        let reading = std::thread::scope(|scope| scope.spawn(read).join());
        let published = reading
            .unwrap_or_else(|panic| std::panic::resume_unwind(panic))
            .inspect_err(|failure| {
                self.pinned.failures().insert(key.clone(), failure.clone());
            })?;

        Ok(self
            .pinned
            .outputs()
            .entry(key)
            .or_insert(published)
            .clone())
    }

    /// Reads `meta.json` of another root's state, if there is such a state.
    pub(crate) fn foreign_meta(&self, location: &StateLocation) -> Result<Option<Meta>, String> {
        let Some(object) = wait(self.foreign_objects(location)?.get(META))? else {
            self.refuse_unsealed_foreign(location)?;
            return Ok(None);
        };
        Meta::parse(&object.bytes)
            .map(Some)
            .map_err(|_| format!("{location}/{META} can't be read by this version of pravo"))
    }

    fn foreign_objects(&self, location: &StateLocation) -> Result<Arc<dyn ObjectStore>, String> {
        Ok(match location {
            StateLocation::Local(path) => self.directory(&self.provider_dir.join(path)),
            StateLocation::Bucket(bucket) => self.new_bucket(bucket, None)?,
        })
    }

    /// Reads `outputs.json` of a state. Of a clear one it reads no other object, so that no other
    /// permission is needed.
    pub(crate) fn read_outputs(&self, location: &StateLocation) -> Result<Outputs, String> {
        let objects = self.foreign_objects(location)?;
        let missing = || format!("{location}/{OUTPUTS} does not exist; apply that root first");
        let mut object = wait(objects.get(OUTPUTS))?.ok_or_else(missing)?;
        if pravo_seal::is_envelope(&object.bytes) {
            let state = self.open_foreign(location, wait(State::open_read(objects))?)?;
            object = wait(state.objects().get(OUTPUTS))?.ok_or_else(missing)?;
        } else {
            self.refuse_unsealed_foreign(location)?;
        }
        Outputs::parse(&object.bytes).map_err(|problem| format!("{location}/{OUTPUTS} {problem}"))
    }
}

/// Runs an operation on another root's state to completion.
pub(super) fn wait<T>(work: impl Future<Output = Result<T, Error>>) -> Result<T, String> {
    let done = pravo_store::block_on(work).map_err(|error| format!("no runtime: {error}"))?;
    done.map_err(|error| error.to_string())
}
