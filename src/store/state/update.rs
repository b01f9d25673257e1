//! Changes one object by compare-and-swap.

use super::State;
use crate::{Backoff, Error, Object, WriteOutcome};

/// What the first attempt knows of the object, which may be missing.
pub(crate) enum Start {
    Unread,
    /// It has just been read.
    Read(Option<Object>),
    /// It is probably still so. The condition of the write finds out if it is not, and any other
    /// result is checked by a read.
    Guessed(Option<Object>),
}

/// What becomes of the object.
pub(crate) enum Update {
    Keep,
    Write(String),
    Delete,
}

impl State {
    /// Changes an object, and starts over after a pause if another command was first. Returns the
    /// last result of `change`, and the object as it is afterwards.
    pub(crate) async fn update<T, E: From<Error>>(
        &self,
        key: &str,
        mut start: Start,
        mut change: impl FnMut(Option<&Object>) -> Result<(Update, T), E>,
    ) -> Result<(T, Option<Object>), E> {
        let mut backoff = Backoff::start(self.shown(key));
        loop {
            let is_guess = matches!(start, Start::Guessed(_));
            let stored = match std::mem::replace(&mut start, Start::Unread) {
                Start::Unread => self.objects.get(key).await?,
                Start::Read(stored) | Start::Guessed(stored) => stored,
            };

            let (update, result) = match change(stored.as_ref()) {
                Ok((Update::Keep, _)) | Err(_) if is_guess => continue,
                decided => decided?,
            };
            let version = stored.as_ref().map(|it| &it.version);
            match (update, version) {
                (Update::Keep, _) | (Update::Delete, None) => return Ok((result, stored)),
                (Update::Delete, Some(version)) => {
                    if self.delete(key, version).await? {
                        return Ok((result, None));
                    }
                }
                (Update::Write(text), over) => {
                    if let WriteOutcome::Done(version) = self.put(key, text.clone(), over).await? {
                        let bytes = text.into_bytes();
                        return Ok((result, Some(Object { bytes, version })));
                    }
                }
            }

            if !is_guess {
                backoff.pause().await?;
            }
        }
    }
}
