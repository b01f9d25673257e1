//! Tests for the transitions of the sync record, as a table.

use super::{Confirmation, TfstateSync};
use crate::TransactionId;
use crate::terraform::TfstateVersion;

/// A sync record, and the versions that a history has named.
#[derive(Default)]
struct History {
    sync: TfstateSync,
    /// The number that the last `begin` has given out.
    begun: u64,
    versions: Vec<TfstateVersion>,
}

fn version(name: &str, serial: u64) -> TfstateVersion {
    TfstateVersion {
        lineage: "shop".to_owned(),
        serial,
        sha256: name.to_owned(),
        ..TfstateVersion::default()
    }
}

impl History {
    /// Makes the transitions that a text names, such as `import t, change`.
    fn of(steps: &str) -> Self {
        let mut history = Self::default();
        for step in steps.split(", ").filter(|it| !it.is_empty()) {
            let (verb, object) = step.split_once(' ').unwrap_or((step, ""));
            history.take_step(verb, object);
        }
        history
    }

    fn take_step(&mut self, verb: &str, object: &str) {
        let txn = TransactionId::unknown();
        let named = self.versions.iter().find(|it| it.sha256 == object).cloned();
        let confirmation = Confirmation {
            begun: named.as_ref().map_or(self.begun, |it| it.serial),
            idle_at: (verb != "confirm-busy").then_some(&txn),
            resources: 0,
            is_in_each_checkout: verb == "confirm-local",
        };

        let sync = &mut self.sync;
        match verb {
            "claim" => drop(sync.claim("default", String::new(), object == "on")),
            "set" => sync.follow_settings(String::new(), object.parse().ok()),
            "migrate" => sync.migrate(object == "on", None),
            "migrate-over" => sync.migrate(true, named.as_ref()),
            "notice" => sync.confirm_notice(&named.unwrap(), false),
            "kill-import" => sync.begin_import(None),
            "import" => {
                self.versions.push(version(object, 7));
                sync.begin_import(None);
                sync.finish_import(&version(object, 7), &txn, 0, false);
            }
            "prefer" => {
                self.versions.push(version(object, 9));
                sync.prefer_records_to(&version(object, 9), None, false);
            }
            "change" => sync.begin_changes(None),
            "export" => drop(sync.note_export(&version("", 0))),
            "begin" => self.begun = sync.begin_version(&version("", 0)),
            "announce" => {
                self.versions.push(version(object, self.begun));
                sync.announce(&version(object, self.begun), None);
            }
            "keep" => sync.keep_import(confirmation),
            _ => sync.confirm(&named.unwrap(), confirmation),
        }
    }

    /// Names the versions that are known.
    fn known(&self) -> String {
        let names = self.versions.iter().map(|it| it.sha256.as_str());
        names.filter(|it| self.sync.knows(it)).collect()
    }
}

#[test]
fn each_history_ends_in_its_stage() {
    const WRITE: &str = "import t, change, begin, announce a";

    // The steps, the known versions, the one that equals the records, and if a file that Terraform
    // makes from the last one is imported.
    for (steps, known, equal, is_imported) in [
        ("", "", Some(""), true),
        ("import t", "t", Some("t"), true),
        ("import t, kill-import", "", Some(""), true),
        ("import t, change", "t", None, false),
        ("import t, change, export", "t", None, false),
        ("import t, change, prefer u", "u", None, false),
        ("import t, change, begin, keep", "t", Some("t"), true),
        ("import t, change, begin, change, keep", "t", None, false),
        ("WRITE", "ta", None, false),
        ("WRITE, confirm a", "a", Some("a"), true),
        ("WRITE, confirm-local a", "ta", Some("a"), true),
        ("WRITE, notice a", "a", None, false),
        ("WRITE, confirm-busy a", "a", None, false),
        ("WRITE, change, confirm a", "a", None, false),
        ("WRITE, confirm a, change", "a", None, false),
        ("WRITE, confirm a, change, begin, keep", "a", None, false),
        ("WRITE, confirm a, import u", "u", Some("u"), true),
        ("WRITE, confirm a, migrate-over t", "ta", Some("a"), true),
        ("WRITE, begin, announce b, confirm a", "ab", None, false),
        (
            "WRITE, begin, announce b, confirm b, confirm a",
            "b",
            Some("b"),
            true,
        ),
    ] {
        let history = History::of(&steps.replace("WRITE", WRITE));
        let sync = &history.sync;
        let next = version("next", sync.last_serial() + 1);
        assert_eq!(
            (
                &*history.known(),
                sync.equal_digest(),
                sync.is_superseded_by(&next)
            ),
            (known, equal, is_imported),
            "{steps}"
        );
    }
}

#[test]
fn a_state_remembers_if_it_publishes() {
    for (steps, expected) in [
        ("claim on", true),
        ("claim on, import t", true),
        ("claim off", false),
        ("claim off, claim on", false),
        ("claim on, set false, set none", false),
        ("claim off, set true, set none", true),
        ("claim off, migrate on", true),
        ("claim on, migrate off", false),
        ("claim off, set true, migrate off", true),
        ("claim off, change, begin, announce a, notice a", true),
    ] {
        assert_eq!(History::of(steps).sync.publishes(), expected, "{steps}");
    }
}

#[test]
fn a_notice_counts_until_the_file_is_another() {
    for (steps, expected) in [
        ("change", true),
        ("begin, announce b", true),
        ("begin, announce b, confirm b", false),
        ("import u", false),
        ("prefer u", false),
        ("migrate on", false),
    ] {
        let history = History::of(&format!("begin, announce a, notice a, {steps}"));
        assert_eq!(history.sync.has_notice(), expected, "{steps}");
    }
}
