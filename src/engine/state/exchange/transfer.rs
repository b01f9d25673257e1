//! Pulls and pushes the state of a Terraform folder as a state file.
//!
//! Unlike an export, a pull leaves no trace in the state. Its serial is that of the file that was
//! taken over or published, plus the number of transactions that have ended since. So a push
//! notices whatever was written in between.

use crate::context::{Context, StateEdit};
use crate::error::Error;
use crate::kind::Variables;
use crate::kind::folder::link::take_over::{edges, sync_of};
use crate::kind::folder::link::{ExportContents, pulled_version};
use crate::state::edit_target::EditTarget;
use crate::state::{State, StateEditor};
use crate::tfstate::{ConfirmedRecords, TfstateContents};
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;
use pravo_model::{OutputEdits, Record, TransactionId};
use pravo_plan::decide::same;
use serde_json::Value;
use std::collections::HashMap;

impl State {
    /// Returns the text that `terraform state pull` prints, or `None` if there is no state.
    ///
    /// # Errors
    /// Fails if the state can't be read, or can't be written as a state file.
    pub fn to_tfstate_with_secrets(&self) -> Result<Option<String>, Error> {
        if !self.exists() {
            return Ok(None);
        }
        if let Some(folder) = self.context.folder()
            && let Some(backend) = self.context.settings()?.backend
        {
            folder.require_all_records(&backend, &self.state)?;
        }

        let version = pulled_version(&self.context, &self.state)?;
        ExportContents::read(&self.context, &self.state, version)?
            .text(&self.context)
            .map(Some)
    }
}

impl StateEditor {
    /// Fails if `apply -state` has written beside a state file, which then lacks those changes.
    ///
    /// # Errors
    /// Also fails if the file can't be read.
    #[doc(hidden)]
    pub fn refuse_outdated_tfstate(&self, path: &str) -> Result<(), Error> {
        let own = Context::begin(&self.project).settings()?.state;
        let project = self
            .project
            .with_options(|options| options.state_file = Some(path.to_owned()));
        let context = Context::begin(&project);
        let beside = context.settings()?.state;

        let has_changes = || {
            let state = context.storage.open_as_stored(&beside)?;
            Ok::<_, Error>(sync_of(&state).is_some_and(TfstateSync::has_unexported_changes))
        };
        if context.state_id(&beside) != context.state_id(&own) && has_changes()? {
            return Err(Error::failed(format!(
                "{path} lacks what pravo has applied beside it, in {beside}; push that directory \
                 instead, or delete it"
            )));
        }
        Ok(())
    }

    /// Makes the records and outputs of a Terraform folder equal to those of a state file, in one
    /// transaction. Returns the number of records that were written or removed.
    ///
    /// # Errors
    /// Fails if a record that differs is locked. Without `force`, it also fails if the file is of
    /// another lineage, or is not newer than the state.
    pub fn push_tfstate(&self, bytes: &[u8], force: bool) -> Result<usize, Error> {
        let context = &Context::begin(&self.project);
        let decoded = pravo_spec::decode(bytes);
        if decoded.bad.is_some() {
            return Err(Error::failed("the state file is neither UTF-8 nor UTF-16"));
        }
        let mut file = parse(&decoded.text)?;
        let declared = context.load_any(Variables::MayBeUnknown).ok();
        let edges = edges(declared.map(|it| it.declarations()).as_ref());
        file.add_edges(&edges);

        context.edit(StateEdit::Push, |target| {
            // The state takes the same way as the file, so that only real differences are left.
            let version = pulled_version(context, &target.state)?;
            let mut present =
                parse(&ExportContents::read(context, &target.state, version)?.text(context)?)?;
            present.add_edges(&edges);
            push(context, target, &file, present, force)
        })
    }
}

fn push(
    context: &Context,
    target: &EditTarget<'_>,
    file: &TfstateContents,
    present: TfstateContents,
    force: bool,
) -> Result<usize, Error> {
    let differs = |record: &Record| {
        let same = present.records.get(&record.addr);
        same.is_none_or(|it| as_json(it) != as_json(record))
    };
    if file.records.len() == present.records.len()
        && !file.records.values().any(differs)
        && file.outputs == present.outputs
    {
        return Ok(0);
    }

    // The file lacks what plans have noted, so the push takes that back.
    let stored = context.wait(target.state.records())?;
    let rewritten = ConfirmedRecords::of(&stored).rewritten;
    let removed = stored
        .values()
        .filter(|it| !file.records.contains_key(&it.addr));
    let removed = Vec::from_iter(removed.map(|it| it.as_ref().clone()));

    // An object that the file has at a new address keeps what its old record knew.
    let identity = |it: &Record| (it.origin.type_name.clone(), same::key(it));
    let moved = HashMap::<_, _>::from_iter(removed.iter().map(|it| (identity(it), it)));

    let differing = file
        .records
        .values()
        .filter(|it| differs(it) || rewritten.contains_key(&it.addr));
    let generation = TransactionId::make(context.clock().as_ref());
    let written = Vec::from_iter(differing.map(|record| {
        let old = stored.get(&record.addr).map(AsRef::as_ref);
        let former = stored
            .get(rewritten.get(&record.addr).unwrap_or(&record.addr))
            .map(AsRef::as_ref)
            .or_else(|| moved.get(&identity(record)).copied());
        let new = in_place_of(record, former.map(|it| &it.value), &generation);
        (new, old)
    }));

    let count = written.len() + removed.len();

    let is_empty = stored.is_empty() && present.outputs.0.is_empty();
    if !force && !is_empty {
        refuse_unless_newer(&file.version, &present.version)?;
    }

    let outputs = OutputEdits {
        set: file.outputs.0.clone(),
        removed: present.outputs.0.into_keys().collect(),
    };
    let written = Vec::from_iter(written.iter().map(|(new, old)| (new, *old)));
    let locker = target.locker()?;
    target.with_backup(&written, &removed, || {
        context.wait(locker.push_records(&written, &removed, Some(&outputs)))
    })?;
    Ok(count)
}

fn parse(text: &str) -> Result<TfstateContents, Error> {
    TfstateContents::parse(text)
        .map_err(|problem| Error::failed(format!("the state file {problem}")))
}

fn refuse_unless_newer(file: &TfstateVersion, state: &TfstateVersion) -> Result<(), Error> {
    let problem = if file.lineage != state.lineage {
        format!(
            "has the lineage {:?}, and the state has {:?}",
            file.lineage, state.lineage
        )
    } else if file.serial <= state.serial {
        format!(
            "has the serial {}, and the state is at {} already",
            file.serial, state.serial
        )
    } else {
        return Ok(());
    };
    Err(Error::failed(format!(
        "the state file {problem}; pull the state again and raise its serial, or overwrite it with \
         -force"
    )))
}

/// Returns a record in a form in which the order and the spacing of attributes do not count.
fn as_json(record: &Record) -> Option<Value> {
    pravo_model::json::from_str(&record.to_text()).ok()
}

/// Returns the record to write. It keeps the protections that a state file has no place for.
fn in_place_of(new: &Record, old: Option<&Record>, generation: &TransactionId) -> Record {
    let mut record = Record {
        generation: Some(generation.clone()),
        prevent_destroy: old.is_some_and(|it| it.prevent_destroy),
        forget: new.forget || old.is_some_and(|it| it.forget),
        ..new.clone()
    };

    if let Some(old) = old {
        crate::tfstate::keep_marks(&mut record, old);

        // The record stays the work of its branch, which others leave alone.
        record.extras.commit.clone_from(&old.extras.commit);
        record.extras.branch.clone_from(&old.extras.branch);
    }

    // This keeps a delete in the account in which the object was made.
    if let Some(old) = old.filter(|it| it.origin.provider_key == new.origin.provider_key) {
        record.extras.provider_config = old.extras.provider_config.clone();
    }
    record
}
