//! Copies the state to a directory and back.

use super::StateEditor;
use crate::context::{Context, StateEdit};
use crate::error::Error;
use crate::kind::folder::link::Extent;
use crate::kind::folder::link::take_over::sync_of;
use crate::kind::{StateAccess, StateStatus, locations};
use crate::storage::Storage;
use crate::tfstate::TfstateContents;
use pravo_model::{LeaseStatus, StateLocation};
use pravo_store::{CopyReport, Locker, ObjectStore, Overwrite, Problem, State};
use std::path::{Path, PathBuf};

/// The names in the directory of a state.
const NAMES: [&str; 10] = [
    "meta.json",
    "newest.json",
    "outputs.json",
    "resources",
    "txn",
    "locks",
    "plans",
    "applied",
    "policies",
    "access",
];

/// The result of a copy. It serialises as `pravo state pull --json`.
#[derive(Clone, Debug, serde::Serialize)]
#[non_exhaustive]
pub struct StateCopy {
    /// The source, as messages name it.
    pub from: String,
    /// The target.
    pub to: String,
    /// The number of records that were written.
    pub written: usize,
    /// The objects that were removed from the target.
    pub removed: Vec<String>,
}

impl StateEditor {
    /// Copies the state into a directory.
    ///
    /// # Errors
    /// Fails if the copy would overwrite newer objects, unless `force` is set.
    pub fn pull(&self, dir: PathBuf, force: bool) -> Result<StateCopy, Error> {
        let context = &Context::begin(&self.project);
        refuse_other_files(context, &dir)?;
        let (source, target) = (
            as_stored(context, &context.settings()?.state)?,
            StateLocation::Local(dir),
        );
        let objects = context.storage.objects(&target)?;
        if !force {
            refuse_lost_records(context, objects.as_ref())?;
        }

        let copied = context.wait(source.copy_to(objects.as_ref(), overwrite(force)))?;
        warn_if_incomplete(context, &source);
        report(context, &source, &target, copied)
    }

    /// Copies a directory into the state.
    ///
    /// # Errors
    /// Fails if the copy would overwrite newer objects, unless `force` is set.
    pub fn push(&self, dir: PathBuf, force: bool) -> Result<StateCopy, Error> {
        let context = &Context::begin(&self.project);
        let (dir, target) = (StateLocation::Local(dir), context.settings()?.state);
        let ((source, source_seal), objects) = (
            context.storage.open_copy(&dir)?,
            context.storage.objects(&target)?,
        );
        // A file that was broken by hand must not reach the state.
        context.wait(source.records())?;
        context.wait(source.outputs())?;
        match (context.wait(source.policies()), source_seal) {
            // Without a backup, this is how an admin accepts that a policy is lost.
            (Err(error), Some(seal)) if force => {
                context.warn_of_errors("the copy may lack policies", error.diagnostics());
                seal.ignore_policy_list();
                context.wait(source.policies())?;
            }
            (read, _) => drop(read?),
        }
        let overwrite = overwrite(force);
        let copied = if context.wait(State::exists(objects.as_ref()))? {
            context.admit(StateEdit::Push)?;
            let mut state = context.storage.open(&target)?;
            if source.is_sealed() && !state.is_sealed() {
                let problem = format!(
                    "is not sealed, and {dir} is; seal it first, or push to an empty location"
                );
                return Err(state.unfit(problem).into());
            }

            match status_of(context, &state) {
                Ok(StateStatus::Absent | StateStatus::Current) => {}
                Ok(StateStatus::FileBehind(behind)) => {
                    return Err(Error::Failed(vec![behind.error]));
                }
                // The import notes that the file is gone, so that the copy can be published.
                Ok(StateStatus::FileAhead(file)) if are_both_empty(context, &file, &state)? => {
                    context.open_root(&context.settings()?, StateAccess::Write, None)?;
                    state = context.storage.open(&target)?;
                }
                _ if force => {}
                Ok(StateStatus::OnlyTfstate(_) | StateStatus::FileAhead(_)) => {
                    return Err(Error::failed(format!(
                        "OpenTofu or Terraform has applied since pravo's last apply, and {dir} may \
                         lack that; -force overwrites it"
                    )));
                }
                Ok(StateStatus::Conflict(errors)) => return Err(Error::Failed(errors)),
                Err(error) => return Err(error),
            }
            push_into(context, &source, state, overwrite)?
        } else {
            if !source.is_sealed() {
                context.storage.refuse_clear(objects.location())?;
            }
            let copied =
                context.wait(as_stored(context, &dir)?.copy_to(objects.as_ref(), overwrite))?;
            if source.is_sealed() {
                context.warn(&format!(
                    "the state now has the key of the copy, which members who have left since \
                         can read; run {}",
                    context.command("protect rekey")
                ));
            }
            context.folder().map_or(Ok(()), |it| it.publish_copy())?;
            copied
        };

        context.storage.mark_as_in_use(&target)?;
        if !context.is_folder() {
            locations::mark_left_behind(context, &source, &target);
        }
        report(context, &source, &target, copied)
    }
}

/// Compares a state with Terraform's file. That needs no key to its seal, unless the two differ.
fn status_of(context: &Context, state: &State) -> Result<StateStatus, Error> {
    let settings = context.settings()?;
    match context.folder().zip(settings.backend.as_ref()) {
        Some((folder, backend)) => folder.compare_with_file(backend, state, StateAccess::Show),
        None => Ok(StateStatus::Current),
    }
}

/// Returns true if neither side has a record, as when the file is deleted after a destroy.
fn are_both_empty(context: &Context, file: &TfstateContents, state: &State) -> Result<bool, Error> {
    Ok(file.records.is_empty() && !context.storage.has_records(state)?)
}

/// Warns if a copy of a state may lack what Terraform has applied.
fn warn_if_incomplete(context: &Context, state: &State) {
    match status_of(context, state) {
        Ok(StateStatus::Absent | StateStatus::Current | StateStatus::FileBehind(_)) => {}
        Ok(StateStatus::FileAhead(file))
            if are_both_empty(context, &file, state).is_ok_and(|it| it) => {}
        Ok(StateStatus::OnlyTfstate(_) | StateStatus::FileAhead(_)) => context.warn(&format!(
            "the copy lacks what OpenTofu or Terraform has applied since pravo's last apply; save \
             that too, with {}",
            context.command("state pull > FILE")
        )),
        Ok(StateStatus::Conflict(errors)) => {
            context.warn_of_errors("the copy lacks the changes of Terraform's file", &errors);
        }
        Err(error) => context.warn_of_errors(
            "the copy may lack the changes of Terraform's file",
            error.diagnostics(),
        ),
    }
}

/// Fails if a pull would remove a record from the copy that the state has lost. Without its key, a
/// sealed state can't be checked.
fn refuse_lost_records(context: &Context, copy: &dyn ObjectStore) -> Result<(), Error> {
    if !context.wait(State::exists(copy))? {
        return Ok(());
    }
    let Ok(state) = context.storage.open(&context.settings()?.state) else {
        return Ok(());
    };

    for finding in context.wait(state.verify())?.findings {
        if finding.problem == Problem::Removed && context.wait(copy.get(&finding.key))?.is_some() {
            return Err(Error::failed(format!(
                "{}; {} still has it, so restore it from there, or overwrite that with -force",
                finding.message,
                copy.location()
            )));
        }
    }
    Ok(())
}

/// Copies a state into one that exists.
fn push_into(
    context: &Context,
    source: &State,
    state: State,
    overwrite: Overwrite,
) -> Result<CopyReport, Error> {
    let before = sync_of(&state).cloned();
    let changes = context.begin_edit(state, Extent::Copy)?;
    let push = |locker: &Locker| {
        let copied = context.wait(locker.push(source, overwrite))?;
        if let Some(theirs) = sync_of(source) {
            context.wait(locker.state().change_sync(|own| {
                own.take_copy(theirs, before.as_ref());
                true
            }))?;
        }
        Ok(copied)
    };

    let copied = push(changes.locker());
    changes.finish(copied)
}

fn overwrite(force: bool) -> Overwrite {
    if force {
        Overwrite::Force
    } else {
        Overwrite::Refuse
    }
}

/// Opens an existing state without opening its seal.
fn as_stored(context: &Context, location: &StateLocation) -> Result<State, Error> {
    Storage::existing(context.storage.open_as_stored(location)?)
}

fn refuse_other_files(context: &Context, dir: &Path) -> Result<(), Error> {
    // The copy itself reports a directory that can't be read.
    let entries = std::fs::read_dir(context.root.join(dir))
        .into_iter()
        .flatten()
        .flatten();
    let names = entries.map(|entry| entry.file_name().to_string_lossy().into_owned());
    match names
        .filter(|name| !name.starts_with('.') && !NAMES.iter().any(|own| name.starts_with(own)))
        .min()
    {
        Some(name) => Err(Error::failed(format!(
            "{} holds {name}, which is not part of a state; choose an empty directory",
            dir.display()
        ))),
        None => Ok(()),
    }
}

fn report(
    context: &Context,
    source: &State,
    target: &StateLocation,
    copied: CopyReport,
) -> Result<StateCopy, Error> {
    let locker = context.locker(source.clone());
    for lock in context
        .wait(source.list_locks())?
        .found
        .iter()
        .filter(|lock| lock.txn.is_some())
    {
        let how = if locker.lease_status(lock) == LeaseStatus::Stale {
            "stopped"
        } else {
            "is running"
        };
        context.warn(&format!(
            "an apply {how} on {}, so the copy may lack what it did",
            lock.addr
        ));
    }
    let CopyReport { written, removed } = copied;
    Ok(StateCopy {
        from: source.location().to_owned(),
        to: target.to_string(),
        written,
        removed,
    })
}
