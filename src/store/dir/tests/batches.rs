//! Writes that reach the disk together, and journals.

use super::*;

/// A root that notes its steps, and fails those of one name.
fn watched(path: &Path, failing: &'static str) -> (Root, Arc<Mutex<Vec<&'static str>>>) {
    let (mut root, seen) = (root(path), Arc::new(Mutex::new(Vec::new())));
    root.prepare().unwrap();
    done(root.create("resources/old", b"old", Lasting::ForNow));
    let steps = Arc::clone(&seen);
    root.probe = Some(Arc::new(move |name| {
        steps.lock().unwrap().push(name);
        match name == failing {
            true => Err(io::ErrorKind::StorageFull.into()),
            false => Ok(()),
        }
    }));
    (root, seen)
}

fn new_objects(count: usize) -> Vec<Put> {
    let put = |n| Put::new(&format!("resources/{n}"), b"new".to_vec(), None);
    (0..count).map(put).collect()
}

/// Some new objects, and the replacement of the old one.
fn mixed(count: usize) -> Vec<Put> {
    let old = blocking::version_of(b"old");
    let mut puts = new_objects(count);
    puts.push(Put::new("resources/old", b"new".to_vec(), Some(&old)));
    puts
}

#[test]
#[cfg(target_os = "linux")]
fn a_batch_is_synced_before_it_gets_its_names_and_after() {
    let folder = tempfile::tempdir().unwrap();
    let (mut root, _) = watched(folder.path(), "");
    let seen = Arc::new(Mutex::new(Vec::new()));
    let (steps, records) = (Arc::clone(&seen), folder.path().join("resources"));
    root.probe = Some(Arc::new(move |name| {
        let is_new = |name: &&String| fs::read(records.join(name)).unwrap() == b"new";
        let mut found = names(&records);
        found.retain(|name| !name.ends_with(".swap"));
        if name.starts_with("sync") {
            let named = found.iter().filter(is_new).count();
            steps.lock().unwrap().push((name, named));
        }
        Ok(())
    }));
    for written in root.write_batch(&mixed(5)) {
        done(written);
    }
    assert_eq!(*seen.lock().unwrap(), [("sync all", 0), ("sync all", 6)]);
}

#[test]
fn after_a_failed_sync_of_a_batch_each_file_is_synced() {
    let folder = tempfile::tempdir().unwrap();
    let (root, seen) = watched(folder.path(), "sync all");
    for written in root.write_batch(&mixed(5)) {
        done(written);
    }
    let seen = seen.lock().unwrap();
    assert_eq!(seen.iter().filter(|step| **step == "sync").count(), 6);
}

#[test]
fn a_write_that_fails_leaves_the_others_of_its_batch_alone() {
    for step in ["half", "rename"] {
        let folder = tempfile::tempdir().unwrap();
        let (root, _) = watched(folder.path(), step);
        let mut answers = root.write_batch(&mixed(3));
        let error = answers.pop().unwrap().unwrap_err().to_string();
        assert!(error.contains("resources/old: "), "{step}: {error}");
        assert_eq!(root.get("resources/old").unwrap().unwrap().bytes, b"old");
        if root.is_local() {
            answers.into_iter().map(done).for_each(drop);
            let left = names(&folder.path().join("resources"));
            assert!(left.iter().eq(["0", "1", "2", "old"]), "{step}: {left:?}");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 64, failure_persistence: None, ..Default::default() })]

    /// Checks that exactly one write to a key succeeds if any has the right condition, else none.
    #[test]
    fn conditions_hold_in_a_batch(writes in prop::collection::vec((0_usize..4, 0_usize..3), 1..12)) {
        let folder = tempfile::tempdir().unwrap();
        let (root, _) = watched(folder.path(), "");
        let keys = ["resources/old", "resources/a", "resources/b", "other/c"];
        let versions = [None, Some(blocking::version_of(b"old")), Some(Version::new("x"))];
        let put = |(n, (key, over)): (usize, &(usize, usize))| {
            Put::new(keys[*key], n.to_string().into(), versions[*over].as_ref())
        };
        let puts: Vec<Put> = writes.iter().enumerate().map(put).collect();
        let answers: Vec<Written> = root.write_batch(&puts).into_iter().map(Result::unwrap).collect();
        for (number, key) in keys.iter().enumerate() {
            let fitting = (number, usize::from(number == 0));
            let made = (0..puts.len()).filter(|n| writes[*n].0 == number && answers[*n] != Written::Refused);
            let made: Vec<usize> = made.collect();
            prop_assert_eq!(made.len(), usize::from(writes.contains(&fitting)));
            for n in made {
                let found = root.get(key).unwrap().unwrap();
                prop_assert_eq!((writes[n], &found.bytes), (fitting, &puts[n].bytes));
                prop_assert_eq!(&answers[n], &Written::Done(found.version));
            }
        }
    }

    #[test]
    fn any_step_of_a_batch_may_be_the_last(step in 0_usize..8) {
        let folder = tempfile::tempdir().unwrap();
        let (mut dying, seen) = watched(folder.path(), "");
        dying.probe = Some(dies_at(step, &seen));
        let answers = dying.write_batch(&mixed(6));
        let next = root(folder.path());
        next.prepare().unwrap();
        for (put, answer) in mixed(6).iter().zip(answers) {
            let found = next.get(&put.key).unwrap().map(|object| object.bytes);
            let before = put.over.as_ref().map(|_| b"old".to_vec());
            prop_assert!(found == Some(put.bytes.clone()) || found == before && answer.is_err());
        }
        let listed = next.list("resources/").unwrap().len();
        prop_assert_eq!(names(&folder.path().join("resources")).len(), listed);
    }
}

#[test]
fn a_batch_leaves_half_of_the_open_files_to_others() {
    // With a sync that fails, each batch tries exactly one.
    for (files, batches) in [(Some(64), 19), (Some(1024), 2), (None, 2), (Some(0), 300)] {
        let folder = tempfile::tempdir().unwrap();
        let (mut root, seen) = watched(folder.path(), "sync all");
        root.batches = batch::Batches::within(files);
        for put in new_objects(300) {
            let (caller, _) = tokio::sync::oneshot::channel();
            root.batches.queue.push((put, caller), 1);
        }
        root.write_batches();
        let seen = seen.lock().unwrap();
        let syncs = seen.iter().filter(|step| **step == "sync all");
        assert_eq!(syncs.count(), batches, "{files:?}");
    }
}

#[tokio::test]
async fn many_writes_at_once_share_their_syncs() {
    let folder = tempfile::tempdir().unwrap();
    let (root, seen) = watched(folder.path(), "");
    let place = DirObjects(Arc::new(root));
    let writes = new_objects(600)
        .into_iter()
        .map(|put| place.write(put, Lasting::Always));
    futures_util::future::join_all(writes)
        .await
        .into_iter()
        .map(done)
        .for_each(drop);
    assert_eq!(place.list("resources/").await.unwrap().len(), 601);
    let has_batches = seen.lock().unwrap().contains(&"sync all");
    assert_eq!(has_batches, place.0.is_local());
    // Batches end some time after the last one, and a write by itself begins none.
    while place.writes_at_once() > 0 || place.0.batches.queue.has_worker() {
        tokio::time::sleep(std::time::Duration::from_millis(10)).await;
    }
    seen.lock().unwrap().clear();
    done(place.create("one", Vec::new(), Lasting::Always).await);
    assert!(!seen.lock().unwrap().contains(&"sync all"));
}

#[tokio::test]
async fn a_journal_takes_a_line_only_while_its_object_is_unchanged() {
    let folder = tempfile::tempdir().unwrap();
    let (root, seen) = watched(folder.path(), "");
    let place = DirObjects(Arc::new(root));
    let Some(journal) = place.journal("txn/j").await.unwrap() else {
        return assert!(!place.0.is_local());
    };
    for (line, key, bytes, is_taken) in [
        ("a", "resources/old", b"old", true),
        ("b", "resources/old", b"new", false),
        ("c", "resources/none", b"old", false),
        ("d", "resources/old", b"old", true),
    ] {
        let needs = (key.to_owned(), blocking::version_of(bytes));
        assert_eq!(journal.append(line.into(), needs).await.unwrap(), is_taken);
    }
    assert_eq!(place.get("txn/j").await.unwrap().unwrap().bytes, b"a\nd\n");
    let mode = fs::metadata(folder.path().join("txn/j"))
        .unwrap()
        .permissions()
        .mode();
    assert_eq!(mode & 0o777, 0o600);
    let syncs = seen
        .lock()
        .unwrap()
        .iter()
        .filter(|step| **step == "sync all")
        .count();
    assert_eq!(syncs, 1);
    journal.remove().await.unwrap();
    assert_eq!(place.get("txn/j").await.unwrap(), None);
}
