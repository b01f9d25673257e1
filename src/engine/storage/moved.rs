//! Marks the state that a move leaves behind.
//!
//! A move copies a state, and keeps the old one as a backup. Without the mark, its readers would
//! get the old outputs for ever, and an old commit would apply beside the new state.

use super::{RemoteStateError, Storage};
use crate::error::Error;
use pravo_model::text::one_line;
use pravo_model::{Meta, StateLocation};
use std::path::Path;

impl Storage {
    /// Notes in a state where its root has taken it, and says so. Like Terraform's own migration, a
    /// move needs no right to write the old place.
    pub(crate) fn mark_as_moved(&self, old: &StateLocation, new: &StateLocation) {
        let copied = format!("{old} was copied to {new}");
        if self.is_private_copy(old, new) {
            self.warn(&format!(
                "{copied}, and stays in use for all who name it; an apply of the copy changes the \
                 same objects, and they would not know"
            ));
            return;
        }

        let marked = self.open(old).and_then(|state| {
            let locker = self.writer(state)?;
            self.wait(locker.state().note_move(Some(new.to_string())))
        });
        match marked {
            Ok(()) => self.warn(&format!(
                "{copied}, and is marked as moved, so whoever still names it gets an error; delete \
                 it once nobody does"
            )),
            Err(error) => {
                let summary = format!("{copied}, but nothing tells its users so; delete it");
                self.warn_of_errors(&summary, error.diagnostics());
            }
        }
    }

    /// Returns true if a state that others may use was copied to a place that they can't reach, as
    /// for a rehearsal on a laptop.
    fn is_private_copy(&self, old: &StateLocation, new: &StateLocation) -> bool {
        let is_in_root = |it| Path::new(&self.state_id(it).path).starts_with(&self.root);
        match (old, new) {
            (_, StateLocation::Bucket(_)) => false,
            (StateLocation::Bucket(_), StateLocation::Local(_)) => true,
            (StateLocation::Local(_), StateLocation::Local(_)) => {
                is_in_root(new) && !is_in_root(old)
            }
        }
    }

    /// Returns true if a state has records that are in use. It need not be possible to open its
    /// seal. Those of a state that has moved are only a backup.
    pub(crate) fn has_records_at(&self, location: &StateLocation) -> Result<bool, Error> {
        let state = self.open_as_stored(location)?;
        let is_in_use = state.meta().is_some_and(|it| it.moved_to.is_none());
        Ok(is_in_use && self.has_records(&state)?)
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
