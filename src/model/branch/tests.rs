//! Tests of the notes of branches.

use super::*;

/// Reads a configuration such as `a1 p1 v1`, for its arguments, its provider and the version of
/// that. A `-` stands for a resource that is not there.
fn config(text: &str) -> Option<ConfigDigests> {
    let part = |start| {
        text.split(' ')
            .find(|it| it.starts_with(start))
            .map(str::to_owned)
    };
    (text != "-").then(|| ConfigDigests {
        arguments: part('a'),
        provider: part('p'),
        files: part('f'),
        version: part('v'),
    })
}

#[test]
fn a_checkout_is_judged_by_the_parts_that_a_branch_has_edited() {
    use MergeStatus::{Merged, Unclear, Unmerged};
    for (base, branch, checkout, wanted) in [
        ("a1 p1", "a2 p1", "a2 p1", Merged),
        ("a1 p1", "a2 p1", "a1 p1", Unmerged),
        ("a1 p1", "a2 p1", "a3 p1", Unclear),
        ("a1 p1", "a2 p1", "-", Unclear),
        ("a1 p1", "a2 p1", "a2 p3", Merged),
        ("a1 p1", "a2 p1", "a1 p3", Unmerged),
        ("a1 p1", "a1 p2", "a3 p2", Merged),
        ("a1 p1", "a1 p2", "a3 p1", Unmerged),
        ("a1 p1", "a2 p2", "a2 p1", Unclear),
        ("a1 f1", "a1 f2", "a1 f1", Unmerged),
        ("a1 f1", "a1 f2", "a1", Merged),
        ("-", "a1 p1", "-", Unmerged),
        ("-", "a1 p1", "a1 p2", Merged),
        ("-", "a1 p1", "a2 p1", Unclear),
        ("a1 p1", "-", "-", Merged),
        ("a1 p1", "-", "a1 p2", Unmerged),
        ("a1 p1", "-", "a2 p1", Unclear),
        ("a1 v1", "a1 v2", "a1 v1", Unmerged),
        ("a1 v1", "a1 v2", "a1 v2", Merged),
        ("a1 v1", "a1 v2", "a1 v3", Merged),
    ] {
        let edit = Edit::between(config(base), config(branch));
        let found = edit.status(config(branch).as_ref(), config(checkout).as_ref());
        assert_eq!(found, wanted, "{base} -> {branch}, seen from {checkout}");
    }
}

fn record(hash: &str) -> Record {
    let mut record = Record::new(Address::parse("web").unwrap(), Mode::Managed, "thing");
    record.config_hash = hash.to_owned();
    record
}

/// Returns the record that a commit writes. With a `base`, that is the commit of a named branch.
fn write(old: &Record, hash: &str, commit: &str, base: Option<&str>) -> Record {
    let edits = base.map(|base| BranchEdits {
        branch: BranchName {
            name: "7".to_owned(),
            actor: "ann".to_owned(),
            reason: None,
        },
        base: "base".to_owned(),
        resources: [(
            old.addr.clone(),
            PlannedEdit {
                base: Some(ConfigDigests::of(&record(base))),
                ..PlannedEdit::default()
            },
        )]
        .into(),
        shared: BTreeMap::new(),
        removed: BTreeMap::new(),
        forgotten: BTreeSet::new(),
        outputs: BTreeMap::new(),
        policies: BTreeMap::new(),
    });
    let commit = Commit {
        hash: commit.to_owned(),
        dirty: false,
    };
    let origin = WriteOrigin {
        commit: Some(&commit),
        edits: edits.as_ref(),
    };

    let mut new = record(hash);
    origin.sign(&mut new, Some(old), true);
    Record::parse(new.to_text().as_bytes()).unwrap()
}

fn writer(record: &Record) -> (&str, Option<&str>) {
    let branch = record.branch_note().map(|it| it.branch.name.as_str());
    (record.extras.commit.as_deref().unwrap(), branch)
}

#[test]
fn a_note_lasts_until_the_configuration_changes_again() {
    let edited = write(&record("one"), "two", "c1", Some("one"));
    assert_eq!(writer(&edited), ("c1", Some("7")));

    let repaired = write(&edited, "two", "c2", None);
    assert_eq!(repaired.branch_note(), edited.branch_note());

    let by_main = write(&edited, "three", "c2", None);
    assert_eq!(writer(&by_main), ("c2", None));

    let taken_back = write(&edited, "one", "c2", Some("one"));
    assert_eq!(writer(&taken_back), ("base", None));
}

#[test]
fn a_note_that_an_earlier_release_has_kept_is_void() {
    let mut edited = write(&record("one"), "two", "c1", Some("one"));
    edited.extras.commit = Some("c2".into());
    assert_eq!(writer(&edited), ("c2", None));
}
