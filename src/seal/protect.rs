//! Seals a state, changes its keys, or unseals it.
//!
//! Each first writes a keyring that names the work, then rewrites one object after another, then
//! ends the work in the keyring. So the same command goes on after a kill at any point.

mod admissions;

pub use admissions::{Admissions, admissions};

use crate::envelope::Opened;
use crate::keyring::{KEYRING, Keyring, Keys, Phase};
use crate::policy_list::{POLICY_LIST, PolicyList, version_of};
use crate::sealed::{DIRECTORIES, LOG, acting_as, no_keyring};
use crate::{Access, Member, READERS_FILE, Readers, envelope, file, random_key};
use futures_util::{StreamExt, stream};
use pravo_model::policy::Role;
use pravo_model::{LockKind, Meta, Record, Transaction, json};
use pravo_store::{
    Error, LockError, LockOptions, Locker, META, NEWEST, OUTPUTS, POLICIES, RECORDS, ReleaseMode,
    State, WriteOutcome,
};

/// The number of objects that are rewritten concurrently.
const AT_ONCE: usize = 16;

/// A change of the seal.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Work {
    /// Seals a clear state for the readers file.
    Init,
    /// Seals everything with a new key, for the readers file.
    Rekey,
    /// Writes everything in the clear.
    Off,
}

/// The outcome of the work.
#[derive(Debug, Default)]
pub struct Outcome {
    /// The number of objects that were rewritten.
    pub rewritten: usize,
    /// The reason for each object that is still to do.
    pub left: Vec<LockError>,
    /// The members who can't read the state any more.
    pub removed: Vec<Member>,
}

/// Does the work on a state. The locker must access its objects as stored.
///
/// # Errors
/// Fails before anything is written if the identity is no admin or would not stay one.
pub async fn run(locker: &Locker, access: &Access, work: Work) -> Result<Outcome, LockError> {
    let state = locker.state();
    let old = Keys::read(state, access).await?;
    refuse_unfit(state, access, old.as_ref(), work)?;
    refuse_running(locker, work).await?;

    // A state from before the lists of policies gets its list while the old key still holds.
    if let Some(old) = old
        .as_ref()
        .filter(|old| work == Work::Rekey && !old.keyring.policy_list)
    {
        list_policies(state, access, old).await?;
    }

    let keyring = next_keyring(state, access, old.as_ref(), work)?;
    let keys = Keys::write(state, keyring, access, old.as_ref().map(|old| &old.version)).await?;
    write_head(state, Some(&keys)).await?;
    // A command that takes its locks from now on sees the new metadata before it changes anything.
    refuse_running(locker, work).await?;

    let mut outcome = Rewriter {
        locker,
        access,
        keys: &keys,
        work,
    }
    .all()
    .await?;
    let Keyring {
        former,
        members,
        version,
        ..
    } = &keys.keyring;
    outcome.removed = former
        .0
        .iter()
        .filter(|old| members.0.iter().all(|new| new.recipient != old.recipient))
        .cloned()
        .collect();

    // The keyring goes on naming the work, so the next run of the command finishes it.
    if !outcome.left.is_empty() {
        return Ok(outcome);
    }
    if work == Work::Off {
        write_head(state, None).await?;
        if let Some(list) = state.objects().get(POLICY_LIST).await? {
            state.objects().delete(POLICY_LIST, &list.version).await?;
        }
        state.objects().delete(KEYRING, &keys.version).await?;
    } else {
        if work == Work::Init {
            list_policies(state, access, &keys).await?;
        }
        let keyring = Keyring {
            version: version + 1,
            phase: Phase::Sealed,
            former: Readers::default(),
            ..keys.keyring.clone()
        };
        write_head(
            state,
            Some(&Keys::write(state, keyring, access, Some(&keys.version)).await?),
        )
        .await?;
    }
    Ok(outcome)
}

fn refuse_unfit(
    state: &State,
    access: &Access,
    old: Option<&Keys>,
    work: Work,
) -> Result<(), Error> {
    let (own, is_sealed) = (
        access.identity.member(),
        state.meta().is_some_and(|meta| meta.sealed),
    );
    let member = match old {
        Some(old) => old.member(&access.readers, &own.key),
        None if is_sealed => return Err(no_keyring(state)),
        None => access.readers.find(&own.key).cloned(),
    };
    acting_as(state, member, Role::Admin)?;

    if access
        .readers
        .find(&own.key)
        .is_some_and(|listed| listed.recipient != own.recipient)
    {
        return Err(state.unfit(format!(
            "would lock you out: your line in {READERS_FILE} has another recipient than \
             \"pravo id show\""
        )));
    }

    match (work, old.map(|old| old.keyring.phase)) {
        (Work::Init, Some(Phase::Sealed | Phase::Rekeying)) => Err(state.unfit(format!(
            "is sealed already; {} changes its readers",
            access.command_hints.quote("protect rekey")
        ))),
        (Work::Rekey | Work::Off, None) => Err(state.unfit("is not sealed")),
        (Work::Rekey, Some(Phase::Sealing | Phase::Unsealing)) => Err(state.unfit(format!(
            "is sealed in part; finish with {} or {}",
            access.command_hints.quote("protect init"),
            access.command_hints.quote("protect off")
        ))),
        _ => Ok(()),
    }
}

/// A running apply can follow a new key, but not a change between clear and sealed.
async fn refuse_running(locker: &Locker, work: Work) -> Result<(), LockError> {
    locker
        .refuse_if_held(|lock| work != Work::Rekey && lock.kind == LockKind::Lock)
        .await
}

fn next_keyring(
    state: &State,
    access: &Access,
    old: Option<&Keys>,
    work: Work,
) -> Result<Keyring, Error> {
    let phase = match work {
        Work::Init => Phase::Sealing,
        Work::Rekey => Phase::Rekeying,
        Work::Off => Phase::Unsealing,
    };

    let (mut epochs, mut former, mut version) = (Vec::new(), Readers::default(), 1);
    if let Some(Keys {
        keyring,
        epochs: keys,
        ..
    }) = old
    {
        version += keyring.version;

        // Unsealing needs no new key. Nor does a command that resumes its own work after a kill.
        if work == Work::Off || (keyring.phase, &keyring.members) == (phase, &access.readers) {
            return Ok(Keyring {
                version,
                phase,
                policy_list: true,
                ..keyring.clone()
            });
        }
        epochs.clone_from(keys);
        let earlier = keyring.former.0.iter().chain(&keyring.members.0);
        former.0.extend(
            earlier
                .filter(|member| !access.readers.0.contains(member))
                .cloned(),
        );
    }

    epochs.push(random_key());
    let keys = file::seal(&access.readers, epochs.as_flattened())
        .map_err(|error| state.unfit(format!("got no key: {error}")))?;
    Ok(Keyring {
        lineage: state.lineage().unwrap_or_default().to_owned(),
        version,
        phase,
        members: access.readers.clone(),
        former,
        keys: String::from_utf8_lossy(&keys).into_owned(),
        policy_list: true,
    })
}

/// Writes the first list of a state's policies, which takes them as they are.
async fn list_policies(state: &State, access: &Access, keys: &Keys) -> Result<(), Error> {
    let seen = access.seen.as_ref();
    let seen = seen.filter(|seen| seen.origin == keys.seen().origin);
    let mut list = seen.map(|seen| seen.policies.clone()).unwrap_or_default();
    let stored = state.objects().get(POLICY_LIST).await?;
    let earlier = stored.as_ref().and_then(|object| {
        json::parse::<PolicyList>(&keys.open(POLICY_LIST, &object.bytes).ok()?.clear).ok()
    });
    list.merge(&earlier.unwrap_or_default());

    let names = state.keys(POLICIES, ".json").await?;
    for (key, object) in names.iter().zip(state.objects().get_many(&names).await?) {
        let opened = object.map(|object| keys.open(key, &object.bytes));
        let opened = opened.transpose().map_err(|why| state.broken(key, why))?;
        let version = opened.and_then(|opened| version_of(&opened.clear));
        list.raise(key, version.unwrap_or(0));
    }

    list.serial += 1;
    let (clear, serial) = (json::pretty(&list).into(), list.serial);
    let bytes = keys
        .seal(&access.identity, POLICY_LIST, &Opened { clear, serial })
        .map_err(|problem| state.broken(POLICY_LIST, problem))?;
    let over = stored.as_ref().map(|object| &object.version);
    match state.objects().put(POLICY_LIST, bytes, over).await? {
        WriteOutcome::Done(_) => Ok(()),
        WriteOutcome::Refused => Err(state.conflict(POLICY_LIST)),
    }
}

/// Drops the signer that an object of a clear log claims, since nobody can verify it.
fn without_signer(key: &str, clear: Vec<u8>) -> Vec<u8> {
    match key.starts_with(LOG).then(|| Transaction::parse(&clear)) {
        Some(Ok(mut claimed)) if claimed.signer.is_some() => {
            claimed.signer = None;
            claimed.to_text().into()
        }
        _ => clear,
    }
}

/// Marks the metadata as sealed under a keyring, or as clear.
async fn write_head(state: &State, keys: Option<&Keys>) -> Result<(), Error> {
    let head = state
        .objects()
        .get(META)
        .await?
        .ok_or_else(|| state.conflict(META))?;
    let mut meta = Meta::parse(&head.bytes).map_err(|_| state.conflict(META))?;
    meta.set_sealed(keys.is_some());
    meta.rest.remove("roster");
    meta.rest
        .extend(keys.map(|keys| ("roster".to_owned(), keys.keyring.version.into())));
    match state
        .objects()
        .put(META, meta.to_text().into(), Some(&head.version))
        .await?
    {
        WriteOutcome::Done(_) => Ok(()),
        WriteOutcome::Refused => Err(state.conflict(META)),
    }
}

struct Rewriter<'a> {
    locker: &'a Locker,
    access: &'a Access,
    keys: &'a Keys,
    work: Work,
}

impl Rewriter<'_> {
    async fn all(&self) -> Result<Outcome, Error> {
        let mut names = vec![NEWEST.to_owned(), OUTPUTS.to_owned()];
        if self.work == Work::Rekey {
            names.push(POLICY_LIST.to_owned());
        }
        for directory in DIRECTORIES {
            names.extend(self.locker.state().keys(directory, ".json").await?);
        }

        let mut results = stream::iter(&names)
            .map(|key| self.one(key))
            .buffered(AT_ONCE);
        let mut outcome = Outcome::default();
        while let Some(result) = results.next().await {
            match result {
                Ok(is_rewritten) => outcome.rewritten += usize::from(is_rewritten),
                Err(why) => outcome.left.push(why),
            }
        }
        Ok(outcome)
    }

    /// Rewrites an object unless it is already as it should be. Returns true if it was rewritten.
    async fn one(&self, key: &str) -> Result<bool, LockError> {
        let (state, keys) = (self.locker.state(), self.keys);
        let broken = |problem| state.broken(key, problem);
        let wanted = (self.work != Work::Off).then_some(keys.epochs.len());
        let Some(object) = state
            .objects()
            .get(key)
            .await?
            .filter(|object| envelope::epoch(&object.bytes) != wanted)
        else {
            return Ok(false);
        };

        let opened = match (self.work, envelope::epoch(&object.bytes)) {
            (Work::Init, None) => Opened {
                clear: without_signer(key, object.bytes),
                serial: 0,
            },
            _ => keys.open(key, &object.bytes).map_err(broken)?,
        };
        let bytes = match self.work {
            Work::Off => opened.clear.clone(),
            _ => keys
                .seal(&self.access.identity, key, &opened)
                .map_err(broken)?,
        };

        // Applies go on during a rekey, and write over the very bytes that they have read.
        let mut held = Vec::new();
        if self.work == Work::Rekey && key.starts_with(RECORDS) {
            let addr = Record::parse(&opened.clear).map_err(broken)?.addr;
            held.push(self.locker.acquire(&addr, &LockOptions::default()).await?);
        }

        let written = state.objects().put(key, bytes, Some(&object.version)).await;
        self.locker.release_all(held, ReleaseMode::Nothing).await?;
        match written? {
            WriteOutcome::Done(_) => Ok(true),
            WriteOutcome::Refused => Err(state.conflict(key).into()),
        }
    }
}
