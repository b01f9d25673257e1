//! Reads a sync record, also one that an earlier build has written.
//!
//! Up to `2daa72a`, a local state that published unasked accepted a missing file, and each version
//! that it had ever written. Now only its last version counts, as in a bucket.

use super::TfstateSync;
use serde::Deserialize;

/// A sync record as it is stored.
#[derive(Deserialize)]
struct Stored {
    /// The earlier name of `awaits_file`, which such a local state never cleared.
    #[serde(default)]
    may_lack_file: bool,
}

/// Parses a sync record.
pub(in crate::meta) fn parse(value: &serde_json::Value) -> serde_json::Result<TfstateSync> {
    let mut sync = TfstateSync::deserialize(value)?;
    sync.awaits_file |= Stored::deserialize(value)?.may_lack_file;

    let was_lenient = sync.publishes_by_default && !sync.publishes;
    if !was_lenient {
        return Ok(sync);
    }
    sync.publishes = true;

    let is_ahead = sync.is_ahead();
    let Some(published) = sync.published.as_mut() else {
        return Ok(sync);
    };
    sync.awaits_file &= published.covered.max(published.serial) == 0;
    published.has_replaced_import = published.serial > 0;

    // After a kill, the file may be one before the last that was announced.
    if !is_ahead {
        published.digests = Vec::from_iter(published.digests.pop());
    }
    Ok(sync)
}
