//! A backend that seals what it writes to another backend, and opens what it reads from there.

mod objects;
mod policies;
mod records;

mod overview;

pub use overview::Overview;

use crate::envelope::Opened;
use crate::keyring::{KEYRING, Keys, Phase};
use crate::policy_list::{POLICY_LIST, PolicyList};
use crate::{Access, Member, READERS_FILE, Seen};
use pravo_model::Transaction;
use pravo_model::policy::Role;
use pravo_store::{
    APPLIED, Error, LogCursor, META, NEWEST, OUTPUTS, Object, PLANS, POLICIES, RECORDS, State,
    Version,
};
use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use tokio::sync::OnceCell;

pub(crate) const LOG: &str = "txn/";

/// The directories whose objects are sealed, as the outputs and the list of policies are.
pub(crate) const DIRECTORIES: [&str; 5] = [RECORDS, POLICIES, PLANS, APPLIED, LOG];

/// The number of objects that one thread opens at a time.
const PIECE: usize = 512;

/// Objects with their keys.
type Directory = Vec<(String, Object)>;

/// A sealed state, opened by one identity.
pub struct Sealed {
    /// The state as it is stored.
    stored: State,
    pub(crate) access: Access,
    /// The keys, and the version of the metadata at which they were read.
    current: Mutex<(Arc<Keys>, Option<Version>)>,
    /// All that is known of the policies, and the records that this command saw change.
    news: Mutex<Seen>,
    /// The list of policies as it was last read or written.
    listed: Mutex<Option<PolicyList>>,
    ignores_list: AtomicBool,
    /// The log, which is read only if a missing record comes back.
    log: OnceCell<Vec<Transaction>>,
    /// The members who have left the readers file, and can still open all that is written.
    removed: Vec<Member>,
}

impl Sealed {
    /// Verifies the keyring of a state and unwraps its keys.
    ///
    /// # Errors
    /// Fails if the keyring is not to be trusted, or the identity is not in it.
    pub async fn open(stored: State, access: Access) -> Result<Self, Error> {
        let head = stored.objects().get(META).await?.map(|head| head.version);
        let current = Mutex::new((usable_keys(&stored, &access).await?, head));
        let policies = access.seen.as_ref().map(|seen| seen.policies.clone());
        let news = Seen {
            policies: policies.unwrap_or_default(),
            ..Seen::default()
        };
        Ok(Self {
            stored,
            access,
            current,
            news: Mutex::new(news),
            listed: Mutex::default(),
            ignores_list: AtomicBool::default(),
            log: OnceCell::new(),
            removed: Vec::new(),
        })
    }

    /// Refuses all writes if the state is sealed for a key that has left the readers file. A file
    /// that is only older than a key lacks it too, so the caller says who `is_newcomer`.
    #[must_use]
    pub fn without_removed_readers(mut self, is_newcomer: impl Fn(&Member) -> bool) -> Self {
        let keys = self.keys();
        let members = keys.keyring.members.0.iter();
        let unlisted = members.filter(|it| self.access.readers.find(&it.key).is_none());
        self.removed = unlisted.filter(|it| !is_newcomer(it)).cloned().collect();
        self
    }

    /// Returns what this machine has to add to what it has seen, if there is anything.
    pub fn newly_seen(&self) -> Option<Seen> {
        let Seen {
            version, origin, ..
        } = self.keys().seen();
        let news = self.news().clone();
        let is_known = self.access.seen.as_ref().is_some_and(|seen| {
            seen.version == version && seen.policies == news.policies && news.records.is_empty()
        });
        (!is_known).then_some(Seen {
            version,
            origin,
            ..news
        })
    }

    /// Returns the member that acts, if it has at least that role.
    ///
    /// # Errors
    /// Fails with the role that it has. Nobody may write while a removed reader could read that.
    pub fn acting_as(&self, role: Role) -> Result<Member, Error> {
        let member = acting_as(&self.stored, self.member(&self.access.identity.key()), role)?;
        if role == Role::Reader || self.removed.is_empty() {
            return Ok(member);
        }

        let names = Vec::from_iter(self.removed.iter().map(|it| it.name.as_str()));
        Err(self.stored.unfit(format!(
            "is still sealed for {}, whom {READERS_FILE} does not list, so nothing is written; \
             update the checkout, or let an admin run {}",
            names.join(", "),
            self.access.command_hints.quote("protect rekey")
        )))
    }

    /// Returns true if the state is sealed for a key of this name, whatever its case.
    pub fn has_member_named(&self, name: &str) -> bool {
        let name = name.trim().to_lowercase();
        self.keys()
            .keyring
            .members
            .0
            .iter()
            .any(|it| it.name.to_lowercase() == name)
    }

    /// Returns a warning if the state does not match the readers file yet.
    pub fn warning(&self) -> Option<String> {
        let keys = self.keys();
        let (sealed_for, listed) = (&keys.keyring.members.0, &self.access.readers.0);
        let differ = sealed_for
            .iter()
            .chain(listed)
            .filter(|member| !sealed_for.contains(member) || !listed.contains(member));
        let names: BTreeSet<&str> = differ.map(|member| member.name.as_str()).collect();
        let problem = match keys.keyring.phase {
            _ if !names.is_empty() => format!(
                "{READERS_FILE} and the state differ in {}; update the checkout, or",
                Vec::from_iter(names).join(", ")
            ),
            Phase::Rekeying => "some objects are still sealed with an old key;".to_owned(),
            _ => return None,
        };
        Some(format!(
            "{problem} let an admin run {}",
            self.access.command_hints.quote("protect rekey")
        ))
    }

    pub(crate) fn member(&self, key: &str) -> Option<Member> {
        self.keys().member(&self.access.readers, key)
    }

    fn current(&self) -> MutexGuard<'_, (Arc<Keys>, Option<Version>)> {
        self.current.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn news(&self) -> MutexGuard<'_, Seen> {
        self.news.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn listed(&self) -> MutexGuard<'_, Option<PolicyList>> {
        self.listed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn outdated(&self, key: &str, problem: &str) -> Error {
        Error::Outdated {
            file: format!("{}/{key}", self.stored.location()),
            problem: self.with_advice(problem),
        }
    }

    fn with_advice(&self, problem: &str) -> String {
        let advice = format!(
            "put the newest one back, or let an admin restore a copy with {}",
            self.access.command_hints.quote("state push DIR -force")
        );
        match self.access.seen {
            Some(_) => format!(
                "{problem}; {advice}. If an admin replaced the whole state, remove {}",
                self.access.seen_file
            ),
            None => format!("{problem}; {advice}"),
        }
    }

    fn keys(&self) -> Arc<Keys> {
        Arc::clone(&self.current().0)
    }

    /// Reads the keyring again if the metadata changed, which it does with every keyring. So an
    /// apply that runs through a rekey writes nothing more that a removed reader can open.
    async fn newest_keys(&self) -> Result<Arc<Keys>, Error> {
        let head = self
            .stored
            .objects()
            .get(META)
            .await?
            .map(|head| head.version);
        if head != self.current().1 {
            let keys = usable_keys(&self.stored, &self.access).await?;
            let mut current = self.current();
            if keys.keyring.version >= current.0.keyring.version {
                *current = (keys, head);
            }
        }
        Ok(self.keys())
    }

    async fn sealed(&self, key: &str, clear: Vec<u8>) -> Result<Vec<u8>, Error> {
        if !is_sealed(key) {
            return self.acting_as(Role::Writer).map(|_| clear);
        }
        let keys = self.newest_keys().await?;
        self.acting_as(Role::Writer)?;
        let serial = self.news().policies.serial;
        keys.seal(&self.access.identity, key, &Opened { clear, serial })
            .map_err(|problem| self.stored.broken(key, problem))
    }

    /// Reads up to `limit` of the newest transactions, and returns those with valid seals.
    async fn open_log(&self, limit: usize) -> Result<Vec<Opened>, Error> {
        let ids = LogCursor::new(self.access.now)
            .next_ids(&self.stored, limit)
            .await?;
        let names = &Vec::from_iter(ids.iter().rev().map(|id| format!("{LOG}{id}.json")));
        let keys = self.keys();

        let objects = names
            .iter()
            .zip(self.stored.objects().get_many(names).await?);
        let opened = objects.filter_map(|(name, object)| keys.open(name, &object?.bytes).ok());
        Ok(opened.collect())
    }

    /// Opens objects on several threads. A piece that fails is opened one by one, with the newest
    /// keyring.
    async fn open_all(&self, objects: Directory) -> Result<Directory, Error> {
        let (mut objects, mut pieces) = (objects.into_iter(), Vec::new());
        while objects.len() > 0 {
            let (mut piece, keys): (Directory, _) =
                (objects.by_ref().take(PIECE).collect(), self.keys());
            pieces.push(tokio::task::spawn_blocking(move || {
                (keys.open_many(sealed_in(&mut piece).collect()), piece)
            }));
        }
        let mut all = Directory::new();
        for piece in pieces {
            let (serial, mut piece) = piece
                .await
                .map_err(|stopped| self.stored.unfit(format!("was not opened: {stopped}")))?;
            let mut newest = serial.unwrap_or(0);
            if serial.is_none() {
                let keys = self.newest_keys().await?;
                for (key, bytes) in sealed_in(&mut piece) {
                    let opened = keys
                        .open(key, bytes)
                        .map_err(|problem| self.stored.broken(key, problem))?;
                    (*bytes, newest) = (opened.clear, newest.max(opened.serial));
                }
            }
            self.news().policies.raise_serial(newest);
            all.extend(piece);
        }
        Ok(all)
    }
}

/// Leaves out what editors and file managers put beside the objects.
fn is_sealed(key: &str) -> bool {
    let name = DIRECTORIES
        .iter()
        .find_map(|directory| key.strip_prefix(directory));
    [NEWEST, OUTPUTS, POLICY_LIST].contains(&key)
        || name.is_some_and(|name| name.ends_with(".json") && !name.starts_with('.'))
}

fn sealed_in(objects: &mut Directory) -> impl Iterator<Item = (&str, &mut Vec<u8>)> {
    objects
        .iter_mut()
        .filter(|(key, _)| is_sealed(key))
        .map(|(key, object)| (key.as_str(), &mut object.bytes))
}

async fn usable_keys(stored: &State, access: &Access) -> Result<Arc<Keys>, Error> {
    let keys = Keys::read(stored, access)
        .await?
        .ok_or_else(|| no_keyring(stored))?;
    let command = match keys.keyring.phase {
        Phase::Sealed | Phase::Rekeying => return Ok(Arc::new(keys)),
        Phase::Sealing => "init",
        Phase::Unsealing => "off",
    };
    Err(stored.unfit(format!(
        "is sealed in part; an admin has to finish {}",
        access.command_hints.quote(&format!("protect {command}"))
    )))
}

pub(crate) fn no_keyring(stored: &State) -> Error {
    stored.broken(
        KEYRING,
        "is missing, and the keys of the state with it; put it back from a copy",
    )
}

pub(crate) fn acting_as(
    stored: &State,
    member: Option<Member>,
    role: Role,
) -> Result<Member, Error> {
    let has = match member {
        Some(member) if member.role >= role => return Ok(member),
        Some(member) => format!("{} has the role {}", member.name, member.role),
        None => format!("your key is not in {READERS_FILE}"),
    };
    Err(stored.unfit(format!("needs the role {role} for this, and {has}")))
}
