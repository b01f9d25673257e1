//! Marks the state that a move leaves behind.
//!
//! A move copies a state, and keeps the old one as a backup. Without the mark, its readers would
//! get the old outputs for ever, and an old commit would apply beside the new state.

use super::{RemoteStateError, Storage};
use crate::error::Error;
use pravo_model::text::one_line;
use pravo_model::{Meta, StateLocation};

impl Storage {
    /// Notes in a state where its root has taken it. Like Terraform's own migration, a move needs
    /// no right to write the old place.
    pub(crate) fn mark_as_moved(&self, old: &StateLocation, new: &StateLocation) {
        let marked = self.open(old).and_then(|state| {
            let locker = self.writer(state)?;
            self.wait(locker.state().note_move(Some(new.to_string())))
        });
        if let Err(error) = marked {
            let summary = format!("nothing tells the users of {old} that it has moved; delete it");
            self.warn_of_errors(&summary, error.diagnostics());
        }
    }

    /// Takes that mark off a state which its root uses again.
    pub(crate) fn mark_as_in_use(&self, location: &StateLocation) -> Result<(), Error> {
        let stored = self.peek(location)?;
        if stored.is_none_or(|it| it.meta().is_none_or(|meta| meta.moved_to.is_none())) {
            return Ok(());
        }

        let locker = self.writer(self.open(location)?)?;
        self.wait(locker.state().note_move(None))
    }
}

/// Fails if another root's state has moved, so that its outputs are out of date.
pub(crate) fn refuse_moved(location: &StateLocation, meta: &Meta) -> Result<(), RemoteStateError> {
    match &meta.moved_to {
        Some(target) => Err(RemoteStateError::Failed(format!(
            "{location} has moved to {}; read that root at its new place",
            one_line(target)
        ))),
        None => Ok(()),
    }
}
