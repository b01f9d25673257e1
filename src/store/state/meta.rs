//! Reads and creates the metadata, which says that a state exists and which format it has.

use super::{META, RECORDS, keys};
use crate::{Durability, Error, ObjectStore, Written};
use pravo_state::meta::MetaError;
use pravo_state::{ClockAndRng, Meta};

pub(crate) async fn read_meta(objects: &dyn ObjectStore) -> Result<Option<Meta>, Error> {
    let Some(object) = objects.get(META).await? else {
        return Ok(None);
    };

    let backend = || objects.location().to_owned();
    match Meta::parse(&object.bytes) {
        Ok(meta) => Ok(Some(meta)),
        Err(MetaError::Newer(format)) => Err(Error::Newer {
            backend: backend(),
            format,
        }),
        Err(MetaError::Wrong(problem)) => Err(Error::Broken {
            file: format!("{}/{META}", backend()),
            problem,
        }),
    }
}

/// Reads the metadata. It is an error if that is missing while records exist, because creating it
/// again would hide the loss.
pub(super) async fn find_meta(objects: &dyn ObjectStore) -> Result<Option<Meta>, Error> {
    let meta = read_meta(objects).await?;
    if meta.is_some() || keys(objects, RECORDS, ".json").await?.is_empty() {
        return Ok(meta);
    }

    // Another command may have created the state and its first record between the two requests.
    if let Some(meta) = read_meta(objects).await? {
        return Ok(Some(meta));
    }
    Err(Error::Broken {
        file: format!("{}/{META}", objects.location()),
        problem: "is missing though there are records; put it back from a copy of the state"
            .to_owned(),
    })
}

pub(super) async fn make_meta(
    objects: &dyn ObjectStore,
    clock: &dyn ClockAndRng,
) -> Result<Meta, Error> {
    let made = Meta::make(clock);
    let text = made.to_text().into_bytes();
    let answer = objects.create(META, text, Durability::Synced).await;
    if let Ok(Written::Done(_)) = answer {
        return Ok(made);
    }

    // Another command was faster, or the response was lost. Use whatever is stored.
    match read_meta(objects).await? {
        Some(meta) => Ok(meta),
        None => Err(answer.err().unwrap_or(Error::Conflict {
            file: format!("{}/{META}", objects.location()),
        })),
    }
}
