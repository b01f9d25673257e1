//! Writes the state as a file for OpenTofu or Terraform.

use crate::context::Context;
use crate::error::Error;
use crate::kind::StateAccess;
use crate::kind::folder::link::take_over::{last_version, sync_of};
use crate::kind::folder::link::{ExportContents, pulled_version};
use crate::schemas::Schemas;
use crate::state::StateEditor;
use crate::storage::Storage;
use crate::tfstate;
use pravo_model::hash::sha256_hex;
use pravo_model::terraform::TfstateVersion;
use pravo_model::{Address, Mode, Outputs, json};
use pravo_model::{AttributePath, NewFile, Record};
use pravo_store::State;
use std::io;
use std::path::Path;

/// The names that [`StateEditor::export_tfstate`] has given. No two things share one.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct TfstateExport {
    /// Each resource, with its address in the file.
    pub resources: Vec<(Address, String)>,
    /// Each output that has another name in the file, with that name.
    pub outputs: Vec<(String, String)>,
    /// Each provider instance that had to be given an alias, with its name in the file.
    pub providers: Vec<(String, String)>,
}

impl StateEditor {
    /// Writes the state for OpenTofu or Terraform, to a new file that only its owner can read.
    ///
    /// # Errors
    /// Fails if the file exists, or if it would lack changes: while an apply holds a lock, or
    /// after Terraform has changed its own state.
    pub fn export_tfstate(&self, path: &Path) -> Result<TfstateExport, Error> {
        let context = &Context::begin(&self.project);
        let opened = context.open_root(&context.settings()?, StateAccess::Export, None)?;
        if opened.is_temporary {
            return Err(Error::failed(
                "Terraform's state is up to date, so there is nothing to export",
            ));
        }
        let state = Storage::existing(opened.state)?;
        let ExportContents {
            mut records,
            outputs,
            tfstate_extras,
        } = ExportContents::read(context, &state, next_stamp(context, &state)?)?;
        context.storage.refuse_during_apply(&state, "apply")?;
        if !context.is_folder() {
            mark_keys_of_maps(context, &mut records);
        }

        let records = Vec::from_iter(&records);
        let tfstate::Export {
            file,
            names,
            outputs: renamed_outputs,
            providers,
        } = tfstate::export(
            &records,
            &outputs,
            &tfstate_extras,
            &context.command_hints(),
        )?;

        // The user may not know that pravo has written a file of that name by itself.
        let target = context.root.join(path);
        if let Some(sync) = sync_of(&state).filter(|it| it.publishes_by_default())
            && target.is_file()
            && std::fs::read(&target).is_ok_and(|it| sync.has_published(&sha256_hex(&it)))
        {
            std::fs::remove_file(&target).ok();
        }
        write_new(&target, &json::pretty(&file)).map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => format!(
                "{} exists; move it away, or give another name",
                path.display()
            ),
            kind => format!("cannot write {}: {kind}", path.display()),
        })?;

        warn_of_lost_types(context, &outputs);
        warn_of_lost_policies(context, &state)?;
        if state.is_sealed() {
            context.warn(&format!("{} is not encrypted", path.display()));
        }
        let protected = records
            .iter()
            .filter(|record| record.prevent_destroy || record.forget);
        let protected = Vec::from_iter(protected.map(|record| record.addr.as_str()));
        if !protected.is_empty() && !context.is_folder() {
            context.warn(&format!(
                "a state file can't protect {} from being destroyed; check the lifecycle blocks",
                pravo_plan::some_of(&protected)
            ));
        }
        let resources = records
            .into_iter()
            .filter(|record| record.mode == Mode::Managed);
        let named =
            resources.filter_map(|it| Some((it.addr.clone(), names.get(&it.addr)?.to_string())));
        Ok(TfstateExport {
            resources: named.collect(),
            outputs: renamed_outputs,
            providers,
        })
    }
}

/// Returns true if an output has no type, and its value does not tell it.
pub(crate) fn lacks_type(output: &pravo_model::Output) -> bool {
    output.kind.is_none() && (output.value.is_array() || output.value.is_object())
}

fn warn_of_lost_policies(context: &Context, state: &State) -> Result<(), Error> {
    let policies = context.wait(state.policies())?;
    let in_force = policies.values().filter(|it| !it.removed);
    let names = Vec::from_iter(in_force.map(|it| it.addr.as_str()));
    if !names.is_empty() {
        context.warn(&format!(
            "a state file has no policies, so {} will not check the plans that are made from it",
            pravo_plan::some_of(&names)
        ));
    }
    Ok(())
}

/// Names the outputs whose values do not tell their type. A list may have been a set.
fn warn_of_lost_types(context: &Context, outputs: &Outputs) {
    let untyped = outputs.0.iter().filter(|(_, output)| lacks_type(output));
    let names = Vec::from_iter(untyped.map(|(name, _)| name.as_str()));

    if !names.is_empty() {
        context.warn(&format!(
            "the state has no types for {}, so any sets and maps are exported as tuples \
             and objects; apply with Terraform once before another root reads them",
            pravo_plan::some_of(&names)
        ));
    }
}

/// Returns the version that the export gets. That of a folder follows the file that it has taken
/// over, and is noted before any record is read, so that an apply in the meantime withdraws the
/// note.
fn next_stamp(context: &Context, state: &State) -> Result<TfstateVersion, Error> {
    let Some(before) = sync_of(state) else {
        return Ok(TfstateVersion {
            serial: 1,
            ..last_version(state)
        });
    };

    let pulled = pulled_version(context, state)?;
    let mut serial = before.clone().note_export(&pulled);
    let noted = context.storage.writer(state.clone()).and_then(|locker| {
        context.wait(locker.state().change_sync(|sync| {
            serial = sync.note_export(&pulled);
            true
        }))
    });
    if let Err(error) = noted {
        context.warn_of_errors("the export is not noted in the state", error.diagnostics());
    }
    Ok(TfstateVersion { serial, ..pulled })
}

fn write_new(path: &Path, text: &str) -> io::Result<()> {
    let file = NewFile::beside(path, NewFile::PRIVATE)?;
    file.with(text)?.synced()?.create()
}

/// Writes the sensitive paths of CUE as Terraform does, which ignores any other spelling.
fn mark_keys_of_maps(context: &Context, records: &mut [Record]) {
    let mut schemas = Schemas::new(context);
    for record in records
        .iter_mut()
        .filter(|it| !it.extras.sensitive.is_empty())
    {
        let origin = &record.origin;
        let Some(schema) = schemas.of(&origin.provider, record.mode, &origin.type_name) else {
            continue;
        };

        let kind = schema.block.implied_type();
        let paths = record
            .extras
            .sensitive
            .iter()
            .filter_map(|it| AttributePath::parse(it));
        record.extras.sensitive = paths.map(|it| it.with_keys_of(&kind).to_string()).collect();
    }
}
