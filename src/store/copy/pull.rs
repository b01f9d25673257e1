//! Checks if a copy is newer than the state that is pulled onto it. A pull needs no key, so this
//! uses only what a sealed state stores unencrypted.

use super::{Contents, LOG, holds};
use crate::RECORDS;
use pravo_model::{Revision, json};

/// Describes what a pull would remove from the copy, if the copy has changes that the source lacks.
pub(super) fn newer_part(source: &Contents, copy: &Contents) -> Option<String> {
    let mut overwritten = copy
        .iter()
        .filter(|(key, object)| !key.starts_with(LOG) && !holds(source, key, object))
        .peekable();
    overwritten.peek()?;
    let is_object = |bytes: &[u8]| json::Fields::parse(bytes).is_ok();
    for (key, kept) in overwritten {
        let Some(new) = source.get(key) else {
            continue;
        };
        if is_object(&kept.bytes) && !is_object(&new.bytes) {
            return Some(format!("a whole {key}"));
        }
        let [kept, new] = [kept, new].map(|object| json::parse::<Revision>(&object.bytes));
        if let (true, Ok(kept), Ok(new)) = (key.starts_with(RECORDS), kept, new)
            && kept.generation == new.generation
            && kept.count > new.count
        {
            return Some(format!("revision {} of {key}", kept.count));
        }
    }
    // Names sort by time. The source may have pruned those before its oldest, or all of them.
    let oldest = source.keys().find(|key| key.starts_with(LOG));
    let mut log = copy.keys().filter(|key| key.starts_with(LOG));
    log.rfind(|key| Some(*key) > oldest && !source.contains_key(*key))
        .cloned()
}
