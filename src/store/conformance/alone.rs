//! Rules for a single writer.

use super::{Backend, Failure, holds};
use crate::{Version, WriteOutcome};

pub(super) async fn check(backend: &Backend) -> Result<(), Failure> {
    absent(backend).await?;
    created(backend).await?;
    replaced(backend).await?;
    deleted(backend).await?;
    listed(backend).await?;
    whole(backend).await
}

async fn absent(backend: &Backend) -> Result<(), Failure> {
    // Google takes only a number as a version.
    let version = Version::new("1234567890123456");
    let got = backend.get("absent").await?;
    holds("an absent object reads as none", got.is_none(), &got)?;
    let written = backend.replace("absent", b"x", &version).await?;
    holds(
        "an absent object can't be replaced",
        written == WriteOutcome::Refused,
        &written,
    )?;
    let deleted = backend.delete("absent", &version).await?;
    holds("an absent object can't be deleted", !deleted, deleted)?;
    let keys = backend.list("").await?;
    holds("an empty directory lists nothing", keys.is_empty(), &keys)
}

async fn created(backend: &Backend) -> Result<(), Failure> {
    let version = backend.made("created", b"one").await?;
    let again = backend.create("created", b"two").await?;
    holds(
        "creating an existing object fails",
        again == WriteOutcome::Refused,
        &again,
    )?;
    let got = backend.get("created").await?;
    let kept = got
        .as_ref()
        .is_some_and(|o| o.bytes == b"one" && o.version == version);
    holds("a refused create changes nothing", kept, &got)
}

async fn replaced(backend: &Backend) -> Result<(), Failure> {
    let first = backend.made("replaced", b"one").await?;
    let WriteOutcome::Done(second) = backend.replace("replaced", b"two", &first).await? else {
        return holds(
            "an object of that version can be replaced",
            false,
            "it was refused",
        );
    };
    holds("other bytes are another version", first != second, &second)?;
    let stale = backend.replace("replaced", b"three", &first).await?;
    holds(
        "an object of another version is not replaced",
        stale == WriteOutcome::Refused,
        &stale,
    )?;
    let got = backend.get("replaced").await?;
    let kept = got
        .as_ref()
        .is_some_and(|o| o.bytes == b"two" && o.version == second);
    holds("a refused replacement changes nothing", kept, &got)
}

async fn deleted(backend: &Backend) -> Result<(), Failure> {
    let first = backend.made("deleted", b"one").await?;
    let WriteOutcome::Done(second) = backend.replace("deleted", b"two", &first).await? else {
        return holds(
            "an object of that version can be replaced",
            false,
            "it was refused",
        );
    };
    let stale = backend.delete("deleted", &first).await?;
    holds("an object of another version is not deleted", !stale, stale)?;
    let got = backend.get("deleted").await?;
    holds("a refused deletion changes nothing", got.is_some(), &got)?;
    let done = backend.delete("deleted", &second).await?;
    let got = backend.get("deleted").await?;
    holds(
        "an object of that version is deleted",
        done && got.is_none(),
        &got,
    )?;
    backend.made("deleted", b"three").await.map(drop)
}

async fn listed(backend: &Backend) -> Result<(), Failure> {
    for name in ["l%005B0%005D.json", "l-b.json", "l-a.lock", "m"] {
        backend.made(name, b"x").await?;
    }
    let keys = backend.list("l").await?;
    let want: Vec<String> = ["l%005B0%005D.json", "l-a.lock", "l-b.json"]
        .iter()
        .map(|name| backend.key(name))
        .collect();
    holds("keys with a prefix are listed, sorted", keys == want, &keys)?;
    let mixed = [want[1].clone(), backend.key("none"), want[2].clone()];
    let objects = backend.objects.get_many(&mixed).await?;
    let found: Vec<bool> = objects.iter().map(Option::is_some).collect();
    holds(
        "many objects are read in their order",
        found == [true, false, true],
        &found,
    )
}

async fn whole(backend: &Backend) -> Result<(), Failure> {
    for (name, length) in [("empty", 0), ("large", 1 << 20)] {
        let bytes: Vec<u8> = (0..length).map(|at: usize| at.to_le_bytes()[0]).collect();
        backend.made(name, &bytes).await?;
        let got = backend.get(name).await?;
        let kept = got.as_ref().is_some_and(|o| o.bytes == bytes);
        holds("an object holds the bytes that were written", kept, &got)?;
    }
    Ok(())
}
