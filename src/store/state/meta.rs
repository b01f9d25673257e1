//! Reads and writes the metadata, which says that a state exists and which format it has.

use super::update::{Start, Update};
use super::{META, RECORDS, State, keys};
use crate::{Durability, Error, Object, ObjectStore, WriteOutcome, mutex};
use pravo_model::meta::StatesRead;
use pravo_model::meta::{GROUPS_FORMAT, MetaError};
use pravo_model::{ClockAndRng, Meta};
use std::sync::Arc;

impl State {
    /// Changes the metadata. `change` gets the stored one, and returns false to leave it. Returns
    /// the last result of `change`.
    pub(crate) async fn change_meta(
        &self,
        mut change: impl FnMut(&mut Meta) -> bool,
    ) -> Result<bool, Error> {
        let last = mutex::lock(&self.last_meta).clone();
        let start = last.map_or(Start::Unread, |it| Start::Guessed(Some(it)));
        let decide = |stored: Option<&Object>| {
            let stored = stored.ok_or_else(|| self.broken(META, "is missing"))?;
            let before = Meta::parse(&stored.bytes).map_err(|_| self.broken(META, "is damaged"))?;

            let mut meta = before.clone();
            Ok::<_, Error>(match change(&mut meta) {
                true if meta != before => (Update::Write(meta.to_text()), (true, true)),
                is_wanted => (Update::Keep, (is_wanted, false)),
            })
        };

        let ((is_wanted, is_written), stored) = self.update(META, start, decide).await?;
        *mutex::lock(&self.last_meta) = stored;
        if is_written {
            // The key of the cached records went with the old file.
            self.objects.prepare().await?;
        }
        Ok(is_wanted)
    }

    /// Returns this state with the metadata that it has now.
    ///
    /// # Errors
    /// See [`State::open_read`].
    pub async fn reopen(&self) -> Result<Self, Error> {
        let (meta, object) = find_meta(self.objects.as_ref()).await?.unzip();
        *mutex::lock(&self.last_meta) = object;
        Ok(Self {
            meta: meta.map(Arc::new),
            ..self.clone()
        })
    }

    /// Returns this state with the metadata that this command has last read or written.
    #[must_use]
    pub fn as_last_seen(&self) -> Self {
        let last = mutex::lock(&self.last_meta);
        let meta = last.as_ref().and_then(|it| Meta::parse(&it.bytes).ok());
        Self {
            meta: meta.map(Arc::new).or_else(|| self.meta.clone()),
            ..self.clone()
        }
    }

    /// Changes the list of the other states that this state has read.
    ///
    /// # Errors
    /// Fails if the state can't be read or written.
    pub async fn change_reads(&self, change: &dyn Fn(&mut StatesRead)) -> Result<(), Error> {
        let change = |meta: &mut Meta| {
            change(&mut meta.reads);
            true
        };
        self.change_meta(change).await.map(drop)
    }

    /// Notes where the state has moved to, or with `None` that it is in use here.
    ///
    /// # Errors
    /// Fails if the state can't be read or written.
    pub async fn note_move(&self, target: Option<String>) -> Result<(), Error> {
        let change = |meta: &mut Meta| {
            meta.moved_to.clone_from(&target);
            true
        };
        self.change_meta(change).await.map(drop)
    }

    /// Raises the format before the first record with a group is written.
    pub(super) async fn allow_groups(&self) -> Result<(), Error> {
        if self.meta().is_some_and(|meta| meta.format >= GROUPS_FORMAT) {
            return Ok(());
        }

        let raise = |meta: &mut Meta| {
            meta.format = GROUPS_FORMAT;
            true
        };
        let raised = || async { Box::pin(self.change_meta(raise)).await.map(drop) };
        self.allows_groups.get_or_try_init(raised).await.copied()
    }
}

/// Reads the metadata with one request. Unlike opening the state, this does not notice its loss.
///
/// # Errors
/// Fails if it can't be read, is damaged or has a newer format.
pub async fn read_meta(objects: &dyn ObjectStore) -> Result<Option<Meta>, Error> {
    Ok(read_stored_meta(objects).await?.map(|(meta, _)| meta))
}

pub(super) async fn read_stored_meta(
    objects: &dyn ObjectStore,
) -> Result<Option<(Meta, Object)>, Error> {
    let Some(object) = objects.get(META).await? else {
        return Ok(None);
    };

    let backend = || objects.location().to_owned();
    match Meta::parse(&object.bytes) {
        Ok(meta) => Ok(Some((meta, object))),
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
pub(super) async fn find_meta(objects: &dyn ObjectStore) -> Result<Option<(Meta, Object)>, Error> {
    let meta = read_stored_meta(objects).await?;
    if meta.is_some() || keys(objects, RECORDS, ".json").await?.is_empty() {
        return Ok(meta);
    }

    // Another command may have created the state and its first record between the two requests.
    if let Some(meta) = read_stored_meta(objects).await? {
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
    if let Ok(WriteOutcome::Done(_)) = answer {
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
