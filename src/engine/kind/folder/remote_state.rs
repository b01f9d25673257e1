//! Reads the outputs that a `terraform_remote_state` asks for.
//!
//! They come from pravo's state if pravo has applied there, and else from the state file. That
//! state lies beside the file, or a pointer leads to it.

use super::link::pointer::StatePointer;
use crate::backend::{local_file, server};
use crate::context::{Context, UpstreamState, name_of};
use crate::storage::{RemoteStateError, refuse_moved};
use crate::tfstate::version_of;
use pravo_model::terraform::TfstateVersion;
use pravo_model::{OutputNames, PublishedOutputs, StateLocation, Type, json};
use pravo_spec::terraform::{Place, Tfstate};
use pravo_terraform::{Encrypted, RemoteOutput, RemoteState};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;

/// The part of a state file that other roots need.
#[derive(Deserialize)]
struct File {
    outputs: BTreeMap<String, Output>,
}

/// An output as a state file has it. A saved plan keeps it in the same form.
#[derive(Serialize, Deserialize)]
struct Output {
    value: Value,
    #[serde(rename = "type")]
    kind: Option<Value>,
    #[serde(default)]
    sensitive: bool,
    /// True if a folder has recorded it without a type, so that it may have been a set.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    lacks_type: bool,
}

pub(super) fn outputs(
    context: &Context,
    state: &RemoteState,
    read: &OutputNames,
) -> Result<Vec<RemoteOutput>, String> {
    let file = Place::of_remote(state, context.host())?;
    if file.server.is_some() && context.is_one_of_many_roots() {
        return Err(format!(
            "-all can't tell which root writes {file}, so it can't put the two in order; run this \
             root by itself"
        ));
    }

    let place = UpstreamState::File(file.into());
    context.note_names(&place, read);
    let mut pinned = context.pinned_outputs(&place)?;

    let mut outputs = Vec::new();
    for (name, output) in pinned.values {
        let mut output = decode(&name, output)
            .ok_or_else(|| format!("the output {name} of {place} is damaged"))?;
        if let Some(planned) = pinned.planned.remove(&name) {
            output.value = planned;
        }
        outputs.push(output);
    }
    Ok(outputs)
}

/// Reads the outputs in the form in which a saved plan keeps them.
pub(crate) fn published(
    context: &Context,
    place: &Tfstate,
) -> Result<PublishedOutputs, RemoteStateError> {
    let outputs = read(context, place)?.into_iter();
    Ok(PublishedOutputs {
        values: outputs
            .map(|(name, it)| (name, serde_json::json!(it)))
            .collect(),
        ..PublishedOutputs::default()
    })
}

fn decode(name: &str, output: Value) -> Option<RemoteOutput> {
    let Output {
        value,
        kind,
        sensitive,
        ..
    } = serde_json::from_value(output).ok()?;
    let value = match kind {
        Some(kind) => json::from_json(
            &serde_json::json!({"value": value, "type": kind}),
            &Type::Dynamic,
        ),
        None => json::from_plain(&value),
    };
    Some(RemoteOutput {
        name: name.to_owned(),
        value: value.ok()?,
        is_sensitive: sensitive,
    })
}

fn read(context: &Context, place: &Tfstate) -> Result<BTreeMap<String, Output>, RemoteStateError> {
    let bytes = foreign_file(context, place)?;
    let text = bytes
        .as_deref()
        .filter(|it| !it.is_empty())
        .map(|it| pravo_spec::decode(it).text);
    // The words of the JSON reader may quote a secret.
    let file = text
        .as_ref()
        .and_then(|it| pravo_model::json::from_str::<File>(it).ok());
    let version = text.as_deref().map(version_of);

    let manager = match manager_of(context, place, version.as_ref()) {
        // The other root may have published a new file since this file was read.
        Err(_) if foreign_file(context, place)? != bytes => return read(context, place),
        other => other?,
    };
    let (Manager::Folder(location) | Manager::Cue(location)) = &manager else {
        let file = match (file, &text, context.folder()) {
            (None, Some(text), Some(folder)) => {
                let decrypted = folder.decrypt(place, text, Encrypted::RemoteStates);
                let decrypted = decrypted.map_err(|error| error.to_string())?;
                decrypted.and_then(|it| pravo_model::json::from_str(&it).ok())
            }
            (file, ..) => file,
        };
        return file.map(|it: File| it.outputs).ok_or_else(|| match text {
            Some(_) => format!("{place} is encrypted, or is not a state file of version 4").into(),
            None => RemoteStateError::Missing(place.to_string()),
        });
    };

    let mut earlier = file.map(|it| it.outputs).unwrap_or_default();
    let mut outputs = BTreeMap::new();
    for (address, output) in context.storage.read_outputs(location)?.0 {
        let name = name_of(&address);
        let of_file = earlier.remove(&name).filter(|it| it.value == output.value);
        let recorded = output.kind.as_ref().map(json::type_to_json);
        let kind = recorded.or_else(|| of_file?.kind);

        let output = Output {
            lacks_type: kind.is_none()
                && output.may_hide_set()
                && matches!(manager, Manager::Folder(_)),
            value: output.value,
            kind,
            sensitive: output.sensitive,
        };
        outputs.insert(name, output);
    }
    Ok(outputs)
}

/// Says who has the newest outputs of a place.
enum Manager {
    /// Terraform, in its file.
    Terraform,
    /// pravo, for a Terraform folder.
    Folder(StateLocation),
    /// pravo, for a root in CUE.
    Cue(StateLocation),
}

/// Finds out if pravo's state of a file is newer than this version of the file.
fn manager_of(
    context: &Context,
    place: &Tfstate,
    file: Option<&TfstateVersion>,
) -> Result<Manager, RemoteStateError> {
    let pointer = StatePointer::read(context, place)?;
    let beside = || Ok(Some(place.state_beside(context.host())));
    let Some(location) = pointer
        .as_ref()
        .map_or_else(beside, |it| it.for_reader(place))?
    else {
        return Ok(Manager::Terraform);
    };
    let Some(meta) = context.storage.foreign_meta(&location)? else {
        return pointer.map_or(Ok(Manager::Terraform), |it| Err(it.out_of_reach(place)));
    };
    refuse_moved(&location, &meta)?;
    let Some(sync) = meta.terraform else {
        return Ok(Manager::Cue(location));
    };

    // Terraform may have destroyed all that was published there, or the file may have a new name.
    let is_written = sync.publishes() && (!meta.sealed || sync.has_notice());
    if file.is_none() && is_written && sync.expects_file() && sync.has_written() {
        return Err(RemoteStateError::Missing(place.to_string()));
    }

    // A file that nobody has asked for is only a copy, and hides fewer values than the records do.
    let is_copy = file.is_none_or(|it| sync.has_published(&it.sha256));
    if sync.publishes_by_default() && !meta.sealed && is_copy {
        return Ok(Manager::Folder(location));
    }

    let Some(file) = file else {
        return Ok(Manager::Folder(location));
    };
    if sync.is_superseded_by(file) {
        Ok(Manager::Terraform)
    } else if sync.knows(&file.sha256) {
        Ok(Manager::Folder(location))
    } else {
        Err(format!(
            "both {place} and {location} have changed; make a plan in that root to choose one"
        )
        .into())
    }
}

/// Reads the state file of another root, if there is one.
fn foreign_file(context: &Context, place: &Tfstate) -> Result<Option<Vec<u8>>, RemoteStateError> {
    if let Some(host) = &place.server {
        return Ok(server::read(&context.storage, place, host)?);
    }
    if let Some(bucket) = &place.bucket {
        return context.storage.foreign_object(bucket, &place.path);
    }

    Ok(local_file::read(&context.storage, place)?)
}
