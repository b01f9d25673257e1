//! The outputs of a state: one object that changes by compare-and-swap.

use super::{OUTPUTS, State};
use crate::{Error, WriteOutcome};
use pravo_model::{OutputEdits, Outputs};

/// The maximum number of retries after losing a race.
const ROUNDS: usize = 100;

impl State {
    /// Returns the recorded outputs; `None` if no apply has written any.
    ///
    /// # Errors
    /// Fails if the object is unreadable or damaged.
    pub async fn outputs(&self) -> Result<Option<Outputs>, Error> {
        let Some(object) = self.objects.get(OUTPUTS).await? else {
            return Ok(None);
        };
        let outputs = Outputs::parse(&object.bytes);
        outputs
            .map(Some)
            .map_err(|problem| self.broken(OUTPUTS, problem))
    }

    /// Merges a run's changes into the current outputs, creating the object if needed. Returns the
    /// merged outputs. Nothing is written if nothing changes.
    ///
    /// # Errors
    /// Fails if the object is damaged, or can't be read or written.
    pub async fn merge_outputs(&self, changes: &OutputEdits) -> Result<Outputs, Error> {
        for _ in 0..ROUNDS {
            let kept = self.objects.get(OUTPUTS).await?;
            let (mut outputs, version) = match &kept {
                None => (Outputs::default(), None),
                Some(object) => {
                    let outputs = Outputs::parse(&object.bytes)
                        .map_err(|problem| self.broken(OUTPUTS, problem))?;
                    (outputs, Some(&object.version))
                }
            };
            let before = outputs.clone();
            outputs.merge(changes);
            if version.is_some() && outputs == before {
                return Ok(outputs);
            }
            if self.put(OUTPUTS, outputs.to_text(), version).await? != WriteOutcome::Refused {
                return Ok(outputs);
            }
        }
        Err(Error::Busy {
            file: self.shown(OUTPUTS),
        })
    }
}
