//! Reads the outputs of other roots, once in a command.

use super::state::{directory, new_bucket};
use pravo_state::{Outputs, Published, StateLocation};
use pravo_store::{OUTPUTS, Objects};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

type Read = BTreeMap<String, Published>;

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

/// Reads `outputs.json` of a state and no other object, so that no other permission is needed.
pub(super) fn read(place: &StateLocation) -> Result<Published, String> {
    if let Some(published) = known().get(&place.full_name()) {
        return Ok(published.clone());
    }
    let objects: Arc<dyn Objects> = match place {
        StateLocation::Local(path) => directory(path),
        StateLocation::Bucket(bucket) => new_bucket(bucket, None)?,
    };
    let found = pravo_store::block_on(objects.get(OUTPUTS))
        .map_err(|error| format!("no runtime: {error}"))?;
    let Some(object) = found.map_err(|error| error.to_string())? else {
        return Err(format!(
            "{place}/{OUTPUTS} does not exist; apply that root first"
        ));
    };
    let outputs =
        Outputs::parse(&object.bytes).map_err(|problem| format!("{place}/{OUTPUTS} {problem}"))?;
    Ok(known()
        .entry(place.full_name())
        .or_insert(outputs.published())
        .clone())
}
