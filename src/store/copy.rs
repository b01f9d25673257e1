//! Copies a state to another backend, for `state pull` and `state push`.

mod pull;
mod push;

use crate::state::{keys, read_meta};
use crate::{
    APPLIED, Error, META, NEWEST, OUTPUTS, Object, ObjectStore, POLICIES, RECORDS, State, Version,
    WriteOutcome,
};
use futures_util::{StreamExt, TryStreamExt, stream};
use std::collections::BTreeMap;

/// The directories that are copied. Locks and stored plans stay in the backend that they were made
/// in.
const DIRECTORIES: [&str; 5] = ["access/", RECORDS, POLICIES, APPLIED, LOG];

const LOG: &str = "txn/";

/// The number of objects that are written concurrently.
const AT_ONCE: usize = 16;

/// Says what to do if the target has records that are newer than the source, or unrelated to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overwrite {
    /// The copy fails.
    Refuse,
    /// The records are overwritten or removed.
    Force,
}

/// The outcome of a copy.
#[derive(Debug, Default)]
pub struct CopyReport {
    /// The number of records that were written.
    pub written: usize,
    /// The keys of the records and policies that were removed, as the source has none of them.
    pub removed: Vec<String>,
}

type Contents = BTreeMap<String, Object>;

impl State {
    /// Returns true if a backend contains the metadata of a state.
    ///
    /// # Errors
    /// Fails if the metadata can't be read.
    pub async fn exists(backend: &dyn ObjectStore) -> Result<bool, Error> {
        Ok(read_meta(backend).await?.is_some())
    }

    /// Copies the objects unchanged and without locks, to a backend that is empty or holds an
    /// earlier copy. The metadata is written last, so that an interrupted first copy is not
    /// mistaken for a state.
    ///
    /// # Errors
    /// Fails if the target holds another state or a newer copy, unless that is forced, or if either
    /// side can't be read or written.
    pub async fn copy_to(
        &self,
        backend: &dyn ObjectStore,
        overwrite: Overwrite,
    ) -> Result<CopyReport, Error> {
        let source = self.objects().as_ref();
        let (from, to) = (
            contents(source, &DIRECTORIES).await?,
            contents(backend, &DIRECTORIES).await?,
        );
        let is_other = match read_meta(backend).await? {
            Some(meta) => Some(meta.lineage.as_str()) != self.lineage(),
            None => to
                .iter()
                .any(|(key, object)| key.starts_with(RECORDS) && !holds(&from, key, object)),
        };
        if is_other && overwrite == Overwrite::Refuse {
            return Err(Error::Unfit {
                backend: backend.location().to_owned(),
                problem: format!(
                    "is not a copy of {}; choose an empty location",
                    self.location()
                ),
            });
        }
        if overwrite == Overwrite::Refuse
            && let Some(part) = pull::newer_part(&from, &to)
        {
            return Err(Error::Unfit {
                backend: backend.location().to_owned(),
                problem: format!(
                    "has {part}, which {} lacks, so it may be the better copy; choose an empty location, \
                 or overwrite it with -force",
                    self.location()
                ),
            });
        }
        backend.prepare().await?;
        let copied = mirror(&from, &to, backend).await?;
        copy_head(source, backend).await?;
        Ok(copied)
    }
}

/// Reads the mark of the newest job, the outputs, and the objects of some directories.
async fn contents(backend: &dyn ObjectStore, directories: &[&str]) -> Result<Contents, Error> {
    let mut all = vec![NEWEST.to_owned(), OUTPUTS.to_owned()];
    for directory in directories {
        all.extend(keys(backend, directory, ".json").await?);
    }
    let objects = backend.get_many(&all).await?;
    Ok(all
        .into_iter()
        .zip(objects)
        .filter_map(|(key, object)| Some((key, object?)))
        .collect())
}

fn holds(contents: &Contents, key: &str, object: &Object) -> bool {
    contents
        .get(key)
        .is_some_and(|kept| kept.bytes == object.bytes)
}

/// Writes the objects that differ, and removes those that the source lacks. Nothing is removed from
/// the log.
async fn mirror(
    from: &Contents,
    to: &Contents,
    backend: &dyn ObjectStore,
) -> Result<CopyReport, Error> {
    let differ: Vec<_> = from
        .iter()
        .filter(|(key, object)| !holds(to, key, object))
        .collect();
    let writes = differ.iter().map(|(key, object)| {
        write(
            backend,
            key,
            object,
            to.get(*key).map(|stored| &stored.version),
        )
    });
    stream::iter(writes)
        .buffer_unordered(AT_ONCE)
        .try_collect::<()>()
        .await?;
    let mut removed = Vec::new();
    for (key, object) in to
        .iter()
        .filter(|(key, _)| !from.contains_key(*key) && !key.starts_with(LOG))
    {
        if !backend.delete(key, &object.version).await? {
            return Err(conflict(backend, key));
        }
        removed.push(key.clone());
    }
    Ok(CopyReport {
        written: differ
            .iter()
            .filter(|(key, _)| key.starts_with(RECORDS))
            .count(),
        removed,
    })
}

async fn copy_head(source: &dyn ObjectStore, backend: &dyn ObjectStore) -> Result<(), Error> {
    let head = source
        .get(META)
        .await?
        .ok_or_else(|| conflict(source, META))?;
    match backend.get(META).await? {
        Some(stored) if stored.bytes == head.bytes => Ok(()),
        stored => {
            write(
                backend,
                META,
                &head,
                stored.as_ref().map(|stored| &stored.version),
            )
            .await
        }
    }
}

async fn write(
    backend: &dyn ObjectStore,
    key: &str,
    object: &Object,
    over: Option<&Version>,
) -> Result<(), Error> {
    match backend.put(key, object.bytes.clone(), over).await? {
        WriteOutcome::Done(_) => Ok(()),
        WriteOutcome::Refused => Err(conflict(backend, key)),
    }
}

fn conflict(backend: &dyn ObjectStore, key: &str) -> Error {
    Error::Conflict {
        file: format!("{}/{key}", backend.location()),
    }
}
