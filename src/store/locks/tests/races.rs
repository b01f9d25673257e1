//! Tests that exactly one racer wins, and that a crash never leaves two holders.

use super::*;
use crate::testing::record;
use crate::{DirStore, Fault};
use proptest::prelude::*;
use std::sync::atomic::{AtomicUsize, Ordering};
use tokio::task::JoinSet;

#[tokio::test]
async fn of_those_who_find_a_lock_left_behind_one_reclaims_it() {
    let scene = Scene::new().await;
    for round in 0..20 {
        let dead = scene.command(1000 + round, "u");
        dead.acquire(&address("a"), &apply("T0")).await.unwrap();
        scene.machine.kill(1000 + round);
        let mut racers = JoinSet::new();
        for pid in 1..12 {
            let locker = scene.command(pid, "u");
            racers.spawn(async move { locker.acquire(&address("a"), &apply("T1")).await });
        }
        let mut won: Vec<HeldLock> = racers.join_all().await.into_iter().flatten().collect();
        let held = won.pop().unwrap();
        assert!(won.is_empty());
        scene
            .command(1, "u")
            .release(held, ReleaseMode::Done)
            .await
            .unwrap();
    }
}

#[tokio::test(start_paused = true)]
async fn of_runs_that_start_together_one_gets_through_and_no_lock_is_left() {
    for round in 0..10 {
        let scene = Arc::new(Scene::new().await);
        let through = Arc::new(AtomicUsize::new(0));
        let mut runs = JoinSet::new();
        for pid in 1..6_u32 {
            let (scene, through) = (Arc::clone(&scene), Arc::clone(&through));
            runs.spawn(async move {
                let locker = scene.command(pid, "u");
                let names = [
                    format!("n{}", pid % 3),
                    "shared".into(),
                    format!("z{}", pid % 2),
                ];
                let addrs = names.iter().map(|name| address(name)).collect();
                let txn = format!("T{round}-{pid}");
                let Ok(held) = locker.acquire_all(&addrs, &apply(&txn)).await else {
                    return;
                };
                let mut open = scene.begin(&locker, &txn).await;
                through.fetch_add(1, Ordering::Relaxed);
                tokio::time::sleep(Duration::from_secs(20)).await;
                open.finish(Status::Applied, "", scene.now()).await.unwrap();
                locker.release_all(held, ReleaseMode::Done).await.unwrap();
            });
        }
        runs.join_all().await;
        assert_eq!(through.load(Ordering::Relaxed), 1, "round {round}");
        assert!(scene.lock_keys().is_empty());
        let loser = scene.command(9, "u");
        assert!(
            loser
                .acquire_all(&set(&["n0", "shared", "z0"]), &apply("T9"))
                .await
                .is_ok()
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_held_node_has_one_writer_in_a_directory() {
    let directory = tempfile::tempdir().unwrap();
    let mut scene = Scene::new().await;
    let objects: Arc<dyn ObjectStore> = Arc::new(DirStore::new(directory.path(), "state"));
    scene.state = State::open_write(objects, scene.clock.as_ref())
        .await
        .unwrap();
    scene.state.put_record(&record("a"), None).await.unwrap();
    let (inside, rounds) = (Arc::new(AtomicUsize::new(0)), 5);
    let mut writers = JoinSet::new();
    for pid in 1..=6 {
        let (locker, inside) = (scene.command(pid, "u"), Arc::clone(&inside));
        writers.spawn(async move {
            for _ in 0..rounds {
                let options = LockOptions {
                    timeout: Duration::from_secs(120),
                    ..LockOptions::default()
                };
                let held = locker.acquire_all(&set(&["a"]), &options).await.unwrap();
                assert_eq!(inside.fetch_add(1, Ordering::SeqCst), 0);
                let stored = locker.state().record(&address("a")).await.unwrap().unwrap();
                let mut next = stored.value.clone();
                next.revision += 1;
                locker
                    .state()
                    .put_record(&next, Some(&stored.version))
                    .await
                    .unwrap();
                inside.fetch_sub(1, Ordering::SeqCst);
                locker.release_all(held, ReleaseMode::Done).await.unwrap();
            }
        });
    }
    writers.join_all().await;
    let stored = scene.state.record(&address("a")).await.unwrap().unwrap();
    assert_eq!(stored.revision, 1 + 6 * rounds);
    assert!(scene.state.locks().await.unwrap().is_empty());
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, failure_persistence: None, ..Default::default() })]

    /// After a crash or a lost response at any step, the next run gets all locks once the process
    /// is gone, but none that was taken before that.
    #[test]
    fn a_run_that_dies_among_its_locks_stands_in_nobodys_way(
        at in 0_u64..30, second in 0_u64..30, lost in any::<bool>(), reserved in any::<bool>(),
    ) {
        let runtime = tokio::runtime::Builder::new_current_thread()
            .enable_time().start_paused(true).build().unwrap();
        runtime.block_on(async {
            let scene = Scene::new().await;
            let addrs = set(&["a", "b", "c"]);
            let dying = scene.command(1, "u");
            if reserved {
                dying.reserve_all(&set(&["b"]), minutes(10), minutes(0)).await.unwrap();
            }
            let base = scene.memory.operations();
            scene.memory.inject(base + second, if lost { Fault::AnswerLost } else { Fault::NotDone });
            scene.memory.inject(base + at, Fault::Dead);
            if let Ok(held) = dying.acquire_all(&addrs, &apply("T1")).await {
                let _ = dying.release_all(held, ReleaseMode::Nothing).await;
            }
            scene.memory.revive();
            let locks = scene.state.locks().await.unwrap();
            let next = scene.command(2, "u");
            prop_assert!(locks.iter().all(|lock| next.lease_status(lock) == LeaseStatus::Live));
            scene.machine.kill(1);
            let held = next.acquire_all(&addrs, &apply("T2")).await.unwrap();
            next.release_all(held, ReleaseMode::Done).await.unwrap();
            prop_assert!(scene.lock_keys().is_empty());
            Ok(())
        })?;
    }
}
