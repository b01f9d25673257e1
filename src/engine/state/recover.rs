//! Runs `state recover`, which writes what an apply could not record, or undoes an edit.

use super::StateEditor;
use crate::context::{Context, StateEdit};
use crate::error::Error;
use pravo_model::policy::Role;
use pravo_model::{Address, Status};
use pravo_seal::Sealed;
use pravo_store::State;
use pravo_store::recovery::{PutBack, Recovery};
use std::path::Path;

/// The outcome for one record of a recovery file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Recovered {
    /// The record was written.
    Written,
    /// The state had the record already.
    AlreadyThere,
    /// The record has changed since, so it was left alone.
    Superseded {
        /// The revision that it has now.
        revision: u64,
    },
}

impl StateEditor {
    /// Writes the records of a recovery file to the state. Returns the result for each.
    ///
    /// # Errors
    /// Fails if the file belongs to another state, or if a sealed state can't tell who wrote it.
    pub fn recover(&self, file: &Path) -> Result<Vec<(Address, Recovered)>, Error> {
        let context = &Context::begin(&self.project);
        context.admit(StateEdit::Recover)?;

        let shown = file.display();
        let bytes = std::fs::read(context.root.join(file))
            .map_err(|error| format!("cannot read {shown}: {error}"))?;
        let damaged = |problem| format!("{shown} {problem}");
        let clear = context.storage.unsealed(bytes.clone()).map_err(damaged)?;
        let mut recovery = Recovery::parse(&clear).map_err(damaged)?;

        let (state, seal) = context.storage.open_with_seal(&context.settings()?.state)?;
        let is_own = state.lineage() == Some(recovery.lineage.as_str());
        let command = match &seal {
            Some(seal) if is_own && Recovery::is_signed(&clear, &**seal) => StateEdit::Recover,
            Some(_) if is_own && clear != bytes => unsigned(context, &state, &recovery)?,
            Some(seal) => require_admin(seal, file)?,
            None => StateEdit::Recover,
        };
        context.admit(command)?;

        if !is_own && !recovery.records.is_empty() && !context.storage.has_records(&state)? {
            recovery = recovery.for_empty_state();
            if !context.is_folder() {
                context.storage.writer(state)?;
            }
        } else {
            let locker = context.writing_locker()?;
            if !is_own {
                return Err(Error::failed(format!(
                    "{shown} was written for another state (lineage {}); run the command in the \
                     root whose apply wrote it",
                    recovery.lineage
                )));
            }

            // The apply could not release its locks either, and on another machine they look held.
            let holder = context.wait(locker.end_locks_of(&recovery.txn))?;
            if let Some(holder) = holder.filter(|_| context.is_folder()) {
                context.wait(locker.give_up_entries_of(&holder))?;
            }
        }

        let results = context.edit(command, |edited| {
            let results = context.wait(edited.locker()?.recover(&recovery))?;
            let outputs = || context.wait(edited.state.outputs()).ok().flatten();
            if context.is_folder() && outputs().is_some_and(|it| !it.0.is_empty()) {
                context.warn(&format!(
                    "{shown} has no outputs, so those of the state may be out of date until the \
                     next apply"
                ));
            }
            Ok(results)
        })?;
        if let Err(error) = Recovery::note_as_recovered(&context.root, &bytes) {
            tracing::debug!(%error, "a recovered file could not be noted");
        }
        Ok(results
            .into_iter()
            .map(|(address, it)| (address, outcome(it)))
            .collect())
    }
}

/// Tells what an encrypted file without a signature is. An apply has left it if the log has that
/// apply as unfinished. Otherwise it is the backup of an edit.
fn unsigned(context: &Context, state: &State, recovery: &Recovery) -> Result<StateEdit, Error> {
    Ok(match context.wait(state.transaction(&recovery.txn))? {
        Some(it) if matches!(it.status, Status::Running | Status::Failed) => StateEdit::Recover,
        _ => StateEdit::Undo,
    })
}

/// Fails for anybody but an admin, since such a file can put anything into a sealed state.
fn require_admin(seal: &Sealed, file: &Path) -> Result<StateEdit, Error> {
    match seal.acting_as(Role::Admin) {
        Ok(_) => Ok(StateEdit::Recover),
        Err(_) => Err(Error::refused(format!(
            "{} is not signed by an apply of this sealed state, so only an admin can recover it; \
             if nobody knows where it comes from, remove it",
            file.display()
        ))),
    }
}

fn outcome(result: PutBack) -> Recovered {
    match result {
        PutBack::Done => Recovered::Written,
        PutBack::Already => Recovered::AlreadyThere,
        PutBack::Moved { found } => Recovered::Superseded {
            revision: found.count,
        },
    }
}
