//! Reads Terraform's state file and its lock, and compares the file with pravo's state.

use super::stored_file::{has_file_beside, read_tfstate};
use super::{Folder, server};
use crate::context::Context;
use crate::error::Error;
use crate::tfstate::{Whole, version_of};
use pravo_spec::terraform::{Backend, Tfstate};
use pravo_state::hash::sha256_hex;
use pravo_state::meta::TakeOver;
use pravo_state::terraform::Stamp;
use pravo_state::{Commands, Diagnostic, Mode};
use pravo_store::Records;
use pravo_terraform::Encrypted;
use std::collections::BTreeSet;
use std::path::Path;

/// The maximum number of resources that the message about a conflict names.
const MAX_NAMED: usize = 20;

/// Returns the text of the state file, unless it is absent or has no bytes.
pub(crate) fn read_text(context: &Context, place: &Tfstate) -> Result<Option<String>, Error> {
    let mut bytes = read_tfstate(context, place)?;
    if bytes.take_if(|it| it.is_empty()).is_some() {
        context.warn_once(format!(
            "{place} has no bytes, so it counts as an empty state; if it held resources, put its \
             backup in its place"
        ));
    }

    match bytes.map(pravo_spec::decode) {
        Some(decoded) if decoded.bad.is_some() => Err(Error::failed(format!(
            "{place} is neither UTF-8 nor UTF-16"
        ))),
        decoded => Ok(decoded.map(|it| it.text)),
    }
}

/// Returns the state file, unless it is absent or the link knows its version.
pub(super) fn read_if_changed(
    context: &Context,
    place: &Tfstate,
    link: &TakeOver,
) -> Result<Option<Whole>, Error> {
    let text = match read_text(context, place) {
        Err(error) if server::is_of_copy(place, link) => {
            context.warn_once(format!(
                "pravo can't tell if Terraform has applied since the import: {error}"
            ));
            return Ok(None);
        }
        other => other?,
    };
    let Some(text) = text else {
        if link.tfstate.as_ref().is_some_and(|it| it.sha256.is_empty()) {
            return Err(Error::failed(format!(
                "{place} is missing, and its import was not finished; put it back"
            )));
        }
        return Ok(None);
    };

    if is_known(place, &text, link) {
        return Ok(None);
    }

    let decrypted = Folder::of(context).decrypt(place, &text, Encrypted::OwnState)?;
    let mut file = Whole::parse(decrypted.as_ref().unwrap_or(&text))
        .map_err(|problem| format!("{place} {problem}"))?;
    if decrypted.is_some() {
        file.is_encrypted = true;
        file.stamp.sha256 = sha256_hex(text.as_bytes());
    }
    file.stamp.is_from_server = place.server.is_some();
    Folder::of(context).decide_dialect(&mut file);
    Ok(Some(file))
}

/// Returns true if pravo has imported or written a text of the state file. A pull writes the file
/// anew, so a copy from a server is recognised by its lineage and its serial number.
pub(crate) fn is_known(place: &Tfstate, text: &str, link: &TakeOver) -> bool {
    let is_copy = |imported: &Stamp| imported.is_same_version(&version_of(text));
    link.knows(&sha256_hex(text.as_bytes()))
        || server::is_of_copy(place, link) && link.tfstate.as_ref().is_some_and(is_copy)
}

/// Reads a pulled copy of the state file, or else the file in the backend. A copy gets the digest
/// of the file in the backend, which differs from its own if that file is encrypted.
pub(super) fn read_named(
    context: &Context,
    backend: &Backend,
    copy: Option<&Path>,
) -> Result<Whole, Error> {
    let Some(path) = copy else {
        let own = backend
            .place
            .tfstate
            .as_ref()
            .map(|place| read_if_changed(context, place, &TakeOver::default()));
        return own.transpose()?.flatten().ok_or_else(|| {
            Error::failed("pravo finds no state file in the backend; name a copy of it")
        });
    };

    let text = context.read_text(path)?;
    let mut file =
        Whole::parse(&text).map_err(|problem| format!("{} {problem}", path.display()))?;
    Folder::of(context).decide_dialect(&mut file);
    if let Some(place) = &backend.place.tfstate
        && place.server.is_none()
        && let Some(bytes) = read_tfstate(context, place)?
    {
        file.stamp.sha256 = sha256_hex(pravo_spec::decode(bytes).text.as_bytes());
    }
    Ok(file)
}

/// Fails while Terraform holds its lock.
pub(crate) fn refuse_if_locked(context: &Context, place: Option<&Tfstate>) -> Result<(), Error> {
    let Some(place) = place else {
        return Ok(());
    };

    if let Some(host) = &place.server {
        return server::refuse_if_locked(context, place, host);
    }

    let way_out = if let Some(path) = place.lock_path() {
        has_file_beside(context, place, &path)?.then(|| format!("delete {path}"))
    } else if let Some(bucket) = &place.bucket {
        let bucket = context.new_bucket(bucket, None)?;
        let is_leased = context.wait(bucket.is_leased(&place.path))?;
        is_leased.then(|| "break its lease".to_owned())
    } else {
        None
    };

    match way_out.map_or_else(|| lock_in_table(context, place), |it| Ok(Some(it)))? {
        None => Ok(()),
        Some(way_out) => Err(Error::locked(format!(
            "Terraform is working on {place}; wait for it, or {way_out} if it was killed"
        ))),
    }
}

/// Returns the way to release Terraform's lock, if it has one in the backend's DynamoDB table.
fn lock_in_table(context: &Context, place: &Tfstate) -> Result<Option<String>, Error> {
    let Some(location) = &place.bucket else {
        return Ok(None);
    };
    let Some(table) = location.settings.get("dynamodb_table") else {
        return Ok(None);
    };

    let id = format!("{}/{}", location.bucket, place.path);
    let bucket = context.new_bucket(location, None)?;
    let found = context.wait(async { Ok::<_, Error>(bucket.has_lock_item(table, &id).await) })?;
    match found {
        Ok(is_held) => Ok(is_held.then(|| format!("delete the item {id} of the table {table}"))),
        Err(error) if error.is_denial() => {
            context.warn_once(format!(
                "pravo can't tell if Terraform is working on {place}: {error}"
            ));
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}

/// Returns true if importing a version of the file loses nothing that pravo has done.
pub(crate) fn supersedes(file: &Stamp, link: &TakeOver) -> bool {
    let is_from_export =
        |(lineage, serial): &(String, u64)| file.lineage == *lineage && file.serial >= *serial;
    !link.has_changes || link.exported.as_ref().is_some_and(is_from_export)
}

/// Returns the error for a file that has changed and can't be imported unasked, with what differs.
pub(super) fn conflict(
    name: &str,
    file: &Whole,
    records: &Records,
    commands: &Commands,
) -> Diagnostic {
    let addresses = BTreeSet::from_iter(file.records.keys().chain(records.keys()));
    let differences = Vec::from_iter(addresses.into_iter().filter_map(|address| {
        let (record, difference) = match (file.records.get(address), records.get(address)) {
            (Some(theirs), Some(ours)) if theirs.attributes.value() == ours.attributes.value() => {
                return None;
            }
            (Some(theirs), Some(_)) => (theirs, "has other values in the two"),
            (Some(theirs), None) => (theirs, "is only in the file"),
            (None, ours) => (&ours?.value, "is only in pravo's state"),
        };
        (record.mode == Mode::Managed)
            .then(|| format!("{} {difference}", record.terraform_address()))
    }));

    let mut error = Diagnostic::error(format!(
        "{name} has changed, and importing it would replace what pravo has recorded"
    ));
    for line in differences.iter().take(MAX_NAMED) {
        error.add_cause("", Diagnostic::error(line));
    }
    if differences.len() > MAX_NAMED {
        error.add_cause(
            "",
            Diagnostic::error(format!("and {} more", differences.len() - MAX_NAMED)),
        );
    }
    error.with_help(format!(
        "choose one with {} or -prefer=pravo",
        commands.quote("state import-tfstate -prefer=tfstate")
    ))
}
