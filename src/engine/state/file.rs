//! Edits the state file that `-state` or `-state-out` names: it is read into memory, and written
//! back as its next version.

use crate::backend::local_file::{LockMode, LockedFile};
use crate::backend::lock::refuse_if_locked;
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::link::compare::read_text;
use crate::kind::folder::link::stored_file::StoredFile;
use crate::kind::folder::link::take_over::sync_of;
use crate::tfstate::{self, TfstateContents, TfstateExtras};
use pravo_model::hash::sha256_hex;
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;
use pravo_model::{TransactionId, json};
use pravo_spec::terraform::Tfstate;
use pravo_store::State;
use std::collections::HashMap;

/// A state file that is being edited.
pub(crate) struct StateFile {
    /// Its contents, in memory.
    pub(crate) state: State,
    place: Tfstate,
    /// Its version, which has no digest if the file is new.
    tfstate_extras: TfstateExtras,
}

impl StateFile {
    /// Reads the file of `-state`. Returns `None` without that flag, or if pravo has applied beside
    /// the file, so that its own state is the one to edit.
    pub(crate) fn open(context: &Context) -> Result<Option<Self>, Error> {
        if context.options.state_file.is_none() {
            return Ok(None);
        }
        let settings = context.settings()?;
        let place = settings.backend.and_then(|it| it.place.tfstate);
        let Some((folder, place)) = context.folder().zip(place) else {
            return Ok(None);
        };

        let mut file = match read_text(context, &place, &TfstateSync::default())? {
            Some(text) => TfstateContents::parse_as_written(&text)
                .map_err(|problem| format!("{place} {problem}"))?,
            None => empty(context),
        };
        let beside = context.storage.open_as_stored(&settings.state)?;
        if sync_of(&beside).is_some_and(|it| !it.is_superseded_by(&file.version)) {
            context.warn_once(format!(
                "pravo has applied beside {place}, so that file is out of date and stays as it \
                 is; the records are in {}",
                settings.state
            ));
            return Ok(None);
        }

        refuse_if_locked(&context.storage, Some(&place), None)?;
        folder.decide_dialect(&mut file);
        file.add_edges(&HashMap::new());
        Ok(Some(Self {
            state: folder.in_memory(Some(&file))?,
            place,
            tfstate_extras: TfstateExtras {
                is_terraform: true,
                dialect: file.dialect.unwrap_or_default(),
                version: file.version,
            },
        }))
    }

    /// Lets the file spell providers as another one does, from which it gets records.
    pub(super) fn spell_like(&mut self, other: &State) {
        let version = sync_of(other).and_then(TfstateSync::imported);
        for (source, spelt) in version.into_iter().flat_map(|it| &it.sources) {
            let own = self.tfstate_extras.version.sources.entry(source.clone());
            own.or_insert_with(|| spelt.clone());
        }
    }

    /// Replaces the file with what the state holds now.
    pub(crate) fn write(mut self, context: &Context) -> Result<(), Error> {
        let records = context.wait(self.state.records())?;
        let records = Vec::from_iter(records.values().map(|it| &it.value));
        let outputs = context.wait(self.state.outputs())?.unwrap_or_default();
        let version = &mut self.tfstate_extras.version;
        version.serial = version.serial.saturating_add(1);
        let export = tfstate::export(
            &records,
            &outputs,
            &self.tfstate_extras,
            &context.command_hints(),
        )?;

        let place = &self.place;
        let lock = LockedFile::take(&context.storage, place, LockMode::Exclusive)?
            .ok_or_else(|| Error::locked(format!("Terraform is working on {place}")))?;
        let is_written = StoredFile::read(context, place).and_then(|stored| {
            let digest = stored.text().map(|it| sha256_hex(it.as_bytes()));
            Ok(
                digest.unwrap_or_default() == self.tfstate_extras.version.sha256
                    && stored.replace_on_disk(context, place, &json::pretty(&export.file))?,
            )
        });
        lock.release();

        if is_written? {
            return Ok(());
        }
        Err(Error::stale(format!(
            "{place} has changed in the meantime; run the command again"
        )))
    }
}

/// Returns the first version of a new file.
fn empty(context: &Context) -> TfstateContents {
    let mut file = TfstateContents::default();
    file.version = TfstateVersion {
        lineage: TransactionId::make(&*context.clock()).to_string(),
        ..TfstateVersion::default()
    };
    file
}
