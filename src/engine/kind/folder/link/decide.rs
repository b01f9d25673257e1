//! The rules of the link, as functions of their facts. They read and write nothing.

#[cfg(test)]
mod tests;

use pravo_model::meta::{Publishing, TfstateSync};
use pravo_model::terraform::TfstateVersion;
use pravo_model::{Address, Mode, Record};
use std::collections::{BTreeMap, BTreeSet};

/// Returns how a state publishes. `setting` is `publish_tfstate`, and `default` is what a new state
/// in its place would do. `may_publish` is false if the file would give away secrets, or has no
/// lock.
pub(super) fn publishing(
    setting: Option<bool>,
    default: Publishing,
    sync: Option<&TfstateSync>,
    may_publish: impl FnOnce() -> bool,
) -> Publishing {
    match (setting, sync.map_or(default, |it| it.publishing(default))) {
        (Some(true), _) => Publishing::UnderLock,
        (None, remembered) if remembered != Publishing::Off && may_publish() => remembered,
        _ => Publishing::Off,
    }
}

/// The facts that say how old a local file is.
#[derive(Clone, Copy, Debug)]
pub(super) struct LocalFile {
    /// Its serial number, unless it is missing.
    pub(super) serial: Option<u64>,
    /// That of the last version which has been seen at this place.
    pub(super) seen_here: Option<u64>,
    /// That of the last version which the state has imported or written.
    pub(super) newest: u64,
    /// True if the state has published at another path of the git repository.
    pub(super) has_other_path: bool,
}

/// The age of a local file that the state knows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Age {
    Current,
    /// It is old or missing, as in a pipeline that hands on only pravo's state.
    NeverUpdated,
    /// Somebody has deleted it, has put an older one in its place, or has copied its folder
    /// without it.
    SetBack,
}

pub(super) fn age(file: LocalFile) -> Age {
    let is_older_than = |serial| file.serial.is_none_or(|it| it < serial);
    if !is_older_than(file.newest) {
        Age::Current
    } else if file.seen_here.is_some_and(is_older_than)
        || file.serial.is_none() && file.has_other_path
    {
        Age::SetBack
    } else {
        Age::NeverUpdated
    }
}

/// A resource that a file and the records do not agree on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Difference {
    OnlyInFile,
    OnlyInRecords,
    OtherValues,
}

/// Returns the resources by which an import of a file would change the records. It returns none if
/// that would lose nothing, which also holds if there are no resources to lose.
pub(super) fn losses<'a>(
    file: impl IntoIterator<Item = &'a Record>,
    records: impl IntoIterator<Item = &'a Record>,
) -> Vec<(&'a Record, Difference)> {
    let (theirs, ours) = (resources(file), resources(records));
    if ours.is_empty() {
        return Vec::new();
    }

    let addresses = BTreeSet::from_iter(theirs.keys().chain(ours.keys()));
    let differences = addresses.into_iter().filter_map(|address| {
        match (theirs.get(address), ours.get(address)) {
            (Some(theirs), Some(ours)) if has_same_objects(theirs, ours) => None,
            (Some(theirs), Some(_)) => Some((*theirs, Difference::OtherValues)),
            (Some(theirs), None) => Some((*theirs, Difference::OnlyInFile)),
            (None, ours) => Some((*ours?, Difference::OnlyInRecords)),
        }
    });
    differences.collect()
}

fn resources<'a>(all: impl IntoIterator<Item = &'a Record>) -> BTreeMap<&'a Address, &'a Record> {
    let managed = all.into_iter().filter(|it| it.mode == Mode::Managed);
    managed.map(|it| (&it.addr, it)).collect()
}

fn has_same_objects(one: &Record, other: &Record) -> bool {
    let deposed =
        |it: &Record| BTreeSet::from_iter(it.extras.deposed.iter().map(|it| it.key.clone()));
    one.attributes.value() == other.attributes.value()
        && one.tainted == other.tainted
        && one.origin.provider_key == other.origin.provider_key
        && deposed(one) == deposed(other)
}

/// The file that a new version would replace.
#[derive(Clone, Copy)]
pub(super) struct PresentFile<'a> {
    pub(super) version: &'a TfstateVersion,
    /// True if pravo has imported or written it.
    pub(super) is_known: bool,
}

/// Says if a new version may take the place of the present file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Replacement {
    /// The file is Terraform's, and has all of pravo's changes.
    Needless,
    /// pravo has written the file, or none is expected.
    Safe,
    /// The file is the one that pravo has imported.
    OfImport,
    /// A file is expected, and there is none.
    Missing,
    /// The file has changes that pravo has not read.
    Conflict,
}

pub(super) fn replacement(present: Option<PresentFile<'_>>, sync: &TfstateSync) -> Replacement {
    let Some(PresentFile { version, is_known }) = present else {
        return if sync.expects_file() {
            Replacement::Missing
        } else if sync.has_changes() || sync.has_finished_import() {
            Replacement::Safe
        } else {
            Replacement::Needless
        };
    };

    // The import of a pulled copy notes the digest of the file, although the copy may be older.
    let is_imported = sync
        .imported()
        .is_some_and(|it| it.is_same_version(version));
    if sync.has_published(&version.sha256) {
        Replacement::Safe
    } else if !sync.has_changes() || !is_known && sync.is_superseded_by(version) {
        Replacement::Needless
    } else if is_known && is_imported {
        Replacement::OfImport
    } else {
        Replacement::Conflict
    }
}
