//! Processes that race for one lock. Each racer is this test program, started once more.

use crate::support::bucket::MINIO;
use crate::support::site::Site;
use crate::support::world::World;
use pravo_model::meta::Cloud;
use pravo_model::{Address, ClockAndRng, Lock, Time};
use pravo_store::{
    DirStore, LockError, LockOptions, Locker, ObjectStore, ReleaseMode, State, SystemProcesses,
    block_on,
};
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Stdio};
use std::sync::Arc;

/// How many race in one round after another.
const SIZES: [usize; 20] = [
    2, 3, 2, 4, 2, 8, 2, 3, 2, 16, 2, 3, 2, 5, 2, 32, 2, 3, 2, 64,
];

struct Machine;

impl ClockAndRng for Machine {
    fn now(&self) -> Time {
        std::time::SystemTime::now().into()
    }

    fn random(&self) -> [u8; 16] {
        uuid::Uuid::new_v4().into_bytes()
    }
}

/// Opens a directory, or a bucket whose location is given as JSON.
fn open(place: &str) -> Arc<dyn ObjectStore> {
    let Ok(location) = serde_json::from_str(place) else {
        return Arc::new(DirStore::new(place, place));
    };
    let options = pravo_bucket::Options {
        retry_budget: pravo_store::RetryBudget::default(),
        has_proxy: false,
        cache: Some("cache".into()),
        attempts: None,
        variables: std::env::vars().collect(),
        directory: ".".into(),
        logins: pravo_bucket::Logins::default(),
        clock: Arc::new(Machine),
    };
    Arc::new(pravo_bucket::Bucket::new(location, options).unwrap())
}

/// Takes orders on standard input, and answers each with a number on standard error.
#[test]
#[ignore = "the races start it"]
fn racer() {
    let Ok(place) = std::env::var("RACE_AT") else {
        return;
    };
    let objects = open(&place);
    let left = Lock {
        nonce: "left".into(),
        ..Lock::lost(Address::parse("a").unwrap())
    };
    let work = async {
        let state = State::open_write(Arc::clone(&objects), &Machine)
            .await
            .unwrap();
        let locker = Locker::new(
            state,
            Arc::new(SystemProcesses::new()),
            Arc::new(Machine),
            left.holder.as_ref().clone(),
        );
        let mut held = Vec::new();
        for order in std::io::stdin().lines() {
            let mut count = None;
            match order.unwrap().as_str() {
                "take" => match locker.acquire(&left.addr, &LockOptions::default()).await {
                    Err(LockError::Held { .. }) => {}
                    taken => held.push(taken.unwrap()),
                },
                "release" => locker
                    .release_all(std::mem::take(&mut held), ReleaseMode::Done)
                    .await
                    .unwrap(),
                "leave" => drop(
                    objects
                        .put("locks/a.lock", left.to_text().into(), None)
                        .await
                        .unwrap(),
                ),
                _ => count = Some(locker.state().locks().await.unwrap().len()),
            }
            let line = format!("{}\n", count.unwrap_or(held.len()));
            std::io::stderr().write_all(line.as_bytes()).unwrap();
        }
    };
    block_on(work).unwrap();
}

/// Gives orders to some racers at once, and collects their answers.
fn order(racers: &mut [Child], orders: &[(usize, &str)]) -> Vec<usize> {
    for (racer, order) in orders {
        writeln!(racers[*racer].stdin.as_ref().unwrap(), "{order}").unwrap();
    }
    let answer = |(racer, _): &(usize, &str)| {
        let mut lines = BufReader::new(racers[*racer].stderr.as_mut().unwrap())
            .lines()
            .map(Result::unwrap);
        lines
            .next()
            .unwrap()
            .parse()
            .unwrap_or_else(|_| panic!("{:?}", Vec::from_iter(lines)))
    };
    orders.iter().map(answer).collect()
}

fn race(place: &str, rounds: u32) {
    let world = World::new("races");
    let mut command = world.command(std::env::current_exe().unwrap().to_str().unwrap());
    command
        .args([
            "jobs::lock_races::racer",
            "--exact",
            "--ignored",
            "--nocapture",
        ])
        .env("RACE_AT", place);
    command
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let mut racers: Vec<Child> = (0..64).map(|_| command.spawn().unwrap()).collect();
    for round in 0..pravo_trials::rounds(rounds / 5, rounds) as usize {
        // Every third race is for a lock that a dead command left.
        if round % 3 == 0 {
            order(&mut racers, &[(0, "leave")]);
        }
        let orders: Vec<_> = (0..SIZES[round % SIZES.len()])
            .map(|n| ((round + n) % 64, "take"))
            .collect();
        let held = order(&mut racers, &orders);
        assert_eq!(held.iter().sum::<usize>(), 1, "round {round}");
        let winner = orders[held.iter().position(|count| *count == 1).unwrap()].0;
        // A release must not remove the lock of the next holder.
        let next = (winner + 1) % 64;
        let held = order(&mut racers, &[(winner, "release"), (next, "take")]);
        assert_eq!(
            order(&mut racers, &[(winner, "count")]),
            held[1..],
            "round {round}"
        );
        order(&mut racers, &[(next, "release")]);
    }
    assert_eq!(order(&mut racers, &[(0, "count")]), [0]);
    assert!(
        racers
            .iter_mut()
            .all(|racer| racer.wait().unwrap().success())
    );
}

#[test]
fn each_race_in_a_directory_has_one_winner() {
    race("directory", 100);
}

#[test]
fn each_race_on_any_store_has_one_winner() {
    let site = Site::any(&MINIO);
    // Google's limit on writes makes each round take seconds, so each size races once.
    let rounds = match site.location.cloud {
        Cloud::Google => SIZES.len(),
        _ => 100,
    };
    race(
        &serde_json::to_string(&site.location).unwrap(),
        rounds as u32,
    );
}
