//! The outputs of a state: one object that changes by compare-and-swap.

use super::update::{Start, Update};
use super::{OUTPUTS, State};
use crate::{Error, Object};
use pravo_model::{OutputEdits, Outputs};

impl State {
    /// Returns the recorded outputs; `None` if no apply has written any.
    ///
    /// # Errors
    /// Fails if the object is unreadable or damaged.
    pub async fn outputs(&self) -> Result<Option<Outputs>, Error> {
        self.parse_outputs(self.objects.get(OUTPUTS).await?.as_ref())
    }

    /// Merges a run's changes into the current outputs, creating the object if needed. Returns the
    /// merged outputs. Nothing is written if nothing changes.
    ///
    /// # Errors
    /// Fails if the object is damaged, or can't be read or written.
    pub async fn merge_outputs(&self, changes: &OutputEdits) -> Result<Outputs, Error> {
        let merge = |outputs: &mut Outputs| {
            outputs.merge(changes);
            Ok::<_, Error>(())
        };
        Ok(self.update_outputs(merge).await?.0)
    }

    /// Like [`State::merge_outputs`], with an edit that depends on the current outputs. It is
    /// repeated if another run writes them meanwhile. Also returns the result of the last edit.
    ///
    /// # Errors
    /// Also returns the error of `edit`.
    pub async fn update_outputs<T, E: From<Error>>(
        &self,
        edit: impl Fn(&mut Outputs) -> Result<T, E>,
    ) -> Result<(Outputs, T), E> {
        let decide = |stored: Option<&Object>| {
            let before = self.parse_outputs(stored)?;
            let mut outputs = before.clone().unwrap_or_default();
            let result = edit(&mut outputs)?;

            let update = match before {
                Some(before) if before == outputs => Update::Keep,
                _ => Update::Write(outputs.to_text()),
            };
            Ok::<_, E>((update, (outputs, result)))
        };
        Ok(self.update(OUTPUTS, Start::Unread, decide).await?.0)
    }

    fn parse_outputs(&self, stored: Option<&Object>) -> Result<Option<Outputs>, Error> {
        let parsed = stored.map(|it| Outputs::parse(&it.bytes)).transpose();
        parsed.map_err(|problem| self.broken(OUTPUTS, problem))
    }
}
