//! Many locks in a directory, which share their texts.

use super::*;
use crate::DirObjects;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

/// A scene whose state lies in a folder.
async fn in_folder(path: &Path) -> Scene {
    let mut scene = Scene::new().await;
    let objects = Arc::new(DirObjects::new(path, "./state"));
    scene.state = State::open_write(objects, scene.world.as_ref())
        .await
        .unwrap();
    scene
}

/// More addresses than share one text, with some that can't share any.
fn many() -> BTreeSet<Address> {
    let long = format!("\"{}\"", "é".repeat(50));
    let odd = ["$shared", "Twin", "twin", "\"a b\"[0]", &long].map(address);
    let plain = (0..1500).map(|number| address(&format!("n{number}")));
    plain.chain(odd).collect()
}

#[tokio::test]
async fn each_shared_lock_is_read_as_that_of_its_node() {
    let folder = tempfile::tempdir().unwrap();
    let scene = in_folder(folder.path()).await;
    let one = scene.command(1, "u");
    let creates = many().into_iter().step_by(3).collect();
    let marks = one
        .open_marks(&id("T1"), creates)
        .await
        .unwrap()
        .map(Arc::new);
    let is_local = marks.is_some();
    let purpose = Purpose {
        marks,
        ..apply("T1")
    };
    let held = one.acquire_all(&many(), &purpose).await.unwrap();
    let found = scene.state.locks().await.unwrap();
    assert!(found.iter().map(|lock| &lock.addr).eq(&many()));
    for (number, (held, found)) in held.iter().zip(&found).enumerate() {
        assert_eq!(held.lock, found.value);
        assert_eq!(Marks::are_in(found), is_local && number % 3 == 0);
    }
    let names = |name: &str| folder.path().join(name).metadata().unwrap().nlink();
    assert_eq!(names("locks/n7.lock") > 1, is_local);
    assert_eq!(names("locks/twin.lock"), 1);
    one.release_all(held, Ending::Done).await.unwrap();
    assert_eq!(folder.path().join("locks").read_dir().unwrap().count(), 0);
}

#[tokio::test]
async fn a_shared_lock_is_renewed_lost_and_taken_over_alone() {
    let folder = tempfile::tempdir().unwrap();
    let scene = in_folder(folder.path()).await;
    let (one, two) = (
        scene.command(1, "u"),
        scene.on_host(Host::new("there"), 2, "v"),
    );
    let mut held = one.acquire_all(&many(), &apply("T1")).await.unwrap();
    let at = |name: &str| {
        many()
            .iter()
            .position(|addr| addr.as_str() == name)
            .unwrap()
    };
    let refusal = two.acquire(&address("n7"), &apply("T2")).await.unwrap_err();
    assert!(
        refusal
            .to_string()
            .starts_with("n7 is locked by pravo apply 1")
    );

    scene.world.pass(minutes(1));
    one.renew(&mut held[at("n5")]).await.unwrap();
    assert_eq!(
        scene.lock_of("n5").await.unwrap().renewed_at,
        Some(scene.now())
    );
    assert_ne!(
        scene.lock_of("n6").await.unwrap().renewed_at,
        Some(scene.now())
    );

    two.unlock(&address("n7"), true).await.unwrap();
    two.acquire(&address("n7"), &apply("T2")).await.unwrap();
    let lost = one.renew(&mut held[at("n7")]).await.unwrap_err();
    assert!(lost.to_string().contains("n7 is now held by pravo apply 2"));
    scene.machine.kill(1);
    let three = scene.command(3, "w");
    let taken = three.acquire(&address("n8"), &apply("T3")).await.unwrap();
    assert_eq!(taken.inherited(), Some(&id("T1")));

    one.release_all(held, Ending::Done).await.unwrap();
    let left = scene.state.locks().await.unwrap();
    assert!(left.iter().map(|lock| lock.addr.as_str()).eq(["n7", "n8"]));
}

#[tokio::test]
async fn one_held_lock_among_many_leaves_none_taken() {
    let folder = tempfile::tempdir().unwrap();
    let scene = in_folder(folder.path()).await;
    let (one, two) = (scene.command(1, "u"), scene.command(2, "v"));
    one.acquire(&address("n999"), &apply("T1")).await.unwrap();
    scene.begin(&one, "T1").await;
    let refusal = two.acquire_all(&many(), &apply("T2")).await.unwrap_err();
    assert!(
        refusal
            .to_string()
            .starts_with("n999 is locked by pravo apply 1")
    );
    assert_eq!(folder.path().join("locks").read_dir().unwrap().count(), 1);
}

#[tokio::test]
async fn the_last_line_about_a_create_says_whether_it_began() {
    let folder = tempfile::tempdir().unwrap();
    let scene = in_folder(folder.path()).await;
    let (one, txn) = (scene.command(1, "u"), id("T1"));
    let marks = one.open_marks(&txn, many().into_iter().collect()).await;
    let Some(marks) = marks.unwrap().map(Arc::new) else {
        return;
    };
    let purpose = Purpose {
        marks: Some(Arc::clone(&marks)),
        ..apply("T1")
    };
    let mut held = one.acquire_all(&many(), &purpose).await.unwrap();
    for lock in &mut held[..4] {
        one.mark_create(lock, Some(&marks)).await.unwrap();
    }
    let journal = folder.path().join("txn/T1.creates");
    let mut text = std::fs::read_to_string(&journal).unwrap();
    for lock in &held[..3] {
        text += &format!("not {}\n", lock.lock.addr);
    }
    text += &format!("{}\n", held[1].lock.addr);
    std::fs::write(journal, text).unwrap();
    let begun = [1, 3].map(|at| held[at].lock.addr.clone());
    assert_eq!(scene.state.begun_creates(&txn).await, Some(begun.into()));
}
