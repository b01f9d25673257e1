//! Compares Terraform's state file with pravo's state. The file is either the last version that
//! pravo has seen, a new one, or missing.

use super::decide::{self, Difference, Publishing};
use super::notice;
use super::stored_file::{Reading, StoredFile, read_tfstate};
use crate::backend::server;
use crate::context::Context;
use crate::error::Error;
use crate::kind::folder::Folder;
use crate::tfstate::{ConfirmedRecords, TfstateContents, version_of};
pub(crate) use crate::tfstate::{EarlyComparison, TfstateStatus};
use pravo_model::hash::sha256_hex;
use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;
use pravo_model::{CommandHints, Diagnostic};
use pravo_spec::terraform::{Backend, Tfstate};
use pravo_store::State;
use pravo_terraform::Encrypted;
use std::path::Path;
use std::sync::atomic::Ordering;

/// The maximum number of resources that the message about a conflict names.
const MAX_NAMED: usize = 20;

impl EarlyComparison {
    pub(crate) fn keep(self, context: &Context) {
        if let Ok(mut kept) = context.folder_facts.comparison.lock() {
            *kept = Some(self);
        }
    }

    /// Returns the result once. A changed sync record may know a newer file than was compared.
    pub(super) fn take(
        context: &Context,
        place: &Tfstate,
        sync: &TfstateSync,
    ) -> Option<TfstateStatus> {
        let early = context.folder_facts.comparison.lock().ok()?.take()?;
        (early.place == place.to_string() && early.sync == *sync).then_some(early.status)
    }
}

/// Returns the text of the state file, unless it is absent or has no bytes.
pub(crate) fn read_text(
    context: &Context,
    place: &Tfstate,
    sync: &TfstateSync,
) -> Result<Option<String>, Error> {
    text_of(context, place, &StoredFile::read(context, place)?, sync)
}

fn text_of(
    context: &Context,
    place: &Tfstate,
    file: &StoredFile,
    sync: &TfstateSync,
) -> Result<Option<String>, Error> {
    let mut bytes = file.bytes();
    // Once pravo has a state, such a file may be there only to be locked.
    if bytes.take_if(|it| it.is_empty()).is_some() && !sync.is_claimed() {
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

/// Returns the state file, unless it is absent or the sync record knows its version.
pub(crate) fn read_if_changed(
    context: &Context,
    place: &Tfstate,
    sync: &TfstateSync,
) -> Result<Option<TfstateContents>, Error> {
    Ok(match compare(context, place, sync)? {
        TfstateStatus::New(file) => Some(*file),
        TfstateStatus::Known | TfstateStatus::Missing => None,
    })
}

/// Reads the state file, and parses it unless the sync record knows its version.
pub(crate) fn compare(
    context: &Context,
    place: &Tfstate,
    sync: &TfstateSync,
) -> Result<TfstateStatus, Error> {
    let text = if server::is_of_copy(place, sync) {
        let Some(text) = read_from_old_server(context, place, sync) else {
            return Ok(TfstateStatus::Known);
        };
        Some(text)
    } else {
        let file = match StoredFile::read_if_changed(context, place, sync, |it| sync.knows(it))? {
            Reading::Unchanged(_) => return Ok(TfstateStatus::Known),
            Reading::Read(file) => file,
        };
        let text = text_of(context, place, &file, sync)?;
        if let Some(text) = &text {
            file.remember(context, place, || version_of(text));
        }
        text
    };
    let Some(text) = text else {
        if sync.imported().is_some() && !sync.has_finished_import() {
            return Err(Error::failed(format!(
                "{place} is missing, and its import was not finished; put it back"
            )));
        }
        return Ok(TfstateStatus::Missing);
    };

    let digest = sha256_hex(text.as_bytes());
    if is_known(place, &text, &digest, sync) {
        return Ok(TfstateStatus::Known);
    }
    if notice::is_notice(&text) {
        return Err(notice::without_state(place));
    }

    let decrypted = Folder::of(context).decrypt(place, &text, Encrypted::OwnState)?;
    let mut file = TfstateContents::parse(decrypted.as_ref().unwrap_or(&text))
        .map_err(|problem| format!("{place} {problem}"))?;
    if decrypted.is_some() {
        file.is_encrypted = true;
        file.version.sha256 = digest;
    }
    file.version.is_from_server = place.server.is_some();
    Folder::of(context).decide_dialect(&mut file);
    Ok(TfstateStatus::New(file.into()))
}

/// Reads the file on a server that the team may have left. After one failure, which is a warning,
/// the command asks no more.
fn read_from_old_server(context: &Context, place: &Tfstate, sync: &TfstateSync) -> Option<String> {
    let is_down = &context.folder_facts.is_old_server_down;
    if is_down.load(Ordering::Relaxed) {
        return None;
    }

    let mut place = place.clone();
    place.server.as_mut()?.may_be_gone = true;
    read_text(context, &place, sync).unwrap_or_else(|error| {
        context.warn(&format!(
            "pravo can't tell if Terraform has applied since the import: {error}"
        ));
        is_down.store(true, Ordering::Relaxed);
        None
    })
}

/// Returns true if pravo has imported or written a text of the state file. A pull writes the file
/// anew, so a copy from a server is recognised by its lineage and its serial number. One notice is
/// as good as another, as after the state was restored.
pub(crate) fn is_known(place: &Tfstate, text: &str, digest: &str, sync: &TfstateSync) -> bool {
    let is_copy = |imported: &TfstateVersion| imported.is_same_version(&version_of(text));
    sync.knows(digest)
        || sync.has_notice() && notice::is_notice(text)
        || server::is_of_copy(place, sync) && sync.imported().is_some_and(is_copy)
}

/// Reads a pulled copy of the state file, or else the file in the backend. A copy gets the digest
/// of the file in the backend, which differs from its own if that file is encrypted.
pub(super) fn read_named(
    context: &Context,
    backend: &Backend,
    copy: Option<&Path>,
) -> Result<Option<TfstateContents>, Error> {
    let Some(path) = copy else {
        let place = backend.place.tfstate.as_ref();
        return place.map_or(Ok(None), |it| {
            read_if_changed(context, it, &TfstateSync::default())
        });
    };

    let text = context.read_text(path)?;
    let mut file =
        TfstateContents::parse(&text).map_err(|problem| format!("{} {problem}", path.display()))?;
    Folder::of(context).decide_dialect(&mut file);
    let place = backend
        .place
        .tfstate
        .as_ref()
        .filter(|it| it.server.is_none());
    let bytes = place
        .map(|it| read_tfstate(context, it))
        .transpose()?
        .flatten();
    match bytes.filter(|it| !it.is_empty()) {
        Some(bytes) => file.version.sha256 = sha256_hex(pravo_spec::decode(bytes).text.as_bytes()),
        None => file.is_from_elsewhere = true,
    }
    Ok(Some(file))
}

/// Returns true if a missing file is a conflict. The file of a root that does not publish
/// may be deleted, but on a server "no file" may also mean wrong credentials.
pub(crate) fn needs_file(publishing: Publishing, place: &Tfstate, sync: &TfstateSync) -> bool {
    let is_on_server = place.server.is_some() && !server::is_of_copy(place, sync);
    let is_written = match publishing {
        Publishing::Records => true,
        Publishing::Notice => sync.has_notice(),
        Publishing::Off => false,
    };
    sync.expects_file() && (is_written || is_on_server)
}

/// Returns true if a file is one that pravo has overwritten, in a root that no longer publishes. A
/// job may restore such a file with each checkout.
pub(super) fn is_obsolete(
    publishing: Publishing,
    file: &TfstateContents,
    sync: &TfstateSync,
) -> bool {
    publishing == Publishing::Off && sync.has_replaced(&file.version.sha256)
}

/// Returns a line for each resource that an import of a file would lose or bring back.
pub(super) fn losses(
    context: &Context,
    file: &TfstateContents,
    state: &State,
) -> Result<Vec<String>, Error> {
    let confirmed = ConfirmedRecords::of(&context.wait(state.records())?).records;
    let losses = decide::losses(file.records.values(), &confirmed);
    let lines = losses.into_iter().map(|(record, difference)| {
        let how = match difference {
            Difference::OnlyInFile => "is only in the file",
            Difference::OnlyInRecords => "is only in pravo's state",
            Difference::OtherValues => "has other values in the two",
        };
        format!("{} {how}", record.terraform_address())
    });
    Ok(lines.collect())
}

/// Returns the error for a file that has changed and can't be imported automatically.
pub(super) fn conflict(
    name: &str,
    differences: &[String],
    command_hints: &CommandHints,
) -> Diagnostic {
    let mut error = Diagnostic::error(format!(
        "{name} has changed, and importing it would replace what pravo has recorded"
    ));
    add_differences(&mut error, differences);
    error.with_help(format!(
        "choose one with {} or -prefer=pravo",
        command_hints.quote("state import-tfstate -prefer=tfstate")
    ))
}

/// Lists the first differences below an error, and counts the rest.
pub(super) fn add_differences(error: &mut Diagnostic, differences: &[String]) {
    for line in differences.iter().take(MAX_NAMED) {
        error.add_cause("", Diagnostic::error(line));
    }
    if differences.len() > MAX_NAMED {
        let rest = format!("and {} more", differences.len() - MAX_NAMED);
        error.add_cause("", Diagnostic::error(rest));
    }
}
