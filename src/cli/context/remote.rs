//! Reads the outputs of other roots, once in a command.

use super::Context;
use super::state::{directory, new_bucket};
use pravo_state::{Outputs, Published, StateLocation};
use pravo_store::{Error, OUTPUTS, Objects, State};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

type Read = BTreeMap<String, Published>;

/// The command whose identity opens sealed states. A process runs one command.
static READER: OnceLock<Context> = OnceLock::new();

pub(super) fn read_as(context: &Context) {
    READER.get_or_init(|| context.clone());
}

/// The outputs by the full name of their state. A process runs one command, so there is one map.
fn known() -> MutexGuard<'static, Read> {
    static KNOWN: Mutex<Read> = Mutex::new(BTreeMap::new());
    KNOWN.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Everything that was read so far, for a saved plan.
pub(super) fn all_read() -> Read {
    known().clone()
}

/// Answers with what a saved plan has read from now on.
pub(super) fn pin(outputs: Read) {
    known().extend(outputs);
}

/// Reads `outputs.json` of a state. Of a clear one it reads no other object, so that no other
/// permission is needed.
pub(super) fn read(place: &StateLocation) -> Result<Published, String> {
    if let Some(published) = known().get(&place.full_name()) {
        return Ok(published.clone());
    }
    let objects: Arc<dyn Objects> = match place {
        StateLocation::Local(path) => directory(path),
        StateLocation::Bucket(bucket) => new_bucket(bucket, None)?,
    };
    let context = READER.get().ok_or("this command reads no state")?;
    let missing = || format!("{place}/{OUTPUTS} does not exist; apply that root first");
    let mut object = wait(objects.get(OUTPUTS))?.ok_or_else(missing)?;
    if pravo_seal::is_envelope(&object.bytes) {
        let state = context.open_foreign(place, wait(State::open_read(objects))?)?;
        object = wait(state.objects().get(OUTPUTS))?.ok_or_else(missing)?;
    } else {
        context.refuse_unsealed_foreign(place)?;
    }
    let outputs =
        Outputs::parse(&object.bytes).map_err(|problem| format!("{place}/{OUTPUTS} {problem}"))?;
    Ok(known()
        .entry(place.full_name())
        .or_insert(outputs.published())
        .clone())
}

/// Runs work on another root's state to its end.
pub(super) fn wait<T>(work: impl Future<Output = Result<T, Error>>) -> Result<T, String> {
    let done = pravo_store::block_on(work).map_err(|error| format!("no runtime: {error}"))?;
    done.map_err(|error| error.to_string())
}
