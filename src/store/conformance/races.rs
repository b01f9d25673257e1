//! Rules for concurrent writers.

use super::{Backend, Failure, holds, wrong};
use crate::{Version, WriteOutcome};
use std::time::{Duration, Instant};
use tokio::task::JoinSet;

/// No race starts after this time. Some stores make each loser wait for seconds.
const TIME: Duration = Duration::from_secs(10);

/// The number of times that each racer increments a counter.
const STEPS: usize = 12;

pub(super) async fn check(backend: &Backend, rounds: usize) -> Result<(), Failure> {
    let started = Instant::now();
    for round in (0..rounds).take_while(|_| started.elapsed() < TIME) {
        create(backend, &format!("create-{round}")).await?;
        replace(backend, &format!("replace-{round}")).await?;
        release_against_reclaim(backend, &format!("reclaim-{round}")).await?;
    }
    if started.elapsed() < TIME {
        count(backend).await?;
    }
    read_whole(backend).await
}

/// Runs one piece of work for each racer at once, and counts those that won.
async fn winners<F>(backend: &Backend, work: impl Fn(usize) -> F) -> Result<usize, Failure>
where
    F: Future<Output = Result<bool, Failure>> + Send + 'static,
{
    let mut racers = JoinSet::new();
    for racer in 0..backend.racers {
        racers.spawn(work(racer));
    }
    let mut won = 0;
    for ended in racers.join_all().await {
        won += usize::from(ended?);
    }
    Ok(won)
}

async fn create(backend: &Backend, name: &str) -> Result<(), Failure> {
    let won = winners(backend, |racer| {
        let (backend, name) = (backend.clone(), name.to_owned());
        async move {
            let written = backend.create(&name, racer.to_string().as_bytes()).await?;
            Ok(written != WriteOutcome::Refused)
        }
    });
    let won = won.await?;
    holds("exactly one concurrent create succeeds", won == 1, won)
}

async fn replace(backend: &Backend, name: &str) -> Result<(), Failure> {
    let version = backend.made(name, b"old").await?;
    let won = winners(backend, |racer| {
        let (backend, name, version) = (backend.clone(), name.to_owned(), version.clone());
        async move {
            let bytes = racer.to_string();
            let written = backend.replace(&name, bytes.as_bytes(), &version).await?;
            Ok(written != WriteOutcome::Refused)
        }
    });
    let won = won.await?;
    holds("exactly one concurrent replace succeeds", won == 1, won)
}

/// Half of the racers delete an object that the others replace, like a lock's holder and those who
/// reclaim it.
async fn release_against_reclaim(backend: &Backend, name: &str) -> Result<(), Failure> {
    let version = backend.made(name, b"old").await?;
    let won = winners(backend, |racer| {
        let (backend, name, version) = (backend.clone(), name.to_owned(), version.clone());
        async move {
            if racer % 2 == 0 {
                return backend.delete(&name, &version).await;
            }
            let bytes = racer.to_string();
            let written = backend.replace(&name, bytes.as_bytes(), &version).await?;
            Ok(written != WriteOutcome::Refused)
        }
    });
    let won = won.await?;
    holds(
        "exactly one concurrent release or reclaim succeeds",
        won == 1,
        won,
    )
}

async fn count(backend: &Backend) -> Result<(), Failure> {
    backend.made("counter", b"0").await?;
    let won = winners(backend, |_| {
        let backend = backend.clone();
        async move {
            for _ in 0..STEPS {
                add_one(&backend).await?;
            }
            Ok(true)
        }
    });
    won.await?;
    let (counted, _) = read_count(backend).await?;
    holds(
        "no compare-and-swap is lost",
        counted == backend.racers * STEPS,
        counted,
    )
}

async fn add_one(backend: &Backend) -> Result<(), Failure> {
    loop {
        let (counted, version) = read_count(backend).await?;
        let next = (counted + 1).to_string();
        if let WriteOutcome::Done(_) = backend
            .replace("counter", next.as_bytes(), &version)
            .await?
        {
            return Ok(());
        }
    }
}

async fn read_count(backend: &Backend) -> Result<(usize, Version), Failure> {
    let rule = "an object is there while others replace it";
    let Some(object) = backend.get("counter").await? else {
        return wrong(rule, "it was gone");
    };
    let counted = std::str::from_utf8(&object.bytes)
        .ok()
        .and_then(|text| text.parse().ok());
    match counted {
        Some(counted) => Ok((counted, object.version)),
        None => wrong(rule, format!("it held {} other bytes", object.bytes.len())),
    }
}

/// One racer writes strings of different lengths, each of one repeated letter, while the others
/// read.
async fn read_whole(backend: &Backend) -> Result<(), Failure> {
    let version = backend.made("whole", b"a").await?;
    let won = winners(backend, |racer| {
        let (backend, version) = (backend.clone(), version.clone());
        async move {
            if racer == 0 {
                return write_letters(&backend, version).await;
            }
            for _ in 0..STEPS {
                let got = backend.get("whole").await?;
                let bytes = got.map(|object| object.bytes).unwrap_or_default();
                let one = bytes
                    .first()
                    .is_some_and(|f| bytes.iter().all(|byte| byte == f));
                let want = bytes.first().map_or(0, |first| length_of(*first));
                holds(
                    "a reader sees old bytes or new ones",
                    one && bytes.len() == want,
                    want,
                )?;
            }
            Ok(true)
        }
    });
    won.await.map(drop)
}

async fn write_letters(backend: &Backend, mut version: Version) -> Result<bool, Failure> {
    for letter in b'b'..b'b' + 12 {
        let bytes = vec![letter; length_of(letter)];
        match backend.replace("whole", &bytes, &version).await? {
            WriteOutcome::Done(next) => version = next,
            WriteOutcome::Refused => {
                return wrong(
                    "an object of that version can be replaced",
                    "it was refused",
                );
            }
        }
    }
    Ok(true)
}

fn length_of(letter: u8) -> usize {
    1 + usize::from(letter - b'a') * 10_000
}
