//! The mark of the newest job: one object that changes by compare-and-swap.

use super::{NEWEST, State};
use crate::{Error, Object, WriteOutcome};
use pravo_model::{NewestJobMark, json};

/// The maximum number of retries after losing a race.
const ROUNDS: usize = 100;

impl State {
    /// Returns the mark of the newest job. It is empty if no job has left one.
    ///
    /// # Errors
    /// Fails if the object is unreadable or damaged.
    pub async fn newest(&self) -> Result<NewestJobMark, Error> {
        self.parse_newest(self.objects.get(NEWEST).await?.as_ref())
    }

    /// Replaces the mark with what `next` makes of it, and returns the mark that it replaced.
    /// Nothing is written if that is the same.
    ///
    /// # Errors
    /// Returns the error of `next`. Also fails if the object is damaged, or can't be read or
    /// written.
    pub async fn update_newest<E: From<Error>>(
        &self,
        next: impl Fn(&NewestJobMark) -> Result<NewestJobMark, E>,
    ) -> Result<NewestJobMark, E> {
        for _ in 0..ROUNDS {
            let object = self.objects.get(NEWEST).await?;
            let old = self.parse_newest(object.as_ref())?;
            let new = next(&old)?;
            if new == old {
                return Ok(old);
            }

            tracing::debug!(?old, ?new, "writing the mark of the newest job");
            self.refuse_if_sealed_since().await?;
            let version = object.as_ref().map(|it| &it.version);
            if self.put(NEWEST, json::pretty(&new), version).await? != WriteOutcome::Refused {
                return Ok(old);
            }
        }

        let file = self.shown(NEWEST);
        Err(Error::Busy { file }.into())
    }

    fn parse_newest(&self, object: Option<&Object>) -> Result<NewestJobMark, Error> {
        let Some(object) = object else {
            return Ok(NewestJobMark::default());
        };
        json::parse(&object.bytes).map_err(|problem| {
            let problem = format!("{problem}; remove it, and run the newest job again");
            self.broken(NEWEST, problem)
        })
    }
}
