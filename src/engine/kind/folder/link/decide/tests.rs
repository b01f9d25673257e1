//! The rules of the link as tables.

use super::*;
use crate::tfstate::TfstateContents;
use Publishing::{Notice, Off, Records};
use pravo_model::TransactionId;
use pravo_model::meta::Confirmation;
use serde_json::json;

fn version(name: &str, serial: u64) -> TfstateVersion {
    TfstateVersion {
        lineage: "one".to_owned(),
        serial,
        sha256: name.to_owned(),
        ..TfstateVersion::default()
    }
}

fn claimed() -> TfstateSync {
    let mut sync = TfstateSync::default();
    sync.claim("default", "place".to_owned(), true);
    sync
}

fn imported() -> TfstateSync {
    let mut sync = claimed();
    sync.begin_import(None);
    sync.finish_import(&version("theirs", 5), &TransactionId::unknown(), 0, false);
    sync
}

fn ahead(mut sync: TfstateSync) -> TfstateSync {
    sync.begin_changes(None);
    sync
}

/// Returns a state that has written the version "ours", with the serial number 1,005.
fn published() -> TfstateSync {
    let mut sync = ahead(imported());
    let begun = sync.begin_version(&version("theirs", 5));
    let ours = version("ours", begun);
    sync.announce(&ours, None);
    sync.confirm(
        &ours,
        Confirmation {
            begun,
            idle_at: Some(&TransactionId::unknown()),
            resources: 0,
            is_in_each_checkout: false,
        },
    );
    sync
}

#[test]
fn the_setting_decides_on_publishing_and_else_the_state() {
    for (setting, remembered, traits, expected) in [
        (Some(true), Some(false), "", Records),
        (Some(false), Some(true), "beside", Off),
        (None, None, "beside", Records),
        (None, None, "", Off),
        (None, None, "beside secrets", Off),
        (None, Some(false), "beside", Off),
        (None, Some(true), "", Records),
        (None, Some(true), "unwritable", Off),
        (None, None, "beside sealed", Notice),
        (None, Some(false), "beside sealed", Notice),
        (None, Some(false), "sealed", Off),
        (None, Some(true), "sealed", Notice),
        (None, Some(true), "sealed unwritable", Off),
        (Some(false), Some(true), "beside sealed", Off),
    ] {
        let facts = PublishingFacts {
            setting,
            remembered,
            is_beside_file: traits.contains("beside"),
            is_sealed: traits.contains("sealed"),
            is_writable: !traits.contains("unwritable"),
            has_secrets: traits.contains("secrets"),
        };
        assert_eq!(publishing(facts), expected, "{facts:?}");
    }
}

#[test]
fn only_a_file_that_pravo_has_read_is_replaced() {
    use Replacement::{Conflict, Missing, Needless, OfImport, Safe};

    let rows = [
        (claimed(), None, Needless),
        (ahead(claimed()), None, Safe),
        (ahead(claimed()), Some(("other", 1)), Conflict),
        (imported(), None, Missing),
        (imported(), Some(("theirs", 5)), Needless),
        (imported(), Some(("other", 6)), Needless),
        (ahead(imported()), Some(("theirs", 5)), OfImport),
        (ahead(imported()), Some(("theirs", 6)), Conflict),
        (ahead(imported()), Some(("other", 6)), Conflict),
        (published(), None, Missing),
        (published(), Some(("ours", 1005)), Safe),
        (published(), Some(("later", 1006)), Needless),
        (published(), Some(("theirs", 5)), Conflict),
        (ahead(published()), Some(("ours", 1005)), Safe),
        (ahead(published()), Some(("later", 1006)), Conflict),
    ];
    for (row, (sync, file, expected)) in rows.into_iter().enumerate() {
        let file = file.map(|(name, serial)| version(name, serial));
        let present = file.as_ref().map(|version| PresentFile {
            version,
            is_known: sync.knows(&version.sha256),
        });
        assert_eq!(replacement(present, &sync), expected, "row {row}");
    }
}

/// Returns the records of a file. Each word is a resource: `a=1`, `a=1!` for a tainted one, or
/// `data` for a data source.
fn records(words: &str) -> Vec<Record> {
    let resources = words.split_whitespace().map(|word| {
        let (name, id) = word.split_once('=').unwrap_or((word, ""));
        json!({
            "mode": if name == "data" { "data" } else { "managed" },
            "type": "tp_thing",
            "name": name,
            "provider": "provider[\"example.com/test/tp\"]",
            "instances": [{
                "status": id.ends_with('!').then_some("tainted"),
                "attributes": {"id": id.trim_end_matches('!')},
            }],
        })
    });
    let file = json!({"version": 4, "resources": Vec::from_iter(resources)});
    let contents = TfstateContents::parse(&file.to_string()).unwrap();
    contents.records.into_values().collect()
}

#[test]
fn an_import_loses_nothing_if_the_records_are_empty_or_equal() {
    use Difference::{OnlyInFile, OnlyInRecords, OtherValues};

    let rows: [(&str, &str, &[Difference]); 9] = [
        ("", "", &[]),
        ("a=1", "", &[]),
        ("a=1", "data", &[]),
        ("a=1 data", "a=1", &[]),
        ("", "a=1", &[OnlyInRecords]),
        ("a=1 b=2", "a=1", &[OnlyInFile]),
        ("a=2", "a=1", &[OtherValues]),
        ("a=1!", "a=1", &[OtherValues]),
        ("b=1", "a=1", &[OnlyInRecords, OnlyInFile]),
    ];
    for (file, ours, expected) in rows {
        let (theirs, stored) = (records(file), records(ours));
        let found = Vec::from_iter(losses(&theirs, &stored).into_iter().map(|(_, it)| it));
        assert_eq!(found, expected, "{file:?} over {ours:?}");
    }
}
