//! The rules of the link, as functions of their facts. They read and write nothing.

#[cfg(test)]
mod tests;

use pravo_model::meta::TfstateSync;
use pravo_model::terraform::TfstateVersion;
use pravo_model::{Address, Mode, Record};
use std::collections::{BTreeMap, BTreeSet};

/// Says what pravo keeps in the place of Terraform's file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Publishing {
    /// The file stays as it is.
    Off,
    /// An apply holds Terraform's lock from its first change until the file has its records.
    Records,
    /// The state is sealed, so its file is a notice that Terraform refuses.
    Notice,
}

impl Publishing {
    /// Completes the sentence "the file".
    pub(super) fn outcome(self) -> &'static str {
        match self {
            Self::Off => "stays as it is",
            Self::Records => "is kept up to date",
            Self::Notice => "gives way to a notice that Terraform refuses",
        }
    }
}

/// The facts that say how a state publishes.
#[derive(Clone, Copy, Debug)]
pub(super) struct PublishingFacts {
    /// The value of `publish_tfstate`.
    pub(super) setting: Option<bool>,
    /// The setting that the state has recorded, or `None` for a new state.
    pub(super) remembered: Option<bool>,
    /// True if the state lies beside its file.
    pub(super) is_beside_file: bool,
    pub(super) is_sealed: bool,
    /// True if pravo can lock and write the file.
    pub(super) is_writable: bool,
    /// True if the folder asks for encryption, or for a seal.
    pub(super) has_secrets: bool,
}

/// Returns how a state publishes. A setting that can't be followed is refused elsewhere.
pub(super) fn publishing(facts: PublishingFacts) -> Publishing {
    if facts.is_sealed {
        let has_file = facts.is_beside_file || facts.remembered == Some(true);
        return if facts.setting.unwrap_or(has_file) && facts.is_writable {
            Publishing::Notice
        } else {
            Publishing::Off
        };
    }

    let is_usual = facts.remembered.unwrap_or(facts.is_beside_file);
    let is_possible = facts.is_writable && !facts.has_secrets;
    if facts.setting.unwrap_or(is_usual && is_possible) {
        Publishing::Records
    } else {
        Publishing::Off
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
