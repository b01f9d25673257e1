//! Tests for permissions, crashes and invalid paths.

use super::*;
use proptest::prelude::*;
use std::collections::BTreeSet;
use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt as _;
use std::path::Path;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

fn root(path: &Path) -> Root {
    Root::new(path.to_owned(), "./state".to_owned())
}

impl Root {
    pub(super) fn create(
        &self,
        key: &str,
        bytes: &[u8],
        durability: Durability,
    ) -> Result<WriteOutcome, Error> {
        self.put(&Put::new(key, bytes.to_vec(), None), durability)
    }

    pub(super) fn replace(
        &self,
        key: &str,
        bytes: &[u8],
        over: &Version,
        durability: Durability,
    ) -> Result<WriteOutcome, Error> {
        self.put(&Put::new(key, bytes.to_vec(), Some(over)), durability)
    }
}

fn done(written: Result<WriteOutcome, Error>) -> Version {
    match written.unwrap() {
        WriteOutcome::Done(version) => version,
        WriteOutcome::Refused => panic!("refused"),
    }
}

fn names(path: &Path) -> BTreeSet<String> {
    let entries = fs::read_dir(path).unwrap();
    entries
        .map(|entry| entry.unwrap().file_name().into_string().unwrap())
        .collect()
}

#[test]
fn everything_is_private_to_its_user() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("state");
    let root = root(&path);
    root.prepare().unwrap();
    let version = done(root.create("resources/web.json", b"one", Durability::Synced));
    done(root.replace("resources/web.json", b"two", &version, Durability::Synced));
    let mode = |name: &str| fs::metadata(path.join(name)).unwrap().permissions().mode() & 0o777;
    assert_eq!([mode(""), mode("resources")], [0o700, 0o700]);
    assert_eq!(mode("resources/web.json"), 0o600);
    assert_eq!(names(&path), ["resources".to_owned()].into());
    assert_eq!(
        names(&path.join("resources")),
        ["web.json".to_owned()].into()
    );
}

#[test]
fn reading_makes_nothing() {
    let directory = tempfile::tempdir().unwrap();
    let root = root(&directory.path().join("state"));
    assert_eq!(root.get("meta.json").unwrap(), None);
    assert!(root.list("resources/").unwrap().is_empty());
    assert!(!root.delete("locks/a.lock", &Version::new("x")).unwrap());
    assert!(names(directory.path()).is_empty());
}

#[test]
fn a_file_in_place_of_the_directory_is_left_alone() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("state");
    fs::write(&path, "mine").unwrap();
    let root = root(&path);
    let errors = [
        root.get("meta.json").unwrap_err(),
        root.list("resources/").unwrap_err(),
        root.prepare().unwrap_err(),
        root.create("meta.json", b"x", Durability::Synced)
            .unwrap_err(),
    ];
    for error in errors {
        assert_eq!(
            error.to_string(),
            "state at ./state is a file; want a directory"
        );
    }
    assert_eq!(fs::read(&path).unwrap(), b"mine");
}

#[test]
fn what_the_system_refuses_is_named() {
    let directory = tempfile::tempdir().unwrap();
    fs::create_dir_all(directory.path().join("state/meta.json")).unwrap();
    let error = root(&directory.path().join("state"))
        .get("meta.json")
        .unwrap_err();
    assert_eq!(
        error.to_string(),
        "./state/meta.json is a directory; want a file"
    );
}

#[test]
fn leftovers_are_not_listed_and_the_next_writer_removes_them() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    fs::create_dir(path.join("locks")).unwrap();
    let left = ["a.json.swap", "outputs.json.swap", "locks/a.lock.swap"];
    for name in left {
        fs::write(path.join(name), "half").unwrap();
    }
    fs::write(path.join("outputs.json"), "{}").unwrap();
    assert_eq!(root(path).list("").unwrap(), ["outputs.json"]);
    assert_eq!(names(path).len(), 4);
    let held = fs::File::open(path.join("a.json.swap")).unwrap();
    held.lock().unwrap();
    root(path).prepare().unwrap();
    let want = ["a.json.swap", "locks", "outputs.json"].map(str::to_owned);
    assert_eq!(
        names(path),
        want.into(),
        "what a process holds is not a leftover"
    );
    drop(held);
    root(path).prepare().unwrap();
    assert_eq!(
        names(path),
        ["locks", "outputs.json"].map(str::to_owned).into()
    );
    assert!(names(&path.join("locks")).is_empty());
}

#[test]
fn leftovers_that_were_seen_while_reading_are_removed_by_the_writer() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    fs::create_dir_all(path.join("resources")).unwrap();
    fs::create_dir_all(path.join("txn")).unwrap();
    for name in ["resources/a.json.swap", "txn/T1.json.swap"] {
        fs::write(path.join(name), "").unwrap();
    }
    let root = root(path);
    assert!(root.list("resources/").unwrap().is_empty());
    assert!(path.join("resources/a.json.swap").exists());
    root.prepare().unwrap();
    assert!(names(&path.join("resources")).is_empty());
    assert!(names(&path.join("txn")).is_empty());
}

#[test]
fn a_file_system_that_refuses_to_sync_is_lived_with_and_a_disk_that_fails_is_not() {
    let refusals = [io::ErrorKind::InvalidInput, io::ErrorKind::Unsupported];
    for (step, kind, fits) in [
        ("sync folder", refusals[0], true),
        ("sync folder", refusals[1], true),
        ("sync", refusals[1], true),
        ("sync folder", io::ErrorKind::StorageFull, false),
        ("sync", io::ErrorKind::StorageFull, false),
    ] {
        let directory = tempfile::tempdir().unwrap();
        let mut root = root(directory.path());
        root.prepare().unwrap();
        root.probe = Some(Arc::new(move |name| {
            if name == step {
                Err(kind.into())
            } else {
                Ok(())
            }
        }));
        let written = root.create("resources/a.json", b"one", Durability::Synced);
        assert_eq!(written.is_ok(), fits, "{step} {kind}");
    }
}

/// Only root can run this test.
#[test]
fn what_the_administrator_writes_belongs_to_the_owner_of_the_directory() {
    use std::os::unix::fs::{MetadataExt as _, chown};
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().join("home");
    fs::create_dir(&path).unwrap();
    let own = fs::metadata(&path).unwrap().uid();
    let owner = if own == 0 { 1234 } else { own };
    chown(&path, Some(owner), None).unwrap();
    let root = root(&path.join("a/state"));
    root.prepare().unwrap();
    let version = done(root.create("resources/a.json", b"one", Durability::Synced));
    done(root.replace("resources/a.json", b"two", &version, Durability::Synced));
    for name in [
        "a",
        "a/state",
        "a/state/resources",
        "a/state/resources/a.json",
    ] {
        assert_eq!(
            fs::metadata(path.join(name)).unwrap().uid(),
            owner,
            "{name}"
        );
    }
}

#[test]
fn a_swap_that_somebody_holds_is_waited_for() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path().to_owned();
    let root = root(&path);
    root.prepare().unwrap();
    let version = done(root.create("a", b"one", Durability::Synced));
    let held = fs::File::create(path.join("a.swap")).unwrap();
    held.lock().unwrap();
    let waited = std::thread::scope(|scope| {
        let swap = scope.spawn(|| root.replace("a", b"two", &version, Durability::Synced));
        std::thread::sleep(std::time::Duration::from_millis(50));
        assert_eq!(fs::read(path.join("a")).unwrap(), b"one");
        drop(held);
        swap.join().unwrap()
    });
    done(waited);
    assert_eq!(fs::read(path.join("a")).unwrap(), b"two");
    assert_eq!(names(&path), ["a".to_owned()].into());
}

/// A writer that is killed between linking the target and removing the swap file leaves both names.
#[test]
fn a_swap_file_that_is_another_name_of_the_object_is_not_written_into() {
    let directory = tempfile::tempdir().unwrap();
    let path = directory.path();
    let root = root(path);
    root.prepare().unwrap();
    let version = done(root.create("a", b"one", Durability::Synced));
    fs::hard_link(path.join("a"), path.join("a.swap")).unwrap();
    let mut dying = self::root(path);
    dying.probe = Some(Arc::new(|name| match name {
        "half" => Err(io::Error::other("died")),
        _ => Ok(()),
    }));
    let swap = dying.replace("a", b"two", &version, Durability::Synced);
    assert!(swap.is_err());
    assert_eq!(fs::read(path.join("a")).unwrap(), b"one");
    done(root.replace("a", b"two", &version, Durability::Synced));
    assert_eq!(names(path), ["a".to_owned()].into());
}

/// A probe that lets a process die at the step with that number, counting from 0.
fn dies_at(step: usize, seen: &Arc<Mutex<Vec<&'static str>>>) -> blocking::Probe {
    let (count, seen) = (AtomicUsize::new(0), Arc::clone(seen));
    Arc::new(move |name| {
        seen.lock().unwrap().push(name);
        if count.fetch_add(1, Ordering::Relaxed) >= step {
            return Err(io::Error::other("died"));
        }
        Ok(())
    })
}

/// Performs the writes before a crash: each choice creates, replaces or deletes one of three keys.
fn act(root: &Root, choice: u8) -> Result<(), Error> {
    let key = ["resources/a.json", "locks/a.lock", "outputs.json"][usize::from(choice % 3)];
    let bytes = vec![b'a' + choice % 20; 1 + usize::from(choice) * 40];
    match (root.get(key)?, choice % 4) {
        (None, _) => root.create(key, &bytes, Durability::Synced).map(drop),
        (Some(object), 0) => root.delete(key, &object.version).map(drop),
        (Some(object), _) => root
            .replace(key, &bytes, &object.version, Durability::Synced)
            .map(drop),
    }
}

fn is_whole(bytes: &[u8]) -> bool {
    let first = bytes.first().copied().unwrap_or_default();
    bytes.len() % 40 == 1 && bytes.iter().all(|byte| *byte == first)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..Default::default() })]

    /// After a crash at any step, every object is as it was before or after the last write. The
    /// next writer is not blocked, and cleans up.
    #[test]
    fn any_step_may_be_the_last(choices in prop::collection::vec(any::<u8>(), 1..8), step in 0_usize..60) {
        let directory = tempfile::tempdir().unwrap();
        let seen = Arc::new(Mutex::new(Vec::new()));
        let mut dying = root(directory.path());
        dying.probe = Some(dies_at(step, &seen));
        let observer = root(directory.path());
        let keys = ["resources/a.json", "locks/a.lock", "outputs.json"];
        let state = |root: &Root| keys.map(|key| root.get(key).unwrap().map(|o| o.bytes));
        let mut before = state(&observer);
        let mut died = dying.prepare().is_err();
        for choice in &choices {
            if died {
                break;
            }
            before = state(&observer);
            died = act(&dying, *choice).is_err();
        }
        let after = state(&observer);
        prop_assert!(after.iter().flatten().all(|bytes| is_whole(bytes)));
        let changed = before.iter().zip(&after).filter(|(b, a)| b != a).count();
        prop_assert!(changed <= 1, "{:?}", seen.lock().unwrap());
        let next = root(directory.path());
        next.prepare().unwrap();
        next.list("resources/").unwrap();
        for choice in choices {
            act(&next, choice).unwrap();
        }
        let kept = state(&next).iter().flatten().count();
        let mut files = 0;
        for entry in ["", "resources", "locks"] {
            let path = directory.path().join(entry);
            let entries = fs::read_dir(path).into_iter().flatten();
            files += entries.filter(|e| e.as_ref().unwrap().path().is_file()).count();
        }
        prop_assert_eq!(files, kept);
    }
}

#[test]
fn a_full_disk_leaves_nothing_and_says_so() {
    let directory = tempfile::tempdir().unwrap();
    let mut full = root(directory.path());
    full.prepare().unwrap();
    let version = done(full.create("a", b"one", Durability::Synced));
    full.probe = Some(Arc::new(|name| match name {
        "half" => Err(io::ErrorKind::StorageFull.into()),
        _ => Ok(()),
    }));
    let error = full
        .replace("a", b"two", &version, Durability::Synced)
        .unwrap_err()
        .to_string();
    assert!(error.starts_with("cannot write ./state/a: "), "{error}");
    assert!(full.create("b", b"two", Durability::Synced).is_err());
    assert_eq!(names(directory.path()), ["a".to_owned()].into());
    assert_eq!(fs::read(directory.path().join("a")).unwrap(), b"one");
}

#[test]
fn a_link_to_nothing_is_found_among_absent_objects() {
    for link in ["locks", "locks/a", "locks/c"] {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join(link);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::os::unix::fs::symlink("nowhere", path).unwrap();
        let keys = ["other/a", "locks/a", "locks/b", "locks/c"].map(str::to_owned);
        let error = root(directory.path())
            .get_many(&keys)
            .unwrap_err()
            .to_string();
        assert!(error.contains(&format!("{link} ")), "{error}");
    }
}
