//! Reads what goes into a state file, for a published version, an export or a pull.

use super::take_over::{last_version, sync_of};
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::{dialect_for_export, recorded};
use crate::tfstate::{self, ConfirmedRecords, TfstateExtras};
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;
use pravo_model::{AttributePath, Outputs, PathStep, Record, TransactionId, json};
use pravo_store::{Records, State};
use serde_json::Value;
use std::collections::HashSet;

/// All that goes into a state file.
pub(crate) struct ExportContents {
    pub(crate) records: Vec<Record>,
    pub(crate) outputs: Outputs,
    pub(crate) tfstate_extras: TfstateExtras,
}

impl ExportContents {
    pub(crate) fn read(
        context: &Context,
        state: &State,
        mut version: TfstateVersion,
    ) -> Result<Self, Error> {
        if let Some(folder) = context.folder() {
            folder.add_written_hosts(&mut version);
        }
        let tfstate_extras = TfstateExtras {
            is_terraform: sync_of(state).is_some(),
            dialect: sync_of(state)
                .map(|it| dialect_for_export(context, it))
                .unwrap_or_default(),
            version,
        };

        let (stored, outputs) =
            context.wait(async { tokio::try_join!(state.records(), state.outputs()) })?;
        let mut records = ConfirmedRecords::of(&stored).records;
        let mut outputs = outputs.unwrap_or_default();
        match sync_of(state) {
            Some(_) => restore(context, || Ok(stored), &mut records, &mut outputs),
            None => keep_configured_marks(context, &mut records),
        }
        Ok(Self {
            records,
            outputs,
            tfstate_extras,
        })
    }

    /// Returns the text of the state file.
    pub(crate) fn text(&self, context: &Context) -> Result<String, Error> {
        Ok(json::pretty(&self.json(context)?))
    }

    pub(super) fn json(&self, context: &Context) -> Result<Value, Error> {
        let records = Vec::from_iter(&self.records);
        let export = tfstate::export(
            &records,
            &self.outputs,
            &self.tfstate_extras,
            &context.command_hints(),
        )?;
        Ok(export.file)
    }
}

/// Returns some records of a folder's state as a state file has them, at their present addresses.
pub(crate) fn records_for_file<'a>(
    context: &Context,
    state: &State,
    records: impl Iterator<Item = &'a Record>,
) -> Vec<Record> {
    let mut records = Vec::from_iter(records.filter(|it| !it.extras.is_planned_import).cloned());

    // The file of `-state` has Terraform's own marks, and may belong to another folder.
    if context.options.state_file.is_none() {
        let stored = || context.wait(state.records());
        restore(context, stored, &mut records, &mut Outputs::default());
    }
    records
}

/// Returns the lineage and the serial that a pull has now.
pub(crate) fn pulled_version(context: &Context, state: &State) -> Result<TfstateVersion, Error> {
    let mut version = last_version(state);
    if !is_ahead(state) {
        return Ok(version);
    }

    let locker = context.locker(state.clone());
    let (begun, listing) = context
        .wait(async { tokio::try_join!(newer_transactions(state), locker.lock_listing()) })?;
    let locks = listing.read.found;
    let running = HashSet::<_>::from_iter(
        locks
            .iter()
            .filter_map(|it| Some(it.txn.as_ref()?.as_str())),
    );

    let ended = begun.iter().filter(|id| !running.contains(id.as_str()));
    version.serial = version.serial.saturating_add(ended.count() as u64);
    Ok(version)
}

/// Returns the most by which the serial of a pull is above that of the last file.
pub(super) fn lead_of_pulls(context: &Context, state: &State) -> Result<u64, Error> {
    if !is_ahead(state) {
        return Ok(0);
    }
    Ok(context.wait(newer_transactions(state))?.len() as u64)
}

fn is_ahead(state: &State) -> bool {
    sync_of(state).is_none_or(TfstateSync::is_ahead)
}

/// Returns the IDs of the transactions that the last file lacks.
async fn newer_transactions(state: &State) -> Result<Vec<String>, pravo_store::Error> {
    let start = sync_of(state).and_then(TfstateSync::newer_after);
    state
        .transaction_ids_after(start.map_or("", TransactionId::as_str))
        .await
}

/// Finds the types of the outputs that were recorded without one. Like [`keep_configured_marks`],
/// it drops the marks that Terraform would not make.
fn restore(
    context: &Context,
    stored: impl FnOnce() -> Result<Records, Error>,
    records: &mut [Record],
    outputs: &mut Outputs,
) {
    let has_marks = records.iter().any(|it| !it.extras.sensitive.is_empty());
    if !has_marks
        && outputs
            .0
            .values()
            .all(|it| it.kind.is_some() && !it.sensitive)
    {
        return;
    }

    let mut folder = match stored().and_then(|it| recorded::with_records(context, &it)) {
        Ok(folder) => folder,
        Err(error) => {
            let text = "Terraform may plan updates that only change a sensitive mark or the type \
                        of an output";
            return context.warn_of_errors(text, error.diagnostics());
        }
    };
    recorded::add_missing_types(folder.as_mut(), outputs);

    for declared in folder.declarations().outputs {
        if let Some(output) = outputs.0.get_mut(declared.address.as_str()) {
            output.sensitive &= declared.sensitive;
        }
    }

    recorded::keep_configured_marks(folder.as_mut(), records);
}

/// Drops the sensitive marks of the attributes that only a provider sets.
///
/// pravo also marks a result that repeats a secret. Terraform derives its marks from the schema and
/// the configuration alone, and would plan an update to remove any other. If the specification
/// can't be evaluated, all marks stay and a warning says so.
fn keep_configured_marks(context: &Context, records: &mut [Record]) {
    if records.iter().all(|it| it.extras.sensitive.is_empty()) {
        return;
    }
    let Ok(mut specification) = context.load() else {
        context.warn(&format!(
            "the specification can't be evaluated, so all sensitive marks are exported and \
                 Terraform may plan updates that only remove one; run {} to see why",
            context.command("validate")
        ));
        return;
    };
    for record in records
        .iter_mut()
        .filter(|it| !it.extras.sensitive.is_empty())
    {
        record.extras.sensitive.retain(|text| {
            let path = AttributePath::parse(text).unwrap_or_default();
            let Some(PathStep::Attribute(name)) = path.0.first() else {
                return true;
            };
            !specification.leaves_unset(&record.addr, name)
        });
    }
}
