//! The keyring, `access/roster.json`: the members of a state, and its keys wrapped for them.

use crate::identity::Verifier;
use crate::sealed::no_keyring;
use crate::{Identity, Member, READERS_FILE, Readers, Seen, file};
use pravo_model::policy::Role;
use pravo_model::{hash, json};
use pravo_store::{Error, State, Version, WriteOutcome};
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::collections::HashMap;

pub(crate) const KEYRING: &str = "access/roster.json";

/// The keys and the trust of a command, all from outside of the state.
pub struct Access {
    /// The identity that acts.
    pub identity: Identity,
    /// The readers file of the checkout.
    pub readers: Readers,
    /// The versions that this machine has seen of the state.
    pub seen: Option<Seen>,
    /// The file that keeps it, for messages.
    pub seen_file: String,
    /// The time, by which the end of the log is found.
    pub now: pravo_model::Time,
    /// The flags for the commands that messages suggest.
    pub command_hints: pravo_model::CommandHints,
}

/// The work on the state's objects that has to be finished.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Phase {
    Sealing,
    Sealed,
    Rekeying,
    Unsealing,
}

#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Keyring {
    pub(crate) lineage: String,
    pub(crate) version: u64,
    pub(crate) phase: Phase,
    pub(crate) members: Readers,
    /// Earlier members, whose signatures count on objects that a rekey has not reached yet.
    pub(crate) former: Readers,
    /// A file of `age` with the store keys of all epochs.
    pub(crate) keys: String,
    /// If true, the state has a signed list of its policies.
    #[serde(default)]
    pub(crate) policy_list: bool,
}

#[derive(Serialize, Deserialize)]
struct Signed<'a> {
    #[serde(rename = "roster", borrow)]
    keyring: &'a RawValue,
    signer: String,
    signature: String,
}

/// A keyring that was verified, with its store keys.
pub(crate) struct Keys {
    pub(crate) keyring: Keyring,
    /// The key of each epoch, from epoch 1.
    pub(crate) epochs: Vec<[u8; 32]>,
    /// The keys that may sign objects, each with the last epoch in which it may.
    pub(crate) signers: HashMap<String, (Verifier, usize)>,
    pub(crate) version: Version,
}

impl Keys {
    /// Reads, verifies and unwraps the keyring of a state, if it has one.
    pub(crate) async fn read(state: &State, access: &Access) -> Result<Option<Self>, Error> {
        let Some(object) = state.objects().get(KEYRING).await? else {
            return Ok(None);
        };
        let keyring =
            verified(&object.bytes, access).map_err(|problem| state.broken(KEYRING, problem))?;
        if state.lineage() != Some(&keyring.lineage) {
            return Err(state.broken(
                KEYRING,
                "belongs to another state; put it back from a copy of this one",
            ));
        }
        let keys = Self::unwrap(state, keyring, access, object.version)?;
        let (now, file) = (keys.seen(), &access.seen_file);
        let problem = match &access.seen {
            Some(seen) if seen.origin != now.origin => "has other keys than",
            Some(seen) if seen.version > now.version => "is older than",
            _ => return Ok(Some(keys)),
        };
        Err(state.broken(
            KEYRING,
            format!(
                "{problem} the one that this machine has seen; if an admin replaced the state, \
             remove {file}"
            ),
        ))
    }

    fn unwrap(
        state: &State,
        keyring: Keyring,
        access: &Access,
        version: Version,
    ) -> Result<Self, Error> {
        let clear = file::open(&access.identity, keyring.keys.as_bytes()).map_err(|problem| {
            Error::NotReader {
                backend: state.location().to_string(),
                problem: format!(
                    "{problem}; an admin has to put the key into {READERS_FILE} and run {}",
                    access.command_hints.quote("protect rekey")
                ),
            }
        })?;
        let (epochs @ [_, ..], []) = clear.as_chunks::<32>() else {
            return Err(state.broken(KEYRING, "has incomplete keys"));
        };
        let mut signers = HashMap::new();
        for (readers, last) in [
            (&keyring.former, epochs.len() - 1),
            (&keyring.members, epochs.len()),
        ] {
            let writers = readers
                .0
                .iter()
                .filter(|member| member.role >= Role::Writer);
            signers.extend(writers.filter_map(|member| {
                Some((member.key.clone(), (Verifier::parse(&member.key)?, last)))
            }));
        }
        Ok(Self {
            keyring,
            epochs: epochs.to_vec(),
            signers,
            version,
        })
    }

    /// Signs and writes a keyring, after it has shown that the signer can open it.
    pub(crate) async fn write(
        state: &State,
        keyring: Keyring,
        access: &Access,
        over: Option<&Version>,
    ) -> Result<Self, Error> {
        let raw = serde_json::value::to_raw_value(&keyring).expect("a keyring has names as keys");
        let keys = Self::unwrap(state, keyring, access, Version::new(""))?;
        let signature = access.identity.sign("roster", &[raw.get().as_bytes()]);
        let text = json::pretty(&Signed {
            keyring: &raw,
            signer: access.identity.key(),
            signature,
        });
        match state.objects().put(KEYRING, text.into(), over).await? {
            WriteOutcome::Done(version) => Ok(Self { version, ..keys }),
            WriteOutcome::Refused => Err(state.conflict(KEYRING)),
        }
    }

    pub(crate) fn seen(&self) -> Seen {
        Seen {
            version: self.keyring.version,
            origin: hash::sha256_hex(&[b"pravo origin 1\n", &self.epochs[0][..]].concat()),
            ..Seen::default()
        }
    }

    /// Returns the member with a key, in the weaker of its roles in the keyring and in the readers
    /// file. So an edit of the file takes rights away at once, and gives them only through an
    /// admin.
    pub(crate) fn member(&self, readers: &Readers, key: &str) -> Option<Member> {
        let member = self.keyring.members.find(key)?;
        Some(Member {
            role: member.role.min(readers.find(key)?.role),
            ..member.clone()
        })
    }
}

/// Returns the member who claims to have signed the keyring of a state. Nothing is verified.
///
/// # Errors
/// Fails if the keyring is missing or can't be read, or its signer is none of its members.
pub async fn keyring_signer(state: &State) -> Result<Member, Error> {
    let object = state.objects().get(KEYRING).await?;
    let object = object.ok_or_else(|| no_keyring(state))?;
    let find = || {
        let signed: Signed<'_> = json::parse(&object.bytes)?;
        let keyring: Keyring = json::parse(signed.keyring.get().as_bytes())?;
        let member = keyring.members.find(&signed.signer).cloned();
        member.ok_or_else(|| "is signed by none of its members".to_owned())
    };
    find().map_err(|problem| state.broken(KEYRING, problem))
}

fn verified(bytes: &[u8], access: &Access) -> Result<Keyring, String> {
    let Signed {
        keyring,
        signer,
        signature,
    } = json::parse(bytes)?;
    let Some(admin) = access
        .readers
        .find(&signer)
        .filter(|member| member.role == Role::Admin)
    else {
        return Err(format!(
            "is signed by {signer:?}, which is not an admin in {READERS_FILE}; update the \
             checkout. To remove that admin, another one runs {} before the line is changed",
            access.command_hints.quote("protect rekey")
        ));
    };
    if !admin.has_signed("roster", keyring.get(), &signature) {
        return Err("has a wrong signature; put it back from a copy of the state".to_owned());
    }
    json::parse(keyring.get().as_bytes())
}
