//! The mark of the newest job: one object that changes by compare-and-swap.

use super::update::{Start, Update};
use super::{NEWEST, State};
use crate::{Error, Object};
use pravo_model::{NewestJobMark, json};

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
        let decide = |stored: Option<&Object>| {
            let old = self.parse_newest(stored)?;
            let new = next(&old)?;
            if new == old {
                return Ok::<_, E>((Update::Keep, old));
            }
            tracing::debug!(?old, ?new, "about to write the mark of the newest job");
            Ok((Update::Write(json::pretty(&new)), old))
        };

        let stored = self.objects.get(NEWEST).await?;
        if let (Update::Keep, old) = decide(stored.as_ref())? {
            return Ok(old);
        }
        self.refuse_if_sealed_since().await?;
        Ok(self.update(NEWEST, Start::Read(stored), decide).await?.0)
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
